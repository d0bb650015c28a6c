#include "tools/gyred/page/views.h"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/broker/metadata/listener_brokers.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/metrics/exposition.h"
#include "engine/metrics/histogram.h"
#include "tools/gyred/page/diagnosis.h"
#include "tools/gyred/page/topic_diagnosis.h"
#include "tools/gyred/page/topic_facts.h"

namespace gyre {
namespace {

using Json = nlohmann::json;

bool Matches(absl::string_view name, absl::string_view filter) {
  return filter.empty() ||
         absl::StrContains(absl::AsciiStrToLower(name), absl::AsciiStrToLower(filter));
}

// The items of the lowest `rank` become rows.
template <typename Item, typename Rank, typename ToRow>
Json Table(std::vector<Item> items, Rank rank, ToRow to_row) {
  const auto end = items.begin() + static_cast<ptrdiff_t>(std::min(items.size(), kMaxShownRows));
  std::ranges::partial_sort(items, end, {}, rank);
  Json rows = Json::array();
  std::transform(items.begin(), end, std::back_inserter(rows), to_row);
  return {{"count", items.size()}, {"rows", std::move(rows)}};
}

struct TopicSums {
  std::string name;
  int64_t partition_count = 0;
  int64_t offline_count = 0;
  int64_t under_replicated_count = 0;
  int64_t size_bytes = 0;
  int64_t records_in = 0;
  int64_t bytes_in = 0;
  int64_t bytes_out = 0;

