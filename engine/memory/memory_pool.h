// Bounds the bytes held for requests that were read and not yet answered. The pool only counts, and
// holds no memory. A connection that cannot reserve stops reading, and may wait in the pool.
//
// A whole request has arrived completely, so the server alone decides when its bytes come back. A
// partial request waits for its peer, and may keep its bytes for any time. Partial requests
// therefore get only a share of the capacity, and the rest keeps small whole requests moving.
//
// A partial request gets more bytes only while its whole remainder fits the share (the banker's
// algorithm). The request that was served last can then always finish, so partial requests cannot
// deadlock each other.
//
// Released bytes go to whole waiters first, oldest first, and then to the partial waiter with the
// smallest need. That order could starve a large partial waiter. So the oldest partial waiter gets
// a turn once a whole capacity has been released during its wait. During the turn no other partial
// request begins, and as soon as the waiter fits the share, whole requests wait behind it too.
//
// Threads: any. Reserve and release are lock-free while nobody waits.
// Owns: nothing.
// Invariant: 0 <= used <= capacity and 0 <= partial <= the share. Each true TryReserve and each
// grant is matched by one Release of the same bytes and use.
#ifndef GYRE_ENGINE_MEMORY_MEMORY_POOL_H_
#define GYRE_ENGINE_MEMORY_MEMORY_POOL_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <map>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "engine/base/intrusive_list.h"
#include "engine/base/limits.h"
#include "engine/concurrent/mutex.h"

namespace gyre {

class MemoryPool;

enum class MemoryUse : uint8_t {
  kWhole,    // the request has arrived completely
  kPartial,  // the peer has more of the request to send
};

struct MemoryWaiter;
// Waiters, ordered by their need and then by age.
using MemoryWaitersByNeed = std::map<std::pair<int64_t, uint64_t>, MemoryWaiter*>;

// A wait for bytes. The object must live until the grant or the cancellation.
struct MemoryWaiter : IntrusiveListNode<MemoryPool> {
  int64_t bytes = 0;
  MemoryUse use = MemoryUse::kWhole;
  // Whether the request already holds partial bytes.
  bool begun = false;
  // The bytes that the request needs until it is whole. The pool assumes at least `bytes`.
  int64_t needed_bytes = 0;
  // Tells that the bytes are reserved. Runs once, under the pool's lock, on the thread that
  // released the bytes. The function must not call the pool.
  void (*on_granted)(MemoryWaiter* waiter) = nullptr;

  // For the pool alone. The waiter keeps its map node, so that a wait allocates nothing.
  MemoryWaitersByNeed* by_need = nullptr;
  MemoryWaitersByNeed::iterator place;
  MemoryWaitersByNeed::node_type node = MakeNode();

 private:
  static MemoryWaitersByNeed::node_type MakeNode() {
    MemoryWaitersByNeed one;
    one.emplace();
    return one.extract(one.begin());
  }
};

class MemoryPool {
 public:
  static constexpr int64_t kUnbounded = INT64_MAX;
  // An eighth of the capacity is kept for whole requests. That is room for many small requests, and
  // costs large requests little.
  static constexpr int64_t kWholeOnlyPart = 8;

  static constexpr int64_t kLongestTurnNs = 1'000'000'000;

  // The share of partial requests is raised, up to the capacity, to admit `largest_bytes`.
  explicit MemoryPool(int64_t capacity_bytes, int64_t largest_bytes = 0)
      : capacity_bytes_(capacity_bytes),
        partial_capacity_bytes_(std::max(capacity_bytes - capacity_bytes / kWholeOnlyPart,
                                         std::min(largest_bytes, capacity_bytes))) {}
  MemoryPool(const MemoryPool&) = delete;
  MemoryPool& operator=(const MemoryPool&) = delete;

  // False: the bytes do not fit, or a waiter has precedence. `needed_bytes` and `begun` describe a
  // partial request, as in MemoryWaiter.
  bool TryReserve(int64_t bytes, MemoryUse use, int64_t needed_bytes = 0, bool begun = false);
  void Release(int64_t bytes, MemoryUse use);
  // Turns partial bytes into whole bytes, because the rest of their request has arrived.
  void MakeWhole(int64_t bytes);

  // Queues the waiter; on_granted may run before this returns. False: the need exceeds the capacity
  // or the share, and the waiter is not queued.
  bool Wait(MemoryWaiter* waiter);
  // True: no grant will come. False: the waiter was granted already, and holds its bytes.
  bool CancelWait(MemoryWaiter* waiter);

