// Holds back the start of a group commit while a thread works through the requests at hand, as
// plugging does in Linux's block layer. Without a plug the first request would get a write of its
// own, and the others would wait for that write and then for a second one (decision 0076).
//
// Threads: each thread has its own plug. Plugs do not nest.
// Owns: a reference to the held writer.  Borrows: the clock.
// Invariant: a held writer is started before the plug ends.
#ifndef GYRE_ENGINE_FS_WRITE_PLUG_H_
#define GYRE_ENGINE_FS_WRITE_PLUG_H_

#include <cstdint>
#include <memory>
#include <optional>

#include "engine/base/clock.h"

namespace gyre {

class WritePlug {
 public:
  static constexpr int64_t kMaxHoldNs = 1'000'000;

  class Writer {
   public:
    virtual ~Writer() = default;
    // Starts the write that TryHold has put off. Must not block.
    virtual void OnUnplugged() = 0;
  };

  explicit WritePlug(const Clock& clock);
  ~WritePlug();
  WritePlug(const WritePlug&) = delete;
  WritePlug& operator=(const WritePlug&) = delete;

  // `write_ns` is the time that a write takes. The hold is overdue after that time, or after
  // kMaxHoldNs if that is shorter: a longer hold would cost the first request more than it saves
  // the others. False: this thread has no plug, or the plug holds another writer. The caller then
  // starts its write itself.
  static bool TryHold(std::shared_ptr<Writer> writer, int64_t write_ns);

  // Called before each step of the work. Flushes if the writer has been held for too long.
  void BeforeStep() {
    if (writer_ != nullptr && IsOverdue()) Flush();
  }
  // Starts the held writer, if there is one.
  void Flush();

 private:
  // The time counts from the first call, so the step after the hold always joins the write.
  bool IsOverdue();

  const Clock& clock_;
  std::shared_ptr<Writer> writer_;
  int64_t hold_ns_ = 0;
  std::optional<int64_t> deadline_ns_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_FS_WRITE_PLUG_H_
