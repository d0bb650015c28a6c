#include "engine/broker/assembly/kernel_platform.h"

#include <utility>

#include "absl/strings/match.h"
#include "engine/base/status_macros.h"
#include "engine/storage/wal/lazy_syncs.h"
#include "engine/uring/uring_ring.h"

namespace gyre {
namespace {

constexpr size_t kLogIoMaxInFlight = 256;
// The kernel's workers that sync files: as many partitions as are synced at the same time. With
// 16 the syncs of 64 partitions take a third as long as with 4 on a disk of 1 ms a write (the
// benchmark `syncs`). 64 are quicker still, but small appends wait for no such sync. An idle worker
// ends.
constexpr uint32_t kLogIoWorkers = 16;
static_assert(wal::LazySyncs::kMaxRunningWhenBehind < kLogIoWorkers,
              "lazy syncs must leave workers to the writes and syncs that clients wait for");

class KernelNetwork final : public BrokerNetwork {
 public:
  KernelNetwork(SocketServerOptions options, RequestHandler& handler)
      : server_(std::move(options), handler) {}

  SocketServer& server() { return server_; }

  const std::vector<Endpoint>& bound_endpoints() const override {
    return server_.bound_endpoints();
  }
  ContinuationLane& continuations() override { return server_.continuations(); }
  BufferAllocator& response_buffers() override { return server_.response_buffers(); }
  ConnectionQuotas& connection_quotas() override { return server_.connection_quotas(); }
  absl::Status Start() override { return server_.Start(); }
  void BeginDrain() override { server_.BeginDrain(); }
  bool AwaitDrained(int64_t at_most_ms) override { return server_.Drain(at_most_ms); }
  void Stop() override { server_.Stop(); }

 private:
  SocketServer server_;
};

}  // namespace

KernelPlatform::KernelPlatform(const uring::Features& features, int32_t busy_poll_us,
                               std::vector<ListenSocket> adopted)
    : features_(features), busy_poll_us_(busy_poll_us), adopted_(std::move(adopted)) {}

absl::StatusOr<std::unique_ptr<uring::FileRing>> KernelPlatform::MakeLogIo() {
  GYRE_ASSIGN_OR_RETURN(std::unique_ptr<uring::Ring> ring,
                        uring::CreateUringRing(features_, {.bounded_workers = kLogIoWorkers}));
  return std::make_unique<uring::FileRing>(std::move(ring), kLogIoMaxInFlight);
}

absl::StatusOr<std::unique_ptr<uring::Ring>> KernelPlatform::MakeRing() {
  return uring::CreateUringRing(features_, {});
}

absl::StatusOr<std::unique_ptr<BrokerNetwork>> KernelPlatform::OpenNetwork(
    const SocketServerOptions& options, RequestHandler& handler) {
  SocketServerOptions with_rings = options;
  with_rings.ring_factory = [this](absl::string_view thread_name) {
    uring::RingOptions ring;
    if (absl::StrContains(thread_name, "processor-")) ring.busy_poll_us = busy_poll_us_;
    return uring::CreateUringRing(features_, ring);
  };
  auto network = std::make_unique<KernelNetwork>(std::move(with_rings), handler);
  network->server().AdoptListenSockets(std::move(adopted_));
  GYRE_RETURN_IF_ERROR(network->server().Open());
  server_ = &network->server();
  return std::unique_ptr<BrokerNetwork>(std::move(network));
}

}  // namespace gyre
