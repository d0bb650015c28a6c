#include "engine/storage/producers/snapshot_format.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/crc32c.h"
#include "engine/base/endian.h"
#include "proto/producer_snapshot.h"
#include "proto/wire/reader.h"
#include "proto/wire/writer.h"

namespace gyre {
namespace {

using Entry = proto::ProducerSnapshot::ProducerEntry;

constexpr int16_t kSnapshotVersion = 1;
constexpr size_t kCrcAt = 2;
constexpr size_t kCountAt = 6;  // The CRC covers the bytes from here on.
constexpr size_t kHeaderBytes = 10;

Entry MakeEntry(int64_t id, const Producer& producer, const ProducerBatch& stored) {
  return {.producer_id = id,
          .epoch = producer.epoch,
          .last_sequence = stored.last_sequence,
          .last_offset = stored.last_offset,
          .offset_delta = stored.offset_delta,
          // Kafka skips expired entries one by one, so no entry may outlive the producer's last.
          .timestamp = std::min(stored.timestamp, producer.timestamp),
          .coordinator_epoch = producer.coordinator_epoch,
          .current_txn_first_offset = producer.transaction_first_offset};
}

bool HasBatch(const Entry& entry) { return entry.last_sequence >= 0 && entry.last_offset >= 0; }

bool IsPossible(const Entry& entry, int64_t end_offset) {
  return entry.producer_id >= 0 && entry.last_offset < end_offset &&
         entry.current_txn_first_offset < end_offset &&
         (!HasBatch(entry) || (entry.offset_delta >= 0 && entry.offset_delta <= entry.last_offset));
}

void ApplyEntry(const Entry& entry, Producer& producer) {
  producer.SetEpoch(entry.epoch);
  producer.timestamp = entry.timestamp;
  producer.coordinator_epoch = entry.coordinator_epoch;
  producer.transaction_first_offset = entry.current_txn_first_offset;
  if (!HasBatch(entry)) return;
  producer.Remember({entry.last_sequence, entry.offset_delta, entry.last_offset, entry.timestamp});
}

}  // namespace

std::string EncodeProducerSnapshot(const ProducerMap& producers) {
  std::vector<int64_t> ids;
  ids.reserve(producers.size());
  size_t entry_count = 0;
  for (const auto& [id, producer] : producers) {
    ids.push_back(id);
    entry_count += std::max<size_t>(producer.batches().size(), 1);
  }
  std::sort(ids.begin(), ids.end());
  std::string bytes(kHeaderBytes + entry_count * Entry().EncodedSize(kSnapshotVersion), '\0');
  wire::Writer writer(bytes.data() + kCountAt, bytes.size() - kCountAt);
  writer.WriteInt32(static_cast<int32_t>(entry_count));
  for (const int64_t id : ids) {
    const Producer& producer = producers.at(id);
    const auto batches = producer.batches();
    for (size_t i = 0; i + 1 < batches.size(); ++i) {
      MakeEntry(id, producer, batches[i]).Encode(writer, kSnapshotVersion);
    }
    ProducerBatch last = batches.empty() ? ProducerBatch() : batches.back();
    last.timestamp = producer.timestamp;
    MakeEntry(id, producer, last).Encode(writer, kSnapshotVersion);
  }
  StoreBigEndian(bytes.data(), kSnapshotVersion);
  StoreBigEndian<uint32_t>(bytes.data() + kCrcAt,
                           Crc32c(absl::string_view(bytes).substr(kCountAt)));
  return bytes;
}

absl::StatusOr<ProducerMap> DecodeProducerSnapshot(absl::string_view bytes, int64_t end_offset) {
  wire::Reader reader(bytes);
  const int16_t version = reader.ReadInt16();
  const uint32_t crc = reader.ReadUint32();
  const size_t entry_count = reader.ReadUint32();
  if (!reader.ok() || version != kSnapshotVersion) {
    return absl::DataLossError("the file is no producer snapshot of version 1");
  }
  if (crc != Crc32c(bytes.substr(kCountAt))) return absl::DataLossError("the CRC does not match");
  if (reader.remaining() != entry_count * Entry().EncodedSize(kSnapshotVersion)) {
    return absl::DataLossError(
        absl::StrCat(reader.remaining(), " bytes are not ", entry_count, " entries"));
  }
  ProducerMap producers;
  for (size_t i = 0; i < entry_count; ++i) {
    Entry entry;
    if (!entry.Decode(reader, kSnapshotVersion) || !IsPossible(entry, end_offset)) {
      return absl::DataLossError(
          absl::StrCat("entry ", i, " does not fit a log that ends at offset ", end_offset));
    }
    ApplyEntry(entry, producers[entry.producer_id]);
  }
  return producers;
}

}  // namespace gyre
