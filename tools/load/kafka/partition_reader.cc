#include "tools/load/kafka/partition_reader.h"

#include <algorithm>
#include <set>
#include <string>

#include "engine/record/compression.h"
#include "engine/record/record.h"
#include "engine/record/record_batch.h"

namespace gyre::load {
namespace {

constexpr int64_t kMaxBatchBytes = 256 << 20;

// A line of --payload_file has its seal in a record header. Generated values, and lines that older
// releases wrote, have the seal inside the value.
PayloadState Open(const Record& record, absl::string_view value, PayloadHeader* header) {
  for (const RecordHeader& beside : record.headers) {
    if (beside.key == kSealKey && beside.value.has_value()) {
      return OpenBeside(*beside.value, value, header);
    }
  }
  return OpenPayload(value, header);
}

// Follows the batches of one Fetch. A producer's batches are aborted from the first offset of an
// aborted transaction up to the producer's next marker.
class AbortFilter {
 public:
  explicit AbortFilter(absl::Span<const AbortedInFetch> aborted) {
    for (const AbortedInFetch& each : aborted)
      waiting_.emplace(each.first_offset, each.producer_id);
  }

  bool IsAborted(const RecordBatchView& batch) {
    if (!batch.is_transactional()) return false;
    while (!waiting_.empty() && waiting_.begin()->first < batch.next_offset()) {
      aborting_.insert(waiting_.extract(waiting_.begin()).mapped());
    }
    if (batch.is_control()) aborting_.erase(batch.producer_id());
    return aborting_.contains(batch.producer_id());
  }

 private:
  std::multimap<int64_t, int64_t> waiting_;  // producers, by the transaction's first offset
  std::set<int64_t> aborting_;
};

}  // namespace

const StreamCheck& PartitionReader::stream(uint32_t run, uint32_t id) const {
  static const StreamCheck& never_seen = *new StreamCheck;
  const auto found = streams_.find({run, id});
  return found == streams_.end() ? never_seen : found->second;
}

void PartitionReader::Rewind(int64_t offset) {
  next_offset_ = offset;
  streams_.clear();
}

PartitionReader::Read PartitionReader::OnFetched(absl::string_view records, uint32_t wanted_run,
                                                 RecordSink* sink,
                                                 absl::Span<const AbortedInFetch> aborted) {
  Read read;
  AbortFilter filter(aborted);
  while (records.size() >= batch::kMinPrefixBytes) {
    const BatchShape shape = CheckBatchShape(records);
    if (shape == BatchShape::kIncomplete || records.size() < batch::kHeaderBytes) return read;
    if (shape != BatchShape::kOk) {
      read.malformed = true;
      return read;
    }
    const RecordBatchView view(records);
    const auto size = static_cast<size_t>(view.size_bytes());
    const bool is_aborted = filter.IsAborted(view);
    if (view.next_offset() > next_offset_) {
      if (!is_aborted) ReadBatch(records.substr(0, size), wanted_run, sink, &read);
      next_offset_ = view.next_offset();
    }
    read.end_offset = std::max(read.end_offset, view.next_offset());
    records.remove_prefix(size);
  }
  return read;
}

void PartitionReader::ReadBatch(absl::string_view bytes, uint32_t wanted_run, RecordSink* sink,
                                Read* read) {
  const RecordBatchView view(bytes);
  if (view.is_control()) return;
  const bool crc_is_right = ComputeBatchCrc(bytes) == view.crc();
  const int64_t corrupted_before = corrupted_count_;
  std::string decompressed;
  absl::string_view payload = view.payload();
  bool readable = view.codec_id() <= static_cast<int>(Codec::kZstd);
  if (readable && view.codec() != Codec::kNone) {
    thread_local Decompressor decompressor;  // A new context costs more than a small batch.
    absl::StatusOr<std::string> plain =
        decompressor.ExpandWhole(view.codec(), payload, kMaxBatchBytes);
    readable = plain.ok();
    if (readable) decompressed = *std::move(plain);
    payload = decompressed;
  }
  int64_t count = 0;
  if (readable) {
    RecordReader records(view, payload);
    for (Record record; records.Next(&record);) {
      ++count;
      if (record.offset < next_offset_) continue;
      const absl::string_view value = record.value.value_or(absl::string_view());
      ++read->records;
      read->bytes += static_cast<int64_t>(value.size());
      PayloadHeader header;
      const PayloadState state = Open(record, value, &header);
      if (state == PayloadState::kCorrupted) {
        ++corrupted_count_;
      } else if (state == PayloadState::kForeign || (wanted_run != 0 && header.run != wanted_run)) {
        ++foreign_count_;
      } else {
        // Retention may have removed the first records of an earlier run.
        StreamCheck& stream = streams_
                                  .try_emplace({header.run, header.stream},
                                               StreamCheck(wanted_run != 0 ? 0 : header.number))
                                  .first->second;
        const bool is_new = stream.OnRecord(header.number) != StreamCheck::Seen::kAgain;
        if (is_new && sink != nullptr) sink->OnRecord(header, static_cast<int64_t>(value.size()));
      }
    }
    readable = records.ok();
  }
  if (crc_is_right && readable) return;
  // The batch is damaged although no record failed its checksum, so no record can be trusted.
  if (corrupted_count_ == corrupted_before) {
    corrupted_count_ += std::max<int64_t>(view.record_count() - (readable ? 0 : count), 1);
  }
}

}  // namespace gyre::load
