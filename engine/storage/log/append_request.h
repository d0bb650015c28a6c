// One append to one partition: the node of the append queue, so that queueing
// cannot fail and allocates nothing. The caller fills the first block, keeps the
// object and the bytes of `records` alive until on_done, and then reads the
// second.
//
// Threads: one holder at a time: the caller until Append, the log until on_done
// begins, which may reuse or free it.
#ifndef GYRE_ENGINE_STORAGE_LOG_APPEND_REQUEST_H_
#define GYRE_ENGINE_STORAGE_LOG_APPEND_REQUEST_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/record/record_batch.h"
#include "engine/record/transaction_marker.h"
#include "engine/record/validator.h"
#include "engine/storage/producers/verification_guards.h"
#include "proto/wire/error_code.h"

namespace gyre {

struct AppendRequest {
  // The most that a caller with must_not_block writes itself. Clients whose batch size is 16 KiB
  // may add their headers on top.
  static constexpr int64_t kMaxUnblockedBytes = 17 << 10;

  // --- Filled by the caller.
  AppendOrigin origin = AppendOrigin::kClient;
  // Of the Produce request; decides which codecs are allowed.
  int16_t produce_version = INT16_MAX;
  // kClient, kCoordinator: exactly one batch. The log sets offsets and epoch in a copy of the
  // header and never changes these bytes. Append points this view at the bytes to be stored: the
  // batch without trailing bytes, or `rewritten`.
  // kReplication: one or more whole batches that already carry offsets and epochs. Unless
  // must_not_block is set, on_done has run when Append returns.
  absl::string_view records;
  // The epoch of the writer's role; see PartitionLog::FenceEpochsBelow. Unless the batches are
  // replicated, the epoch is written into the batch, and starts if it is above the log's latest.
  int32_t leader_epoch = 0;
  // Nobody waits for the sync of these records, so more appends may gather first.
  bool may_sync_later = false;
  // The caller has more appends to make, and calls PartitionLog::StartWalWrite after on_done of the
  // last. One write then makes them all durable.
  bool is_one_of_many = false;
  // The caller must not wait for a lock or the disk. The caller then writes at most this request,
  // and leaves all other writing to the log's lane. Without a lane the field has no effect.
  bool must_not_block = false;
  // A network thread took the client's request, and one answer to a fetch can hold copies of all
  // its batches; see RecentRuns.
  bool is_in_small_request = false;
  // The records are written even when the disk's reserve refuses producers. kCoordinator implies
  // this.
  bool may_use_reserve = false;
  // The rules for a client's transactional batch, or for a marker. A marker is a kCoordinator
  // append of EncodeMarkerBatch. The other batches of a coordinator are never judged.
  TransactionVersion transaction_version = TransactionVersion::k1;
  // A client's batch opens a transaction only with a guard; see needs_verification.
  VerificationGuard verification_guard = VerificationGuard::kNone;
  // Runs exactly once, on the thread that called Append or on the one that wrote
  // the batch, holding no lock. Must not block; may Append again (to any log).
  void (*on_done)(AppendRequest* request) = nullptr;
  void* context = nullptr;
  // See ValidationRules. The bytes need to last only until Append returns.
  absl::string_view expanded_payload;

  // --- Filled by the log before on_done.
  ErrorCode error = ErrorCode::kNone;
  // With kInvalidTxnState: the batch would open a transaction and showed no guard, so the log has
  // set verification_guard. The caller asks the transaction's coordinator, and then appends the
  // batch again with that guard. A marker in between makes the guard invalid, and the refusal
  // final.
  bool needs_verification = false;
  std::string message;                     // for people; empty when ok
  std::vector<RecordError> record_errors;  // with kInvalidRecord
  int64_t base_offset = -1;
  int64_t last_offset = -1;
  // -1 unless the topic uses LogAppendTime. A retry gets the original's timestamp, as in Kafka.
  int64_t log_append_time_ms = -1;
  int64_t log_start_offset = -1;

  // --- Used by the log, from Append to on_done.
  AppendRequest* next = nullptr;
  int64_t received_at_ms = 0;
  bool awaits_room = false;  // The directory's reserve has yet to admit the records.
  std::string rewritten;
  char header[batch::kHeaderBytes];
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_LOG_APPEND_REQUEST_H_
