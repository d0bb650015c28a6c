// The check that the fuzz target and the model test make of an untrusted record.
#ifndef GYRE_TESTS_UNIT_BROKER_GROUPS_RECORD_CHECK_H_
#define GYRE_TESTS_UNIT_BROKER_GROUPS_RECORD_CHECK_H_

#include "absl/strings/string_view.h"
#include "glog/logging.h"
#include "tests/unit/broker/groups/table_host.h"

namespace gyre {

// Ends the load, and lets all members expire. Ends the process if the table misbehaves.
inline void CheckReplayedGroups(TableHost& host) {
  host.table.OnLoaded();
  host.table.CheckInvariants();
  // This reads the members' subscriptions and assignments.
  for (const GroupDescription& group : host.table.List()) host.table.Describe(group.group_id);
  host.table.OnTransactionEnded(/*producer_id=*/1, /*commits=*/true);
  host.AdvanceMs(INT32_MAX);
  host.table.CheckInvariants();
  for (const GroupDescription& group : host.table.List()) CHECK(group.state == GroupState::kEmpty);
}

// False for an unreadable record.
inline bool CheckGroupRecord(absl::string_view key, absl::string_view value) {
  TableHost host;
  const bool is_readable = host.table.TryReplay(key, value);
  CHECK(is_readable || host.table.List().empty());
  host.table.TryReplayPending(/*producer_id=*/1, key, value);
  CheckReplayedGroups(host);
  return is_readable;
}

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BROKER_GROUPS_RECORD_CHECK_H_
