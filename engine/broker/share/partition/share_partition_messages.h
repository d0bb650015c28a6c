// The arguments and results of a SharePartition's calls.
//
// Threads: plain values.
#ifndef GYRE_ENGINE_BROKER_SHARE_PARTITION_SHARE_PARTITION_MESSAGES_H_
#define GYRE_ENGINE_BROKER_SHARE_PARTITION_SHARE_PARTITION_MESSAGES_H_

#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/broker/share/state/share_state.h"
#include "proto/wire/error_code.h"

namespace gyre {

// The group's settings.
struct SharePartitionRules {
  int64_t lock_duration_ms = 30'000;
  int32_t delivery_count_limit = 5;
  // Bounds the span from the start offset to the last acquired offset, finished offsets included.
  int32_t max_record_locks = 2000;
  bool allows_renewal = true;
  bool has_dead_letters = false;

  bool operator==(const SharePartitionRules&) const = default;
};

// The facts of one batch header.
struct LogBatch {
  int64_t first_offset = 0;
  int64_t last_offset = 0;
  bool is_aborted = false;  // set only for a group that reads committed records
};

// A part of the log: `batches` ascend, and are all that overlap [from_offset, end_offset).
struct LogExcerpt {
  int64_t from_offset = 0;
  int64_t end_offset = 0;
  absl::Span<const LogBatch> batches;
};

struct AcquireLimits {
  int32_t max_records = 500;
  // An acquired range ends with the log batch in which it reaches this size. Ignored if `is_exact`.
  int32_t batch_size = 500;
  // ShareFetch's mode 1 (KIP-1206). Mode 0 rounds max_records and the window up to a batch's end.
  bool is_exact = false;
};

struct AcquiredRange {
  int64_t first_offset = 0;
  int64_t last_offset = 0;
  int16_t delivery_count = 0;

  bool operator==(const AcquiredRange&) const = default;
};

// The numbers are those of the wire.
enum class AcknowledgeType : int8_t {
  kGap = 0,
  kAccept = 1,
  kRelease = 2,
  kReject = 3,
  kRenew = 4
};

// A range as the client sent it, with one type for all offsets or one for each.
struct Acknowledgement {
  int64_t first_offset = 0;
  int64_t last_offset = 0;
  absl::Span<const int8_t> types;
};

struct AcknowledgeResult {
  ErrorCode error = ErrorCode::kNone;
  absl::string_view message;  // static storage
  // The answer waits for this write, and fails if the write fails. 0: the answer need not wait.
  uint64_t write_id = 0;
};

struct SharePartitionWrite {
  uint64_t id = 0;  // rises from 1
  // With the state epoch and the leader epoch of the loaded state.
  ShareState change;
};

enum class DeadLetterCause : uint8_t { kRejected, kDeliveryLimit };

struct DeadLetterRange {
  int64_t first_offset = 0;
  int64_t last_offset = 0;
  int16_t delivery_count = 0;
  DeadLetterCause cause = DeadLetterCause::kRejected;

  bool operator==(const DeadLetterRange&) const = default;
};

// Numbers of offsets, for metrics.
struct SharePartitionCounts {
  int64_t acquired = 0;
  int64_t accepted = 0;
  int64_t released = 0;
  int64_t rejected = 0;
  int64_t renewed = 0;
  int64_t expired = 0;    // whose locks ended
  int64_t exhausted = 0;  // that reached the delivery count limit
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_PARTITION_SHARE_PARTITION_MESSAGES_H_
