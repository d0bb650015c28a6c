#include "engine/purgatory/delayed_operation_purgatory.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "absl/hash/hash.h"
#include "engine/base/limited_log.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr size_t kMaxSpareLists = 4096;  // of all shards

// More shards make threads collide less often, but a thread that wakes with cold caches misses once
// in each shard that it visits.
size_t ShardCount(int64_t cpu_count) {
  return std::bit_ceil(static_cast<size_t>(4 * std::clamp<int64_t>(cpu_count, 2, 16)));
}

}  // namespace

DelayedOperationPurgatory::DelayedOperationPurgatory(const Clock& clock, Timer& timer,
                                                     ContinuationLane& lane, int64_t cpu_count)
    : clock_(clock),
      timer_(timer),
      lane_(lane),
      shard_count_(ShardCount(cpu_count)),
      shards_(std::make_unique<Shard[]>(shard_count_)) {}

DelayedOperationPurgatory::~DelayedOperationPurgatory() { Shutdown(); }

DelayedOperationPurgatory::Shard& DelayedOperationPurgatory::ShardOf(const WatchKey& key) const {
  // The high bits: the low ones place the key in the shard's own table.
  return shards_[(absl::Hash<WatchKey>()(key) >> 48) & (shard_count_ - 1)];
}

bool DelayedOperationPurgatory::Shard::Link(WatchLink* link) {
  MutexLock lock(mutex);
  if (closed) return false;
  std::unique_ptr<WatchList>& list = lists[link->key];
  if (list == nullptr) {
    if (spare.empty()) {
      list = std::make_unique<WatchList>();
    } else {
      list = std::move(spare.back());
      spare.pop_back();
    }
  }
  list->PushBack(link);
  ++link_count;
  return true;
}

void DelayedOperationPurgatory::Shard::Unlink(WatchLink* link, size_t max_spare_count) {
  MutexLock lock(mutex);
  if (!link->linked()) return;
  link->Unlink();
  --link_count;
  const auto entry = lists.find(link->key);
  if (!entry->second->empty()) return;
  if (spare.size() < max_spare_count) spare.push_back(std::move(entry->second));
  lists.erase(entry);
}

bool DelayedOperationPurgatory::TryCompleteElseWatch(RefPtr<DelayedOperation> operation,
                                                     absl::Span<const WatchKey> keys) {
  DCHECK(operation->purgatory_ == nullptr) << "a delayed operation waits once";
  if (operation->purgatory_ != nullptr) [[unlikely]] {
    GYRE_LOG_EVERY(ERROR, 10) << "a delayed operation was to wait for a second time";
    return operation->completed();
  }
  operation->purgatory_ = this;
  // A check that was asked for before is this one.
  operation->state_.fetch_and(~DelayedOperation::kCheck, std::memory_order_acq_rel);
  operation->TryComplete();
  if (operation->completed()) return operation->RunTurns();
  if (!Watch(operation.get(), keys)) {
    Drop(operation.get());
    return operation->RunTurns();
  }
  if (!operation->TryComplete()) {
    StartDeadline(operation.get());
    // A shutdown may have dropped it while it was being linked.
    if (operation->completed()) Retire(operation.get());
  }
  return operation->RunTurns();
}

bool DelayedOperationPurgatory::Watch(DelayedOperation* operation,
                                      absl::Span<const WatchKey> keys) {
  operation->AddReference();
  operation->watch_reference_.store(true, std::memory_order_release);
  pending_count_.fetch_add(1, std::memory_order_relaxed);
  operation->arrival_ = next_arrival_.fetch_add(1, std::memory_order_relaxed);
  // One that waits for its deadline only is in the lists as well, so that a
  // shutdown finds it.
  const WatchKey no_key = {kNoKeyKind, reinterpret_cast<uint64_t>(operation)};
  if (keys.empty()) keys = {&no_key, 1};
  for (WatchLink& link : operation->MakeLinks(keys)) {
    if (!ShardOf(link.key).Link(&link)) return false;
  }
  return true;
}

void DelayedOperationPurgatory::StartDeadline(DelayedOperation* operation) {
  if (operation->timeout_ms_ < 0) return;
  operation->AddReference();
  operation->on_expire = &DelayedOperationPurgatory::OnTimer;
  // What ends beyond the clock's last second ends with it.
  const int64_t now_ns = clock_.NowNs();
  const int64_t longest_ms = (INT64_MAX - now_ns) / 1'000'000;
  timer_.Add(operation, now_ns + std::min(operation->timeout_ms_, longest_ms) * 1'000'000);
}

void DelayedOperationPurgatory::OnTimer(TimerEntry* entry) {
  // The timer's reference becomes the lane's, or goes.
  auto operation = RefPtr<DelayedOperation>::Adopt(static_cast<DelayedOperation*>(entry));
  if (operation->Want(DelayedOperation::kExpired)) operation.Leak()->PostAdopted();
}

size_t DelayedOperationPurgatory::CheckAndComplete(WatchKey key) {
  return RequestForKey(key, DelayedOperation::kCheck);
}

size_t DelayedOperationPurgatory::CompleteAll(WatchKey key) {
  return RequestForKey(key, DelayedOperation::kForced);
}

