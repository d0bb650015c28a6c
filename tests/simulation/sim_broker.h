// gyred's assembly on a host of the simulation, with a disk in memory. A start brings up a process
// on the disk as it is; Crash takes the process away in the middle of whatever it does. The
// invariants of the assembly are checked after every step of its threads.
//
// Threads: one.
// Owns: the present process, and every actor of its host.  Borrows: clock, network, disk,
// scheduler.
#ifndef GYRE_TESTS_SIMULATION_SIM_BROKER_H_
#define GYRE_TESTS_SIMULATION_SIM_BROKER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/base/manual_clock.h"
#include "engine/base/random.h"
#include "engine/broker/assembly/assembly_options.h"
#include "engine/broker/assembly/broker_lifecycle.h"
#include "engine/fs/fault_injecting_file_system.h"
#include "tests/simulation/sim_host.h"
#include "tests/simulation/sim_network.h"
#include "tests/simulation/sim_scheduler.h"

namespace gyre::sim {

class SimBroker {
 public:
  static constexpr char kLogDir[] = "/data";
  // Changes the options of a start. Before the call they are gyred's, except for tight bounds of
  // the network and of the write path, which each start draws anew.
  using Configure = std::function<void(BrokerAssemblyOptions& options)>;

  // The broker needs a host of its own.
  SimBroker(uint64_t seed, Address address, Configure configure, ManualClock& clock,
            SimNetwork& network, FaultInjectingFileSystem& disk, SimScheduler& scheduler);
  ~SimBroker();

  // Makes a process, whose main thread starts the broker as the scheduler runs. Precondition: no
  // process exists.
  void BeginStart();
  // As SIGTERM: the main thread drains, and records the clean stop.
  void BeginStop();
  // The two above, with the scheduler running until the main thread is done. After a failed Start
  // the process still exists; after Stop it does not.
  absl::Status Start();
  absl::Status Stop();
  // The process ends where it is. With kKeepEverything only the process died; otherwise the
  // machine did, and its disk is as PowerLoss leaves it. Other hosts go on.
  void Crash(PowerLossMode mode);

  bool has_process() const { return process_ != nullptr; }
  // Precondition: has_process().
  BrokerState state() const;
  // The leader epoch of the topic's partition 0. None unless the broker serves and has a replica.
  std::optional<int32_t> LeaderEpochOf(absl::string_view topic) const;
  // How often the invariants were checked, over all processes.
  uint64_t check_count() const { return check_count_; }
  // The WAL's writes that went through a processor's own ring, over all processes.
  int64_t inline_write_count() const { return inline_write_count_; }

 private:
  struct Process;

  BrokerAssemblyOptions DrawOptions(const ProcessorOptions& processor);
  bool StepMainThread();
  absl::Status AwaitMainThread();
  void EndProcess();

  Random random_;
  const Address address_;
  const Configure configure_;
  ManualClock& clock_;
  SimNetwork& network_;
  FaultInjectingFileSystem& disk_;
  SimScheduler& scheduler_;
  std::unique_ptr<Process> process_;
  uint64_t check_count_ = 0;
  int64_t inline_write_count_ = 0;
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_SIM_BROKER_H_
