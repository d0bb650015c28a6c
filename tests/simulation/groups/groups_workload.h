// A share group with a producer and dead letters, and a streams group, for a single node and for a
// cluster. The caller creates the topics and the group's configs first.
//
// Threads: one.  Borrows: the cluster and the counts.
#ifndef GYRE_TESTS_SIMULATION_GROUPS_GROUPS_WORKLOAD_H_
#define GYRE_TESTS_SIMULATION_GROUPS_GROUPS_WORKLOAD_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/broker/config/broker_config.h"
#include "tests/simulation/groups/share_history.h"
#include "tests/simulation/groups/streams_clients.h"
#include "tests/simulation/groups/timed_worker.h"

namespace gyre::sim {

class GroupsWorkload {
 public:
  using Configs = std::map<std::string, std::string>;
  using Schedule = std::function<void(std::unique_ptr<SimWorker> worker)>;
  struct Topic {
    const char* name;
    int32_t partition_count;
    Configs configs;
  };

  // Shortens the groups' times, and has the share coordinator take snapshots and prune often.
  static void Configure(BrokerConfig& config);
  static std::vector<Topic> Topics();
  static Configs ShareGroupConfigs();

  // Starts the consumers and members, whose connections first go to `server`.
  GroupsWorkload(GroupsWorld world, Address server, Schedule schedule);

  void Produce(size_t record_count);
  bool HasProduced() const;
  // Ends the departures of the streams members.
  void Calm();
  // Names the work that is left; empty when each record is accepted or has its dead letter, and
  // each task runs.
  std::string Unfinished() const;
  void Stop();

  const std::string& anomalies() const { return history_.anomalies(); }

 private:
  template <typename Worker, typename... Arguments>
  Worker* Add(Arguments&&... arguments) {
    auto owned = std::make_unique<Worker>(SimClient(world_.cluster.network, server_, kClientsHost),
                                          std::forward<Arguments>(arguments)...);
    Worker* const worker = owned.get();
    schedule_(std::move(owned));
    return worker;
  }

  const GroupsWorld world_;
  const Address server_;
  const Schedule schedule_;
  ShareHistory history_;
  std::vector<const KeyedProducer*> producers_;
  std::vector<TimedWorker*> share_clients_;
  std::vector<StreamsMember*> streams_members_;
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_GROUPS_GROUPS_WORKLOAD_H_
