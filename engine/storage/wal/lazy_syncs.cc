#include "engine/storage/wal/lazy_syncs.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <utility>

#include "glog/logging.h"

namespace gyre::wal {
namespace {

// Shares of a period. The first wait lets further appends fill the goal's last page, which is then
// written only once. The second wait lets one commit of the journal serve many write-backs.
constexpr double kWritebackAfterShare = 0.125;
constexpr double kSyncAfterShare = 0.25;
constexpr double kCycleShare = 1 - kSyncAfterShare;
// More would keep the WAL's next write waiting on a disk with few operations a second.
constexpr size_t kMaxGoalsInStep = 32;

// The logs of one phase share the wake-ups of their steps, and the commits that their syncs force.
constexpr int kPhaseBits = 5;

// Multiples of the golden ratio spread evenly over a circle, whatever their number.
double PhaseOf(const PartitionId& id) {
  const uint64_t turn = (id.topic_id.lo + static_cast<uint64_t>(id.partition)) * 0x9e3779b97f4a7c15;
  return static_cast<double>(turn >> (64 - kPhaseBits)) / (1 << kPhaseBits);
}

// The interval (since, now] of one clock.
struct ClockInterval {
  int64_t since;
  int64_t now;
  int64_t period;

  double share_of_period() const {
    return static_cast<double>(now - since) / static_cast<double>(period);
  }
  // True when a cycle that is shifted by `phase` has ended in the interval.
  bool EndsCycle(double phase) const {
    const double cycle = kCycleShare * static_cast<double>(period);
    const auto count_at = [&](int64_t at) {
      return std::floor(static_cast<double>(at) / cycle + phase);
    };
    return count_at(since) != count_at(now);
  }
};

}  // namespace

void LazySyncs::Add(const std::shared_ptr<Client>& log, const Mark& mark, int64_t end_offset,
                    int64_t size_bytes) {
  if (!Contains(*log)) {
    log->list_index_.store(logs_.size(), std::memory_order_relaxed);
    logs_.push_back(
        {.log = log, .phase = PhaseOf(log->wal_id()), .oldest = mark, .since_ns = reviewed_at_ns_});
  }
  Listed& listed = logs_[IndexOf(*log)];
  DCHECK_GT(end_offset, listed.end_offset);
  listed.end_offset = end_offset;
  listed.dirty_bytes += size_bytes;
}

void LazySyncs::OnSynced(Client& log) {
  if (!Contains(log)) return;
  Listed& listed = logs_[IndexOf(log)];
  const int64_t synced_offset = log.synced_offset();
  if (synced_offset >= listed.end_offset) return Remove(log);
  // A sync for another reason may reach the goal in any state.
  if (listed.goal.offset == 0 || synced_offset < listed.goal.offset) return;
  if (listed.state == State::kSyncing) --running_count_;
  listed.state = State::kWaiting;
  listed.oldest = listed.goal.mark;
  listed.since_ns = listed.goal.since_ns;
  listed.goal = {};
  if (std::exchange(listed.is_due_again, false)) Queue(log);
}

void LazySyncs::Remove(Client& log) {
  if (!Contains(log)) return;
  const size_t index = IndexOf(log);
  if (logs_[index].state == State::kSyncing) --running_count_;
  DCHECK_GE(running_count_, 0);
  std::swap(logs_[index], logs_.back());
  logs_[index].log->list_index_.store(index, std::memory_order_relaxed);
  logs_.pop_back();
}

void LazySyncs::Forget(absl::Span<Client* const> logs) {
  for (Client* log : logs) Remove(*log);
  std::erase_if(queue_, [this](const std::shared_ptr<Client>& log) { return !Contains(*log); });
}

bool LazySyncs::AreAllSynced() const {
  return std::ranges::all_of(
      logs_, [](const Listed& listed) { return listed.log->synced_offset() >= listed.end_offset; });
}

Mark LazySyncs::Review(const Periods& periods, const Mark& head, int64_t now_ns) {
  reviewed_at_ns_ = now_ns;
  has_due_writeback_ = false;
  const auto clocks_since = [&](const Mark& mark, int64_t since_ns) {
    return std::pair(
        ClockInterval{mark.progress_bytes, head.progress_bytes, periods.progress_bytes},
        ClockInterval{since_ns, now_ns, periods.time_ns});
  };
  Mark oldest = head;
  for (Listed& listed : logs_) {
    if (listed.oldest.progress_bytes < oldest.progress_bytes) oldest = listed.oldest;
    if (listed.state >= State::kQueued) continue;
    const auto [progress, time] = clocks_since(listed.oldest, listed.since_ns);
    if (progress.share_of_period() >= 1 || time.share_of_period() >= 1) {
      Enqueue(listed);
    } else if (listed.state != State::kWaiting) {
      const auto [goal_progress, goal_time] = clocks_since(listed.goal.mark, listed.goal.since_ns);
      const double share = std::max(goal_progress.share_of_period(), goal_time.share_of_period());
      if (share >= kSyncAfterShare) {
        Enqueue(listed);
      } else if (share >= kWritebackAfterShare && listed.state != State::kWrittenBack) {
        listed.state = State::kWritebackDue;
        has_due_writeback_ = true;
      }
    } else if (progress.EndsCycle(listed.phase) ||
               (time.share_of_period() >= progress.share_of_period() &&
                time.EndsCycle(listed.phase))) {
      listed.state = State::kPlanned;
      listed.goal = {listed.end_offset, head, now_ns};
    }
  }
  return oldest;
}

void LazySyncs::Enqueue(Listed& listed) {
  // Without the write-back the sync is a whole one, and covers the newest entries too.
  if (listed.state != State::kWrittenBack) listed.goal = {};
  listed.state = State::kQueued;
  queue_.push_back(listed.log);
}

void LazySyncs::Queue(const Client& log) {
  if (!Contains(log)) return;
  Listed& listed = logs_[IndexOf(log)];
  // The running sync need not cover the newest entries.
  listed.is_due_again = listed.state == State::kSyncing;
  if (listed.is_due_again) return;
  listed.goal = {};
  if (listed.state != State::kQueued) Enqueue(listed);
}

void LazySyncs::TakeDue(const Mark& head, std::vector<Sync>& syncs, int max_running) {
  for (; running_count_ < max_running && !queue_.empty(); queue_.pop_front()) {
    const std::shared_ptr<Client>& log = queue_.front();
    // A sync may have overtaken the log's last Add.
    OnSynced(*log);
    if (!Contains(*log) || logs_[IndexOf(*log)].state != State::kQueued) continue;
    Listed& listed = logs_[IndexOf(*log)];
    listed.state = State::kSyncing;
    if (listed.goal.offset == 0) {
      listed.goal = {listed.end_offset, head, reviewed_at_ns_};
      listed.dirty_bytes = 0;
    }
    ++running_count_;
    syncs.push_back({log, listed.goal.offset});
  }
}

std::vector<DueWriteback> LazySyncs::TakeWritebacks(const WritebackLimits& limits) {
  // More than arrives in a step, so that a late handler catches up.
  const int64_t enough_bytes = 2 * limits.step_bytes;
  has_due_writeback_ = false;
  std::vector<DueWriteback> taken;
  int64_t taken_bytes = 0;
  int64_t total_bytes = 0;
  std::vector<Listed*> candidates;
  for (Listed& listed : logs_) {
    total_bytes += listed.dirty_bytes;
    if (listed.state == State::kWritebackDue && taken.size() < kMaxGoalsInStep &&
        taken_bytes < enough_bytes) {
      listed.state = State::kWrittenBack;
      taken_bytes += std::exchange(listed.dirty_bytes, 0);
      taken.push_back({listed.log, listed.goal.offset});
    }
    // Waiting for the goal's write-back saves a write.
    const bool may_wait = listed.state == State::kPlanned && listed.dirty_bytes < limits.step_bytes;
    if (listed.dirty_bytes >= limits.min_bytes && !may_wait) candidates.push_back(&listed);
  }
  std::ranges::sort(candidates, std::greater(), &Listed::dirty_bytes);
  for (Listed* const listed : candidates) {
    const bool is_due = listed->dirty_bytes >= limits.step_bytes ||
                        total_bytes - taken_bytes > limits.max_total_bytes;
    if (!is_due || taken_bytes >= enough_bytes) break;
    taken_bytes += std::exchange(listed->dirty_bytes, 0);
    taken.push_back({listed->log});
  }
  return taken;
}

void LazySyncs::TakeAll(std::vector<Sync>& syncs) {
  for (Listed& listed : logs_) syncs.push_back({std::move(listed.log), listed.end_offset});
  logs_.clear();
  queue_.clear();
  running_count_ = 0;
}

void LazySyncs::CheckInvariants(const Mark& tail, const Mark& head) const {
  int syncing_count = 0;
  for (const Listed& listed : logs_) {
    CHECK_EQ(&logs_.at(IndexOf(*listed.log)), &listed);
    CHECK_LE(tail.progress_bytes, listed.oldest.progress_bytes) << "the tail would pass an entry";
    CHECK_LE(listed.oldest.progress_bytes, head.progress_bytes);
    CHECK(!listed.is_due_again || listed.state == State::kSyncing);
    if (listed.state == State::kQueued) CHECK(std::ranges::count(queue_, listed.log) > 0);
    if (listed.state == State::kSyncing) ++syncing_count;
    if (listed.state != State::kQueued)
      CHECK_EQ(listed.goal.offset == 0, listed.state == State::kWaiting);
    if (listed.goal.offset == 0) continue;
    CHECK_LE(listed.goal.offset, listed.end_offset);
    CHECK_LE(listed.oldest.progress_bytes, listed.goal.mark.progress_bytes);
  }
  CHECK_EQ(syncing_count, running_count_);
  CHECK_LE(running_count_, kMaxRunningWhenBehind);
}

}  // namespace gyre::wal
