// Plans a change of quotas against the stored rules. A value that stays the same gets no record.
//
// Threads: one at a time.
// Borrows: the rules.
#ifndef GYRE_ENGINE_BROKER_CONTROLLER_QUOTA_PLANNER_H_
#define GYRE_ENGINE_BROKER_CONTROLLER_QUOTA_PLANNER_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/controller/planned_batch.h"
#include "engine/broker/quotas/quota_rules.h"

namespace gyre {

class QuotaPlanner {
 public:
  explicit QuotaPlanner(const QuotaRules& rules) : rules_(rules) {}

  // One result per distinct entity. An entity that is named twice stays unchanged.
  std::vector<QuotaChangeResult> AlterAll(const std::vector<QuotaChange>& changes);

  // The frames of the records, for one batch.
  const std::vector<std::string>& records() const { return batch_.records(); }

 private:
  absl::Status Alter(const QuotaChange& change);
  std::optional<double> StoredValue(const QuotaEntity& entity, absl::string_view key) const;

  const QuotaRules& rules_;
  PlannedBatch batch_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONTROLLER_QUOTA_PLANNER_H_