  // `partition` is this broker's replica, or null.
  void Add(const PartitionImage& image, const PartitionRef& partition, const BrokerConfig& config) {
    ++partition_count;
    const bool is_usable = partition && partition->CheckUsable() == ErrorCode::kNone;
    if (IsOffline(image.leader, config.node_id, is_usable)) {
      ++offline_count;
    } else if (config.cluster.is_member() &&
               image.isr.size() + image.adding_replicas.size() < image.replicas.size()) {
      ++under_replicated_count;
    }
    if (!partition) return;
    size_bytes += partition->log().size_bytes();
    records_in += partition->counts().messages_in.load(std::memory_order_relaxed);
    bytes_in += partition->counts().bytes_in.load(std::memory_order_relaxed);
    bytes_out += partition->counts().bytes_out.load(std::memory_order_relaxed);
  }
};

Json TopicRow(const TopicSums& topic) {
  return {{"name", topic.name},
          {"partitions", topic.partition_count},
          {"offline", topic.offline_count},
          {"under_replicated", topic.under_replicated_count},
          {"size_bytes", topic.size_bytes},
          {"records_in", topic.records_in},
          {"bytes_in", topic.bytes_in},
          {"bytes_out", topic.bytes_out}};
}

Json FindingRow(const WhyFinding& finding) {
  constexpr const char* kLevelNames[] = {"problem", "note", "well"};
  return {{"level", kLevelNames[static_cast<size_t>(finding.level)]},
          {"title", std::string(finding.title)},
          {"fact", finding.fact},
          {"advice", std::string(finding.advice)}};
}

// The page cannot make this link, since JSON carries no id that is invalid UTF-8. Empty for an id
// that might not fit into a request.
std::string WhyLink(absl::string_view group_id) {
  constexpr size_t kMaxIdBytes = 1024;
  if (group_id.size() > kMaxIdBytes) return "";
  std::string link = "why?group=";
  for (const char c : group_id) {
    if (absl::ascii_isalnum(c) || absl::StrContains("-._", c)) {
      link.push_back(c);
    } else {
      absl::StrAppend(&link, "%", absl::Hex(static_cast<uint8_t>(c), absl::kZeroPad2));
    }
  }
  return link;
}

Json GroupRow(const GroupSummary& group) {
  return {{"name", ShownName(group.id)},
          {"link", WhyLink(group.id)},
          {"members", group.member_count},
          {"lag", group.lag},
          {"finding", FindingRow(group.first_finding)}};
}

// A row lacks the fields whose values are unknown.
Json PartitionRow(const GroupFacts& group, const PartitionFacts& partition) {
  Json row = {{"name", absl::StrCat(partition.topic, "-", partition.index)}};
  if (partition.owner >= 0) row["owner"] = ShownName(group.members[partition.owner].client_id);
  if (partition.knows_end()) {
    row["end_offset"] = partition.end_offset;
    row["lag"] = partition.lag();
  }
  if (!partition.has_commit()) return row;
  row["committed_offset"] = partition.committed_offset;
  row["commit_age_ms"] = partition.commit_age_ms;
  return row;
}

Json MemberRow(const GroupFacts& group, const MemberFacts& member) {
  Json row = {{"name", ShownName(member.client_id)},
              {"host", ShownName(member.host)},
              {"awaited", member.is_awaited}};
  if (group.knows_owners) row["partitions"] = member.partition_count;
  return row;
}

Json ReplicationRow(const TopicFacts& topic, const ReplicationFacts& partition) {
  Json row = {{"name", absl::StrCat(topic.name, "-", partition.index)}};
  if (partition.leader >= 0) row["leader"] = partition.leader;
  Json& replicas = row["replicas"] = Json::array();
  for (const ReplicaFacts& replica : partition.replicas) {
    replicas.push_back({{"broker", replica.broker_id}, {"in_sync", replica.is_in_sync}});
    if (replica.lag >= 0) replicas.back()["lag"] = replica.lag;
  }
  return row;
}

struct BrokerLoad {
  BrokerAddress address;
  int64_t leader_count = 0;
  int64_t replica_count = 0;
};

std::vector<BrokerLoad> LoadsOf(const ListenerBrokers& brokers) {
  std::map<int32_t, BrokerLoad> by_id;
  for (const TopicImage* topic : brokers.image().UnsortedTopics()) {
    for (const PartitionImage& partition : topic->partitions) {
      ++by_id[partition.leader].leader_count;
      for (const int32_t id : partition.replicas) ++by_id[id].replica_count;
    }
  }
  std::vector<BrokerLoad> loads;
  for (const BrokerAddress& address : brokers.all()) {
    loads.push_back(by_id[address.id]);
    loads.back().address = address;
  }
  return loads;
}

Json BrokerRow(const BrokerLoad& broker) {
  const BrokerAddress& address = broker.address;
  return {{"id", address.id},
          {"address", absl::StrCat(ShownName(address.host), ":", address.port)},
          {"rack", ShownName(address.rack.value_or(""))},
          {"fenced", address.is_fenced},
          {"leaders", broker.leader_count},
          {"replicas", broker.replica_count}};
}

}  // namespace

Json ClusterView(const BrokerServices& broker, const MembershipStatus& membership,
                 const ObserverStatus& observer) {
  const ListenerBrokers brokers(broker.metadata.Current(),
                                broker.config.cluster.replication.inter_broker_listener_name);
  const auto fenced_first = [](const BrokerLoad& each) {
    return std::pair(!each.address.is_fenced, each.address.id);
  };
  Json view = {{"node_id", broker.config.node_id},
               {"phase", std::string(MembershipPhaseName(membership.phase))},
               {"metadata_lag", observer.lag()},
               {"brokers", Table(LoadsOf(brokers), fenced_first, BrokerRow)}};
  if (observer.controller_id >= 0) {
    view["controller"] = {{"id", observer.controller_id},
                          {"address", ShownName(observer.controller_address)}};
  }
  return view;
}

Json TopicsView(const BrokerServices& broker, absl::string_view filter) {
  TopicSums total;
  std::vector<TopicSums> topics;
  for (const auto& topic : broker.metadata.Current()->Topics()) {
    TopicSums sums{.name = topic->name};
    for (int32_t index = 0; index < std::ssize(topic->partitions); ++index) {
      const PartitionRef partition = broker.replicas.Find(topic->name, index);
      sums.Add(topic->partitions[index], partition, broker.config);
      total.Add(topic->partitions[index], partition, broker.config);
    }
    if (Matches(sums.name, filter)) topics.push_back(std::move(sums));
  }
  const auto rank = [](const TopicSums& topic) {
    return std::tuple(-topic.offline_count, -topic.under_replicated_count,
                      IsInternalTopic(topic.name), -topic.size_bytes,
                      absl::string_view(topic.name));
  };
  Json view = Table(std::move(topics), rank, TopicRow);
  view["total"] = TopicRow(total);
  return view;
}

Json GroupsView(GroupList list, absl::string_view filter) {
  const auto is_held_back = [](const GroupSummary& group) {
    return group.first_finding.level == WhyFinding::Level::kProblem;
  };
  const auto rank = [&](const GroupSummary& group) {
    return std::tuple(!is_held_back(group), -group.lag, absl::string_view(group.id));
  };
  const int64_t held_back_count = std::ranges::count_if(list.groups, is_held_back);
  std::erase_if(list.groups, [&](const GroupSummary& group) { return !Matches(group.id, filter); });
  Json view = Table(std::move(list.groups), rank, GroupRow);
  view["held_back"] = held_back_count;
  view["complete"] = list.is_complete;
  return view;
}

Json ClientsView(const std::vector<ConnectionInfo>& connections, absl::string_view filter) {
  using Client = std::tuple<std::string, std::string, std::string, std::string>;
  using Counted = std::pair<Client, int64_t>;
  std::map<Client, int64_t> counts;
  for (const ConnectionInfo& connection : connections) {
    if (!Matches(connection.client_id, filter)) continue;
    ++counts[{ShownName(connection.client_id), ShownName(connection.principal),
              connection.peer.substr(0, connection.peer.rfind(':')), connection.listener}];
  }
  const auto rank = [](const Counted& client) {
    return std::pair<int64_t, const Client&>(-client.second, client.first);
  };
  const auto to_row = [](const Counted& client) -> Json {
    const auto& [name, principal, host, listener] = client.first;
    return {{"name", name},
            {"principal", principal},
            {"host", host},
            {"listener", listener},
            {"connections", client.second}};
  };
  return Table(std::vector<Counted>(counts.begin(), counts.end()), rank, to_row);
}

Json LatenciesView(MetricRegistry& metrics) {
  Json view;
  for (const char* request : {"Produce", "Fetch", "OffsetCommit", "Metadata"}) {
    // A name that is registered already gives the existing histogram.
    const Histogram histogram = metrics.AddHistogram("kafka_network_requestmetrics_totaltimems", "",
                                                     MetricLabel("request", request),
                                                     HistogramFormat::NanosecondsAsMilliseconds());
    const std::vector<int64_t> counts = histogram.Snapshot().buckets;
    Json& buckets = view[request] = Json::array();  // pairs of nanoseconds and count, ascending
    for (uint32_t index = 0; index < counts.size(); ++index) {
      if (counts[index] > 0)
        buckets.push_back({HistogramBuckets::LowerBound(index), counts[index]});
    }
  }
  return view;
}

Json WhyView(const GroupFacts& group) {
  Json view = {{"group", ShownName(group.id)},
               {"state", std::string(GroupStateName(group.state))},
               {"lag", group.lag()}};
  for (const WhyFinding& finding : DiagnoseGroup(group))
    view["findings"].push_back(FindingRow(finding));
  const auto by_lag = [](const PartitionFacts& partition) {
    return std::tuple(!partition.is_offline, -partition.lag(), absl::string_view(partition.topic),
                      partition.index);
  };
  const auto awaited_first = [](const MemberFacts& member) {
    return std::tuple(!member.is_awaited, absl::string_view(member.client_id));
  };
  view["partitions"] = Table(group.partitions, by_lag,
                             [&](const auto& partition) { return PartitionRow(group, partition); });
  view["members"] = Table(group.members, awaited_first,
                          [&](const auto& member) { return MemberRow(group, member); });
  return view;
}

Json WhyView(const TopicFacts& topic) {
  Json view = {{"topic", ShownName(topic.name)}};
  for (const WhyFinding& finding : DiagnoseTopic(topic))
    view["findings"].push_back(FindingRow(finding));
  const auto worst_first = [](const ReplicationFacts& partition) {
    return std::tuple(partition.leader >= 0,
                      partition.in_sync_count() - std::ssize(partition.replicas), partition.index);
  };
  view["partitions"] = Table(topic.partitions, worst_first, [&](const auto& partition) {
    return ReplicationRow(topic, partition);
  });
  return view;
}

}  // namespace gyre
