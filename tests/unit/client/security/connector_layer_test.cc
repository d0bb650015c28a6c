// A Connector's promises to a layer, on a loopback connection.
#include <sys/socket.h>
#include <unistd.h>

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/manual_clock.h"
#include "engine/base/unique_fd.h"
#include "engine/network/connector.h"
#include "engine/network/connector_layer.h"
#include "engine/uring/features.h"
#include "engine/uring/uring_ring.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

// Holds the owner's bytes until the peer's first line, and fails when the owner sends "fail".
class GreetedLayer final : public ConnectorLayer {
 public:
  void Start() override {}
  void Finish() override { output_ += " bye"; }
  bool established() const override { return greeted_; }
  void Send(std::string bytes) override {
    if (bytes == "fail") failure_ = absl::InternalError("the layer failed");
    output_ += bytes;
  }
  size_t held_bytes() const override { return output_.size(); }
  std::string TakeOutput() override { return greeted_ ? std::exchange(output_, {}) : ""; }
  absl::string_view Receive(absl::string_view* wire, absl::Span<char>) override {
    return std::exchange(*wire, {});
  }
  bool TakeFrame(absl::string_view) override { return !std::exchange(greeted_, true); }
  absl::Status failure() const override { return failure_; }
  absl::string_view ExplainLoss() const override { return ""; }

 private:
  bool greeted_ = false;
  std::string output_;
  absl::Status failure_;
};

class ConnectorLayerTest : public ::testing::Test, public ConnectorEvents {
 protected:
  void SetUp() override {
    SocketAddress address = ToSocketAddress({"", "127.0.0.1", 0}).value();
    const UniqueFd listener(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    ASSERT_EQ(bind(listener.get(), address.get(), address.size), 0);
    ASSERT_EQ(listen(listener.get(), 1), 0);
    ASSERT_EQ(getsockname(listener.get(), address.get(), &address.size), 0);
    ASSERT_TRUE(connector_.Attach().ok());
    connection_ = connector_.Connect(address, std::make_unique<GreetedLayer>()).value();
    connector_.RunOnce(-1);
    peer_ = UniqueFd(accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
    ASSERT_EQ(write(peer_.get(), "hello\nnews\n", 11), 11);
  }

  void OnConnected(ConnectionHandle) override { events_ += "connected,"; }
  void OnFrame(ConnectionHandle, absl::string_view line) override {
    absl::StrAppend(&events_, line);
  }
  void OnClosed(ConnectionHandle, const absl::Status& why) override { closed_ = why; }

  const std::unique_ptr<uring::Ring> ring_ =
      uring::CreateUringRing(uring::ProbeFeatures({}).value(), {}).value();
  const ManualClock clock_;
  const LineDelimited lines_{100};
  Connector connector_{*ring_, clock_, lines_, *this, {}};
  ConnectionHandle connection_;
  UniqueFd peer_;
  std::string events_;
  absl::Status closed_;
};

TEST_F(ConnectorLayerTest, TheSendingSideEndsBehindHeldBytesAndTheLayersLastOutput) {
  connector_.Send(connection_, "early");
  connector_.FinishSending(connection_);
  EXPECT_EQ(connector_.unsent_bytes(connection_), 5u);
  EXPECT_EQ(events_, "");
  while (connector_.unsent_bytes(connection_) > 0) connector_.RunOnce(-1);
  EXPECT_EQ(events_, "connected,news");
  char received[32] = {};
  EXPECT_EQ(recv(peer_.get(), received, sizeof(received) - 1, MSG_WAITALL), 9);
  EXPECT_STREQ(received, "early bye");
}

TEST_F(ConnectorLayerTest, AFailureInsideSendIsReportedByALaterTurn) {
  while (events_.empty()) connector_.RunOnce(-1);
  connector_.Send(connection_, "fail");
  EXPECT_TRUE(closed_.ok());
  while (closed_.ok()) connector_.RunOnce(-1);
  EXPECT_TRUE(absl::IsInternal(closed_)) << closed_;
}

}  // namespace
}  // namespace gyre
