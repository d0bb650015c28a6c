// The members of one streams group, whose topology has one stateful task for each input partition.
//
// Threads: one.  Borrows: the world and the other members.
#ifndef GYRE_TESTS_SIMULATION_GROUPS_STREAMS_CLIENTS_H_
#define GYRE_TESTS_SIMULATION_GROUPS_STREAMS_CLIENTS_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "proto/streams_group_heartbeat.h"
#include "tests/simulation/groups/timed_worker.h"

namespace gyre::sim {

inline constexpr char kStreamsInputTopic[] = "events";
inline constexpr char kStreamsChangelogTopic[] = "app-store-changelog";
inline constexpr int32_t kStreamsTaskCount = 3;
inline constexpr int64_t kStreamsSessionMs = 400;

// Runs the tasks that it is given, and revokes them at once. Until Calm, a member sometimes leaves
// or vanishes, and returns under another id. The test fails if a member gets an active task that
// another member runs within its session.
class StreamsMember final : public TimedWorker {
 public:
  StreamsMember(SimClient client, const GroupsWorld& world, const std::vector<StreamsMember*>& all);

  void Calm() { is_calm_ = true; }
  // Each task has one active member and one standby.
  static bool AreAllTasksRunning(const std::vector<StreamsMember*>& all);

 private:
  using Tasks = std::set<int32_t>;

  void Ask() override;
  void OnAnswer() override;
  void OnAssigned(const proto::StreamsGroupHeartbeatResponse& answer);
  void DropTasks();
  bool IsInSession() const { return clock().NowMs() < confirmed_.asked_ms + kStreamsSessionMs; }

  const std::vector<StreamsMember*>& all_;
  const std::string process_id_;
  std::string id_;
  int32_t epoch_ = 0;
  bool is_calm_ = false;
  Tasks active_;
  Tasks standby_;
  Exchanged confirmed_;  // the last heartbeat that succeeded
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_GROUPS_STREAMS_CLIENTS_H_
