#include "engine/record/validator.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/crc32c.h"
#include "engine/base/endian.h"
#include "engine/record/batch_rewriter.h"
#include "engine/record/batch_walker.h"
#include "engine/record/codec_memory.h"
#include "engine/record/compression.h"
#include "engine/record/ordinary_records.h"
#include "engine/record/record_scanner.h"

namespace gyre {
namespace {

ValidationResult Refuse(ErrorCode error, std::string message) {
  ValidationResult result;
  result.error = error;
  result.message = std::move(message);
  return result;
}

ValidationResult InvalidRecord(std::string message) {
  return Refuse(ErrorCode::kInvalidRecord, std::move(message));
}

// What follows the only batch: as long as it is no second one, Kafka stores the
// first without it. Where a header is to be seen, Kafka wants it to be a right one.
ValidationResult CheckWhatFollows(absl::string_view rest) {
  if (rest.size() < batch::kLengthOverhead) return {};
  constexpr int32_t kMinOldLength = 14;  // of a message of magic 0
  const int32_t length = LoadBigEndian<int32_t>(rest.data() + batch::kLengthAt);
  if (length < kMinOldLength) {
    return Refuse(ErrorCode::kCorruptMessage, "What follows the record batch is no batch");
  }
  if (rest.size() < batch::kMinPrefixBytes) return {};
  const int8_t magic = RecordBatchView(rest).magic();
  if (magic < 0 || magic > 2) {
    return Refuse(ErrorCode::kCorruptMessage, "What follows the record batch has an unknown magic");
  }
  if (RecordBatchView(rest).size_bytes() > static_cast<int64_t>(rest.size())) return {};
  return InvalidRecord("Produce requests must hold exactly one record batch");
}

// What the framing around the batch must be: exactly one, whole, of magic 2.
ValidationResult CheckFraming(absl::string_view records) {
  const BatchShape shape = CheckBatchShape(records);
  switch (shape) {
    case BatchShape::kOk:
      break;
    case BatchShape::kOldMagic:
      return InvalidRecord("Produce requests must hold record batches of magic 2");
    case BatchShape::kBadMagic:
      return Refuse(ErrorCode::kCorruptMessage, "Unknown magic in the record batch");
    case BatchShape::kTooShort:
      // Cut short, or a length that no batch can have.
      if (records.size() < batch::kMinPrefixBytes ||
          RecordBatchView(records).length() >= static_cast<int32_t>(batch::kMinLength)) {
        return InvalidRecord("Produce requests must hold at least one whole record batch");
      }
      return Refuse(ErrorCode::kCorruptMessage, "The record batch is shorter than its header");
    case BatchShape::kIncomplete:
      return InvalidRecord("The record batch is cut short");
    case BatchShape::kBadCounts:
      return InvalidRecord("The record batch has a negative offset, offset range or count");
  }
  return CheckWhatFollows(
      records.substr(static_cast<size_t>(RecordBatchView(records).size_bytes())));
}

ValidationResult CheckCodec(const RecordBatchView& view, const ValidationRules& rules) {
  if (view.codec_id() > static_cast<int>(Codec::kZstd)) {
    return Refuse(ErrorCode::kUnsupportedCompressionType,
                  absl::StrCat("Unknown compression type ", view.codec_id()));
  }
  if (view.codec() == Codec::kZstd && rules.produce_version < 7) {
    return Refuse(ErrorCode::kUnsupportedCompressionType,
                  "Produce requests before version 7 may not use zstd");
  }
  return {};
}

ValidationResult CheckHeader(const RecordBatchView& view, const ValidationRules& rules) {
  if (view.base_offset() != 0) {
    return InvalidRecord(
        absl::StrCat("The base offset of the batch should be 0, but is ", view.base_offset()));
  }
  if (view.record_count() <= 0) {
    return InvalidRecord(absl::StrCat("The batch claims ", view.record_count(), " records"));
  }
  if (view.last_offset_delta() != view.record_count() - 1) {
    return InvalidRecord(absl::StrCat("The batch's offset range of ",
                                      int64_t{view.last_offset_delta()} + 1,
                                      " does not fit its count of ", view.record_count()));
  }
  if (view.is_control() && rules.origin == AppendOrigin::kClient) {
    return InvalidRecord("Clients are not allowed to write control records");
  }
  if (view.is_transactional() && !view.has_producer()) {
    return InvalidRecord("A transactional batch needs a producer id");
  }
  // A coordinator writes in a producer's name without sequences.
  if (view.has_producer() && view.base_sequence() < 0 && rules.origin == AppendOrigin::kClient) {
    return InvalidRecord(absl::StrCat("Invalid sequence number ", view.base_sequence(),
                                      " with producer id ", view.producer_id()));
  }
  if (view.has_producer() && view.producer_epoch() < kNoProducerEpoch) {
    return Refuse(ErrorCode::kInvalidProducerEpoch,
                  absl::StrCat("Invalid producer epoch ", view.producer_epoch()));
  }
  return {};
}

// Collects the errors of single records, up to a bound.
class RecordErrors {
 public:
  void Add(int32_t index, ErrorCode code, std::string message) {
    ++count_;
    has_timestamp_ = has_timestamp_ || code == ErrorCode::kInvalidTimestamp;
    if (errors_.size() < kMaxRecordErrors) errors_.push_back({index, std::move(message)});
  }
  bool empty() const { return count_ == 0; }
  ValidationResult Take() {
    ValidationResult result =
        Refuse(has_timestamp_ ? ErrorCode::kInvalidTimestamp : ErrorCode::kInvalidRecord,
               absl::StrCat("One or more records have been rejected: ", count_,
                            " in total, first: ", errors_.front().message));
    // A short batch has room for many faults, and each fault is a sentence in the answer.
    if (!CodecScope::TryNameFaults(std::ssize(errors_))) {
      errors_ = std::vector<RecordError>{errors_.front()};
    }
    result.record_errors = std::move(errors_);
    return result;
  }

