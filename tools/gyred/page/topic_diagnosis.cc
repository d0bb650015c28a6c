#include "tools/gyred/page/topic_diagnosis.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"

namespace gyre {
namespace {

// The names of the partitions to which the rule applies complete the sentence `lead`.
struct ReplicationRule {
  WhyFinding::Level level;
  const char* title;
  const char* lead;
  const char* advice;
  bool (*applies)(const ReplicationFacts&);
};

constexpr ReplicationRule kReplicationRules[] = {
    {WhyFinding::Level::kProblem, "No leader", "No broker serves ",
     "Start a broker that had all of the records. kafka-leader-election.sh --election-type UNCLEAN "
     "elects another replica, and loses the records which that replica lacks.",
     [](const ReplicationFacts& partition) { return partition.leader < 0; }},
    {WhyFinding::Level::kProblem, "Replicas offline", "This broker cannot use its replica of ",
     "/health names the cause and the remedy.",
     [](const ReplicationFacts& partition) { return partition.is_broken_here; }},
    {WhyFinding::Level::kProblem, "Too few replicas in sync",
     "acks=all is refused, and consumers get no new records, in ",
     "Bring the missing replicas back, or lower the topic's min.insync.replicas.",
     [](const ReplicationFacts& partition) {
       return partition.leader >= 0 && partition.in_sync_count() < partition.min_in_sync_count;
     }},
    {WhyFinding::Level::kNote, "Reassignment", "Replicas are being moved in ",
     "kafka-reassign-partitions.sh --list shows the moves. A throttle below the topic's traffic "
     "keeps a move from ending.",
     [](const ReplicationFacts& partition) { return partition.is_reassigned; }},
    {WhyFinding::Level::kNote, "Leaders displaced",
     "The preferred replica is in sync, but does not lead, in ",
     "The controller hands the leadership back within five minutes by default. "
     "kafka-leader-election.sh --election-type PREFERRED does that now.",
     [](const ReplicationFacts& partition) {
       const ReplicaFacts& preferred = partition.replicas.front();
       return partition.leader >= 0 && preferred.is_in_sync &&
              preferred.broker_id != partition.leader;
     }},
};

template <typename Predicate>
std::string PartitionNames(const TopicFacts& topic, Predicate matches) {
  return ShownNames(topic.partitions, matches, [&](const ReplicationFacts& partition) {
    return absl::StrCat(topic.name, "-", partition.index);
  });
}

bool HasFallenOut(const ReplicaFacts& replica) {
  return !replica.is_in_sync && !replica.is_being_added;
}

// `worst` is the broker's replica with the largest known lag.
WhyFinding OfAbsentBroker(const TopicFacts& topic, const ReplicaFacts& worst) {
  const std::string names = PartitionNames(topic, [&](const ReplicationFacts& partition) {
    return std::ranges::any_of(partition.replicas, [&](const ReplicaFacts& replica) {
      return replica.broker_id == worst.broker_id && HasFallenOut(replica);
    });
  });
  if (worst.is_broker_fenced) {
    return {WhyFinding::Level::kProblem, "Broker down",
            absl::StrCat("Broker ", worst.broker_id, " is fenced, so a copy is missing of ", names,
                         "."),
            "Start that broker, or read in its log why it reaches no controller. If the broker is "
            "gone for good, move its replicas with kafka-reassign-partitions.sh. If it has lost "
            "its data, first give each partition another leader."};
  }
  std::string fact = absl::StrCat("Broker ", worst.broker_id, " is out of sync in ", names, ".");
  if (worst.lag >= 0) {
    absl::StrAppend(&fact, " It lacks up to ", ShownRecords(worst.lag),
                    ", and has been behind for ", ShownDuration(worst.behind_ms), ".");
  }
  return {WhyFinding::Level::kProblem, "Follower behind", fact,
          "A follower catches up by itself after a restart. Otherwise check its disk, its way to "
          "the leader, and the replication throttles. Its own /why names its errors."};
}

void AddAbsentBrokers(const TopicFacts& topic, std::vector<WhyFinding>& findings) {
  constexpr size_t kMaxBrokers = 5;
  std::map<int32_t, ReplicaFacts> worst;
  for (const ReplicationFacts& partition : topic.partitions) {
    for (const ReplicaFacts& replica : partition.replicas) {
      if (!HasFallenOut(replica)) continue;
      if (worst.size() == kMaxBrokers && !worst.contains(replica.broker_id)) continue;
      ReplicaFacts& known = worst.try_emplace(replica.broker_id, replica).first->second;
      if (replica.lag > known.lag) known = replica;
    }
  }
  for (const auto& [id, replica] : worst) findings.push_back(OfAbsentBroker(topic, replica));
}

void AddFetchError(const TopicFacts& topic, std::vector<WhyFinding>& findings) {
  const auto has_error = [](const ReplicationFacts& each) { return !each.fetch_error.empty(); };
  const auto first = std::ranges::find_if(topic.partitions, has_error);
  if (first == topic.partitions.end()) return;
  findings.push_back({WhyFinding::Level::kProblem, "Cannot follow",
                      absl::StrCat("This broker cannot fetch ", PartitionNames(topic, has_error),
                                   ": ", ShownName(first->fetch_error), "."),
                      "The broker's log has the remedy."});
}

}  // namespace

std::vector<WhyFinding> DiagnoseTopic(const TopicFacts& topic) {
  if (topic.partitions.empty()) {
    return {{WhyFinding::Level::kProblem, "Unknown topic",
             absl::StrCat("There is no topic \"", ShownName(topic.name), "\"."),
             "kafka-topics.sh --list shows the topics."}};
  }
  std::vector<WhyFinding> findings;
  for (const ReplicationRule& rule : kReplicationRules) {
    const std::string names = PartitionNames(topic, rule.applies);
    if (names.empty()) continue;
    findings.push_back({rule.level, rule.title, absl::StrCat(rule.lead, names, "."), rule.advice});
  }
  AddFetchError(topic, findings);
  AddAbsentBrokers(topic, findings);
  if (findings.empty()) {
    findings.push_back(
        {WhyFinding::Level::kWell, "In sync", "Every replica of the topic is in sync.", ""});
  }
  std::ranges::stable_sort(findings, {}, &WhyFinding::level);
  return findings;
}

}  // namespace gyre
