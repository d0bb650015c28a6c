#include "engine/broker/api/item_memory.h"

#include <malloc.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "engine/base/limited_log.h"

namespace gyre {
namespace {

// Every handler may decode a request of this size at any time.
constexpr int64_t kAlwaysDecodableBytes = 2 << 20;

}  // namespace

ItemMemory::ItemMemory(const ItemLimits& limits, ContinuationLane& lane, Handle handle)
    : limits_(limits), lane_(lane), handle_(std::move(handle)) {
  run = [](Continuation* self) { static_cast<ItemMemory*>(self)->TakeTurn(); };
}

int64_t ItemMemory::decodable_bytes() const {
  const int64_t free_bytes = limits_.running_bytes - running_bytes_.load(std::memory_order_relaxed);
  return std::min(std::max(free_bytes, kAlwaysDecodableBytes), limits_.max_request_bytes);
}

bool ItemMemory::Fits(int64_t bytes) const {
  const int64_t used_bytes = running_bytes_.load(std::memory_order_relaxed);
  return bytes <= kSmallBytes || used_bytes == 0 || bytes <= limits_.running_bytes - used_bytes;
}

void ItemMemory::Grant(int64_t bytes, ItemLease& lease) {
  if (bytes <= kSmallBytes) return;
  running_bytes_.fetch_add(bytes, std::memory_order_relaxed);
  lease.memory_ = this;
  lease.running_bytes_ = bytes;
}

bool ItemMemory::TryAdmit(const Session& session, int64_t bytes, ItemLease& lease) {
  const bool is_small = bytes <= kSmallBytes;
  if (is_small && !has_deferred_.load(std::memory_order_relaxed)) return true;
  MutexLock lock(mutex_);
  if (deferred_counts_.contains(&session)) return false;
  if (!is_small && (!deferred_.empty() || !Fits(bytes))) return false;
  Grant(bytes, lease);
  return true;
}

void ItemMemory::Defer(RequestContext context, int64_t bytes) {
  MutexLock lock(mutex_);
  ++deferral_count_;
  Enqueue(std::move(context), bytes);
}

void ItemMemory::Restart(RequestContext context) {
  const int64_t bytes = context.lease_.running_bytes_;
  context.ReleaseItems();
  MutexLock lock(mutex_);
  Enqueue(std::move(context), bytes);
}

void ItemMemory::Enqueue(RequestContext context, int64_t bytes) {
  if (is_shut_down_) return context.Close("the broker stops");
  ++deferred_counts_[&context.session()];
  has_deferred_.store(true, std::memory_order_relaxed);
  deferred_.push_back({std::move(context), bytes});
  MaybePostTurn();
}

void ItemMemory::MaybePostTurn() {
  if (is_turn_claimed_ || is_shut_down_) return;
  is_turn_claimed_ = wants_trim_ || (!deferred_.empty() && Fits(deferred_.front().bytes));
  if (is_turn_claimed_) lane_.Post(this);
}

void ItemMemory::TakeTurn() {
  std::optional<RequestContext> context;
  bool must_trim = false;
  {
    MutexLock lock(mutex_);
    must_trim = std::exchange(wants_trim_, false);
    if (!deferred_.empty() && Fits(deferred_.front().bytes)) {
      context.emplace(std::move(deferred_.front().context));
      Grant(deferred_.front().bytes, context->lease_);
      deferred_.pop_front();
    }
  }
  // Each thread's heap would otherwise keep as much as its largest request took.
  if (must_trim) malloc_trim(0);
  const Session* session = nullptr;
  if (context.has_value()) {
    session = &context->session();
    context->has_turn_ = true;
    context->set_starts_on_processor(false);
    handle_(*std::move(context));
  }
  MutexLock lock(mutex_);
  if (session != nullptr && --deferred_counts_[session] == 0) deferred_counts_.erase(session);
  has_deferred_.store(!deferred_counts_.empty(), std::memory_order_relaxed);
  is_turn_claimed_ = false;
  MaybePostTurn();
}

void ItemMemory::ReleaseRunning(int64_t bytes, bool was_used) {
  if (bytes == 0) return;
  MutexLock lock(mutex_);
  running_bytes_.fetch_sub(bytes, std::memory_order_relaxed);
  wants_trim_ |= was_used && bytes > limits_.running_bytes / 2;
  MaybePostTurn();
}

void ItemMemory::Shrink(ItemLease& lease, int64_t bytes) {
  const int64_t spare_bytes = std::max<int64_t>(lease.running_bytes_ - bytes, 0);
  lease.running_bytes_ -= spare_bytes;
  ReleaseRunning(spare_bytes, /*was_used=*/false);
}

bool ItemMemory::TryWait(int64_t bytes, ItemLease& lease) {
  // A few large requests must not keep all small ones from waiting.
  const int64_t max_bytes =
      limits_.waiting_bytes - (bytes <= kSmallBytes ? 0 : limits_.waiting_bytes / 4);
  if (bytes <= max_bytes) {
    const int64_t added = bytes - lease.waiting_bytes_;
    if (waiting_bytes_.fetch_add(added, std::memory_order_relaxed) <= max_bytes - added) {
      ReleaseRunning(std::exchange(lease.running_bytes_, 0), /*was_used=*/true);
      lease.memory_ = this;
      lease.waiting_bytes_ = bytes;
      return true;
    }
    waiting_bytes_.fetch_sub(added, std::memory_order_relaxed);
  }
  refused_wait_count_.fetch_add(1, std::memory_order_relaxed);
  GYRE_LOG_EVERY(WARNING, 60)
      << "fetches are answered before their max_wait_ms, because the waiting "
      << "fetches would take more than " << max_bytes << " bytes; raise memory_limit_bytes";
  return false;
}

void ItemMemory::Release(ItemLease& lease) {
  lease.memory_ = nullptr;
  if (lease.waiting_bytes_ > 0)
    waiting_bytes_.fetch_sub(std::exchange(lease.waiting_bytes_, 0), std::memory_order_relaxed);
  ReleaseRunning(std::exchange(lease.running_bytes_, 0), /*was_used=*/true);
}

void ItemMemory::Shutdown() {
  MutexLock lock(mutex_);
  is_shut_down_ = true;
  for (Deferred& deferred : deferred_) deferred.context.Close("the broker stops");
  deferred_.clear();
}

void ItemMemory::Collect(MetricSink& sink) {
  const auto tell = [&sink](absl::string_view state, int64_t bytes) {
    sink.Gauge("gyre_request_item_bytes", "Estimated memory of large and of waiting requests.",
               MetricLabel("state", state), static_cast<double>(bytes));
  };
  tell("running", running_bytes_.load(std::memory_order_relaxed));
  tell("waiting", waiting_bytes_.load(std::memory_order_relaxed));
  sink.Counter("gyre_fetch_waits_refused_total",
               "Fetches that were answered early for lack of memory.", "",
               static_cast<double>(refused_wait_count_.load(std::memory_order_relaxed)));
  MutexLock lock(mutex_);
  sink.Counter("gyre_requests_deferred_total",
               "Requests that waited for memory for their items, or behind a deferred request.", "",
               static_cast<double>(deferral_count_));
}

}  // namespace gyre
