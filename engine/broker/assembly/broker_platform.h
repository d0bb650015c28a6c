// The threads, rings and sockets that a BrokerAssembly runs on. gyred supplies the kernel's, and
// the simulation its own.
//
// Threads: the assembly's controlling thread.
#ifndef GYRE_ENGINE_BROKER_ASSEMBLY_BROKER_PLATFORM_H_
#define GYRE_ENGINE_BROKER_ASSEMBLY_BROKER_PLATFORM_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/clock.h"
#include "engine/concurrent/continuation.h"
#include "engine/concurrent/thread_factory.h"
#include "engine/fs/file_io.h"
#include "engine/memory/buffer_allocator.h"
#include "engine/network/connection/connection_quotas.h"
#include "engine/network/endpoint.h"
#include "engine/network/request/request_handler.h"
#include "engine/network/server_options.h"
#include "engine/uring/file_ring.h"
#include "engine/uring/ring.h"

namespace gyre {

// Acceptors, processors and handlers. Each call is as SocketServer's call of the same name.
class BrokerNetwork {
 public:
  virtual ~BrokerNetwork() = default;

  virtual const std::vector<Endpoint>& bound_endpoints() const = 0;
  virtual ContinuationLane& continuations() = 0;
  virtual BufferAllocator& response_buffers() = 0;
  virtual ConnectionQuotas& connection_quotas() = 0;

  virtual absl::Status Start() = 0;
  virtual void BeginDrain() = 0;
  // True when every connection has ended. May wait up to `at_most_ms` for that.
  virtual bool AwaitDrained(int64_t at_most_ms) = 0;
  virtual void Stop() = 0;
};

class BrokerPlatform {
 public:
  virtual ~BrokerPlatform() = default;

  virtual const Clock& clock() const = 0;
  virtual ThreadFactory& threads() = 0;
  // The body of the log-io thread, on a new ring.
  virtual absl::StatusOr<std::unique_ptr<uring::FileRing>> MakeLogIo() = 0;
  // Where the broker submits its file operations. A platform with a single thread steps in here,
  // because its log-io thread cannot run while a transition waits for the disk.
  virtual FileIo& FileIoOf(uring::FileRing& log_io) { return log_io; }
  // The ring of a thread that calls other nodes. Only a member of a cluster needs any.
  virtual absl::StatusOr<std::unique_ptr<uring::Ring>> MakeRing() = 0;
  // Binds the listeners, as SocketServer::Open does.
  virtual absl::StatusOr<std::unique_ptr<BrokerNetwork>> OpenNetwork(
      const SocketServerOptions& options, RequestHandler& handler) = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_ASSEMBLY_BROKER_PLATFORM_H_