size_t DelayedOperationPurgatory::RequestForKey(const WatchKey& key, uint32_t flag) {
  size_t watching = 0;
  DelayedOperation* first = nullptr;
  DelayedOperation** last = &first;
  Shard& shard = ShardOf(key);
  {
    MutexLock lock(shard.mutex);
    const auto entry = shard.lists.find(key);
    if (entry == shard.lists.end()) return 0;
    WatchList& list = *entry->second;
    for (WatchLink* link = list.front(); link != nullptr; link = list.Next(link)) {
      ++watching;
      DelayedOperation* operation = link->operation;
      if (!operation->Want(flag)) continue;
      operation->AddReference();
      operation->next_to_post_ = nullptr;
      *last = operation;
      last = &operation->next_to_post_;
    }
  }
  // Posting may wake a thread: not under the lock.
  while (first != nullptr) {
    DelayedOperation* next = first->next_to_post_;
    first->PostAdopted();
    first = next;
  }
  return watching;
}

void DelayedOperationPurgatory::Retire(DelayedOperation* operation) {
  if (operation->timeout_ms_ >= 0 && timer_.Cancel(operation)) operation->ReleaseReference();
  if (!operation->watch_reference_.load(std::memory_order_acquire) && operation->link_count_ == 0) {
    return;
  }
  const size_t max_spare_count = kMaxSpareLists >> std::countr_zero(shard_count_);
  for (WatchLink& link : operation->links()) ShardOf(link.key).Unlink(&link, max_spare_count);
  if (operation->watch_reference_.exchange(false, std::memory_order_acq_rel)) {
    pending_count_.fetch_sub(1, std::memory_order_relaxed);
    operation->ReleaseReference();
  }
}

void DelayedOperationPurgatory::Drop(DelayedOperation* operation) {
  const uint32_t before =
      operation->state_.fetch_or(DelayedOperation::kCompleted, std::memory_order_acq_rel);
  if ((before & DelayedOperation::kCompleted) != 0) {
    // A shutdown was first; what was linked since has to leave, too.
    Retire(operation);
    return;
  }
  Retire(operation);
  operation->OnDrop();
}

std::vector<RefPtr<DelayedOperation>> DelayedOperationPurgatory::Waiting() {
  std::vector<RefPtr<DelayedOperation>> waiting;
  for (size_t i = 0; i < shard_count_; ++i) {
    Shard& shard = shards_[i];
    MutexLock lock(shard.mutex);
    for (const auto& [key, list] : shard.lists) {
      for (WatchLink* link = list->front(); link != nullptr; link = list->Next(link)) {
        if (link == link->operation->links().data()) waiting.emplace_back(link->operation);
      }
    }
  }
  std::ranges::sort(waiting, {}, [](const auto& operation) { return operation->arrival_; });
  return waiting;
}

void DelayedOperationPurgatory::CheckEveryOperation() {
  for (const RefPtr<DelayedOperation>& operation : Waiting()) operation->RequestCheck();
}

void DelayedOperationPurgatory::CompleteEveryOperation() {
  for (const RefPtr<DelayedOperation>& operation : Waiting()) operation->RequestComplete();
}

void DelayedOperationPurgatory::Shutdown() {
  for (size_t i = 0; i < shard_count_; ++i) {
    MutexLock lock(shards_[i].mutex);
    shards_[i].closed = true;
  }
  for (const RefPtr<DelayedOperation>& operation : Waiting()) Drop(operation.get());
}

int64_t DelayedOperationPurgatory::watched_count() const {
  int64_t count = 0;
  for (size_t i = 0; i < shard_count_; ++i) {
    MutexLock lock(shards_[i].mutex);
    count += shards_[i].link_count;
  }
  return count;
}

int64_t DelayedOperationPurgatory::key_count() const {
  int64_t count = 0;
  for (size_t i = 0; i < shard_count_; ++i) {
    MutexLock lock(shards_[i].mutex);
    count += static_cast<int64_t>(shards_[i].lists.size());
  }
  return count;
}

void DelayedOperationPurgatory::CheckInvariants() const {
  // Most purgatories of a simulation are empty. A link that was left behind shows when the next
  // operation waits.
  if (pending_count() == 0) return;
  int64_t operation_count = 0;
  for (size_t i = 0; i < shard_count_; ++i) {
    Shard& shard = shards_[i];
    MutexLock lock(shard.mutex);
    int64_t link_count = 0;
    for (const auto& [key, list] : shard.lists) {
      CHECK(!list->empty() && &ShardOf(key) == &shard);
      for (WatchLink* link = list->front(); link != nullptr; link = list->Next(link)) {
        CHECK(link->key == key);
        ++link_count;
        if (link != link->operation->links().data()) continue;
        CheckWaiting(*link->operation);
        ++operation_count;
      }
    }
    CHECK(link_count == shard.link_count);
  }
  CHECK_EQ(operation_count, pending_count());
}

void DelayedOperationPurgatory::CheckWaiting(DelayedOperation& operation) const {
  CHECK(operation.purgatory_ == this && operation.watch_reference_.load(std::memory_order_relaxed));
  for (const WatchLink& link : operation.links()) CHECK(link.linked());
  const uint32_t state = operation.state_.load(std::memory_order_relaxed);
  CHECK((state & DelayedOperation::kCompleted) == 0) << "a completed operation is still watched";
  if ((state & DelayedOperation::kRunning) != 0) return;
  CHECK((state & DelayedOperation::kWanted) == 0) << "an event has caused no turn";
  const TimerEntry& timeout = operation;
  CHECK(operation.timeout_ms_ < 0 || timeout.in_wheel() || timeout.linked())
      << "an operation has lost its deadline";
}

}  // namespace gyre
