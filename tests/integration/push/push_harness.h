// A server whose handler records its notices, for the tests of pushes.
#ifndef GYRE_TESTS_INTEGRATION_PUSH_PUSH_HARNESS_H_
#define GYRE_TESTS_INTEGRATION_PUSH_PUSH_HARNESS_H_

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/concurrent/mutex.h"
#include "engine/network/push/connection_handler.h"
#include "engine/network/push/connection_set.h"
#include "glog/logging.h"
#include "gtest/gtest.h"
#include "tests/integration/network_harness.h"
#include "tests/integration/network_modes.h"

namespace gyre::testing {

struct Diary {
  std::string events;  // without a lock, because the calls for a connection never overlap
  std::atomic<int> sent_notices{0};
  std::atomic<bool> half_closed{false};
  std::atomic<bool> closed{false};
};
using Handle = HandleWith<Diary>;

class DiaryHandler final : public ConnectionHandler<Diary> {
 public:
  using ConnectionHandler::ConnectionHandler;

  // Waits for the next connection to open.
  Handle TakeOpened() {
    MutexLock lock(mutex_);
    while (!opened_) CHECK(changed_.WaitFor(mutex_, 20'000'000'000));
    return std::exchange(opened_, {});
  }

  // A test sets these before its server starts.
  std::function<void(const Handle&)> on_open = [](const Handle&) {};
  std::function<void(const Handle&, RequestPtr)> on_request =
      [](const Handle&, RequestPtr request) { Echo(std::move(request)); };
  AfterHalfClose after_half_close = AfterHalfClose::kClose;

  ConnectionSet everyone;

 private:
  bool RunsInline(const Request& request) const override { return request.frame() != "block"; }
  void OnOpen(const Handle& connection, const Session&) override {
    connection->events = "open";
    everyone.Add(connection);
    on_open(connection);
    MutexLock lock(mutex_);
    opened_ = connection;
    changed_.NotifyAll();
  }
  void OnRequest(const Handle& connection, RequestPtr request) override {
    on_request(connection, std::move(request));
    connection->events += ", request";
  }
  void OnSent(const Handle& connection) override { ++connection->sent_notices; }
  AfterHalfClose OnHalfClose(const Handle& connection) override {
    connection->events += ", half-close";
    connection->half_closed = true;
    return after_half_close;
  }
  void OnDrain(const Handle& connection) override { connection.Send(Framed("goodbye")); }
  void OnClose(const Handle& connection, CloseReason reason) override {
    absl::StrAppend(&connection->events, ", ", ToString(reason));
    EXPECT_FALSE(connection->closed.exchange(true));
  }

  Mutex mutex_;
  CondVar changed_;
  Handle opened_ ABSL_GUARDED_BY(mutex_);
};

// Waits for the connection's last notice.
inline std::string LifeOf(const Handle& connection) {
  return AwaitTrue([&] { return connection->closed.load(); }) ? connection->events : "<open>";
}

class PushTest : public NetworkModeTest {
 protected:
  // Both ends of a connection.
  struct Peer {
    Client client;
    Handle handle;
  };
  // Far more than the sockets of a Peer hold.
  static constexpr size_t kStallBytes = size_t{1} << 20;

  void Start(const std::function<void(SocketServerOptions&)>& change = {}) {
    server_ = Serve(nullptr, [&](SocketServerOptions& options) {
      options.listeners[0].handler = handler_.get();
      options.sockets.send_buffer_bytes = 2 * kSmallWindowBytes;
      options.processor.connection.max_in_flight_requests_per_connection = 16;
      options.processor.connection.zero_copy_min_bytes = -1;
      options.ring_factory = [this, make = options.ring_factory](absl::string_view name) {
        auto ring = make(name);
        has_zero_copy_ =
            ring.ok() && (*ring)->send_zero_copy_available() && (*ring)->zero_copy_is_reported();
        return ring;
      };
      if (change) change(options);
    });
  }
  Peer Connect() {
    return {Client(server_->port(), 2 * kSmallWindowBytes), handler_->TakeOpened()};
  }
  void HoldRequests() {
    handler_->on_request = [this](const Handle&, RequestPtr request) {
      held_.Add(std::move(request));
    };
  }

  bool has_zero_copy_ = false;  // after Start
  Held held_;
  std::unique_ptr<DiaryHandler> handler_ = std::make_unique<DiaryHandler>();
  std::unique_ptr<TestServer> server_;
};

}  // namespace gyre::testing

#endif  // GYRE_TESTS_INTEGRATION_PUSH_PUSH_HARNESS_H_
