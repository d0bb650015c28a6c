// A BrokerAssembly on this machine: the kernel's rings, threads, sockets and files, TLS, and a
// memory limit that fits. gyred's main runs this class, and tests run it in their own process.
//
// Threads: one controlling thread; the getters any after Start.
// Owns: everything.  Borrows: file system and metrics of the options.
#ifndef GYRE_TOOLS_GYRED_BROKER_SERVER_H_
#define GYRE_TOOLS_GYRED_BROKER_SERVER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/admin/admin_handler.h"
#include "engine/broker/assembly/assembly_options.h"
#include "engine/broker/assembly/broker_lifecycle.h"
#include "engine/broker/config/server_defaults.h"
#include "engine/metrics/metric_registry.h"
#include "engine/network/accept/listen_socket.h"
#include "engine/network/endpoint.h"
#include "engine/network/server_options.h"
#include "engine/uring/features.h"
#include "engine/uring/io_backend.h"

namespace gyre {

class Broker;
class SocketServer;

// The HTTP listener that main opens beside the broker server (gyred_admin.h).
struct AdminListenerOptions {
  bool enabled = false;
  Endpoint endpoint;
  AdminWrites writes = AdminWrites::kLoopback;
  int32_t max_connections = kDefaultAdminMaxConnections;
  int64_t connections_max_idle_ms = kDefaultAdminMaxIdleMs;
};

// Whether main asks a running process for its sockets, and where it offers its own
// (gyred_takeover.h).
struct TakeoverOptions {
  bool wanted = false;
  std::string socket;  // "": in the data directory
  int64_t timeout_ms = kDefaultTakeoverTimeoutMs;
};

// The server fills in spare_memory_bytes. A memory limit of 0 means the
// default, and a null file system the kernel's.
struct BrokerServerOptions : BrokerAssemblyOptions {
  // The wish from which broker.directory.max_open_files follows; 0: a share of the descriptor
  // limit.
  int32_t max_open_files = 0;
  AdminListenerOptions admin;
  TakeoverOptions takeover;
  // If true, socket_request_max_bytes is not lowered when memory is short.
  bool keeps_largest_request = false;
  uring::IoBackend io_backend = uring::IoBackend::kAuto;
  uring::FeatureSet uring_hidden;
  int32_t busy_poll_us = 0;  // of the processors' rings

  MetricRegistry* metrics = nullptr;  // null: the server makes its own
};

// The data directory that holds the metadata log, or will hold it.
std::string MetadataDirectoryOf(const BrokerServerOptions& options);

// The rings of the process, those of the admin pages included.
int64_t RingCountOf(const BrokerServerOptions& options);

// Sets a memory limit if `network` has none. If memory is short, also lowers
// socket_request_max_bytes (memory_fit.h).
absl::Status SetDefaultMemoryLimit(const BrokerServerOptions& options,
                                   SocketServerOptions* network);

class BrokerServer {
 public:
  explicit BrokerServer(BrokerServerOptions options);
  // Stops without draining if Stop was not called.
  ~BrokerServer();
  BrokerServer(const BrokerServer&) = delete;
  BrokerServer& operator=(const BrokerServer&) = delete;

  // See SocketServer. Before Prepare.
  void AdoptListenSockets(std::vector<ListenSocket> sockets);
  // Runs the steps of a start that do not need the data directory: threads, io_uring, memory,
  // addresses. Start calls this if the caller has not. Errors are as for Start.
  absl::Status Prepare();

  // Locks and recovers the data directory without serving clients yet. Recovery
  // may take minutes. Start calls this if the caller has not. Errors are as for Start.
  absl::Status Recover();
  // Waits until the broker has the current metadata, which a single node has after Recover. Start
  // calls this if the caller has not. Errors are as for Start.
  absl::Status CatchUp();
  // A start calls `gives_up` many times a second while it waits for a controller. After a true
  // answer the broker stops cleanly, and the start returns CANCELLED.
  void SetStartInterruption(std::function<bool()> gives_up);

  // Serves. An error is one line for the person who started it, and leaves nothing
  // running.
  absl::Status Start();

  // The addresses that clients reach, in the order of the options. After Start.
  const std::vector<Endpoint>& bound_endpoints() const;

  // Not OK once a member cannot stay in its cluster; the caller must then call Stop. The caller
  // asks several times a second.
  absl::Status CheckMembership();
  // A member serves on until the controller has moved its leaderships, for up to
  // controlled_shutdown_timeout_ms. Drain calls this if the caller has not.
  void Leave();
  // Answers pending requests and closes the connections, for up to drain_timeout_ms. Once.
  void Drain();
  // Drains if that was not done, syncs everything, leaves the clean-stop marker. Not OK when
  // the marker could not be left.
  absl::Status Stop();
  // Ends at once, as a crash would as far as the data directory is concerned:
  // nothing is synced, no marker.
  void Abandon();

  MetricRegistry& metrics();
  Broker& broker();

  // The back end and the kernel's features. After Prepare.
  const uring::Features& features() const;

  // --- while serving: from one thread at a time --------------------------------
  SocketServer& network();
  // As SocketServer::ResizeHandlerThreads; direct writes and codecs follow the count.
  absl::Status ResizeHandlerThreads(int32_t count);
  // Applies to the next drain.
  void SetDrainTimeout(int64_t drain_timeout_ms);
  int64_t drain_timeout_ms() const;
  // Names a fault in one line: a network thread that is stuck, a partition whose log is
  // offline or that could not be made, a disk that is full, a data directory that is gone.
  absl::Status Health();
  // Not OK while the controller has fenced this broker.
  absl::Status Readiness();

 private:
  struct State;
  absl::Status Assemble();
  // Returns when the assembly has reached `goal` or has stopped.
  absl::Status RunTo(BrokerState goal);

  std::unique_ptr<State> state_;
};

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_BROKER_SERVER_H_