 private:
  int64_t count_ = 0;
  bool has_timestamp_ = false;
  std::vector<RecordError> errors_;
};

OrdinaryLimits LimitsOf(const ValidationRules& rules) {
  OrdinaryLimits limits = {.needs_key = rules.is_compacted};
  if (rules.log_append_time) return limits;
  // Sums of int64 may overflow: add in 128 bits.
  const auto from_now = [&](__int128 ms) {
    return static_cast<int64_t>(std::clamp<__int128>(rules.now_ms + ms, INT64_MIN, INT64_MAX));
  };
  limits.min_timestamp = from_now(-static_cast<__int128>(rules.timestamp_before_max_ms));
  limits.max_timestamp = from_now(rules.timestamp_after_max_ms);
  return limits;
}

bool IsTimestampAllowed(int64_t timestamp, const OrdinaryLimits& limits) {
  return timestamp == kNoTimestamp ||
         (timestamp >= limits.min_timestamp && timestamp <= limits.max_timestamp);
}

// A topic's timestamp type is the broker's to set: where it is CreateTime, the bit
// that a producer set is taken out again.
bool ClaimsLogAppendTime(const RecordBatchView& view, int64_t timestamp,
                         const ValidationRules& rules) {
  return view.is_log_append_time() && (rules.log_append_time || timestamp == kNoTimestamp);
}

void CheckRecord(const RecordBatchView& view, const ScannedRecord& record, int32_t index,
                 const ValidationRules& rules, RecordErrors& errors) {
  if (rules.is_compacted && record.key_bytes < 0) {
    errors.Add(index, ErrorCode::kInvalidRecord,
               absl::StrCat("Compacted topic cannot accept message without key: record ", index));
  } else if (ClaimsLogAppendTime(view, record.timestamp, rules)) {
    errors.Add(index, ErrorCode::kInvalidTimestamp,
               "Producers must not set the timestamp type to LogAppendTime");
  } else if (!IsTimestampAllowed(record.timestamp, LimitsOf(rules))) {
    errors.Add(
        index, ErrorCode::kInvalidTimestamp,
        absl::StrCat("Timestamp ", record.timestamp, " of record ", index,
                     " is out of range: it should be within [", -rules.timestamp_before_max_ms,
                     ", ", rules.timestamp_after_max_ms, "] ms of ", rules.now_ms));
  }
}

// The CRC of a batch, computed a stretch ahead of the check of records. The check then finds its
// bytes in the first-level cache, and each byte comes from memory once.
class RunningCrc {
 public:
  static constexpr size_t kStretchBytes = size_t{12} << 10;