  // Whether the oldest whole or partial waiter needs bytes that partial requests hold. The release
  // of all whole bytes would not be enough for that waiter.
  bool WaitsForPartials();
  // Call periodically while there are waiters. Ends a turn after kLongestTurnNs and sends its
  // waiter to the back, so that slow holders of the share cannot keep all newcomers out.
  void LimitTurn(int64_t now_ns);

  // CHECK-fails on a broken bound, or on a waiter that could have been served. No other thread may
  // use the pool meanwhile.
  void CheckInvariants() const;

  int64_t used_bytes() const { return used_bytes_.load(std::memory_order_relaxed); }
  int64_t partial_bytes() const { return partial_bytes_.load(std::memory_order_relaxed); }
  int64_t capacity_bytes() const { return capacity_bytes_; }
  int64_t partial_capacity_bytes() const { return partial_capacity_bytes_; }
  int64_t waiter_count() const {
    return whole_waiters_.load(std::memory_order_relaxed) +
           partial_waiters_.load(std::memory_order_relaxed);
  }

 private:
  // TryAdd and TryTake ignore the waiters.
  static bool TryAdd(std::atomic<int64_t>* sum, int64_t bytes, int64_t limit_bytes);
  bool TryTake(int64_t bytes, MemoryUse use, int64_t needed_bytes);
  bool anyone_waits() const {
    return whole_waiters_.load(std::memory_order_seq_cst) != 0 ||
           partial_waiters_.load(std::memory_order_seq_cst) != 0;
  }
  // Serves the waiters after a release. `passed_bytes` count towards the next turn.
  void OnReturned(int64_t passed_bytes);
  void ServeWaiters() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // The waiter to serve next, which may not fit yet. Null: there is no candidate.
  MemoryWaiter* Next() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // The waiter with the smallest need, or null.
  MemoryWaiter* LeastNeeding(bool begun_only) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Enter(MemoryWaiter* waiter) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Leave(MemoryWaiter* waiter) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  static int64_t NeedOf(const MemoryWaiter& waiter) {
    return std::max(waiter.bytes, waiter.needed_bytes);
  }
  bool FitsShare(const MemoryWaiter& partial) const {
    return NeedOf(partial) <=
           partial_capacity_bytes_ - partial_bytes_.load(std::memory_order_seq_cst);
  }
  std::atomic<int64_t>& count_of(MemoryUse use) {
    return use == MemoryUse::kWhole ? whole_waiters_ : partial_waiters_;
  }
  IntrusiveList<MemoryWaiter, MemoryPool>& list_of(MemoryUse use)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return use == MemoryUse::kWhole ? whole_ : partial_;
  }

  const int64_t capacity_bytes_;
  const int64_t partial_capacity_bytes_;
  alignas(kCacheLineBytes) std::atomic<int64_t> used_bytes_{0};
  std::atomic<int64_t> partial_bytes_{0};  // a part of used_bytes_
  // The lists' lengths, for readers without the lock. Release lowers a sum and then reads a length.
  // Wait raises a length and then reads the sums. All of that is seq_cst, so one of the two calls
  // sees the other, and no waiter is left behind.
  std::atomic<int64_t> whole_waiters_{0};
  std::atomic<int64_t> partial_waiters_{0};
  // The waiter that has the turn fits the share, so whole requests may not overtake it. A stale
  // value is harmless, because a refused caller goes on to Wait, which looks again.
  std::atomic<bool> partial_first_{false};
  // The oldest partial waiter has the turn, so no other partial request begins.
  std::atomic<bool> partial_turn_{false};

  mutable Mutex mutex_;
  // Both lists are ordered by age. Only a non-const list can be read.
  mutable IntrusiveList<MemoryWaiter, MemoryPool> whole_ ABSL_GUARDED_BY(mutex_);
  mutable IntrusiveList<MemoryWaiter, MemoryPool> partial_ ABSL_GUARDED_BY(mutex_);
  // begun_ has the waiters of both lists that hold bytes; not_begun_ has the other partial waiters.
  MemoryWaitersByNeed begun_ ABSL_GUARDED_BY(mutex_);
  MemoryWaitersByNeed not_begun_ ABSL_GUARDED_BY(mutex_);
  uint64_t last_ticket_ ABSL_GUARDED_BY(mutex_) = 0;
  // The bytes that were released while the first partial waiter was first.
  int64_t passed_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t turn_since_ns_ ABSL_GUARDED_BY(mutex_) = 0;  // 0: LimitTurn has not seen the turn
};

}  // namespace gyre

#endif  // GYRE_ENGINE_MEMORY_MEMORY_POOL_H_
