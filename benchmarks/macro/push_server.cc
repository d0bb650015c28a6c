// The engine with a state and notices for each connection. A frame that begins with kBroadcastMark
// goes to all connections, and any other frame is echoed, as benchmarks/peers/asio_broadcast does.
#include <cstdint>
#include <cstdio>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "benchmarks/sockets.h"
#include "engine/memory/buffer.h"
#include "engine/network/push/connection_handler.h"
#include "engine/network/push/connection_set.h"
#include "engine/network/socket_server.h"
#include "engine/process/stop_signals.h"
#include "gflags/gflags.h"
#include "glog/logging.h"

DEFINE_int32(port, 0, "TCP port on 127.0.0.1; 0 = the kernel chooses");
DEFINE_string(congestion, "reno", "TCP congestion control; empty keeps the system's");

namespace gyre::bench {
namespace {

struct Subscriber {
  ConnectionSet* room = nullptr;
};

class Room final : public ConnectionHandler<Subscriber> {
 public:
  void OnOpen(const Handle& subscriber, const Session&) override {
    subscriber->room = &members_;
    members_.Add(subscriber);
  }

  void OnRequest(const Handle& subscriber, RequestPtr request) override {
    std::string frame(sizeof(int32_t), '\0');
    PutInt32(frame.data(), static_cast<uint32_t>(request->frame().size()));
    frame.append(request->frame().data(), request->frame().size());
    if (frame[sizeof(int32_t)] != kBroadcastMark) {
      return request.Reply(NetworkSend(Buffer::CopyOf(frame)));
    }
    subscriber->room->Broadcast(frame);
    request.ReplyNothing();
  }

  bool RunsInline(const Request&) const override { return true; }

 private:
  ConnectionSet members_;
};

absl::Status Run() {
  const StopSignals signals;
  SocketServerOptions options;
  options.listeners.resize(1);
  options.listeners[0].endpoint = {"BENCH", "127.0.0.1", static_cast<uint16_t>(FLAGS_port)};
  options.num_network_threads = options.num_io_threads = 1;
  options.sockets.congestion_control = FLAGS_congestion;
  options.sockets.listen_backlog_size = 1024;  // As the peers have.
  options.processor.connection.dispatch = Dispatch::kInline;
  options.processor.connection.max_in_flight_requests_per_connection = 16;

  Room room;
  SocketServer server(std::move(options), room);
  if (absl::Status status = server.Start(); !status.ok()) return status;
  std::printf("push_server: listening on 127.0.0.1:%d\n", server.bound_endpoints()[0].port);
  std::fflush(stdout);
  signals.Wait();
  server.Drain(/*deadline_ms=*/5'000);
  return absl::OkStatus();
}

}  // namespace
}  // namespace gyre::bench

int main(int argc, char** argv) {
  gflags::ParseCommandLineFlags(&argc, &argv, true);
  google::InitGoogleLogging(argv[0]);
  FLAGS_logtostderr = true;
  const absl::Status status = gyre::bench::Run();
  if (!status.ok()) std::fprintf(stderr, "push_server: %s\n", status.ToString().c_str());
  return status.ok() ? 0 : 1;
}
