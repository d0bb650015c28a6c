// The contract between the coordinator runtime and the state of one partition of an internal
// topic. A state machine is a plain object. Time and the log reach it only through its host, so a
// test drives it without threads or files.
//
// Threads: one at a time, for both classes.
#ifndef GYRE_ENGINE_BROKER_COORDINATOR_STATE_MACHINE_H_
#define GYRE_ENGINE_BROKER_COORDINATOR_STATE_MACHINE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "engine/record/transaction_marker.h"
#include "engine/storage/log/offset.h"
#include "proto/wire/error_code.h"

namespace gyre {

inline constexpr int64_t kNoDeadline = INT64_MAX;

class StateMachineHost {
 public:
  // Gets kNone, or the error that the client must hear in place of its answer. Must not touch the
  // state machine, which may be gone.
  using Done = absl::AnyInvocable<void(ErrorCode error)>;
  // A step runs in a later turn, as an operation does. It is dropped without running when the state
  // machine is gone by then, so it may refer to the state machine.
  using Step = absl::AnyInvocable<void()>;
  // Any thread may call a poster, at any time. The call neither blocks nor runs the step.
  using Poster = std::function<void(Step step)>;

  virtual ~StateMachineHost() = default;

  // Both clocks stand still during an operation. Deadlines use the first, records the second.
  virtual int64_t now_ms() const = 0;
  virtual int64_t wall_time_ms() const = 0;
  // The partition's epoch when this broker was elected. A load after a failed write keeps it.
  virtual int32_t leader_epoch() const = 0;
  // True while only the records that end or delete something should be written. May block.
  virtual bool is_disk_full() const = 0;
  // True while fewer replicas are in sync than min.insync.replicas demands. A record would then
  // hold up all later answers of the shard, so a request that is sure to write should get
  // COORDINATOR_NOT_AVAILABLE before it changes anything.
  virtual bool lacks_replicas() const { return false; }
  // True if another broker may have taken the partition over without this broker's knowing. The
  // state is then certain only once a record that was written after the request is committed.
  virtual bool has_followers() const { return false; }

  // The most that the key and the value of one record may take together.
  virtual size_t max_record_bytes() const = 0;
  // Appends a record; a null value is a tombstone. The state machine changes at once and never
  // undoes a change: if the write fails, a new state machine is loaded from the log.
  //
  // The records of one operation, step or deadline share a batch, so a crash keeps all or none.
  // Records that no single batch can hold are split in their order, and a crash may keep only the
  // first of them. A large change must therefore write last the record that completes it.
  virtual void Write(absl::string_view key, std::optional<absl::string_view> value) = 0;
  // Appends a record that counts only once the producer's transaction commits. Precondition: the
  // operation came through CoordinatorShard::RunInTransaction with this producer.
  virtual void WriteInTransaction(ProducerIdAndEpoch producer, absl::string_view key,
                                  std::optional<absl::string_view> value) = 0;
  // The records so far need not share a batch with the next. For an operation that makes many
  // independent changes.
  virtual void EndAtomicWrite() = 0;
  // Runs `done` once every record written so far is committed, which may be now.
  virtual void WhenCommitted(Done done) = 0;

  // For a log that is not compacted. No record that is written from now on gets a lower offset.
  virtual Offset log_end_offset() const { return {}; }
  // Raises the log's start, unless the disk or a change of leader prevents that. Blocks on the
  // disk. Precondition: committed records from `offset` on give the whole state.
  virtual void DeleteRecordsBefore(Offset /*offset*/) {}

  // Brings the results of outside work back to the present state machine.
  virtual Poster poster() const = 0;
};

class StateMachine {
 public:
  virtual ~StateMachine() = default;

  // Applies one record of the log. False: the record is unreadable and has changed nothing.
  virtual bool TryReplay(absl::string_view key, std::optional<absl::string_view> value) = 0;
  // As TryReplay, for a record of WriteInTransaction. The record stays pending until
  // OnTransactionEnded, which may come after the load.
  virtual bool TryReplayPending(int64_t /*producer_id*/, absl::string_view /*key*/,
                                std::optional<absl::string_view> /*value*/) {
    return false;
  }
  // Applies or drops the producer's pending records, for a replayed marker and for a new one. There
  // may be none. Must not write.
  virtual void OnTransactionEnded(int64_t /*producer_id*/, bool /*commits*/) {}
  // Follows the last replayed record. The state machine may write from here on.
  virtual void OnLoaded() = 0;

  // OnDeadline is called once the host's now_ms() has reached next_deadline_ms().
  virtual int64_t next_deadline_ms() const = 0;
  virtual void OnDeadline() = 0;

  // Answers NOT_COORDINATOR to every request that waits inside the state machine.
  virtual void DismissWaiting() = 0;

  // Ends the process if the state contradicts itself. May be called between any two other calls.
  virtual void CheckInvariants() const {}
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_COORDINATOR_STATE_MACHINE_H_
