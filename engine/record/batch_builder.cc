#include "engine/record/batch_builder.h"

#include <algorithm>
#include <utility>

#include "proto/wire/varint.h"
#include "proto/wire/writer.h"

namespace gyre {
namespace {

int64_t LengthOf(std::optional<absl::string_view> bytes) {
  return bytes.has_value() ? std::ssize(*bytes) : -1;
}

size_t SizeWithLength(std::optional<absl::string_view> bytes) {
  return wire::VarlongSize(LengthOf(bytes)) + bytes.value_or("").size();
}

void WriteWithLength(std::optional<absl::string_view> bytes, wire::Writer& writer) {
  writer.WriteVarlong(LengthOf(bytes));
  writer.WriteRaw(bytes.value_or(""));
}

}  // namespace

BatchBuilder& BatchBuilder::Add(int64_t timestamp, std::optional<absl::string_view> key,
                                std::optional<absl::string_view> value,
                                absl::Span<const RecordHeader> headers) {
  if (record_count_ == 0) base_timestamp_ = timestamp;
  max_timestamp_ = std::max(max_timestamp_, timestamp);
  // Unsigned: two timestamps may lie more than 2^63 apart, and readers wrap too.
  const auto timestamp_delta = static_cast<int64_t>(static_cast<uint64_t>(timestamp) -
                                                    static_cast<uint64_t>(base_timestamp_));
  size_t length = 1 + wire::VarlongSize(timestamp_delta) + wire::VarintSize(record_count_) +
                  SizeWithLength(key) + SizeWithLength(value) +
                  wire::VarlongSize(std::ssize(headers));
  for (const RecordHeader& header : headers) {
    length += SizeWithLength(header.key) + SizeWithLength(header.value);
  }
  const auto begin = static_cast<size_t>(size_bytes());
  bytes_.resize(begin + wire::VarlongSize(static_cast<int64_t>(length)) + length);
  wire::Writer writer(bytes_.data() + begin, bytes_.size() - begin);
  writer.WriteVarlong(static_cast<int64_t>(length));
  writer.WriteInt8(0);  // attributes
  writer.WriteVarlong(timestamp_delta);
  writer.WriteVarint(record_count_);
  WriteWithLength(key, writer);
  WriteWithLength(value, writer);
  writer.WriteVarlong(std::ssize(headers));
  for (const RecordHeader& header : headers) {
    WriteWithLength(header.key, writer);
    WriteWithLength(header.value, writer);
  }
  ++record_count_;
  return *this;
}

std::string BatchBuilder::Build() {
  std::string bytes = std::exchange(bytes_, std::string());
  if (bytes.empty()) bytes.resize(batch::kHeaderBytes);
  if (options_.codec != Codec::kNone) {
    const absl::string_view records = absl::string_view(bytes).substr(batch::kHeaderBytes);
    bytes = bytes.substr(0, batch::kHeaderBytes) +
            Compress(options_.codec, records, options_.snappy_framing);
  }
  char* header = bytes.data();
  int16_t attributes = static_cast<int16_t>(options_.codec);
  if (options_.is_transactional) attributes |= batch::kTransactionalBit;
  if (options_.is_control) attributes |= batch::kControlBit;
  StoreBigEndian<int64_t>(header + batch::kBaseOffsetAt, options_.base_offset);
  StoreBigEndian<int32_t>(header + batch::kLengthAt,
                          static_cast<int32_t>(bytes.size() - batch::kLengthOverhead));
  StoreBigEndian<int32_t>(header + batch::kLeaderEpochAt, options_.leader_epoch);
  StoreBigEndian<int8_t>(header + batch::kMagicAt, 2);
  StoreBigEndian<int16_t>(header + batch::kAttributesAt, attributes);
  StoreBigEndian<int32_t>(header + batch::kLastOffsetDeltaAt, record_count_ - 1);
  StoreBigEndian<int64_t>(header + batch::kBaseTimestampAt, base_timestamp_);
  StoreBigEndian<int64_t>(header + batch::kMaxTimestampAt, max_timestamp_);
  StoreBigEndian<int64_t>(header + batch::kProducerIdAt, options_.producer_id);
  StoreBigEndian<int16_t>(header + batch::kProducerEpochAt, options_.producer_epoch);
  StoreBigEndian<int32_t>(header + batch::kBaseSequenceAt, options_.base_sequence);
  StoreBigEndian<int32_t>(header + batch::kRecordCountAt, record_count_);
  StoreBigEndian<uint32_t>(header + batch::kCrcAt, ComputeBatchCrc(bytes));
  record_count_ = 0;
  base_timestamp_ = kNoTimestamp;
  max_timestamp_ = kNoTimestamp;
  return bytes;
}

}  // namespace gyre
