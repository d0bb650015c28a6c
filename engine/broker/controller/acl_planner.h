// Plans one creation or one deletion of ACLs against the stored ACLs.
//
// Threads: one at a time.
// Borrows: the table and the source of ids.
#ifndef GYRE_ENGINE_BROKER_CONTROLLER_ACL_PLANNER_H_
#define GYRE_ENGINE_BROKER_CONTROLLER_ACL_PLANNER_H_

#include <string>
#include <vector>

#include "engine/base/random.h"
#include "engine/base/uuid.h"
#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/controller/planned_batch.h"
#include "engine/broker/security/acl/acl.h"

namespace gyre {

class AclPlanner {
 public:
  AclPlanner(const AclTable& table, Random& random) : table_(table), random_(random) {}

  // Adds all valid ACLs or none: an ALLOW must not arrive without the DENY that narrows it.
  std::vector<AclChangeResult> Create(const std::vector<Acl>& acls);
  // Removes nothing if the filters have more than PlannedBatch::kMaxRecords matches together.
  std::vector<AclChangeResult> Delete(const std::vector<AclFilter>& filters);

  // The frames of the records, for one batch.
  const std::vector<std::string>& records() const { return batch_.records(); }

 private:
  Uuid NewId();

  const AclTable& table_;
  Random& random_;
  PlannedBatch batch_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONTROLLER_ACL_PLANNER_H_
