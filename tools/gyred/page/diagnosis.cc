#include "tools/gyred/page/diagnosis.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"

namespace gyre {
namespace {

using Level = WhyFinding::Level;
using Findings = std::vector<WhyFinding>;

std::string NameOf(const std::string& name) { return absl::StrCat("\"", ShownName(name), "\""); }
std::string NameOf(const MemberFacts& member) {
  return absl::StrCat(NameOf(member.client_id), " at ", ShownName(member.host));
}
std::string NameOf(const PartitionFacts& partition) {
  return absl::StrCat(ShownName(partition.topic), "-", partition.index);
}

template <typename Item, typename Predicate>
std::string NamesOf(const std::vector<Item>& items, Predicate matches) {
  return ShownNames(items, matches, [](const Item& item) { return NameOf(item); });
}

// A finding about some items of a group. The items' names complete the sentence `lead`.
template <typename Item>
struct Rule {
  Level level;
  const char* title;
  const char* lead;
  const char* advice;
  bool (*applies)(const GroupFacts&, const Item&);
};

// A new owner gets the time for its first commit.
bool IsCommitDue(const GroupFacts& group, const PartitionFacts& partition) {
  return partition.owner >= 0 && group.state_age_ms >= kStaleCommitMs;
}

constexpr Rule<PartitionFacts> kPartitionRules[] = {
    {Level::kProblem, "Partitions offline", "The broker cannot read ",
     "/why?topic=NAME and /health name the cause and the remedy.",
     [](const GroupFacts&, const PartitionFacts& partition) { return partition.is_offline; }},
    {Level::kProblem, "Records deleted unread", "The committed offset is below the log start in ",
     "Retention or DeleteRecords overtook the group, so a consumer resumes where its "
     "auto.offset.reset says. Raise the topic's retention, or read sooner.",
     [](const GroupFacts& group, const PartitionFacts& partition) {
       return (partition.is_subscribed || !group.knows_owners) && partition.has_commit() &&
              partition.committed_offset < partition.start_offset;
     }},
    {Level::kProblem, "Offset beyond the end", "The committed offset is above the log end in ",
     "A consumer may skip the next records. Stop the consumers and run kafka-consumer-groups.sh "
     "--reset-offsets.",
     [](const GroupFacts&, const PartitionFacts& partition) {
       return partition.knows_end() && !partition.is_followed &&
              partition.committed_offset > partition.end_offset;
     }},
    {Level::kProblem, "Partitions unassigned", "No member owns ",
     "The group's leader notices new partitions within its metadata.max.age.ms. Restart a consumer "
     "to rebalance now, and check the assignor if the gap stays.",
     [](const GroupFacts& group, const PartitionFacts& partition) {
       return group.knows_owners && partition.is_subscribed && partition.owner < 0;
     }},
    {Level::kProblem, "No recent commit",
     "Records wait, and the last commit is over a minute old, in ",
     "Unless the records have only just arrived, the owner is stuck on a record, is paused, or "
     "commits rarely. Read the owner's log.",
     [](const GroupFacts& group, const PartitionFacts& partition) {
       return IsCommitDue(group, partition) && partition.has_commit() && partition.lag() > 0 &&
              !partition.is_at_open_transaction() && partition.commit_age_ms >= kStaleCommitMs;
     }},
    {Level::kNote, "Nothing committed",
     "The lag counts every record, for want of a committed offset, in ",
     "The owner has just begun, began at the log end, or does not commit (enable.auto.commit).",
     [](const GroupFacts&, const PartitionFacts& partition) {
       return partition.owner >= 0 && !partition.has_commit() &&
              partition.end_offset > partition.start_offset;
     }},
    {Level::kNote, "Lag incomplete", "This broker has no replica, and so knows no lag, of ",
     "kafka-consumer-groups.sh --describe asks every leader.",
     [](const GroupFacts&, const PartitionFacts& partition) { return partition.is_elsewhere; }},
    {Level::kNote, "Old offsets", "The lag includes partitions to which no member subscribes: ",
     "kafka-consumer-groups.sh --delete-offsets removes their offsets.",
     [](const GroupFacts& group, const PartitionFacts& partition) {
       return group.knows_owners && !partition.is_subscribed && partition.lag() > 0;
     }},
};

constexpr Rule<MemberFacts> kMemberRules[] = {
    {Level::kProblem, "Throttled by a quota",
     "A quota holds back a connection with the client id of ",
     "kafka-configs.sh shows and raises the quotas of that client id and of its user.",
     [](const GroupFacts&, const MemberFacts& member) { return member.is_throttled; }},
    {Level::kNote, "Idle members", "No partition is assigned to ",
     "A partition has one reader in a group, so more members than partitions add no speed. Add "
     "partitions, or keep these members as spares.",
     [](const GroupFacts& group, const MemberFacts& member) {
       return group.knows_owners && member.partition_count == 0 && !group.partitions.empty();
     }},
};

constexpr Rule<std::string> kMissingTopicRule = {
    Level::kProblem, "Topics missing", "Members subscribe to topics that do not exist: ",
    "Create the topics, or correct their names in the consumers.",
    [](const GroupFacts&, const std::string&) { return true; }};

template <typename Item>
void Apply(const Rule<Item>& rule, const GroupFacts& group, const std::vector<Item>& items,
           Findings& findings) {
  const std::string names =
      NamesOf(items, [&](const Item& item) { return rule.applies(group, item); });
  if (names.empty()) return;
  findings.push_back({rule.level, rule.title, absl::StrCat(rule.lead, names, "."), rule.advice});
}

// Null when the coordinators were not asked, or do not know the producer.
const TransactionFacts* TransactionOf(const GroupFacts& group, int64_t producer_id) {
  if (!group.transactions.has_value()) return nullptr;
  const auto found = group.transactions->find(producer_id);
  return found == group.transactions->end() ? nullptr : &found->second;
}

bool IsLong(const TransactionFacts* transaction) {
  return transaction != nullptr && transaction->is_open &&
         transaction->age_ms >= kLongTransactionMs;
}

WhyFinding OfHangingTransaction(int64_t producer_id, absl::string_view effect) {
  return {
      Level::kProblem, "Hanging transaction",
      absl::StrCat("No coordinator will end a transaction of producer ", producer_id, ". ", effect),
      "kafka-transactions.sh find-hanging confirms that, and kafka-transactions.sh abort "
      "ends the transaction."};
}

WhyFinding OfTransaction(const TransactionFacts& transaction, absl::string_view effect) {
  const Level level = transaction.age_ms >= kStaleCommitMs ? Level::kProblem : Level::kNote;
  const std::string subject =
      absl::StrCat("The transaction of ", NameOf(transaction.transactional_id),
                   " has been open for ", ShownDuration(transaction.age_ms));
  if (transaction.is_ending) {
    return {level, "Open transaction", absl::StrCat(subject, ", and is ending. ", effect),
            "If that lasts, a partition refuses its marker, and the broker's log names it."};
  }
  return {level, "Open transaction",
          absl::StrCat(subject, ", and times out in ",
                       ShownDuration(transaction.timeout_ms - transaction.age_ms), ". ", effect),
          "If the producer has died, start one with the same transactional.id, or run "
          "kafka-transactions.sh forceTerminateTransaction."};
}

// A busy topic always has an open transaction, which matters once the group has reached it.
bool HoldsBack(const GroupFacts& group, const PartitionFacts& partition) {
  return partition.is_before_open_transaction() &&
         (partition.is_at_open_transaction() || partition.is_hanging ||
          IsLong(TransactionOf(group, partition.open_producer_id)));
}

WhyFinding OfHeldPartition(const GroupFacts& group, const PartitionFacts& partition) {
  const int64_t producer_id = partition.open_producer_id;
  const std::string effect = absl::StrCat(
      "Consumers with isolation.level=read_committed cannot pass it in ",
      NamesOf(group.partitions,
              [&](const PartitionFacts& each) {
                return each.open_producer_id == producer_id &&
                       each.is_hanging == partition.is_hanging && HoldsBack(group, each);
              }),
      ".");
  if (partition.is_hanging) return OfHangingTransaction(producer_id, effect);
  if (const TransactionFacts* transaction = TransactionOf(group, producer_id)) {
    return OfTransaction(*transaction, effect);
  }
  return {partition.commit_age_ms >= kStaleCommitMs ? Level::kProblem : Level::kNote,
          "Open transaction",
          absl::StrCat("A transaction of producer ", producer_id, " is open. ", effect),
          "kafka-transactions.sh list names the producer's transactional id."};
}

void AddTransactions(const GroupFacts& group, Findings& findings) {
  constexpr size_t kMaxTransactions = 3;
  std::set<std::pair<int64_t, bool>> told;
  for (const PartitionFacts& partition : group.partitions) {
    if (told.size() < kMaxTransactions && HoldsBack(group, partition) &&
        told.emplace(partition.open_producer_id, partition.is_hanging).second) {
      findings.push_back(OfHeldPartition(group, partition));
    }
  }
  if (!group.transactions.has_value()) return;
  constexpr char kEffect[] =
      "It holds offsets of this group, so their partitions' new owners wait.";
  for (const int64_t producer_id : group.pending_producer_ids) {
    const TransactionFacts* const transaction = TransactionOf(group, producer_id);
    if (transaction == nullptr)
      return findings.push_back(OfHangingTransaction(producer_id, kEffect));
    if (IsLong(transaction)) return findings.push_back(OfTransaction(*transaction, kEffect));
  }
}

WhyFinding OfEmptyGroup(const GroupFacts& group) {
  const bool is_committing = std::ranges::any_of(group.partitions, [&](const auto& partition) {
    return partition.has_commit() &&
           partition.commit_age_ms < std::min(kStaleCommitMs, group.state_age_ms);
  });
  const std::string lag =
      group.is_share_group ? "" : absl::StrCat(" The lag is ", ShownRecords(group.lag()), ".");
  if (is_committing) {
    return {
        Level::kNote, "Commits without members",
        "The group has no members, but got a commit within the last minute." + lag,
        "Consumers that assign partitions themselves commit so, as do tools that reset offsets."};
  }
  return {group.lag() > 0 ? Level::kProblem : Level::kNote, "No members",
          "No consumer is in the group." + lag,
          "Start a consumer with this group.id. If a consumer runs, the broker's log says why it "
          "left or was refused."};
}

WhyFinding OfRebalance(const GroupFacts& group) {
  const std::string awaited =
      NamesOf(group.members, [](const MemberFacts& member) { return member.is_awaited; });
  if (awaited.empty()) {
    return {Level::kNote, "Gathering members", "A rebalance waits for further members to arrive.",
            "A new group waits for --group_initial_rebalance_delay_ms."};
  }
  const bool awaits_joins = group.state == GroupState::kPreparingRebalance;
  return {
      Level::kProblem, "Rebalancing",
      absl::StrCat("A rebalance has waited ", ShownDuration(group.state_age_ms), " for ", awaited,
                   awaits_joins ? " to join again" : " to assign the partitions",
                   ". The wait times out in ", ShownDuration(group.rebalance_time_left_ms), "."),
      awaits_joins ? "A consumer joins when it next polls, so a late member is busy or has "
                     "died. Lower its max.poll.records or its session.timeout.ms."
                   : "That member leads the group and runs the assignor. Read its log."};
}

// Under KIP-848 the other members go on reading meanwhile.
WhyFinding OfReconciliation(const GroupFacts& group) {
  const std::string awaited =
      NamesOf(group.members, [](const MemberFacts& member) { return member.is_awaited; });
  if (awaited.empty()) {
    return {Level::kNote, "Moving partitions",
            "The members get their new partitions with their next heartbeats.", ""};
  }
  return {group.state_age_ms >= kStaleCommitMs ? Level::kProblem : Level::kNote,
          "Moving partitions",
          absl::StrCat("Partitions wait until ", awaited, " gives them up. The wait times out in ",
                       ShownDuration(group.rebalance_time_left_ms), "."),
          "A consumer gives partitions up when it next polls, so a late member is busy. Lower its "
          "max.poll.records."};
}

WhyFinding OfUnhinderedGroup(const GroupFacts& group) {
  if (group.is_share_group) {
    return {Level::kWell, "Share group", "The members acknowledge records and commit no offsets.",
            "kafka-share-groups.sh --describe shows the lag."};
  }
  if (!group.knows_owners) {
    return {Level::kWell, "Stable",
            "The members share their work in a format that the broker does not read, as Kafka "
            "Connect's workers do.",
            ""};
  }
  if (group.lag() == 0) return {Level::kWell, "Up to date", "No record waits for this group.", ""};
  return {Level::kWell, "Reading",
          absl::StrCat("The broker sees no obstacle. The lag is ", ShownRecords(group.lag()), "."),
          "If the lag keeps growing, the consumers are slower than the producers: add members, up "
          "to one for each partition."};
}

}  // namespace

std::vector<WhyFinding> DiagnoseGroup(const GroupFacts& group) {
  Findings findings;
  switch (group.state) {
    case GroupState::kDead:
      return {{Level::kProblem, "Unknown group",
               absl::StrCat("This broker has no group ", NameOf(group.id), "."),
               "Check the consumers' group.id and bootstrap.servers. A group begins with its first "
               "member or commit, and ends when its offsets expire."}};
    case GroupState::kEmpty:
      findings.push_back(OfEmptyGroup(group));
      break;
    case GroupState::kPreparingRebalance:
    case GroupState::kCompletingRebalance:
      findings.push_back(OfRebalance(group));
      break;
    case GroupState::kAssigning:
    case GroupState::kReconciling:
      findings.push_back(OfReconciliation(group));
      break;
    case GroupState::kNotReady:
      findings.push_back({Level::kProblem, "Topics are not ready",
                          "The streams group assigns no tasks while a topic of its topology is "
                          "missing or has the wrong number of partitions.",
                          "Read the application's log, which names the topic."});
      break;
    case GroupState::kStable:
      break;
  }
  AddTransactions(group, findings);
  Apply(kMissingTopicRule, group, group.missing_topics, findings);
  for (const auto& rule : kPartitionRules) Apply(rule, group, group.partitions, findings);
  for (const auto& rule : kMemberRules) Apply(rule, group, group.members, findings);
  if (findings.empty()) findings.push_back(OfUnhinderedGroup(group));
  std::ranges::stable_sort(findings, {}, &WhyFinding::level);
  return findings;
}

}  // namespace gyre
