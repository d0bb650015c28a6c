// Machines that each run gyred's assembly, with their clients, and the faults that befall them.
//
// Threads: one.
#ifndef GYRE_TESTS_SIMULATION_SIM_CLUSTER_H_
#define GYRE_TESTS_SIMULATION_SIM_CLUSTER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "engine/base/manual_clock.h"
#include "engine/base/random.h"
#include "engine/fs/fault_injecting_file_system.h"
#include "tests/simulation/sim_broker.h"
#include "tests/simulation/sim_seeds.h"
#include "tests/simulation/sim_workload.h"

namespace gyre::sim {

inline constexpr Host kClientsHost = NumberedHost(100);

// A clock, a network and a scheduler whose idle time may jump.
struct Cluster {
  explicit Cluster(uint64_t seed);

  [[nodiscard]] bool Await(const std::function<bool()>& done) {
    return scheduler.RunUntil(done, 500'000);
  }
  void PassMs(int64_t ms);

  Random random;
  ManualClock clock;
  SimNetwork network;
  SimScheduler scheduler;
};

// A single-node broker on its own host, with its disk and its clients.
class Machine {
 public:
  Machine(Cluster& cluster, uint8_t number, const SimBroker::Configure& configure);

  // Starts a client of this machine's broker.
  template <typename Worker, typename... Arguments>
  Worker& Add(Arguments&&... arguments) {
    auto owned = std::make_unique<Worker>(SimClient(cluster_.network, address, kClientsHost),
                                          std::forward<Arguments>(arguments)...);
    Worker& worker = *owned;
    Schedule(std::move(owned));
    return worker;
  }
  void Schedule(std::unique_ptr<SimWorker> owned);
  // True when every client is done.
  bool done() const;
  Cluster& cluster() const { return cluster_; }

  const Address address;
  FaultInjectingFileSystem disk;
  SimBroker broker;

 private:
  Cluster& cluster_;
  std::vector<std::unique_ptr<SimWorker>> workers_;
};

// Segments roll after a few records, and all periodic work comes every few requests.
void Hurry(BrokerAssemblyOptions& options);

PowerLossMode DrawPowerLoss(Random& random);
// Runs for a while under one drawn fault, and leaves the broker serving.
void InjectFault(Cluster& cluster, Machine& machine, Outcome& total);

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_SIM_CLUSTER_H_
