// Writes the dead letters of all share-partitions that this broker leads (KIP-1191).
//
// The consumer needs no right on the dead-letter topic. In its place the topic must have the
// broker's prefix and errors.deadletterqueue.group.enable. If a check fails, or the topic takes no
// batch in 15 s of pauses, the letters are given up, counted and logged, as Kafka gives them up:
// a broken dead-letter topic must not stop the group.
//
// A call waits as a list of ranges, which counts towards the groups' memory: it may outlast its
// share-partition. Only kMaxRounds batches exist at a time, and calls take turns.
//
// Threads: any; Send never blocks. Handlers read the records and build the batches.
// Borrows: all that the options refer to.
#ifndef GYRE_ENGINE_BROKER_SHARE_DEAD_LETTERS_DEAD_LETTER_SENDER_H_
#define GYRE_ENGINE_BROKER_SHARE_DEAD_LETTERS_DEAD_LETTER_SENDER_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "engine/broker/api/broker_services.h"
#include "engine/broker/share/dead_letters/batch_producer.h"
#include "engine/broker/share/partition/share_partition_messages.h"
#include "engine/broker/share/state/share_state.h"
#include "engine/concurrent/continuation.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/exposition.h"
#include "engine/purgatory/delayed_operation_purgatory.h"
#include "engine/timer/timer.h"

namespace gyre {

class CoordinatorMemory;
struct DeadLetterValues;

struct DeadLetterSenderOptions {
  const BrokerServices& services;
  Timer& timer;
  ContinuationLane& lane;
  CoordinatorMemory& memory;  // of the groups
  // Both are null on a single node.
  NodeThread* thread;
  const ClusterContacts* contacts;
};

class DeadLetterSender final : public MetricCollector {
 public:
  using Done = absl::AnyInvocable<void()>;

  static constexpr int kMaxRounds = 4;

  explicit DeadLetterSender(const DeadLetterSenderOptions& options);
  ~DeadLetterSender();

  // `done` runs when each letter is committed or given up: on any thread, but never within the
  // call. After Stop, `done` is destroyed instead, possibly within the call.
  // Precondition: there are ranges, and they ascend.
  void Send(SharePartitionKey key, std::vector<DeadLetterRange> ranges, Done done);
  // Drops the waiting calls. The next leader finds their records in the stored state.
  // Precondition: no handler runs, and the lane is dropped afterwards.
  void Stop() ABSL_LOCKS_EXCLUDED(mutex_);
  void CheckInvariants() const ABSL_LOCKS_EXCLUDED(mutex_);

  // MetricCollector.
  void Collect(MetricSink& sink) override ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Job;
  using JobPtr = std::unique_ptr<Job>;
  struct Counts {
    int64_t written = 0;
    int64_t uncopied = 0;
    int64_t lost = 0;
    int64_t attempts = 0;
    int64_t failed_attempts = 0;
  };

  // A job is queued, has a round, or pauses. A round builds and produces one batch.
  void Enqueue(JobPtr job) ABSL_LOCKS_EXCLUDED(mutex_);
  void RunRound(JobPtr job);
  void Produce(JobPtr job, const DeadLetterValues& values, const TopicImage& source,
               const TopicImage& target, int64_t max_batch_bytes);
  // Each round ends with one of these four.
  void Continue(JobPtr job);
  void Retry(JobPtr job, absl::string_view why);
  void GiveUp(JobPtr job, absl::string_view why);
  void Finish(JobPtr job);
  void PassTurn() ABSL_LOCKS_EXCLUDED(mutex_);
  void StartRounds() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const BrokerServices& services_;
  ContinuationLane& lane_;
  CoordinatorMemory& memory_;
  BatchProducer producer_;
  DelayedOperationPurgatory pauses_;

  mutable Mutex mutex_;
  std::deque<JobPtr> queue_ ABSL_GUARDED_BY(mutex_);
  int round_count_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_stopped_ ABSL_GUARDED_BY(mutex_) = false;
  Counts counts_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_DEAD_LETTERS_DEAD_LETTER_SENDER_H_
