#include "engine/broker/groups/group_counts.h"

#include <initializer_list>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace gyre {

void GroupCounts::Collect(MetricSink& sink) const {
  const std::string manager = "kafka_coordinator_group_groupmetadatamanager_";
  const std::string coordinator = "kafka_server_group_coordinator_metrics_";
  using enum GroupState;
  using enum GroupType;
  const auto count_of = [this](GroupType type, GroupState state) {
    return groups[static_cast<size_t>(type)][static_cast<size_t>(state)].value();
  };
  const auto total_of = [this](GroupType type) {
    double total = 0;
    for (const Count& count : groups[static_cast<size_t>(type)]) total += count.value();
    return total;
  };
  for (const GroupState state :
       {kEmpty, kPreparingRebalance, kCompletingRebalance, kStable, kDead}) {
    const absl::string_view name = GroupStateName(state);
    sink.Gauge(absl::StrCat(manager, "numgroups", absl::AsciiStrToLower(name)),
               absl::StrCat("Classic groups in state ", name, "."), "", count_of(kClassic, state));
  }
  sink.Gauge(manager + "numgroups", "Classic groups in any state.", "", total_of(kClassic));
  sink.Gauge(manager + "numoffsets", "Committed offsets that groups hold.", "", offsets.value());

  const auto collect_type = [&](GroupType type, std::initializer_list<GroupState> states,
                                const Count& rebalances) {
    const absl::string_view name = GroupTypeName(type);
    for (const GroupState state : states) {
      sink.Add(MetricType::kUntyped, absl::StrCat(coordinator, name, "_group_count"),
               absl::StrCat("Groups of the ", name, " protocol by state."),
               MetricLabel("state", GroupStateName(state)), count_of(type, state));
    }
    sink.Counter(absl::StrCat(coordinator, name, "_group_rebalance_total"),
                 absl::StrCat("Epochs that groups of the ", name, " protocol have begun."), "",
                 rebalances.value());
  };
  collect_type(kConsumer, {kEmpty, kAssigning, kReconciling, kStable, kDead}, consumer_rebalances);
  collect_type(kShare, {kEmpty, kStable, kDead}, share_rebalances);
  collect_type(kStreams, {kEmpty, kNotReady, kAssigning, kReconciling, kStable, kDead},
               streams_rebalances);
  for (const GroupType type : {kClassic, kConsumer, kShare, kStreams}) {
    sink.Add(MetricType::kUntyped, coordinator + "group_count", "Groups by protocol.",
             MetricLabel("protocol", GroupTypeName(type)), total_of(type));
  }

  sink.Counter(coordinator + "group_completed_rebalance_total",
               "Rebalances of classic groups that ended with an assignment.", "",
               completed_rebalances.value());
  sink.Counter(coordinator + "offset_commit_total", "Offsets that were committed.", "",
               offset_commits.value());
  sink.Counter(coordinator + "offset_expiration_total", "Offsets that outlived their retention.",
               "", offset_expirations.value());
  sink.Counter(coordinator + "offset_deletion_total",
               "Offsets that were deleted: alone, with their group or with their topic.", "",
               offset_deletions.value());
  memory.Collect(sink);
}

}  // namespace gyre
