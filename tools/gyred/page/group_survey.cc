#include "tools/gyred/page/group_survey.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "engine/base/clock.h"
#include "engine/broker/groups/group_coordinator.h"
#include "engine/broker/groups/group_table.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/concurrent/mutex.h"
#include "proto/consumer_protocol_assignment.h"
#include "proto/wire/reader.h"

namespace gyre {
namespace {

constexpr int64_t kPatienceNs = 2'000'000'000;
// A page that polls a stuck broker must not fill the shards' queues.
constexpr int kMaxOpenRounds = 16;

// Reads one group in its shard's turn.
class GroupReader {
 public:
  GroupReader(const BrokerServices& broker, const ClientIds& throttled)
      : broker_(broker), throttled_(throttled), now_ms_(broker.clock.WallTimeMs()) {}

  GroupFacts Read(const GroupTable& table, const std::string& id) && {
    facts_.id = id;
    if (const ClassicGroup* group = table.FindMembership(id)) {
      facts_.state = group->state();
      // A group that never had members has been empty for ever.
      facts_.state_age_ms = AgeOf(group->protocol_type().empty() ? 0 : group->state_time_ms());
      ReadSubscription(*group);
      ReadOffsets(*table.FindOffsets(id));
      for (const auto& [member_id, member] : group->members()) ReadMember(*group, member);
    }
    for (auto& [key, partition] : partitions_) facts_.partitions.push_back(std::move(partition));
    return std::move(facts_);
  }

 private:
  int64_t AgeOf(int64_t time_ms) const {
    return now_ms_ - std::clamp<int64_t>(time_ms, 0, now_ms_);
  }

  PartitionFacts& FindOrAdd(absl::string_view topic, int32_t index) {
    const auto [entry, is_new] = partitions_.try_emplace({topic, index});
    PartitionFacts& facts = entry->second;
    if (!is_new) return facts;
    facts.topic = std::string(topic);
    facts.index = index;
    const PartitionRef partition = broker_.replicas.Find(topic, index);
    facts.is_offline = !partition || partition->CheckUsable() != ErrorCode::kNone;
    if (facts.is_offline) return facts;
    facts.start_offset = partition->log().log_start_offset();
    facts.end_offset = partition->high_watermark().value();
    return facts;
  }

  void ReadSubscription(const ClassicGroup& group) {
    const ClassicGroup::Subscription subscription = group.ReadSubscription();
    facts_.knows_owners = subscription.is_known && group.state() == GroupState::kStable;
    for (const absl::string_view name : subscription.topics) {
      const auto topic = broker_.metadata.Current()->FindTopic(name);
      if (topic == nullptr) {
        facts_.missing_topics.emplace_back(name);
        continue;
      }
      for (int32_t index = 0; index < std::ssize(topic->partitions); ++index) {
        FindOrAdd(name, index).is_subscribed = true;
      }
    }
    std::ranges::sort(facts_.missing_topics);
  }

  void ReadOffsets(const GroupOffsets& offsets) {
    for (const auto& [topic, by_index] : offsets.by_topic()) {
      for (const auto& [index, committed] : by_index) {
        PartitionFacts& partition = FindOrAdd(topic, index);
        partition.committed_offset = committed.offset;
        partition.commit_age_ms = AgeOf(committed.commit_time_ms);
      }
    }
  }

  void ReadMember(const ClassicGroup& group, const GroupMember& member) {
    const bool is_awaited =
        (group.state() == GroupState::kPreparingRebalance && !member.waiting_join) ||
        (group.state() == GroupState::kCompletingRebalance && &member == group.members().leader());
    if (is_awaited) facts_.rebalance_time_left_ms = group.phase_time_left_ms();
    facts_.members.push_back(
        {.client_id = member.profile.client_id,
         .host = std::string(absl::StripPrefix(member.profile.client_host, "/")),
         .is_awaited = is_awaited,
         .is_throttled = throttled_.contains(member.profile.client_id)});
    if (facts_.knows_owners && !member.assignment.empty()) AssignToLastMember(member.assignment);
  }

  void AssignToLastMember(absl::string_view bytes) {
    // Every version of an assignment begins with the fields of version 0.
    wire::Reader reader(bytes);
    proto::ConsumerProtocolAssignment assignment;
    facts_.knows_owners = reader.ReadInt16() >= 0 && assignment.Decode(reader, 0);
    if (!facts_.knows_owners) return;
    for (const auto& assigned : assignment.assigned_partitions) {
      for (const int32_t index : assigned.partitions) {
        const auto found = partitions_.find({assigned.topic, index});
        if (found == partitions_.end()) continue;
        found->second.owner = static_cast<int32_t>(facts_.members.size()) - 1;
        ++facts_.members.back().partition_count;
      }
    }
  }

