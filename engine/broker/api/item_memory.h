// Bounds the memory that requests take beyond their frames: decoded items, a handler's state for
// each item, and the answer while it is made (decision 0041). RequestContext::Decode estimates that
// memory from the count of items, so a handler is bounded without its author's care.
//
// A large request without room is deferred with its frame, and is handled from its start when its
// turn comes. Later requests of its connection queue behind it. Requests that wait long have a
// budget of their own, so every deferral ends.
//
// Threads: any. A small request takes no lock while nothing is deferred.
// Owns: the deferred requests.  Borrows: the lane.
// Invariant: the running requests fit running_bytes, or only one of them runs.
#ifndef GYRE_ENGINE_BROKER_API_ITEM_MEMORY_H_
#define GYRE_ENGINE_BROKER_API_ITEM_MEMORY_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>

#include "absl/base/thread_annotations.h"
#include "engine/broker/api/request_context.h"
#include "engine/concurrent/continuation.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/exposition.h"

namespace gyre {

struct ItemLimits {
  int64_t running_bytes = INT64_MAX;
  int64_t waiting_bytes = INT64_MAX;
  int64_t max_request_bytes = RequestContext::kMaxItemBytes;
  int64_t max_answer_bytes = INT32_MAX;
};

class ItemMemory final : public MetricCollector, private Continuation {
 public:
  // Running requests up to this size are not counted. Their number is bounded by the connections.
  static constexpr int64_t kSmallBytes = 128 << 10;

  using Handle = std::function<void(RequestContext context)>;

  // `handle` gets the deferred requests, one at a time, on a handler thread.
  ItemMemory(const ItemLimits& limits, ContinuationLane& lane, Handle handle);

  const ItemLimits& limits() const { return limits_; }
  // The size up to which a request is worth decoding now. May be stale.
  int64_t decodable_bytes() const;

  // False: the request must be deferred.
  bool TryAdmit(const Session& session, int64_t bytes, ItemLease& lease)
      ABSL_LOCKS_EXCLUDED(mutex_);
  void Defer(RequestContext context, int64_t bytes) ABSL_LOCKS_EXCLUDED(mutex_);
  // Defers an admitted request, which gives its lease back meanwhile.
  void Restart(RequestContext context) ABSL_LOCKS_EXCLUDED(mutex_);
  // Lowers the lease of a request that was deferred before its size was known.
  void Shrink(ItemLease& lease, int64_t bytes);
  // Exchanges the lease for `bytes` of the budget of waiting requests. False changes nothing.
  bool TryWait(int64_t bytes, ItemLease& lease);
  void Release(ItemLease& lease);

  // Closes the deferred requests, and all later ones. Precondition: no handler runs.
  void Shutdown() ABSL_LOCKS_EXCLUDED(mutex_);

  void Collect(MetricSink& sink) override;

 private:
  struct Deferred {
    RequestContext context;
    int64_t bytes;
  };

  void Enqueue(RequestContext context, int64_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void ReleaseRunning(int64_t bytes, bool was_used) ABSL_LOCKS_EXCLUDED(mutex_);
  void TakeTurn() ABSL_LOCKS_EXCLUDED(mutex_);
  bool Fits(int64_t bytes) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Grant(int64_t bytes, ItemLease& lease) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void MaybePostTurn() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const ItemLimits limits_;
  ContinuationLane& lane_;
  const Handle handle_;
  // The atomics publish nothing. The first two change under mutex_. The request channel orders a
  // deferral before the start of its connection's next request.
  std::atomic<int64_t> running_bytes_{0};
  std::atomic<bool> has_deferred_{false};
  std::atomic<int64_t> waiting_bytes_{0};
  std::atomic<int64_t> refused_wait_count_{0};

  Mutex mutex_;
  std::deque<Deferred> deferred_ ABSL_GUARDED_BY(mutex_);
  // A request counts here until its handler has returned.
  std::map<const Session*, int64_t> deferred_counts_ ABSL_GUARDED_BY(mutex_);
  int64_t deferral_count_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_turn_claimed_ ABSL_GUARDED_BY(mutex_) = false;
  bool wants_trim_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_shut_down_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_API_ITEM_MEMORY_H_
