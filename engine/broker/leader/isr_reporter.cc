#include "engine/broker/leader/isr_reporter.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/broker/partitions/follower_counts.h"
#include "glog/logging.h"
#include "proto/wire/error_code.h"

namespace gyre {
namespace {

using proto::AlterPartitionRequest;
using proto::AlterPartitionResponse;

constexpr CallOptions kAlterPartitionCall = {
    .min_version = 2, .max_version = 3, .timeout_ms = 10'000};
// A follower leaves the ISR after one to one and a half times replica.lag.time.max.ms, as in Kafka.
constexpr int64_t kLagChecksPerLagTime = 4;

std::string DescribeIsrChange(const Partition& partition, const std::vector<int32_t>& from,
                              const std::vector<int32_t>& to) {
  return absl::StrCat(partition.topic_partition().ToString(), ": the change of the ISR from [",
                      absl::StrJoin(from, ","), "] to [", absl::StrJoin(to, ","), "]");
}

// After these errors an earlier attempt may have been stored, and a repetition cannot succeed.
bool IsDecidedByMetadata(ErrorCode error) {
  return error == ErrorCode::kFencedLeaderEpoch || error == ErrorCode::kInvalidUpdateVersion ||
         error == ErrorCode::kInvalidRequest || error == ErrorCode::kUnknownTopicId ||
         error == ErrorCode::kUnknownTopicOrPartition;
}

absl::string_view RemedyForRefusedIsr(ErrorCode error) {
  if (error == ErrorCode::kClusterAuthorizationFailed) {
    return "; give this broker's principal CLUSTER_ACTION on the cluster";
  }
  return error == ErrorCode::kStaleBrokerEpoch ? "; this broker's registration has ended" : "";
}

}  // namespace

IsrReporter::IsrReporter(const IsrReporterOptions& options, NodeThread& thread,
                         const ClusterContacts& contacts, ReplicaManager& replicas,
                         const Clock& clock)
    : options_(options),
      thread_(thread),
      contacts_(contacts),
      replicas_(replicas),
      clock_(clock),
      link_(thread.Open(contacts.ToController("alter-partition"))) {
  replicas_.SetIsrListener([this](Partition& partition) { Enqueue(partition); });
  ScheduleLagCheck();
}

IsrReporter::~IsrReporter() { replicas_.SetIsrListener(nullptr); }

void IsrReporter::OnMetadataPublished(const MetadataChanges& /*changes*/,
                                      const std::shared_ptr<const MetadataImage>& image) {
  std::map<int32_t, int64_t> eligible;
  for (const auto& [id, broker] : image->brokers()) {
    if (!broker.fenced && !broker.in_controlled_shutdown) eligible.emplace(id, broker.epoch);
  }
  std::vector<int32_t> left;
  for (const auto& [id, epoch] : eligible_brokers_) {
    const auto found = eligible.find(id);
    if (found == eligible.end() || found->second != epoch) left.push_back(id);
  }
  eligible_brokers_ = std::move(eligible);
  if (left.empty()) return;
  for (const PartitionRef& partition : replicas_.AllSorted()) {
    if (!partition->has_followers()) continue;
    partition->Update([&](ReplicaState& state) {
      for (const int32_t id : left) state.OnBrokerLeft(id);
    });
  }
}

void IsrReporter::ScheduleLagCheck() {
  const int64_t interval_ms = std::max<int64_t>(options_.lag_time_max_ms / kLagChecksPerLagTime, 1);
  thread_.PostAfter(interval_ms, [this, late_ms = clock_.NowMs() + 2 * interval_ms] {
    // After a pause of this process the followers get an interval in which to fetch.
    if (clock_.NowMs() <= late_ms || std::exchange(has_skipped_check_, true)) CheckLag();
    ScheduleLagCheck();
  });
}

void IsrReporter::CheckLag() {
  has_skipped_check_ = false;
  const int64_t now_ms = clock_.NowMs();
  for (const PartitionRef& partition : replicas_.AllSorted()) {
    // A broken log serves no follower, and the controller must be left a replica to elect.
    if (!partition->has_followers() || partition->CheckUsable() != ErrorCode::kNone) continue;
    bool wants_change = false;
    partition->Update([&](ReplicaState& state) {
      state.OnLagCheck(Offset(partition->log().log_end_offset()), now_ms, options_.lag_time_max_ms);
      wants_change = state.wanted_isr_change().has_value();
    });
    if (wants_change && !under_way_.contains(KeyOf(*partition))) Enqueue(*partition);
  }
}

void IsrReporter::Enqueue(Partition& partition) {
  PartitionRef reference(&partition);
  {
    MutexLock lock(mutex_);
    // A replica that has left this broker and come back replaces its predecessor.
    std::swap(queued_[KeyOf(partition)], reference);
    if (std::exchange(is_sending_, true)) return;
  }
  thread_.Post([this] { Send(); });
}

void IsrReporter::Send() {
  if (contacts_.broker_epoch() < 0) return thread_.PostAfter(kFirstPauseMs, [this] { Send(); });
  while (under_way_.size() < kMaxChangesPerRequest) {
    decltype(queued_)::node_type next;
    {
      MutexLock lock(mutex_);
      is_sending_ = !queued_.empty() || !under_way_.empty();
      if (queued_.empty()) break;
      next = queued_.extract(queued_.begin());
    }
    const PartitionRef& partition = next.mapped();
    if (partition->CheckUsable() != ErrorCode::kNone) continue;
    partition->Inspect([&](const ReplicaState& state) {
      const std::optional<IsrChange>& change = state.wanted_isr_change();
      if (change.has_value()) under_way_[next.key()] = {partition, *change, state.assignment().isr};
    });
  }
  if (under_way_.empty()) return;
  link_->Ask<AlterPartitionRequest>(
      kAlterPartitionCall, [this](int16_t version) { return Encode(version); },
      [this](const absl::StatusOr<Answered<AlterPartitionResponse>>& answer) { OnAnswer(answer); });
}

std::string IsrReporter::Encode(int16_t version) const {
  AlterPartitionRequest request{.broker_id = options_.node_id,
                                .broker_epoch = contacts_.broker_epoch()};
  for (const auto& [key, proposal] : under_way_) {
    if (request.topics.empty() || request.topics.back().topic_id != key.first) {
      request.topics.push_back({.topic_id = key.first});
    }
    const IsrChange& change = proposal.change;
    // The recovery state stays 0: a leader has nothing to recover after an unclean election.
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition_index = key.second;
    partition.leader_epoch = change.leader_epoch;
    partition.partition_epoch = change.partition_epoch;
    partition.new_isr = change.isr;
    for (size_t i = 0; i < change.isr.size(); ++i) {
      const bool is_own = change.isr[i] == options_.node_id;
      partition.new_isr_with_epochs.push_back(
          {.broker_id = change.isr[i],
           .broker_epoch = is_own ? request.broker_epoch : change.broker_epochs[i]});
    }
  }
  return EncodeBody(request, version);
}

void IsrReporter::OnAnswer(const absl::StatusOr<Answered<AlterPartitionResponse>>& answer) {
  std::map<Key, Proposal> open = std::exchange(under_way_, {});
  std::string failure = "is missing from the controller's answer";
  bool has_failure = false;
  if (!answer.ok()) {
    failure = absl::StrCat("has no answer: ", answer.status().message());
  } else if (const ErrorCode error = answer->response.error_code; error != ErrorCode::kNone) {
    failure = absl::StrCat("was refused with ", ErrorCodeName(error), RemedyForRefusedIsr(error));
  } else {
    for (const AlterPartitionResponse::Topic& topic : answer->response.topics) {
      for (const AlterPartitionResponse::Partition& partition : topic.partitions) {
        const auto asked = open.extract({topic.topic_id, partition.partition_index});
        if (!asked.empty()) has_failure |= !Decide(asked.mapped(), partition);
      }
    }
  }
  for (const auto& [key, proposal] : open) {
    NoteFailure(proposal, absl::StrCat(failure, "; the change is sent again"));
    Enqueue(*proposal.partition);
  }
  has_failure |= !open.empty();
  pause_ms_ = has_failure ? std::clamp(2 * pause_ms_, kFirstPauseMs, kLongestPauseMs) : 0;
  thread_.PostAfter(pause_ms_, [this] { Send(); });
}

bool IsrReporter::Decide(const Proposal& proposal,
                         const AlterPartitionResponse::Partition& answer) {
  const IsrChange& change = proposal.change;
  const ErrorCode error = answer.error_code;
  if (error == ErrorCode::kNone || error == ErrorCode::kNewLeaderElected) {
    // A change that ends a reassignment is stored with other replicas, which the metadata tells.
    if (error != ErrorCode::kNone || answer.leader_id != options_.node_id ||
        answer.leader_epoch != change.leader_epoch ||
        !std::ranges::is_permutation(answer.isr, change.isr)) {
      CountStored(proposal);
      return true;
    }
    // A higher epoch would make this broker ignore the next records about the partition.
    if (int64_t{answer.partition_epoch} != int64_t{change.partition_epoch} + 1) {
      NoteFailure(proposal,
                  absl::StrCat("was answered with partition epoch ", answer.partition_epoch,
                               " after ", change.partition_epoch, "; the metadata will decide"));
      return false;
    }
    CountStored(proposal);
    proposal.partition->Update(
        [&](ReplicaState& state) { state.OnIsrChangeAccepted(change, answer.partition_epoch); });
    return true;
  }
  absl::string_view consequence = "the change is sent again";
  if (error == ErrorCode::kIneligibleReplica || error == ErrorCode::kOperationNotAttempted) {
    consequence = "a member is fenced, shuts down or has restarted, so the ISR stays for now";
    proposal.partition->Update([&](ReplicaState& state) { state.OnIsrChangeRefused(change); });
  } else if (IsDecidedByMetadata(error)) {
    consequence = "this broker's metadata is behind, and will decide";
  } else {
    Enqueue(*proposal.partition);
  }
  NoteFailure(proposal, absl::StrCat("was refused with ", ErrorCodeName(error), "; ", consequence));
  return false;
}

void IsrReporter::CountStored(const Proposal& proposal) {
  const bool shrinks = proposal.change.isr.size() < proposal.old_isr.size();
  (shrinks ? shrink_count_ : expand_count_).fetch_add(1, std::memory_order_relaxed);
  if (uint64_t suppressed; change_log_.TryTake(clock_.NowNs(), &suppressed)) {
    LOG(INFO) << DescribeIsrChange(*proposal.partition, proposal.old_isr, proposal.change.isr)
              << " is stored"
              << (shrinks
                      ? "; a follower has not caught up within replica.lag.time.max.ms, so check "
                        "that its broker runs and reaches this one, and read its log"
                      : "")
              << HeldBackSuffix(suppressed);
  }
}

void IsrReporter::NoteFailure(const Proposal& proposal, absl::string_view what) {
  failure_count_.fetch_add(1, std::memory_order_relaxed);
  if (uint64_t suppressed; failure_log_.TryTake(clock_.NowNs(), &suppressed)) {
    LOG(WARNING) << DescribeIsrChange(*proposal.partition, proposal.old_isr, proposal.change.isr)
                 << " " << what << HeldBackSuffix(suppressed);
  }
}

void IsrReporter::Collect(MetricSink& sink) {
  const auto add = [&sink](absl::string_view name, absl::string_view help,
                           const std::atomic<int64_t>& count, absl::string_view labels = "") {
    sink.Counter(name, help, labels, static_cast<double>(count.load(std::memory_order_relaxed)));
  };
  add("kafka_server_replicamanager_isrexpands_total", "Times that a set of in-sync replicas grew.",
      expand_count_);
  add("kafka_server_replicamanager_isrshrinks_total",
      "Times that a set of in-sync replicas shrank.", shrink_count_);
  add("kafka_server_replicamanager_failedisrupdates_total",
      "Changes of an ISR that the controller refused or did not answer.", failure_count_);
  const FollowerCounts& counts = replicas_.follower_counts();
  add("kafka_server_brokertopicmetrics_replicationbytesout_total",
      "Bytes of records sent to followers.", counts.bytes_out);
  const auto add_fault = [&](absl::string_view reason, const FollowerCounts::Fault& fault) {
    add("gyre_follower_fetches_refused_total",
        "Partitions of followers' fetches that were refused.", fault.count,
        MetricLabel("reason", reason));
  };
  add_fault("impossible_offset", counts.impossible_offset);
  add_fault("old_broker_epoch", counts.old_broker_epoch);
  add_fault("no_replica", counts.no_replica);
}

}  // namespace gyre
