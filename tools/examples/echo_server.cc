// A server on the engine in one page: it answers every int32-length-prefixed frame
// with the same frame. All an engine user writes is a RequestHandler and a main.
#include <cstring>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/endian.h"
#include "engine/base/status_macros.h"
#include "engine/service/service.h"
#include "engine/tls/server/tls_flags.h"
#include "engine/tls/server/tls_listeners.h"
#include "engine/uring/features.h"
#include "engine/uring/uring_ring.h"
#include "gflags/gflags.h"

DEFINE_int32(port, 0, "TCP port on 127.0.0.1; 0 = the kernel chooses");
DEFINE_int32(num_network_threads, 1, "processors, each with its own ring");
DEFINE_int32(num_io_threads, 1, "handler threads (--dispatch=pool)");
DEFINE_string(dispatch, "inline", "where the handler runs: inline (on the processor) or pool");
DEFINE_string(socket_congestion_control, "", "TCP_CONGESTION; empty = the kernel's default");
DEFINE_string(uring_disable, "", "io_uring features to do without, or \"all\"");

namespace {

constexpr int64_t kMaxFrameBytes = 100 << 20;
constexpr size_t kMaxCopiedBytes = 4096;

class EchoHandler final : public gyre::RequestHandler {
 public:
  absl::Status OnStart(gyre::SocketServer& server) {
    buffers_ = &server.response_buffers();
    return absl::OkStatus();
  }
  void Start(gyre::RequestPtr request) override {
    const absl::string_view frame = request->frame();
    char length[sizeof(int32_t)];
    gyre::StoreBigEndian<int32_t>(length, static_cast<int32_t>(frame.size()));
    if (frame.size() <= kMaxCopiedBytes) {
      return request.Reply(absl::string_view(length, sizeof(length)), frame);
    }
    // A large frame is sent from where it was received.
    gyre::Buffer head = buffers_->Allocate(sizeof(length));
    std::memcpy(head.data(), length, sizeof(length));
    gyre::NetworkSend send(std::move(head));
    send.Append(request->frame_buffer());
    request.Reply(std::move(send));
  }
  bool RunsInline(const gyre::Request&) const override { return true; }

 private:
  gyre::BufferAllocator* buffers_ = nullptr;
};

absl::Status Configure(gyre::Service& service, gyre::TlsListeners& tls) {
  if (FLAGS_port < 0 || FLAGS_port > 65535) {
    return absl::InvalidArgumentError("--port is a number from 0 to 65535");
  }
  service.SetFlagDefault("listen", absl::StrCat("127.0.0.1:", FLAGS_port));
  service.SetFlagDefault("network_threads", absl::StrCat(FLAGS_num_network_threads));
  service.SetFlagDefault("handler_threads", absl::StrCat(FLAGS_num_io_threads));
  service.SetFlagDefault("memory_limit_bytes", "-1");
  service.SetFlagDefault("drain_timeout_ms", "5000");
  gyre::SocketServerOptions& options = service.options();
  options.listeners[0].endpoint.listener_name = "ECHO";
  options.processor.connection.socket_request_max_bytes = kMaxFrameBytes;
  options.sockets.congestion_control = FLAGS_socket_congestion_control;
  if (!gyre::ParseDispatch(FLAGS_dispatch, &options.processor.connection.dispatch)) {
    return absl::InvalidArgumentError("--dispatch is \"inline\" or \"pool\"");
  }
  GYRE_ASSIGN_OR_RETURN(const auto hidden, gyre::uring::ParseDisabled(FLAGS_uring_disable));
  GYRE_ASSIGN_OR_RETURN(const auto features, gyre::uring::ProbeFeatures(hidden));
  options.ring_factory = [features](absl::string_view) {
    return gyre::uring::CreateUringRing(features, gyre::uring::RingOptions());
  };
  return gyre::SecureByFlags(tls, options.listeners[0]);
}

}  // namespace

int main(int argc, char** argv) {
  gyre::Service service(argc, argv);
  gyre::TlsListeners tls;
  if (const absl::Status status = Configure(service, tls); !status.ok())
    return service.Fail(status);
  EchoHandler handler;
  return service.Run(
      handler, gyre::Int32LengthPrefixed(kMaxFrameBytes),
      {.on_start = [&](gyre::SocketServer& server) { return handler.OnStart(server); }});
}
