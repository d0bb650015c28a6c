// The check that the fuzz target and the model test make of an untrusted record.
#ifndef GYRE_TESTS_UNIT_BROKER_GROUPS_RECORD_CHECK_H_
#define GYRE_TESTS_UNIT_BROKER_GROUPS_RECORD_CHECK_H_

#include "absl/strings/string_view.h"
#include "glog/logging.h"
#include "tests/unit/broker/groups/table_host.h"

namespace gyre {

// False for an unreadable record. Ends the process if the table misbehaves.
inline bool CheckGroupRecord(absl::string_view key, absl::string_view value) {
  TableHost host;
  const bool is_readable = host.table.TryReplay(key, value);
  CHECK(is_readable || host.table.List().empty());
  host.table.OnLoaded();
  host.table.CheckInvariants();
  // This reads the members' subscriptions.
  for (const GroupDescription& group : host.table.List())
    host.table.DeleteOffsets({group.group_id});
  host.AdvanceMs(INT32_MAX);
  host.table.CheckInvariants();
  for (const GroupDescription& group : host.table.List()) CHECK(group.state == GroupState::kEmpty);
  return is_readable;
}

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BROKER_GROUPS_RECORD_CHECK_H_
