// A running broker: the Broker with its network, timer, log-io thread, cleaner threads and periodic
// work. gyred and the simulation both run this class, each on its own platform (decision 0042).
//
// The owner names a goal and calls Step until lifecycle().done().
//
// Threads: one controlling thread; the calls that say so any.
// Owns: all of these parts.  Borrows: the platform, the registry and the file system.
// Invariant: the parts that exist are those of the lifecycle's state.
#ifndef GYRE_ENGINE_BROKER_ASSEMBLY_BROKER_ASSEMBLY_H_
#define GYRE_ENGINE_BROKER_ASSEMBLY_BROKER_ASSEMBLY_H_

#include <atomic>
#include <cstdint>
#include <list>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "engine/broker/assembly/assembly_options.h"
#include "engine/broker/assembly/broker_lifecycle.h"
#include "engine/broker/assembly/broker_platform.h"
#include "engine/broker/assembly/periodic_work.h"
#include "engine/broker/broker.h"
#include "engine/broker/handlers/apis.h"
#include "engine/concurrent/thread_factory.h"
#include "engine/fs/removed_file.h"
#include "engine/metrics/metric_registry.h"
#include "engine/storage/log/write_path.h"
#include "engine/timer/timer.h"
#include "engine/uring/file_ring.h"

namespace gyre {

class BlockReclaimer;
class CleanerThreads;
class MemberDriver;

class BrokerAssembly {
 public:
  BrokerAssembly(BrokerAssemblyOptions options, BrokerPlatform& platform, MetricRegistry& metrics);
  ~BrokerAssembly();  // Abandon()s
  BrokerAssembly(const BrokerAssembly&) = delete;
  BrokerAssembly& operator=(const BrokerAssembly&) = delete;

  const BrokerLifecycle& lifecycle() const { return lifecycle_; }
  void SetGoal(BrokerState goal) { lifecycle_.SetGoal(goal); }
  // Makes the next transition. False when none is due, during a drain, and while a member waits for
  // the controller; Step must then be called again by NextDeadlineNs. A member that serves needs
  // these calls too: if it cannot stay in the cluster, Step makes kStopped the goal. Only the
  // transitions that WaitsForDisk names take long.
  bool Step();
  int64_t NextDeadlineNs() const;
  // Not OK once a member cannot stay in its cluster. Makes no transition.
  absl::Status CheckMembership();
  // Stops at once. For the data directory this is a crash: nothing is synced, and no marker left.
  void Abandon();

  // From kRecovered to kClosed.
  Broker& broker() { return *broker_; }

  // --- from any thread -----------------------------------------------------------
  // The share of handlers that may write direct follows their count. From kPrepared on.
  void OnHandlersResized(int32_t count);
  // Applies to the next drain.
  void SetDrainTimeout(int64_t timeout_ms);
  int64_t drain_timeout_ms() const;

  // Also checks the broker, with the precondition of Broker::CheckInvariants.
  void CheckInvariants() const;

 private:
  class LogIoCollector;

  bool MayEnter(BrokerState state);
  absl::Status Enter(BrokerState state);
  absl::Status StartThreads();
  absl::Status OpenNetwork();
  absl::Status OpenBroker();
  absl::Status StartReclaimers();
  std::vector<BrokerEndpointImage> AdvertisedEndpoints() const;
  absl::Status Serve();
  void StartPeriodicWork();
  void BeginDrain();
  bool TryFinishDrain();
  void Halt();
  void Release();

  BrokerAssemblyOptions options_;
  BrokerPlatform& platform_;
  const Clock& clock_;
  MetricRegistry& metrics_;
  BrokerLifecycle lifecycle_;
  std::atomic<int64_t> drain_timeout_ms_;  // only a value; it orders nothing
  int64_t drain_deadline_ms_ = 0;
  int64_t drain_round_ms_ = 0;
  int64_t next_drain_round_ms_ = 0;

  // A part may borrow the parts above it.
  ApiRequestHandler handler_;  // the broker attaches it
  Timer timer_;
  std::unique_ptr<uring::FileRing> log_io_;
  std::unique_ptr<LogIoCollector> log_io_collector_;
  std::unique_ptr<BrokerNetwork> network_;
  std::unique_ptr<WritePath> write_path_;
  std::unique_ptr<MemberDriver> member_;  // null on a single node
  std::unique_ptr<Broker> broker_;
  std::list<PeriodicWork> periodic_work_;
  std::unique_ptr<RunningThread> timer_thread_;
  std::unique_ptr<RunningThread> log_io_thread_;
  std::unique_ptr<CleanerThreads> cleaner_threads_;
  std::unique_ptr<RunningThread> mover_thread_;  // null with a single data directory
  std::vector<std::pair<BlockReclaimer*, std::unique_ptr<RunningThread>>> reclaim_threads_;
  // Only the destructor frees these files, so that a successor need not wait for a long backlog.
  std::vector<std::vector<RemovedFile>> unfreed_files_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_ASSEMBLY_BROKER_ASSEMBLY_H_
