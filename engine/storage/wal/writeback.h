// Has a handler start the write-back of some logs' segments. One wake-up serves all of those logs,
// and a hanging disk holds at most one handler.
//
// Threads: any.
// Borrows: the lane. Keeps no log alive while it waits for a handler.
#ifndef GYRE_ENGINE_STORAGE_WAL_WRITEBACK_H_
#define GYRE_ENGINE_STORAGE_WAL_WRITEBACK_H_

#include <atomic>
#include <vector>

#include "engine/concurrent/counted_continuation.h"
#include "engine/storage/wal/wal_client.h"

namespace gyre::wal {

class Writeback final : public CountedContinuation {
 public:
  explicit Writeback(ContinuationLane& lane) : lane_(lane) {}

  // False from a successful call until the handler has ended.
  bool TryClaim() { return !is_claimed_.exchange(true, std::memory_order_acquire); }
  bool is_claimed() const { return is_claimed_.load(std::memory_order_relaxed); }
  // Follows each successful TryClaim. Does not block.
  void Start(std::vector<DueWriteback> logs);

 private:
  void Run() override;

  ContinuationLane& lane_;
  std::atomic<bool> is_claimed_{false};  // hands logs_ on, with release and acquire
  std::vector<DueWriteback> logs_;
};

}  // namespace gyre::wal

#endif  // GYRE_ENGINE_STORAGE_WAL_WRITEBACK_H_
