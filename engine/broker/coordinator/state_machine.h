// The contract between the coordinator runtime and the state of one partition of an internal
// topic. A state machine is a plain object. Time and the log reach it only through its host, so a
// test drives it without threads or files.
//
// Threads: one at a time, for both classes.
#ifndef GYRE_ENGINE_BROKER_COORDINATOR_STATE_MACHINE_H_
#define GYRE_ENGINE_BROKER_COORDINATOR_STATE_MACHINE_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "proto/wire/error_code.h"

namespace gyre {

inline constexpr int64_t kNoDeadline = INT64_MAX;

class StateMachineHost {
 public:
  // Gets kNone, or the error that the client must hear in place of its answer. Must not touch the
  // state machine, which may be gone.
  using Done = absl::AnyInvocable<void(ErrorCode error)>;

  virtual ~StateMachineHost() = default;

  // Both clocks stand still during an operation. Deadlines use the first, records the second.
  virtual int64_t now_ms() const = 0;
  virtual int64_t wall_time_ms() const = 0;

  // The most that the key and the value of one record may take together.
  virtual size_t max_record_bytes() const = 0;
  // Appends a record; a null value is a tombstone. The state machine changes at once and never
  // undoes a change: if the write fails, a new state machine is loaded from the log.
  virtual void Write(absl::string_view key, std::optional<absl::string_view> value) = 0;
  // Runs `done` once every record written so far is committed, which may be now.
  virtual void WhenCommitted(Done done) = 0;
};

class StateMachine {
 public:
  virtual ~StateMachine() = default;

  // Applies one record of the log. False: the record is unreadable and has changed nothing.
  virtual bool TryReplay(absl::string_view key, std::optional<absl::string_view> value) = 0;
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
