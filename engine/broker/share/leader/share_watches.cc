#include "engine/broker/share/leader/share_watches.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "glog/logging.h"

namespace gyre {

ShareWatches::ShareWatches(const ShareSession& session) : watches_(session.partitions.size()) {
  due_.reserve(watches_.size());
  for (const auto& [id, must_answer] : session.partitions) {
    Watch& watch = watches_[due_.size()];
    watch.owner_ = this;
    watch.id_ = id;
    due_.push_back({&watch});
  }
}

ShareWatches::~ShareWatches() {
  for (Watch& watch : watches_) EndRest(watch);
  DCHECK_EQ(due_.size() + backlog_.size(), watches_.size()) << "a watch was lost, or is due twice";
}

bool ShareWatches::TryBorrow() {
  MutexLock lock(mutex_);
  return !std::exchange(is_borrowed_, true);
}

TopicIdPartition ShareWatches::first_served() const {
  MutexLock lock(mutex_);
  return first_served_;
}

void ShareWatches::set_first_served(const TopicIdPartition& id) {
  MutexLock lock(mutex_);
  first_served_ = id;
}

void ShareWatches::WakeTopicsIf(absl::FunctionRef<bool(const Uuid&)> is_chosen) {
  for (auto first = watches_.begin(); first != watches_.end();) {
    const Uuid& topic_id = first->id_.topic_id;
    const auto end = std::partition_point(
        first, watches_.end(), [&](const Watch& watch) { return watch.id_.topic_id == topic_id; });
    if (is_chosen(topic_id)) {
      std::for_each(first, end, [this](Watch& watch) {
        if (backlog_.erase(&watch) > 0) MakeDue(watch, nullptr);
        EndRest(watch);
      });
    }
    first = end;
  }
}

void ShareWatches::Attach(DelayedOperation& fetch, bool may_decline) {
  MutexLock lock(mutex_);
  fetch_ = &fetch;
  may_decline_ = may_decline;
}

size_t ShareWatches::due_count() const {
  MutexLock lock(mutex_);
  return due_.size();
}

std::vector<ShareWatches::Due> ShareWatches::TakeDue() {
  std::vector<Due> taken;
  {
    MutexLock lock(mutex_);
    taken.swap(due_);
  }
  std::ranges::sort(taken, {}, &Due::watch);
  return taken;
}

ShareWatches::Watch* ShareWatches::TryTakeFromBacklog(const Watch* rival) {
  if (backlog_.empty()) return nullptr;
  Watch* const first =
      std::to_address(std::ranges::upper_bound(watches_, first_served(), {}, &Watch::id));
  auto next = backlog_.lower_bound(first);
  if (next == backlog_.end()) next = backlog_.begin();
  const auto turn_of = [first](const Watch* watch) { return std::pair(watch < first, watch); };
  if (rival != nullptr && turn_of(rival) < turn_of(*next)) return nullptr;
  return backlog_.extract(next).value();
}

void ShareWatches::Detach() {
  std::vector<Due> untaken;
  {
    MutexLock lock(mutex_);
    fetch_ = nullptr;
    untaken.swap(due_);
  }
  for (const auto& [watch, woken_by] : untaken) MakeDue(*watch, woken_by.get());
}

void ShareWatches::Rest(Watch& watch, const RefPtr<LoadedSharePartition>& polled) {
  {
    MutexLock lock(mutex_);
    watch.resting_at_ = polled;
  }
  // A wake-up since the poll has found the watch taken, and has only told the fetch.
  if (!polled->IsWaiting(watch)) EndRest(watch);
}

void ShareWatches::MakeDue(Watch& watch, LoadedSharePartition* polled) {
  if (polled != nullptr) polled->Leave(watch);
  MutexLock lock(mutex_);
  due_.push_back({&watch});
}

void ShareWatches::AddToBacklog(Watch& watch, LoadedSharePartition& polled) {
  polled.Leave(watch);
  backlog_.insert(&watch);
}

void ShareWatches::GiveBack() {
  MutexLock lock(mutex_);
  is_borrowed_ = false;
}

bool ShareWatches::Wake(Watch& watch) {
  MutexLock lock(mutex_);
  // This reference is never the last: the leader's table has one, or else the caller of the unload.
  if (RefPtr<LoadedSharePartition> waker = std::exchange(watch.resting_at_, nullptr)) {
    due_.push_back({&watch, fetch_ != nullptr ? std::move(waker) : nullptr});
  }
  if (fetch_ == nullptr) return false;
  fetch_->RequestCheck();
  return !may_decline_;
}

void ShareWatches::EndRest(Watch& watch) {
  RefPtr<LoadedSharePartition> resting_at;
  {
    MutexLock lock(mutex_);
    resting_at = std::exchange(watch.resting_at_, nullptr);
  }
  if (resting_at) MakeDue(watch, resting_at.get());
}

}  // namespace gyre
