// The duty to follow one partition in one leader epoch, and the progress of that work. The metadata
// makes a duty, a fetcher reports in it, and the metrics and /why read it.
//
// Threads: any. The atomics are only values, and order nothing.
#ifndef GYRE_ENGINE_BROKER_FOLLOWER_FOLLOWER_DUTY_H_
#define GYRE_ENGINE_BROKER_FOLLOWER_FOLLOWER_DUTY_H_

#include <atomic>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "engine/broker/follower/followed_key.h"
#include "engine/concurrent/mutex.h"
#include "engine/storage/directory/topic_partition.h"

namespace gyre {

struct FollowerStatus {
  int32_t leader_id = -1;
  int32_t leader_epoch = -1;
  // The offsets between the log end and the leader's high watermark at the last answer; -1 before
  // the first answer.
  int64_t lag = -1;
  // The reason why the last fetch failed, with the remedy; empty after a fetch that succeeded.
  std::string problem;
  // The problem is not one that new metadata or a new connection ends.
  bool has_failed = false;
};

class FollowerDuty {
 public:
  FollowerDuty(const Uuid& topic_id, TopicPartition name, int32_t leader_id, int32_t leader_epoch,
               bool began_electable)
      : key_{topic_id, name.partition},
        name_(std::move(name)),
        leader_id_(leader_id),
        leader_epoch_(leader_epoch),
        began_electable_(began_electable) {}

  const FollowedKey& key() const { return key_; }
  const TopicPartition& name() const { return name_; }
  int32_t leader_id() const { return leader_id_; }
  int32_t leader_epoch() const { return leader_epoch_; }
  // Whether this broker was in the ISR or an eligible leader replica when the duty began.
  bool began_electable() const { return began_electable_; }

  // Whether the metadata has this broker in the ISR.
  bool is_in_sync() const { return is_in_sync_.load(std::memory_order_relaxed); }
  void set_in_sync(bool value) { is_in_sync_.store(value, std::memory_order_relaxed); }
  int64_t lag() const { return lag_.load(std::memory_order_relaxed); }
  void set_lag(int64_t lag) { lag_.store(lag, std::memory_order_relaxed); }

  void SetProblem(std::string problem, bool has_failed) ABSL_LOCKS_EXCLUDED(mutex_) {
    MutexLock lock(mutex_);
    problem_ = std::move(problem);
    has_failed_ = has_failed;
  }
  FollowerStatus status() const ABSL_LOCKS_EXCLUDED(mutex_) {
    MutexLock lock(mutex_);
    return {leader_id_, leader_epoch_, lag(), problem_, has_failed_};
  }

 private:
  const FollowedKey key_;
  const TopicPartition name_;
  const int32_t leader_id_;
  const int32_t leader_epoch_;
  const bool began_electable_;
  std::atomic<bool> is_in_sync_{false};
  std::atomic<int64_t> lag_{-1};
  mutable Mutex mutex_;
  std::string problem_ ABSL_GUARDED_BY(mutex_);
  bool has_failed_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FOLLOWER_FOLLOWER_DUTY_H_
