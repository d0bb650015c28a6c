// Plans a change of SCRAM credentials against the stored ones, with Kafka's errors (KIP-554).
//
// Threads: one at a time.
// Borrows: the table.
#ifndef GYRE_ENGINE_BROKER_CONTROLLER_SCRAM_PLANNER_H_
#define GYRE_ENGINE_BROKER_CONTROLLER_SCRAM_PLANNER_H_

#include <string>
#include <vector>

#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/controller/planned_batch.h"
#include "engine/broker/metadata/security_records.h"

namespace gyre {

class ScramPlanner {
 public:
  explicit ScramPlanner(const ScramTable& table) : table_(table) {}

  ScramChangeResult Alter(const ScramChange& change);
  // One result per distinct name. A user who is named twice stays unchanged.
  std::vector<ScramChangeResult> AlterAll(const std::vector<ScramChange>& changes);

  // The frames of the records, for one batch.
  const std::vector<std::string>& records() const { return batch_.records(); }

 private:
  const ScramTable& table_;
  PlannedBatch batch_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONTROLLER_SCRAM_PLANNER_H_
