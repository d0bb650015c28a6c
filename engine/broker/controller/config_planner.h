// Plans changes of configs against an image. Each resource gets an outcome with Kafka's error code,
// and each success gets its ConfigRecords. The planner does not check the values of live flags; the
// outcome lists those values for ServerFlags::Check.
//
// Threads: one at a time.
// Borrows: the image and the config.
#ifndef GYRE_ENGINE_BROKER_CONTROLLER_CONFIG_PLANNER_H_
#define GYRE_ENGINE_BROKER_CONTROLLER_CONFIG_PLANNER_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "engine/broker/config/broker_config.h"
#include "engine/broker/config/config_resource.h"
#include "engine/broker/config/server_flags.h"
#include "engine/broker/config/setting.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/controller/planned_batch.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/metadata/stored_configs.h"

namespace gyre {

class ConfigPlanner {
 public:
  // Any client with the right may give configs to a group that does not exist, and nothing expires
  // them. Beyond these bounds no further group gets configs.
  static constexpr size_t kMaxConfiguredGroups = 10'000;
  static constexpr size_t kMaxConfiguredGroupIdBytes = size_t{4} << 20;  // of all these groups

  ConfigPlanner(const BrokerConfig& config, const MetadataImage& image);

  // Precondition: the planner has not seen the resource before.
  ConfigChangeResult Alter(const ConfigChange& change);
  std::vector<ConfigChangeResult> AlterAll(const std::vector<ConfigChange>& changes);

  // The frames of the records, for one batch.
  const std::vector<std::string>& records() const { return batch_.records(); }

 private:
  using Refusal = std::optional<ConfigRefusal>;
  struct ConfiguredGroups {
    size_t count = 0;
    size_t id_bytes = 0;
  };

  Refusal Plan(const ConfigChange& change, std::vector<FlagChange>& flags);
  Refusal Edit(const ConfigResource& resource, const ConfigEdit& edit,
               TopicConfigOverrides& configs) const;
  Refusal CheckValue(const ConfigResource& resource, const std::string& key,
                     const std::string& value) const;
  Refusal CheckBrokerValue(const std::string& key, const std::string& value) const;
  Refusal CheckTogether(const ConfigResource& resource, const TopicConfigOverrides& configs) const;
  // Counts a group that gets its first config.
  Refusal AdmitGroup(const std::string& group_id);
  // The value to which APPEND and SUBTRACT apply.
  std::string EffectiveValue(const ConfigResource& resource, const Setting& row) const;
  // The defaults of topics once `resource` has `configs`.
  TopicConfigDefaults DefaultsWith(const ConfigResource& resource,
                                   const TopicConfigOverrides& configs) const;
  FlagChange FlagChangeOf(const ConfigResource& resource, const Setting& row,
                          const std::optional<std::string>& value) const;

  const BrokerConfig& config_;
  const MetadataImage& image_;
  // Includes the changes that were planned so far.
  TopicConfigDefaults defaults_;
  std::optional<ConfiguredGroups> groups_;  // likewise; counted at the first need
  PlannedBatch batch_;
};

// Finds the faults that need neither the table of settings nor the image.
std::optional<ConfigRefusal> CheckConfigForm(const ConfigChange& change);

// "num.io.threads=4, max.connections=null", for the message of a result.
std::string DescribeFlagChanges(const std::vector<FlagChange>& flags);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONTROLLER_CONFIG_PLANNER_H_