  explicit RunningCrc(const RecordBatchView& view)
      : view_(view), at_(view.data() + batch::kAttributesAt) {}

  // Covers the payload up to `position` and beyond; returns by how many bytes beyond.
  size_t RunAheadOf(int64_t position) {
    const char* const wanted = view_.payload().begin() + position;
    while (at_ <= wanted && left_bytes() > 0) Cover(std::min(kStretchBytes, left_bytes()));
    return static_cast<size_t>(at_ - wanted);
  }

  bool FinishAndMatch() {
    Cover(left_bytes());
    return crc_ == view_.crc();
  }

 private:
  size_t left_bytes() const { return static_cast<size_t>(view_.payload().end() - at_); }
  void Cover(size_t bytes) {
    crc_ = ExtendCrc32c(crc_, at_, bytes);
    at_ += bytes;
  }

  const RecordBatchView view_;
  const char* at_;
  uint32_t crc_ = 0;
};

// The findings of a scan that decide whether the batch is rewritten, and with how much memory.
struct Expansion {
  int64_t size_bytes = 0;
  bool is_odd = false;
};

ValidationResult RefuseRewrite() {
  return Refuse(ErrorCode::kMessageTooLarge,
                "The record batch must be rewritten, and is too large for that under the broker's "
                "memory_limit_bytes. Send smaller batches, in the topic's compression.type");
}

// A codec's context costs more to make than a small batch to check.
Decompressor& DecompressorOfThread() {
  thread_local Decompressor decompressor;
  decompressor.RefuseLegacyZstd();
  return decompressor;
}

// The validator's own scan passes ordinary records without counting their headers.
int32_t MaxHeaderCount(const RecordBatchView& view) {
  RecordScanner scanner(view, DecompressorOfThread());
  int32_t count = 0;
  for (ScannedRecord record; scanner.Next(&record);) count = std::max(count, record.header_count);
  return count;
}

ValidationResult Rewrite(const RecordBatchView& view, const Expansion& expansion) {
  // The records are expanded, copied singly and together, compressed, and put behind a header.
  constexpr int64_t kCopies = 5;
  constexpr int64_t kBytesPerHeader = 128;
  CodecLease lease;
  if (!lease.TryCover(kCopies * expansion.size_bytes + kBytesPerHeader * MaxHeaderCount(view) +
                      CompressorBytes(view.codec(), {}, expansion.size_bytes))) {
    return RefuseRewrite();
  }
  absl::StatusOr<std::string> rewritten = RewriteBatch(view);
  if (!rewritten.ok()) {
    return InvalidRecord(absl::StrCat("The record batch is not in the form that consumers read: ",
                                      rewritten.status().message()));
  }
  ValidationResult result;
  result.rewritten = *std::move(rewritten);
  result.max_timestamp = RecordBatchView(result.rewritten).max_timestamp();
  return result;
}

ValidationResult CheckRecords(const RecordBatchView& view, const ValidationRules& rules,
                              RunningCrc& crc, Expansion& expansion) {
  Decompressor& decompressor = DecompressorOfThread();
  const bool is_plain = view.codec() == Codec::kNone;
  const int64_t limit_bytes = is_plain
                                  ? kMaxDecompressedBytes
                                  : std::min(rules.max_decompressed_bytes, kMaxDecompressedBytes);
  RecordScanner scanner(
      view, decompressor,
      is_plain ? std::numeric_limits<int32_t>::max() : rules.max_decompressed_record_bytes,
      limit_bytes, rules.expanded_payload);
  const OrdinaryLimits limits = LimitsOf(rules);
  ValidationResult result;
  RecordErrors errors;
  ScannedRecord record;
  bool has_right_offsets = true;
  for (int32_t index = 0; scanner.Next(&record); ++index) {
    has_right_offsets = has_right_offsets && record.offset_delta == index;
    if (!has_right_offsets && !is_plain) {
      return InvalidRecord(absl::StrCat("Record ", index, " has offset delta ", record.offset_delta,
                                        ": in a compressed batch they must be 0, 1, 2, …"));
    }
    result.max_timestamp = std::max(result.max_timestamp, record.timestamp);
    CheckRecord(view, record, index, rules, errors);
    if (!rules.passes_ordinary_records) continue;
    const OrdinaryRun run =
        scanner.PassOrdinary(limits, is_plain ? crc.RunAheadOf(scanner.Position()) : SIZE_MAX);
    result.max_timestamp = std::max(result.max_timestamp, run.max_timestamp);
    index += run.count;
  }
  if (decompressor.is_beyond_limit() && rules.max_decompressed_bytes < kMaxDecompressedBytes) {
    return InvalidRecord(absl::StrCat("The record batch expands to more than ",
                                      rules.max_decompressed_bytes,
                                      " bytes. Send smaller batches"));
  }
  if (absl::IsResourceExhausted(scanner.status())) {
    return Refuse(ErrorCode::kMessageTooLarge,
                  absl::StrCat("The record batch cannot be checked: ", scanner.status().message(),
                               ". Send smaller batches"));
  }
  if (!scanner.status().ok()) {
    return InvalidRecord(
        absl::StrCat("The record batch is malformed: ", scanner.status().message()));
  }
  if (!errors.empty()) return errors.Take();
  expansion = {scanner.Position(), !has_right_offsets || !scanner.is_read_by_all()};
  return result;
}

// A wrong CRC outranks every other finding.
ValidationResult CheckContent(const RecordBatchView& view, const ValidationRules& rules,
                              Expansion& expansion) {
  RunningCrc crc(view);
  ValidationResult result = CheckHeader(view, rules);
  // Damaged bytes are not worth decompressing.
  if (result.ok() && (view.codec() == Codec::kNone || crc.FinishAndMatch())) {
    result = CheckRecords(view, rules, crc, expansion);
  }
  if (crc.FinishAndMatch()) return result;
  return Refuse(ErrorCode::kCorruptMessage, "The record batch's CRC does not match its bytes");
}

// Puts a valid batch into the topic's codec.
void ApplyCompression(const RecordBatchView& sent, const CompressionChoice& choice,
                      const Expansion& expansion, ValidationResult& result) {
  const Codec codec = choice.codec.value_or(sent.codec());
  if (codec == sent.codec()) return;
  // The records are expanded, compressed, and put behind a header.
  const int64_t copies = sent.codec() == Codec::kNone ? 2 : 3;
  CodecLease lease;
  if (!lease.TryCover(copies * expansion.size_bytes +
                      CompressorBytes(codec, choice.levels, expansion.size_bytes))) {
    result = RefuseRewrite();
    return;
  }
  absl::StatusOr<std::string> bytes =
      RecompressBatch(result.rewritten.empty() ? sent : RecordBatchView(result.rewritten), codec,
                      choice.levels, DecompressorOfThread());
  if (bytes.ok()) {
    result.rewritten = *std::move(bytes);
    return;
  }
  result =
      Refuse(ErrorCode::kMessageTooLarge,
             absl::StrCat("The record batch cannot be converted to the topic's compression.type: ",
                          bytes.status().message(), ". Send smaller batches, or use the codec ",
                          CodecName(codec)));
}

ValidationResult CheckSize(const RecordBatchView& view, const ValidationRules& rules) {
  if (view.size_bytes() > rules.max_message_bytes) {
    return Refuse(
        ErrorCode::kMessageTooLarge,
        absl::StrCat("The record batch of ", view.size_bytes(),
                     " bytes is larger than max.message.bytes ", rules.max_message_bytes));
  }
  if (view.size_bytes() > rules.segment_bytes) {
    return Refuse(ErrorCode::kRecordListTooLarge,
                  absl::StrCat("The record batch of ", view.size_bytes(),
                               " bytes is larger than segment.bytes ", rules.segment_bytes));
  }
  return {};
}

uint32_t CrcOfHeader(const char* header) {
  return Crc32c(header + batch::kAttributesAt, batch::kHeaderBytes - batch::kAttributesAt);
}

// A CRC is linear, so the change of the header's own CRC corrects that of the whole batch.
void StampHeader(char* header, size_t payload_bytes, int16_t attributes, int64_t max_timestamp) {
  const uint32_t before = CrcOfHeader(header);
  StoreBigEndian<int16_t>(header + batch::kAttributesAt, attributes);
  StoreBigEndian<int64_t>(header + batch::kMaxTimestampAt, max_timestamp);
  StoreBigEndian<uint32_t>(
      header + batch::kCrcAt,
      CombineCrc32c(before ^ CrcOfHeader(header), RecordBatchView(header).crc(), payload_bytes));
}

}  // namespace

ValidationResult ValidateBatch(absl::string_view records, const ValidationRules& rules) {
  if (ValidationResult result = CheckFraming(records); !result.ok()) return result;
  const RecordBatchView view(records);
  if (ValidationResult result = CheckCodec(view, rules); !result.ok()) return result;
  if (ValidationResult result = CheckSize(view, rules); !result.ok()) return result;
  Expansion expansion;
  ValidationResult result = CheckContent(view, rules, expansion);
  if (result.ok() && expansion.is_odd) result = Rewrite(view, expansion);
  if (result.ok() && rules.origin == AppendOrigin::kClient) {
    ApplyCompression(view, rules.compression, expansion, result);
  }
  if (!result.rewritten.empty()) {
    ValidationResult size = CheckSize(RecordBatchView(result.rewritten), rules);
    if (!size.ok()) return size;
    const int64_t added_bytes = std::ssize(result.rewritten) - view.size_bytes();
    if (added_bytes > 0 && !CodecScope::TryKeep(added_bytes)) return RefuseRewrite();
  }
  return result;
}

std::string ExpandForValidation(const RecordBatchView& batch, int64_t limit_bytes) {
  Decompressor& decompressor = DecompressorOfThread();
  std::string payload =
      decompressor.ExpandWhole(batch.codec(), batch.payload(), limit_bytes).value_or("");
  if (!decompressor.is_read_by_all()) payload.clear();
  return payload;
}

ValidationResult ValidateReplicated(absl::string_view records) {
  if (records.empty()) return InvalidRecord("No record batch");
  const auto corrupt = [](absl::string_view why) {
    return Refuse(ErrorCode::kCorruptMessage, absl::StrCat("Replicated batch: ", why));
  };
  int64_t first_offset = -1;
  int64_t next_offset = -1;
  int32_t epoch = kNoLeaderEpoch;
  BatchWalker walker(records);
  while (walker.Next()) {
    const RecordBatchView header = walker.header();
    if (!walker.HasValidCrc()) return corrupt("CRC does not match its bytes");
    if (header.base_offset() < next_offset) return corrupt("offsets do not rise");
    if (first_offset < 0) first_offset = header.base_offset();
    if (header.last_offset() - first_offset > INT32_MAX) return corrupt("offsets fit no segment");
    next_offset = header.next_offset();
    if (header.leader_epoch() < 0) continue;
    if (header.leader_epoch() < epoch) return corrupt("leader epochs fall");
    epoch = header.leader_epoch();
  }
  if (walker.shape() != BatchShape::kOk) return corrupt(BatchShapeName(walker.shape()));
  return {};
}

void StampMaxTimestamp(char* header, absl::string_view payload, int64_t max_timestamp) {
  StoreBigEndian<int64_t>(header + batch::kMaxTimestampAt, max_timestamp);
  const uint32_t crc = ExtendCrc32c(CrcOfHeader(header), payload.data(), payload.size());
  StoreBigEndian<uint32_t>(header + batch::kCrcAt, crc);
}

void StampLogAppendTime(char* header, absl::string_view payload, int64_t append_time_ms) {
  const int16_t attributes = RecordBatchView(header).attributes();
  StampHeader(header, payload.size(), static_cast<int16_t>(attributes | batch::kLogAppendTimeBit),
              append_time_ms);
}

void StampCreateTime(char* header, absl::string_view payload, int64_t max_timestamp) {
  const RecordBatchView view(header);
  if (!view.is_log_append_time() && view.max_timestamp() == max_timestamp) return;
  StampHeader(header, payload.size(),
              static_cast<int16_t>(view.attributes() & ~batch::kLogAppendTimeBit), max_timestamp);
}

}  // namespace gyre
