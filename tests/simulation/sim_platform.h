// A host of the simulation as the platform of a BrokerAssembly: simulated rings, a SimServer, and
// threads that are actors of the scheduler.
//
// Threads: one.
// Borrows: clock, network and scheduler.
#ifndef GYRE_TESTS_SIMULATION_SIM_PLATFORM_H_
#define GYRE_TESTS_SIMULATION_SIM_PLATFORM_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "engine/base/random.h"
#include "engine/broker/assembly/broker_platform.h"
#include "tests/simulation/sim_network.h"
#include "tests/simulation/sim_ring.h"
#include "tests/simulation/sim_scheduler.h"

namespace gyre::sim {

class SimPlatform final : public BrokerPlatform, private ThreadFactory, private FileIo {
 public:
  // Every thread gets the host and the check of `actors`. `rings` is for the network's rings.
  SimPlatform(uint64_t seed, ActorOptions actors, const SimRing::Options& rings, const Clock& clock,
              SimNetwork& network, SimScheduler& scheduler);

  const Clock& clock() const override { return clock_; }
  ThreadFactory& threads() override { return *this; }
  absl::StatusOr<std::unique_ptr<uring::FileRing>> MakeLogIo() override;
  absl::StatusOr<std::unique_ptr<uring::Ring>> MakeRing() override;
  FileIo& FileIoOf(uring::FileRing&) override { return *this; }
  // Serves the first listener only.
  absl::StatusOr<std::unique_ptr<BrokerNetwork>> OpenNetwork(const SocketServerOptions& options,
                                                             RequestHandler& handler) override;

  // Runs `work`, which waits for file operations and so would wait for the log-io thread for ever.
  // The operations under way end first, and those of `work` are carried out as they are submitted.
  void RunWaitingForDisk(absl::FunctionRef<void()> work);

 private:
  Started Start(std::string name, ThreadBody& body, EventCount& wakeup) override;
  Started Start(std::string name, ThreadBody& body, ThreadWaiter& waiter) override;
  Started StartActor(std::string name, ThreadBody& body, ThreadWaiter* waiter);
  void Submit(FileOperation* operation) override;

  Random random_;
  const ActorOptions actors_;
  const SimRing::Options rings_;
  const Clock& clock_;
  SimNetwork& network_;
  SimScheduler& scheduler_;
  uring::FileRing* log_io_ = nullptr;  // the assembly's
  bool waits_for_disk_ = false;
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_SIM_PLATFORM_H_
