// Puts a durable write on the ring of the thread that asks for it, instead of a FileRing's. A
// processor that is about to sleep, and must wake for the write's answers anyway, so saves both
// wake-ups of log-io (decision 0071).
//
// Threads: the ring's owner.
// Borrows: the ring; the operation and its FileIo, until on_done.
// Invariant: at most one write is outstanding.
#ifndef GYRE_ENGINE_URING_INLINE_WRITER_H_
#define GYRE_ENGINE_URING_INLINE_WRITER_H_

#include <cstdint>

#include "engine/base/io_result.h"
#include "engine/fs/file_io.h"
#include "engine/uring/completion.h"
#include "engine/uring/durable_write.h"
#include "engine/uring/ring.h"

namespace gyre::uring {

class InlineWriter {
 public:
  // The ring's owner uses this token for nothing else.
  static constexpr Token kToken = {OpKind::kFile, 0xffffff, 0};
  // A write that takes this long may have held up the thread, or have been held up by the thread.
  static constexpr int64_t kSlowWriteNs = 10'000'000;
  // The writer then takes no write for this multiple of the time.
  static constexpr int64_t kPausePerSlowWrite = 10;

  // While a scope lives, TrySubmit on its thread uses the scope's writer. Scopes do not nest.
  class Scope {
   public:
    Scope(InlineWriter& writer, int64_t now_ns);
    ~Scope();
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;
  };

  explicit InlineWriter(Ring& ring) : ring_(ring) {}

  // Any thread. False: the operation is left to the caller. `fallback` gets a write that the kernel
  // gives back undone.
  static bool TrySubmit(FileOperation* operation, FileIo& fallback);

  bool is_idle() const { return operation_ == nullptr; }
  // Takes each result under kToken. The operation's on_done must not block.
  void OnCompletion(IoResult result, int64_t now_ns);

 private:
  Ring& ring_;
  FileOperation* operation_ = nullptr;
  DurableWrite write_;  // of operation_
  FileIo* fallback_ = nullptr;
  int64_t scope_ns_ = 0;
  int64_t began_ns_ = 0;
  int64_t paused_until_ns_ = 0;
};

}  // namespace gyre::uring

#endif  // GYRE_ENGINE_URING_INLINE_WRITER_H_
