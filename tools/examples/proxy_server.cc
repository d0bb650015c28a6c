// A TCP proxy: each client gets a connection to --upstream, and a slow reader on either side holds
// the other side back.
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "engine/base/status_macros.h"
#include "engine/network/push/connection_handler.h"
#include "engine/service/connector_thread.h"
#include "engine/service/service.h"
#include "gflags/gflags.h"
#include "glog/logging.h"

DEFINE_string(upstream, "", "HOST:PORT of the server behind the proxy");

namespace {

using Upstream = gyre::ConnectionHandle;

constexpr int64_t kPauseBytes = 256 << 10;
// The buffers' content still arrives after a pause, and must fit the client's max_unsent_bytes.
constexpr gyre::ConnectorOptions kConnectorOptions = {.receive_buffer_count = 32};

// Whatever has arrived is a frame.
class Unframed final : public gyre::FrameDecoder {
 public:
  Verdict Inspect(absl::string_view bytes, size_t) const override {
    return Verdict::Frame(0, static_cast<int64_t>(bytes.size()));
  }
  uint32_t max_undecided_bytes() const override { return 1; }
  // A reset ends the tunnel at once, even while the client's bytes wait for the upstream.
  bool has_one_way_requests() const override { return false; }
};
const Unframed kUnframed;

// Only the connector's thread touches a Tunnel.
struct Tunnel {
  Upstream upstream;
  gyre::RequestPtr unsent;  // the client's next bytes wait until this request is answered
  bool is_paused = false;
};

class Proxy final : public gyre::ConnectionHandler<Tunnel>, private gyre::ConnectorEvents {
 public:
  absl::Status StartConnector() {
    const absl::StatusOr<gyre::Endpoint> endpoint = gyre::ParseHostPort(FLAGS_upstream);
    if (!endpoint.ok()) return gyre::Annotate(endpoint.status(), "--upstream");
    GYRE_ASSIGN_OR_RETURN(address_, gyre::ToSocketAddress(*endpoint));
    return thread_.Start();
  }
  void StopConnector() { thread_.Stop(); }

 private:
  // The client's side: each notice becomes a task of the connector's thread.
  bool RunsInline(const gyre::Request&) const override { return true; }
  void OnOpen(const Handle& client, const gyre::Session&) override {
    thread_.Enqueue([this, client] {
      const absl::StatusOr<Upstream> upstream = thread_.connector().Connect(address_);
      if (!upstream.ok()) return client.Close();
      client->upstream = *upstream;
      clients_[upstream->slot] = client;
    });
  }
  void OnRequest(const Handle& client, gyre::RequestPtr request) override {
    thread_.Enqueue([this, client, request = std::move(request)]() mutable {
      if (!thread_.connector().Send(client->upstream, std::string(request->frame()))) {
        return request.ReplyNothing();
      }
      client->unsent = std::move(request);
    });
  }
  void OnSent(const Handle& client) override {
    thread_.Enqueue([this, client] { SetPaused(*client, false); });
  }
  gyre::AfterHalfClose OnHalfClose(const Handle& client) override {
    thread_.Enqueue([this, client] { thread_.connector().FinishSending(client->upstream); });
    return gyre::AfterHalfClose::kKeepSending;
  }
  void OnClose(const Handle& client, gyre::CloseReason why) override {
    // The upstream must not take a broken stream for a complete stream.
    const bool reset = why != gyre::CloseReason::kDrained;
    thread_.Enqueue([this, client, reset] { CloseTunnel(client, reset); });
  }

  // The upstream's side.
  void OnConnected(Upstream) override {}
  void OnFrame(Upstream upstream, absl::string_view bytes) override {
    const Handle& client = clients_.at(upstream.slot);
    client.Send(bytes);
    if (client->is_paused || client.unsent_bytes() < kPauseBytes) return;
    SetPaused(*client, true);
    client.NotifyWhenSent();
  }
  void OnFlushed(Upstream upstream) override { clients_.at(upstream.slot)->unsent.ReplyNothing(); }
  void OnClosed(Upstream upstream, const absl::Status& why) override {
    VLOG(1) << why.message();
    CloseTunnel(clients_.extract(upstream.slot).mapped());
  }

  void SetPaused(Tunnel& tunnel, bool paused) {
    tunnel.is_paused = paused;
    thread_.connector().SetPaused(tunnel.upstream, paused);
  }
  void CloseTunnel(const Handle& client, bool reset = false) {
    client.Close();
    if (client->unsent) client->unsent.ReplyNothing();
    const Upstream upstream = std::exchange(client->upstream, {});
    thread_.connector().Close(upstream, reset);
    clients_.erase(upstream.slot);
  }

  gyre::SocketAddress address_;
  std::map<uint32_t, Handle> clients_;  // by the slot of their upstream
  gyre::ConnectorThread thread_{kUnframed, *this, kConnectorOptions};
};

}  // namespace

int main(int argc, char** argv) {
  gyre::Service service(argc, argv);
  Proxy proxy;
  return service.Run(proxy, kUnframed,
                     {.on_start = [&](gyre::SocketServer&) { return proxy.StartConnector(); },
                      .on_stop = [&] { proxy.StopConnector(); }});
}
