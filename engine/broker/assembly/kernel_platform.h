// The platform of a real broker: the kernel's clock, threads and rings, and a SocketServer.
//
// Threads: as BrokerPlatform.
// Owns: the adopted sockets, until the network is opened.
#ifndef GYRE_ENGINE_BROKER_ASSEMBLY_KERNEL_PLATFORM_H_
#define GYRE_ENGINE_BROKER_ASSEMBLY_KERNEL_PLATFORM_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "engine/broker/assembly/broker_platform.h"
#include "engine/network/accept/listen_socket.h"
#include "engine/network/socket_server.h"
#include "engine/uring/features.h"

namespace gyre {

class KernelPlatform final : public BrokerPlatform {
 public:
  // `busy_poll_us` is for the processors' rings. For `adopted` see
  // SocketServer::AdoptListenSockets.
  KernelPlatform(const uring::Features& features, int32_t busy_poll_us,
                 std::vector<ListenSocket> adopted);

  const Clock& clock() const override { return Clock::Real(); }
  ThreadFactory& threads() override { return threads_; }
  absl::StatusOr<std::unique_ptr<uring::FileRing>> MakeLogIo() override;
  absl::StatusOr<std::unique_ptr<uring::Ring>> MakeRing() override;
  absl::StatusOr<std::unique_ptr<BrokerNetwork>> OpenNetwork(const SocketServerOptions& options,
                                                             RequestHandler& handler) override;

  // The server of the network that OpenNetwork returned, while that network lives.
  SocketServer& server() { return *server_; }

 private:
  const uring::Features features_;
  const int32_t busy_poll_us_;
  std::vector<ListenSocket> adopted_;
  KernelThreadFactory threads_{Clock::Real()};
  SocketServer* server_ = nullptr;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_ASSEMBLY_KERNEL_PLATFORM_H_
