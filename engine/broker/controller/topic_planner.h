// Plans a change of topics against an image. Each topic gets an outcome with Kafka's error code,
// and each success gets the metadata records that carry it out. The planner uses no thread and no
// disk.
//
// Threads: one at a time.
// Borrows: the image, the config and the random source.
#ifndef GYRE_ENGINE_BROKER_CONTROLLER_TOPIC_PLANNER_H_
#define GYRE_ENGINE_BROKER_CONTROLLER_TOPIC_PLANNER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/base/random.h"
#include "engine/base/uuid.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/controller/planned_batch.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/metadata/topic_defaults.h"
#include "engine/broker/quotas/mutation_gate.h"

namespace gyre {

// A random (version 4) id whose text does not begin with '-', so that command lines do not take the
// id for an option.
Uuid RandomUuid(Random& random);

class TopicPlanner {
 public:
  // `next_directory` names the data directory for one new partition per call. If it is null, the
  // records name no directories.
  TopicPlanner(const BrokerConfig& config, std::function<Uuid()> next_directory,
               const MetadataImage& image, Random& random)
      : config_(config),
        next_directory_(std::move(next_directory)),
        image_(image),
        defaults_(TopicDefaults(config, image)),
        random_(random) {}

  // One result per topic, in order. Topics fail one by one, except that a request for
  // more than fits into one batch is refused whole. Precondition: names differ.
  std::vector<NewTopicResult> Create(const std::vector<NewTopic>& topics,
                                     const MutationGate& gate = nullptr);
  // One result per distinct topic, even if `topics` names the topic several times.
  std::vector<DeleteTopicResult> Delete(const std::vector<TopicSelector>& topics,
                                        const MutationGate& gate = nullptr);
  // One result per topic, in order. Precondition: names differ.
  std::vector<NewPartitionsResult> Grow(const std::vector<NewPartitions>& topics,
                                        const MutationGate& gate = nullptr);

  // The frames of the records, for one batch.
  const std::vector<std::string>& records() const { return batch_.records(); }

 private:
  // Replicas per partition.
  using Placement = std::vector<std::vector<int32_t>>;

  bool AsksForTooMuch(const std::vector<NewTopic>& topics) const;
  // False when the records do not fit; the result is then of no use.
  bool TryCreate(const NewTopic& topic, const MutationGate& gate, NewTopicResult& result);
  DeleteTopicResult Delete(const TopicImage& topic, const MutationGate& gate);
  NewPartitionsResult Grow(const NewPartitions& wanted, const MutationGate& gate);

  bool CheckName(const NewTopic& topic, NewTopicResult& result) const;
  bool CheckConfigs(const NewTopic& topic, TopicConfigOverrides& configs,
                    NewTopicResult& result) const;
  bool Place(const NewTopic& topic, Placement& placement, NewTopicResult& result) const;
  bool PlaceManually(const NewTopic& topic, Placement& placement, NewTopicResult& result) const;
  std::vector<std::string> CreationRecords(absl::string_view name, const Uuid& id,
                                           const TopicConfigOverrides& configs,
                                           const Placement& placement) const;
  void AddPartitionRecords(const Uuid& id, size_t first_index, const Placement& placement,
                           std::vector<std::string>& records) const;

  const BrokerConfig& config_;
  const std::function<Uuid()> next_directory_;
  const MetadataImage& image_;
  const TopicConfigDefaults defaults_;
  Random& random_;
  PlannedBatch batch_;
  // Maps the collision key of each topic planned so far to the topic's name.
  std::map<std::string, std::string> planned_collision_keys_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONTROLLER_TOPIC_PLANNER_H_
