#include "engine/storage/wal/wal_format.h"

#include <cstddef>
#include <cstring>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/crc32c.h"
#include "engine/base/endian.h"
#include "engine/record/record_batch.h"
#include "glog/logging.h"

namespace gyre::wal {
namespace {

constexpr absl::string_view kMagic = "GYRE-WAL";
constexpr int32_t kWalVersion = 1;
constexpr size_t kCrcBytes = 4;
// The checksum covers one sector, whatever a later version keeps in it.
constexpr size_t kCheckedHeaderBytes = 512;

// Stores integers back to back.
template <typename... Integers>
void StoreAll(char* to, Integers... values) {
  ((StoreBigEndian(to, values), to += sizeof(values)), ...);
}

template <typename... Integers>
void LoadAll(const char* from, Integers&... values) {
  ((values = LoadBigEndian<Integers>(from), from += sizeof(values)), ...);
}

}  // namespace

// A header's sector and a frame both begin with the checksum of their other bytes.
bool IsIntact(absl::string_view frame) {
  return LoadBigEndian<uint32_t>(frame.data()) == Crc32c(frame.substr(kCrcBytes));
}

void EncodeHeader(const Header& header, char* block) {
  std::memset(block, 0, kBlockBytes);
  kMagic.copy(block + kCrcBytes, kMagic.size());
  StoreAll(block + kCrcBytes + kMagic.size(), kWalVersion, header.sequence, header.salt,
           header.tail_position, header.tail_entry);
  StoreBigEndian(block, Crc32c(block + kCrcBytes, kCheckedHeaderBytes - kCrcBytes));
}

absl::StatusOr<Header> DecodeHeader(absl::string_view block) {
  if (block.size() < kCheckedHeaderBytes || !absl::StartsWith(block.substr(kCrcBytes), kMagic) ||
      !IsIntact(block.substr(0, kCheckedHeaderBytes))) {
    return absl::DataLossError("the header is damaged");
  }
  int32_t version = 0;
  Header header;
  LoadAll(block.data() + kCrcBytes + kMagic.size(), version, header.sequence, header.salt,
          header.tail_position, header.tail_entry);
  if (version != kWalVersion) {
    return absl::FailedPreconditionError(
        absl::StrCat("a later release wrote this file (version ", version, ")"));
  }
  if (header.tail_position < 0 || header.tail_position % kBlockBytes != 0) {
    return absl::DataLossError("the header names no block");
  }
  return header;
}

void FinishFrame(const FrameHeader& header, uint32_t entries_crc, char* frame) {
  StoreAll(frame + kCrcBytes, static_cast<int32_t>(header.size_bytes), header.salt,
           header.first_entry);
  const uint32_t header_crc = Crc32c(frame + kCrcBytes, kFrameHeaderBytes - kCrcBytes);
  const auto entries_bytes = static_cast<size_t>(header.size_bytes - kFrameHeaderBytes);
  StoreBigEndian(frame, CombineCrc32c(header_crc, entries_crc, entries_bytes));
  DCHECK(IsIntact({frame, static_cast<size_t>(header.size_bytes)}));
  std::memset(frame + header.size_bytes, 0,
              static_cast<size_t>(RoundUpToBlock(header.size_bytes) - header.size_bytes));
}

std::optional<FrameHeader> DecodeFrameHeader(absl::string_view bytes) {
  if (std::ssize(bytes) < kFrameHeaderBytes) return std::nullopt;
  int32_t size_bytes = 0;
  FrameHeader header;
  LoadAll(bytes.data() + kCrcBytes, size_bytes, header.salt, header.first_entry);
  if (size_bytes <= kFrameHeaderBytes || size_bytes > kMaxFrameBytes) return std::nullopt;
  header.size_bytes = size_bytes;
  return header;
}

void EncodeEntryHeader(const PartitionId& id, uint32_t previous_crc, int64_t batches_bytes,
                       char* to) {
  StoreAll(to, id.topic_id.hi, id.topic_id.lo, id.partition, previous_crc,
           static_cast<uint32_t>(batches_bytes));
}

uint32_t ExtendCrcByEntry(uint32_t crc, absl::string_view entry) {
  // A batch's own checksum covers the bytes from its attributes on. The bytes before those are
  // read, the first time together with the entry's header.
  const char* covered_end = entry.begin();
  for (const char* at = entry.begin() + kEntryHeaderBytes; at < entry.end(); at = covered_end) {
    const RecordBatchView batch(at);
    const char* const checked = at + batch::kAttributesAt;
    crc = ExtendCrc32c(crc, covered_end, static_cast<size_t>(checked - covered_end));
    covered_end = at + batch.size_bytes();
    crc = CombineCrc32c(crc, batch.crc(), static_cast<size_t>(covered_end - checked));
  }
  return crc;
}

std::optional<Entry> ConsumeEntry(absl::string_view& entries) {
  if (std::ssize(entries) < kEntryHeaderBytes) return std::nullopt;
  Entry entry;
  uint32_t size_bytes = 0;
  LoadAll(entries.data(), entry.id.topic_id.hi, entry.id.topic_id.lo, entry.id.partition,
          entry.previous_crc, size_bytes);
  entry.batches = entries.substr(kEntryHeaderBytes, size_bytes);
  if (size_bytes == 0 || entry.batches.size() != size_bytes) return std::nullopt;
  for (absl::string_view rest = entry.batches; !rest.empty();) {
    if (CheckBatchShape(rest) != BatchShape::kOk) return std::nullopt;
    const RecordBatchView batch(rest);
    if (batch.base_offset() < entry.end_offset || batch.next_offset() <= batch.base_offset()) {
      return std::nullopt;
    }
    entry.end_offset = batch.next_offset();
    rest.remove_prefix(static_cast<size_t>(batch.size_bytes()));
  }
  entry.base_offset = RecordBatchView(entry.batches).base_offset();
  entry.leader_epoch = RecordBatchView(entry.batches).leader_epoch();
  entries.remove_prefix(kEntryHeaderBytes + size_bytes);
  return entry;
}

}  // namespace gyre::wal