  const BrokerServices& broker_;
  const ClientIds& throttled_;
  const int64_t now_ms_;
  GroupFacts facts_;
  // The keys point into the group.
  std::map<std::pair<absl::string_view, int32_t>, PartitionFacts> partitions_;
};

// The answers of some shards to one question. Shared, since a shard may answer after the wait.
template <typename Answer>
class Round {
 public:
  explicit Round(std::shared_ptr<std::atomic<int>> open_count)
      : open_count_(std::move(open_count)) {
    open_count_->fetch_add(1, std::memory_order_relaxed);
  }
  ~Round() { open_count_->fetch_sub(1, std::memory_order_relaxed); }

  void Add(Answer answer) {
    MutexLock lock(mutex_);
    answers_.push_back(std::move(answer));
    added_.NotifyAll();
  }

  std::vector<Answer> Await(size_t count) {
    const int64_t deadline_ns = Clock::Real().NowNs() + kPatienceNs;
    MutexLock lock(mutex_);
    while (answers_.size() < count) {
      if (!added_.WaitFor(mutex_, deadline_ns - Clock::Real().NowNs())) break;
    }
    return std::exchange(answers_, {});
  }

 private:
  const std::shared_ptr<std::atomic<int>> open_count_;
  Mutex mutex_;
  CondVar added_;
  std::vector<Answer> answers_ ABSL_GUARDED_BY(mutex_);
};

// Returns `question(table)` of each shard that answers in time. The answers do not wait for the
// disk, which may be the very trouble.
template <typename Answer, typename Question>
std::vector<Answer> Ask(const std::vector<CoordinatorRuntime::ShardPtr>& shards,
                        const std::shared_ptr<std::atomic<int>>& open_rounds,
                        const Question& question) {
  if (open_rounds->load(std::memory_order_relaxed) >= kMaxOpenRounds) return {};
  const auto round = std::make_shared<Round<Answer>>(open_rounds);
  const auto run = [round, question](StateMachine& machine) {
    round->Add(question(static_cast<const GroupTable&>(machine)));
  };
  size_t asked_count = 0;
  for (const CoordinatorRuntime::ShardPtr& shard : shards) {
    if (shard == nullptr || shard->phase() != CoordinatorShard::Phase::kActive) continue;
    shard->Enqueue({run, [](ErrorCode) {}});
    ++asked_count;
  }
  return round->Await(asked_count);
}

// 0 until the first consumer makes the broker create the topic.
size_t OffsetsPartitionCount(const BrokerServices& broker) {
  const auto topic = broker.metadata.Current()->FindTopic(kOffsetsTopicName);
  return topic == nullptr ? 0 : topic->partitions.size();
}

}  // namespace

std::optional<GroupFacts> GroupSurvey::Read(const BrokerServices& broker,
                                            const std::string& group_id,
                                            const ClientIds& throttled) {
  if (OffsetsPartitionCount(broker) == 0) return GroupFacts{.id = group_id};
  const auto read = [&broker, group_id, throttled](const GroupTable& table) {
    return GroupReader(broker, throttled).Read(table, group_id);
  };
  auto answers = Ask<GroupFacts>({broker.groups->runtime().Find(group_id)}, open_rounds_, read);
  if (answers.empty()) return std::nullopt;
  return std::move(answers.front());
}

GroupList GroupSurvey::List(const BrokerServices& broker, const ClientIds& throttled) {
  const auto summarize = [&broker,
                          ids = std::make_shared<ClientIds>(throttled)](const GroupTable& table) {
    std::vector<GroupSummary> groups;
    for (const GroupDescription& listed : table.List()) {
      const GroupFacts group = GroupReader(broker, *ids).Read(table, listed.group_id);
      groups.push_back(
          {group.id, std::ssize(group.members), group.lag(), DiagnoseGroup(group).front()});
    }
    return groups;
  };
  auto answers =
      Ask<std::vector<GroupSummary>>(broker.groups->runtime().All(), open_rounds_, summarize);
  GroupList list{.is_complete = answers.size() == OffsetsPartitionCount(broker)};
  for (auto& groups : answers) std::ranges::move(groups, std::back_inserter(list.groups));
  return list;
}

}  // namespace gyre
