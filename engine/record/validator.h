// The leader's checks on the bytes of a Produce request, with Kafka's rules and
// codes. One pass checks the CRC and the records of an uncompressed batch; a compressed batch is
// decompressed through a bounded window. Runs on the caller's thread, before the append queue.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_RECORD_VALIDATOR_H_
#define GYRE_ENGINE_RECORD_VALIDATOR_H_

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/record/compression.h"
#include "engine/record/compression_choice.h"
#include "engine/record/default_limits.h"
#include "engine/record/record_batch.h"
#include "proto/wire/error_code.h"

namespace gyre {

enum class AppendOrigin : uint8_t {
  kClient,       // a Produce request
  kCoordinator,  // our own records: markers and batches without sequences are allowed
  kReplication,  // a leader's bytes: offsets and epochs are already in them
};

struct ValidationRules {
  AppendOrigin origin = AppendOrigin::kClient;
  int16_t produce_version = std::numeric_limits<int16_t>::max();
  int32_t max_message_bytes = kDefaultMaxMessageBytes;
  int64_t segment_bytes = kDefaultSegmentBytes;
  // The limit for all records of a compressed batch together, at most kMaxDecompressedBytes.
  int64_t max_decompressed_bytes = kMaxDecompressedBytes;
  // max.decompressed.message.bytes: the limit for one record in a compressed batch.
  int32_t max_decompressed_record_bytes = std::numeric_limits<int32_t>::max();
  bool is_compacted = false;     // cleanup.policy has compact: keys are required
  bool log_append_time = false;  // message.timestamp.type=LogAppendTime
  int64_t now_ms = 0;
  // message.timestamp.{before,after}.max.ms: how far from now_ms a create time may be.
  int64_t timestamp_before_max_ms = std::numeric_limits<int64_t>::max();
  int64_t timestamp_after_max_ms = kDefaultTimestampAfterMaxMs;
  CompressionChoice compression;  // for the batches of clients
  // False checks each record on its own. The results are the same; tests and benchmarks compare.
  bool passes_ordinary_records = true;
  // Empty, or the batch's ExpandForValidation, which saves expanding it again.
  absl::string_view expanded_payload;
};

struct RecordError {
  int32_t batch_index = 0;
  std::string message;
};

inline constexpr int kMaxRecordErrors = 100;

struct ValidationResult {
  ErrorCode error = ErrorCode::kNone;
  std::string message;  // empty when ok
  // The records at fault, at most kMaxRecordErrors of them; empty when the batch
  // as a whole is.
  std::vector<RecordError> record_errors;
  // The largest timestamp of the records, when ok. The header should carry this value.
  int64_t max_timestamp = kNoTimestamp;
  // If some consumers would misread the batch as it was sent, or the topic wants another codec,
  // this is the batch to store instead. Empty otherwise.
  std::string rewritten;

  bool ok() const { return error == ErrorCode::kNone; }
};

// `records` is what a client sent for one partition: it must begin with a batch
// of magic 2, and hold no other whole one. Bytes after the batch are not to be
// stored. Nothing is changed. Never allocates when the result is ok, except a
// codec's own fixed-size state, and when the batch is rewritten.
ValidationResult ValidateBatch(absl::string_view records, const ValidationRules& rules);

// The same for a leader's bytes: one or more whole batches or legacy messages, with right CRCs,
// with rising offsets that fit one segment, and with epochs that do not fall. No record is opened.
ValidationResult ValidateReplicated(absl::string_view records);

// `header` is a private copy of a valid batch's 61 header bytes and `payload` the
// rest: turns it into a LogAppendTime batch of `append_time_ms`, CRC included.
// The old CRC must be right, because the new one is derived from it and the payload's size.
void StampLogAppendTime(char* header, absl::string_view payload, int64_t append_time_ms);
// The same for a CreateTime batch whose largest timestamp is `max_timestamp`: corrects
// header fields that a producer set wrong, and touches nothing else.
void StampCreateTime(char* header, absl::string_view payload, int64_t max_timestamp);
// Sets only the largest timestamp and the CRC, which is computed anew.
void StampMaxTimestamp(char* header, absl::string_view payload, int64_t max_timestamp);

// The records of a whole batch with a known codec. Empty if the payload is damaged, is not read by
// every client, or expands beyond `limit_bytes`.
std::string ExpandForValidation(const RecordBatchView& batch, int64_t limit_bytes);

}  // namespace gyre

#endif  // GYRE_ENGINE_RECORD_VALIDATOR_H_
