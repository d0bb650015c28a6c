#include "engine/broker/metadata/group_configs.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/broker/config/config_resource.h"
#include "engine/broker/config/topic_config_keys.h"
#include "engine/broker/metadata/features.h"
#include "glog/logging.h"

namespace gyre {

namespace {

// Looks up the effective values of one group.
class ValuesOfGroup {
 public:
  ValuesOfGroup(const GroupConfig& config, int32_t node_id, const MetadataImage& image,
                absl::string_view group_id)
      : config_(config),
        own_(image.ConfigsOf({ConfigResourceType::kGroup, std::string(group_id)})),
        of_broker_(image.ConfigsOf({ConfigResourceType::kBroker, absl::StrCat(node_id)})),
        of_cluster_(image.ConfigsOf({ConfigResourceType::kBroker, std::string(kAllBrokersName)})) {}

  std::string Default(const GroupSetting& setting) const {
    if (!setting.has_dynamic_default) return setting.StaticDefault(config_);
    for (const TopicConfigOverrides* layer : {&of_broker_, &of_cluster_}) {
      auto value = StoredGroupValue(setting, config_, *layer, setting.row.broker_name);
      if (value.has_value()) return *std::move(value);
    }
    return setting.StaticDefault(config_);
  }

  std::string Text(absl::string_view name) const {
    const GroupSetting& setting = *CHECK_NOTNULL(FindGroupSetting(name));
    std::optional<std::string> value = StoredGroupValue(setting, config_, own_, name);
    return value.has_value() ? *std::move(value) : Default(setting);
  }

  template <typename Integer = int32_t>
  Integer Number(absl::string_view name) const {
    Integer number = 0;
    CHECK(absl::SimpleAtoi(Text(name), &number)) << name << " does not fit its field";
    return number;
  }

  GroupDurations Durations(absl::string_view prefix) const {
    GroupDurations durations = {Number(absl::StrCat(prefix, "session.timeout.ms")),
                                Number(absl::StrCat(prefix, "heartbeat.interval.ms")),
                                Number(absl::StrCat(prefix, "assignment.interval.ms"))};
    // Flags that changed after the group got its configs must not make every session run out.
    if (durations.heartbeat_interval_ms >= durations.session_timeout_ms) {
      durations.heartbeat_interval_ms = std::max(1, durations.session_timeout_ms / 3);
    }
    return durations;
  }

 private:
  const GroupConfig& config_;
  const TopicConfigOverrides& own_;
  const TopicConfigOverrides& of_broker_;
  const TopicConfigOverrides& of_cluster_;
};

}  // namespace

GroupDurations EffectiveConsumerGroupValues(const GroupConfig& config, int32_t node_id,
                                            const MetadataImage& image,
                                            absl::string_view group_id) {
  return ValuesOfGroup(config, node_id, image, group_id).Durations("consumer.");
}

ShareGroupValues EffectiveShareGroupValues(const GroupConfig& config, int32_t node_id,
                                           const MetadataImage& image, absl::string_view group_id) {
  const ValuesOfGroup values(config, node_id, image, group_id);
  const bool has_dead_letters =
      image.FeatureLevel(kShareVersionFeature) >= kShareVersionWithDeadLetters;
  return {.durations = values.Durations("share."),
          .record_lock_duration_ms = values.Number("share.record.lock.duration.ms"),
          .delivery_count_limit = static_cast<int16_t>(values.Number("share.delivery.count.limit")),
          .partition_max_record_locks = values.Number("share.partition.max.record.locks"),
          .offset_reset = ParseShareOffsetReset(values.Text("share.auto.offset.reset"))
                              .value_or(ShareOffsetReset{}),
          .reads_committed = values.Text("share.isolation.level") == "read_committed",
          .allows_renew = values.Text("share.renew.acknowledge.enable") == "true",
          .dead_letters = {
              .topic = has_dead_letters ? values.Text("errors.deadletterqueue.topic.name") : "",
              .copies_record = values.Text("errors.deadletterqueue.copy.record.enable") == "true",
              .required_prefix = values.Default(DeadLetterPrefixSetting()),
              .creates_topic = values.Default(DeadLetterCreationSetting()) == "true"}};
}

StreamsGroupValues EffectiveStreamsGroupValues(const GroupConfig& config, int32_t node_id,
                                               const MetadataImage& image,
                                               absl::string_view group_id) {
  const ValuesOfGroup values(config, node_id, image, group_id);
  const std::string list = values.Text("streams.rack.aware.assignment.tags");
  const std::vector<absl::string_view> tags = SplitConfigList(list);
  return {.durations = values.Durations("streams."),
          .initial_rebalance_delay_ms = values.Number("streams.initial.rebalance.delay.ms"),
          .num_standby_replicas = values.Number("streams.num.standby.replicas"),
          .task_offset_interval_ms = values.Number("streams.task.offset.interval.ms"),
          .acceptable_recovery_lag = values.Number<int64_t>("streams.acceptable.recovery.lag"),
          .rack_aware_assignment_tags = std::vector<std::string>(tags.begin(), tags.end())};
}

std::optional<std::string> StoredGroupValue(const GroupSetting& setting, const GroupConfig& config,
                                            const TopicConfigOverrides& configs,
                                            absl::string_view name) {
  const auto found = configs.find(name);
  return found == configs.end() ? std::nullopt : setting.Interpret(config, found->second);
}

}  // namespace gyre
