#include "engine/admin/admin_server.h"

#include <memory>
#include <utility>

#include "engine/base/status_macros.h"
#include "engine/network/memory_plan.h"
#include "engine/uring/uring_ring.h"

namespace gyre {

namespace {

// A few requests: the next buffer is asked for when they are answered.
constexpr uint32_t kReceiveBufferBytes = 1024;

// A multishot receive takes whatever has come, however much that is.
uring::FeatureSet WithoutMultishot(uring::FeatureSet hidden) {
  hidden.Add(uring::Feature::kMultishotRecv);
  return hidden;
}

// The first ring probes for all. An earlier probe would miss the locked memory that the program's
// own server takes meanwhile.
RingFactory AdminRingFactory(uring::FeatureSet hidden, const uring::ProbeOptions& probe) {
  return [hidden, probe, features = std::make_shared<absl::StatusOr<uring::Features>>()](
             absl::string_view) -> absl::StatusOr<std::unique_ptr<uring::Ring>> {
    if (!features->ok()) *features = uring::ProbeFeatures(hidden, probe);
    GYRE_RETURN_IF_ERROR(features->status());
    return uring::CreateUringRing(**features, uring::RingOptions());
  };
}

const Clock& ClockOf(const AdminServerOptions& options) {
  return options.clock != nullptr ? *options.clock : Clock::Real();
}

// Beyond loopback the pages have names that the server cannot know, such as a proxy's.
AdminAccess AccessOf(const AdminServerOptions& options) {
  AdminAccess access = options.access;
  const absl::StatusOr<SocketAddress> address = ToSocketAddress(options.endpoint);
  if (address.ok() && address->is_loopback()) access.checks_host = true;
  return access;
}

}  // namespace

SocketServerOptions AdminServer::ServerOptions(const AdminServerOptions& options,
                                               const FrameDecoder& decoder) {
  SocketServerOptions server;
  ListenerOptions& listener = server.listeners.emplace_back();
  listener.endpoint = options.endpoint;
  // Nobody is sent there, so nobody needs to be told where.
  listener.advertised_host = DefaultAdvertisedHost(options.endpoint);
  listener.frame_decoder = &decoder;
  listener.when_full = ListenerOptions::WhenFull::kShed;
  listener.max_connections_name = "admin_max_connections";
  listener.streams = options.access.streams;
  // With a certificate the handshake completes the login, and names the principal for the gate.
  listener.login.required = options.access.is_token && !options.access.needs_certificate;
  server.thread_name_prefix = "admin-";
  server.num_network_threads = 1;
  // Writes may take two of them for a time (see AdminHandler); the pages are there all the same.
  server.num_io_threads = 4;
  server.queued_max_requests = 64;
  server.queued_max_request_bytes = 16 * 1024 * 1024;
  server.slab_bytes = 4 * 1024 * 1024;
  server.max_connections = options.max_connections;
  server.processor.receive_buffer_bytes = kReceiveBufferBytes;
  server.processor.receive_buffer_count = 256;
  server.processor.splice_pipe_count = 0;
  ConnectionOptions& connection = server.processor.connection;
  connection.socket_request_max_bytes = options.limits.max_request_bytes();
  connection.connections_max_idle_ms = options.connections_max_idle_ms;
  connection.frame_timeout_ms = options.request_timeout_ms;
  // Of a pipeline no more is read than a buffer while a request is answered.
  connection.receive_ahead_bytes = 0;
  // What an unread answer lends to the kernel would hold up its connection's closing.
  connection.zero_copy_min_bytes = -1;
  server.clock = options.clock;
  server.ring_factory = AdminRingFactory(WithoutMultishot(options.hidden_features),
                                         {options.io_backend, RingCount(server)});
  return server;
}

AdminServer::AdminServer(AdminServerOptions options, AdminSource& source)
    : options_(std::move(options)),
      decoder_(options_.limits),
      handler_(source, options_.limits, options_.writes, ClockOf(options_), options_.metrics),
      gate_(AccessOf(options_), handler_, source, options_.limits, ClockOf(options_),
            options_.metrics),
      server_(ServerOptions(options_, decoder_), gate_) {}

absl::Status AdminServer::Start() { return Annotate(server_.Start(), "admin_listener"); }

void AdminServer::Stop() { server_.Stop(); }

}  // namespace gyre
