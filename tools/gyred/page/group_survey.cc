#include "tools/gyred/page/group_survey.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "engine/base/clock.h"
#include "engine/broker/groups/group_coordinator.h"
#include "engine/broker/groups/group_table.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/transactions/transaction_coordinator.h"
#include "engine/concurrent/mutex.h"
#include "tools/gyred/page/group_reader.h"
#include "tools/gyred/page/lag_metrics.h"

namespace gyre {
namespace {

constexpr int64_t kSurveyTimeoutNs = 2'000'000'000;
// A page that polls a stuck broker must not fill the shards' queues.
constexpr int kMaxOpenRounds = 16;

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
    const int64_t deadline_ns = Clock::Real().NowNs() + kSurveyTimeoutNs;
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

// 0 until the first client makes the broker create the internal topic.
size_t PartitionCountOf(const BrokerServices& broker, absl::string_view name) {
  const auto topic = broker.metadata.Current()->FindTopic(name);
  return topic == nullptr ? 0 : topic->partitions.size();
}

// Asks the coordinators about the transactions that the group meets.
void AddTransactionFacts(const BrokerServices& broker,
                         const std::shared_ptr<std::atomic<int>>& open_rounds, GroupFacts& group) {
  std::vector<int64_t> producer_ids = group.pending_producer_ids;
  for (const PartitionFacts& partition : group.partitions) {
    if (partition.is_before_open_transaction()) producer_ids.push_back(partition.open_producer_id);
  }
  if (producer_ids.empty() || open_rounds->load(std::memory_order_relaxed) >= kMaxOpenRounds)
    return;
  // The transactions of a shard that is missing or not active would look hanging.
  const auto active_count =
      std::ranges::count(broker.transactions->runtime().All(), CoordinatorShard::Phase::kActive,
                         &CoordinatorShard::phase);
  if (static_cast<size_t>(active_count) != PartitionCountOf(broker, kTransactionsTopicName)) return;
  const auto round = std::make_shared<Round<std::vector<TransactionDescription>>>(open_rounds);
  broker.transactions->DescribeProducers(std::move(producer_ids),
                                         [round](auto found) { round->Add(std::move(found)); });
  const auto answers = round->Await(1);
  if (answers.empty()) return;
  const int64_t now_ms = broker.clock.WallTimeMs();
  group.transactions.emplace();
  std::map<int64_t, const TransactionMetadata*> by_producer;
  for (const auto& [transactional_id, metadata] : answers.front()) {
    by_producer[metadata.producer.id] = &metadata;
    (*group.transactions)[metadata.producer.id] = {.transactional_id = transactional_id,
                                                   .is_open = metadata.is_open(),
                                                   .is_ending = metadata.is_prepared(),
                                                   .age_ms = now_ms - metadata.start_time_ms,
                                                   .timeout_ms = metadata.timeout_ms};
  }
  for (PartitionFacts& partition : group.partitions) {
    if (!partition.is_before_open_transaction()) continue;
    const auto found = by_producer.find(partition.open_producer_id);
    partition.is_hanging =
        found == by_producer.end() ||
        !std::ranges::binary_search(found->second->partitions,
                                    TopicPartition{partition.topic, partition.index});
  }
  ForgetEndedTransactions(broker, group);
}

// The partitions of a topic follow each other.
void AppendTopicLags(const GroupFacts& group, std::vector<TopicLag>& lags) {
  const size_t first = lags.size();
  for (const PartitionFacts& partition : group.partitions) {
    if (lags.size() == first || lags.back().topic != partition.topic) {
      lags.push_back({.group = group.id, .topic = partition.topic});
    }
    lags.back().lag += partition.lag();
    lags.back().lacks_partition |= !partition.knows_end();
    if (!partition.has_commit()) lags.back().lag_without_commit += partition.lag();
  }
}

}  // namespace

std::optional<int32_t> OtherCoordinatorOf(const BrokerServices& broker,
                                          const std::string& group_id) {
  const int32_t leader = broker.groups->runtime().LeaderOf(group_id);
  if (leader == kNoLeader || leader == broker.config.node_id) return std::nullopt;
  return leader;
}

std::optional<GroupFacts> GroupSurvey::Read(const BrokerServices& broker,
                                            const std::string& group_id,
                                            const ClientIds& throttled) {
  if (PartitionCountOf(broker, kOffsetsTopicName) == 0) return GroupFacts{.id = group_id};
  const auto read = [&broker, group_id, throttled](const GroupTable& table) {
    return ReadGroup(broker, table, group_id, throttled);
  };
  auto answers = Ask<GroupFacts>({broker.groups->runtime().Find(group_id)}, open_rounds_, read);
  if (answers.empty()) return std::nullopt;
  AddTransactionFacts(broker, open_rounds_, answers.front());
  return std::move(answers.front());
}

GroupList GroupSurvey::List(const BrokerServices& broker, const ClientIds& throttled) {
  const auto summarize = [&broker,
                          ids = std::make_shared<ClientIds>(throttled)](const GroupTable& table) {
    std::vector<GroupSummary> groups;
    for (const GroupDescription& listed : table.List()) {
      const GroupFacts group = ReadGroup(broker, table, listed.group_id, *ids);
      groups.push_back(
          {group.id, std::ssize(group.members), group.lag(), DiagnoseGroup(group).front()});
    }
    return groups;
  };
  auto answers =
      Ask<std::vector<GroupSummary>>(broker.groups->runtime().All(), open_rounds_, summarize);
  GroupList list{.is_complete = answers.size() == broker.groups->runtime().led_count()};
  for (auto& groups : answers) std::ranges::move(groups, std::back_inserter(list.groups));
  return list;
}

void GroupSurvey::CollectLag(const BrokerServices& broker, MetricSink& sink) {
  const auto measure = [&broker](const GroupTable& table) {
    std::vector<TopicLag> lags;
    for (const GroupDescription& listed : table.List()) {
      AppendTopicLags(ReadGroup(broker, table, listed.group_id, {}), lags);
    }
    return lags;
  };
  auto answers = Ask<std::vector<TopicLag>>(broker.groups->runtime().All(), open_rounds_, measure);
  std::vector<TopicLag> all;
  for (auto& lags : answers) std::ranges::move(lags, std::back_inserter(all));
  AddLagMetrics(std::move(all), answers.size() == broker.groups->runtime().led_count(), sink);
}

}  // namespace gyre
