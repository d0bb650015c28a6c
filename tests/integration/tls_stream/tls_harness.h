// A TLS server in this process and a blocking client on loopback.
#ifndef GYRE_TESTS_INTEGRATION_TLS_STREAM_TLS_HARNESS_H_
#define GYRE_TESTS_INTEGRATION_TLS_STREAM_TLS_HARNESS_H_

#include <sys/socket.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/endian.h"
#include "engine/metrics/metric_registry.h"
#include "gtest/gtest.h"
#include "tests/integration/network_harness.h"
#include "tests/integration/network_modes.h"
#include "tests/integration/tls_stream/tls_peer.h"

namespace gyre::testing {

class TlsClient : public TlsPeer {
 public:
  explicit TlsClient(uint16_t port, int version = TLS1_3_VERSION)
      : TlsPeer(version), socket(port, 4 * kSmallWindowBytes) {}

  // In TLS 1.3 the client's Finished stays behind, and leaves with the next bytes.
  bool Handshake() {
    Feed("");
    while (!established() && ending.empty()) {
      Flush();
      Receive();
    }
    return ending.empty();
  }
  void Flush() { socket.Send(TakeWire()); }
  void SendFrame(absl::string_view payload) { socket.Send(Seal(Framed(payload))); }
  // Fewer bytes at the stream's end.
  std::string Read(size_t size_bytes) {
    while (received.size() < size_bytes && ending.empty()) Receive();
    std::string bytes = received.substr(0, size_bytes);
    received.erase(0, size_bytes);
    return bytes;
  }
  // The next payload, or else the stream's ending.
  std::string ReadFrame() {
    const std::string length = Read(4);
    return length.size() < 4 ? ending : Read(LoadBigEndian<uint32_t>(length.data()));
  }
  std::string Ask(absl::string_view payload) {
    SendFrame(payload);
    return ReadFrame();
  }

  Client socket;

 private:
  void Receive() {
    char wire[65536];
    const ssize_t size_bytes = recv(socket.fd(), wire, sizeof(wire), 0);
    if (size_bytes > 0) return Feed({wire, static_cast<size_t>(size_bytes)});
    if (size_bytes == 0 || errno != EINTR) ending = "cut off";
  }
};

class TlsServerTest : public NetworkModeTest {
 protected:
  void Start(std::function<void(RequestPtr)> handle = Echo,
             const std::function<void(SocketServerOptions&)>& change = {}) {
    listener_ = std::make_unique<TlsListener>(stream_options_, tls_options_);
    server_ = Serve(std::move(handle), [&](SocketServerOptions& options) {
      options.listeners[0].streams = listener_->factory.get();
      options.listeners[0].login.timeout_ms = 60'000;
      options.sockets.send_buffer_bytes = 4 * kSmallWindowBytes;
      options.processor.connection.max_in_flight_requests_per_connection = 16;
      options.processor.connection.response_budget_bytes = int64_t{256} << 20;
      if (change) change(options);
    });
  }
  // Each test's clients are gone by now, and must have left nothing behind.
  void TearDown() override {
    if (server_ == nullptr) return;
    EXPECT_TRUE(server_->AwaitConnections(0));
    EXPECT_TRUE(AwaitTrue([&] { return HeldBytes() == 0; }));
    server_.reset();
  }

  TlsClient Connect(int version = TLS1_3_VERSION) {
    TlsClient client(server_->port(), version);
    EXPECT_TRUE(client.Handshake()) << client.ending;
    return client;
  }
  int64_t HeldBytes() const { return server_->Metric("network_response_memory_bytes"); }
  bool AwaitHandshakes(absl::string_view result, int64_t count) const {
    const std::string labels = absl::StrCat(R"(listener="T",result=")", result, "\"");
    return AwaitTrue([&] { return metrics_.Value("tls_handshakes_total", labels) == count; });
  }

  MetricRegistry metrics_;
  TlsOptions tls_options_ = TestAuthority().Options();
  TlsStreamOptions stream_options_ = {.listener_name = "T", .metrics = &metrics_};
  std::unique_ptr<TlsListener> listener_;
  std::unique_ptr<TestServer> server_;
};

}  // namespace gyre::testing

#endif  // GYRE_TESTS_INTEGRATION_TLS_STREAM_TLS_HARNESS_H_
