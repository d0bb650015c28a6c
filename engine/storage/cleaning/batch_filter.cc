#include "engine/storage/cleaning/batch_filter.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "engine/base/endian.h"
#include "engine/base/status_macros.h"
#include "proto/wire/varint.h"

namespace gyre {
namespace {

// Timestamps of damaged or odd records may wrap.
int64_t WrappingSum(int64_t a, int64_t b) {
  return static_cast<int64_t>(static_cast<uint64_t>(a) + static_cast<uint64_t>(b));
}
int64_t WrappingDifference(int64_t a, int64_t b) {
  return static_cast<int64_t>(static_cast<uint64_t>(a) - static_cast<uint64_t>(b));
}

bool TryTakeNumber(absl::string_view* bytes, int64_t* number) {
  uint64_t raw = 0;
  const char* next = wire::ParseUvarint(bytes->data(), bytes->data() + bytes->size(), &raw);
  if (next == nullptr) return false;
  bytes->remove_prefix(static_cast<size_t>(next - bytes->data()));
  *number = wire::ZigZagDecode(raw);
  return true;
}

bool TryTakeField(absl::string_view* bytes, std::optional<absl::string_view>* field) {
  int64_t size_bytes = 0;
  if (!TryTakeNumber(bytes, &size_bytes) || size_bytes > static_cast<int64_t>(bytes->size()))
    return false;
  field->reset();
  if (size_bytes < 0) return true;
  *field = bytes->substr(0, static_cast<size_t>(size_bytes));
  bytes->remove_prefix(static_cast<size_t>(size_bytes));
  return true;
}

// Unlike RecordReader, leaves the headers behind the value untouched.
bool TryTakeRecord(const RecordBatchView& batch, absl::string_view* payload, KeyedRecord* record) {
  std::optional<absl::string_view> field;
  if (!TryTakeField(payload, &field) || !field.has_value() || field->empty()) return false;
  absl::string_view body = field->substr(1);  // The attributes are unused.
  int64_t delta = 0;
  if (!TryTakeNumber(&body, &delta)) return false;
  record->timestamp = WrappingSum(batch.base_timestamp(), delta);
  record->tail = body;
  if (!TryTakeNumber(&body, &delta) || delta < 0 || delta > batch.last_offset_delta()) return false;
  record->offset = batch.base_offset() + delta;
  if (!TryTakeField(&body, &record->key) || !TryTakeField(&body, &field)) return false;
  record->is_tombstone = !field.has_value();
  return true;
}

void AppendRecord(const KeyedRecord& record, int64_t base_timestamp, std::string* to) {
  const int64_t delta = WrappingDifference(record.timestamp, base_timestamp);
  const auto length = static_cast<int64_t>(1 + wire::VarlongSize(delta) + record.tail.size());
  char head[2 * wire::kMaxVarlongSize + 1];
  char* end = wire::PutUvarint(head, wire::ZigZagEncode(length));
  *end++ = 0;
  to->append(head, wire::PutUvarint(end, wire::ZigZagEncode(delta)));
  to->append(record.tail.data(), record.tail.size());
}

}  // namespace

std::optional<int64_t> DeleteHorizonOf(const RecordBatchView& header) {
  if ((header.attributes() & batch::kDeleteHorizonBit) == 0) return std::nullopt;
  return header.base_timestamp();
}

absl::Status BatchFilter::Expand() {
  if (batch_.codec() > Codec::kZstd) return absl::InvalidArgumentError("the codec is unknown");
  expanded_.clear();
  decompressor_.Start(batch_.codec(), batch_.payload(), max_payload_bytes_);
  GYRE_RETURN_IF_ERROR(decompressor_.AppendAll(expanded_));
  payload_ = expanded_;
  return absl::OkStatus();
}

absl::Status BatchFilter::Open(absl::string_view batch) {
  batch_ = RecordBatchView(batch);
  payload_ = batch_.payload();
  if (batch_.codec() != Codec::kNone && !payload_.empty()) GYRE_RETURN_IF_ERROR(Expand());
  absl::string_view rest = payload_;
  KeyedRecord record{.offset = -1};
  for (int32_t i = 0; i < batch_.record_count(); ++i) {
    const int64_t previous_offset = record.offset;
    if (!TryTakeRecord(batch_, &rest, &record) || record.offset <= previous_offset) {
      return absl::InvalidArgumentError(absl::StrCat("record ", i, " is malformed"));
    }
  }
  return rest.empty() ? absl::OkStatus()
                      : absl::InvalidArgumentError("bytes follow the last record");
}

void BatchFilter::ForEach(absl::FunctionRef<void(const KeyedRecord&)> visit) const {
  absl::string_view rest = payload_;
  for (KeyedRecord record; TryTakeRecord(batch_, &rest, &record);) visit(record);
}

absl::string_view BatchFilter::Rewrite(absl::FunctionRef<bool(const KeyedRecord&)> keeps,
                                       std::optional<int64_t> delete_horizon_ms,
                                       const CompressionLevels& levels) {
  output_.assign(batch_.data(), batch::kHeaderBytes);
  int32_t count = 0;
  int64_t base_timestamp = kNoTimestamp;
  int64_t max_timestamp = kNoTimestamp;
  ForEach([&](const KeyedRecord& record) {
    if (!keeps(record)) return;
    if (count++ == 0) base_timestamp = delete_horizon_ms.value_or(record.timestamp);
    max_timestamp = std::max(max_timestamp, record.timestamp);
    AppendRecord(record, base_timestamp, &output_);
  });
  if (batch_.codec() != Codec::kNone) {
    const absl::string_view records = absl::string_view(output_).substr(batch::kHeaderBytes);
    output_.replace(batch::kHeaderBytes, records.size(),
                    Compress(batch_.codec(), records, SnappyFraming::kXerial, levels));
  }
  if (!batch_.is_log_append_time()) StoreBigEndian(&output_[batch::kMaxTimestampAt], max_timestamp);
  const int horizon_bit = delete_horizon_ms.has_value() ? batch::kDeleteHorizonBit : 0;
  return Finish((batch_.attributes() & ~batch::kDeleteHorizonBit) | horizon_bit, base_timestamp,
                count);
}

absl::string_view BatchFilter::Emptied(const RecordBatchView& header) {
  output_.assign(header.data(), batch::kHeaderBytes);
  return Finish(header.attributes() & ~(batch::kCodecMask | batch::kDeleteHorizonBit), kNoTimestamp,
                0);
}

absl::string_view BatchFilter::Finish(int attributes, int64_t base_timestamp,
                                      int32_t record_count) {
  StoreBigEndian(&output_[batch::kLengthAt],
                 static_cast<int32_t>(output_.size() - batch::kLengthOverhead));
  StoreBigEndian(&output_[batch::kAttributesAt], static_cast<int16_t>(attributes));
  StoreBigEndian(&output_[batch::kBaseTimestampAt], base_timestamp);
  StoreBigEndian(&output_[batch::kRecordCountAt], record_count);
  StoreBigEndian(&output_[batch::kCrcAt], ComputeBatchCrc(output_));
  return output_;
}

}  // namespace gyre
