// Takes a FileOperation of the kind kWriteDurably through a ring: as one write with RWF_DSYNC, or
// as a plain write and then an fdatasync (decision 0082). Either sync takes the file's pending
// error, so no other sync of the file may run meanwhile. An interrupted operation may be repeated,
// because its bytes are then written again.
//
// Threads: the ring's owner.
// Borrows: the ring and the operation, until the result.
// Invariant: the bytes of a result are on the disk. One step is with the ring until the result.
#ifndef GYRE_ENGINE_URING_DURABLE_WRITE_H_
#define GYRE_ENGINE_URING_DURABLE_WRITE_H_

#include <cstdint>
#include <optional>

#include "engine/base/io_result.h"
#include "engine/fs/file_io.h"
#include "engine/uring/completion.h"
#include "engine/uring/ring.h"

namespace gyre::uring {

// A separate sync needs a free worker, because the busy ones may be waiting for another disk.
class DurableWrite {
 public:
  // registered_index < 0: the bytes are in no registered buffer. False when the ring has no durable
  // write; nothing is submitted then.
  bool TryStart(Ring& ring, Token token, FileOperation& operation, int registered_index);
  // Takes each completion under the token. Returns the operation's result, which may be NotBegun,
  // or nothing while another step runs.
  std::optional<IoResult> OnCompletion(IoResult result);

 private:
  enum class Step : uint8_t { kWriteWithSync, kWrite, kSync };

  bool TryWriteWithSync();

  Ring* ring_ = nullptr;
  FileOperation* operation_ = nullptr;
  Token token_;
  int registered_index_ = -1;
  Step step_ = Step::kWriteWithSync;
  IoResult written_;  // in kSync
};

}  // namespace gyre::uring

#endif  // GYRE_ENGINE_URING_DURABLE_WRITE_H_
