// A connector copes with operations that the kernel gives back without having begun them, and with
// a peer's end.
#include "engine/network/connector.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <string>
#include <vector>

#include "engine/base/clock.h"
#include "gtest/gtest.h"
#include "tests/unit/network/fake_ring.h"

namespace gyre {
namespace {

using uring::Completion;
using uring::OpKind;
using uring::Token;

// Remembers every operation, and returns the completions that the test invents.
class ScriptedRing : public FakeRing {
 public:
  void Connect(Token token, int, const sockaddr*, socklen_t) override {
    under_way.push_back(token);
  }
  void RecvProvided(Token token, int) override { under_way.push_back(token); }
  void RecvProvidedOnce(Token token, int) override {
    ++single_receives;
    under_way.push_back(token);
  }
  void PollWritable(Token token, int) override {
    ++exact_polls;
    under_way.push_back(token);
  }
  void SendMessage(Token token, int fd, const msghdr* message, bool more_follows) override {
    under_way.push_back(token);
    FakeRing::SendMessage(token, fd, message, more_follows);
  }
  void Poll(Token token, int, uint32_t) override { under_way.push_back(token); }
  absl::Status ProvideBuffers(char* base, uint32_t, uint32_t) override {
    buffer = base;
    return absl::OkStatus();
  }
  void Cancel(Token token, Token target) override {
    End(target.kind, IoResult::Error(ECANCELED));
    completions.push_back({token, IoResult::Bytes(0)});
  }
  void Close(int fd) override { close(fd); }
  size_t SubmitAndReap(absl::Span<Completion> out, int64_t wait_ns) override {
    // Whoever destroys the connector waits for what is under way.
    if (completions.empty() && wait_ns != 0) {
      for (const Token& token : under_way)
        completions.push_back({token, IoResult::Error(ECANCELED)});
      under_way.clear();
    }
    const size_t count = std::min(out.size(), completions.size());
    std::copy_n(completions.begin(), count, out.begin());
    completions.erase(completions.begin(), completions.begin() + static_cast<ptrdiff_t>(count));
    return count;
  }

  // True when an operation of that kind is under way; it ends with `result`.
  bool End(OpKind kind, IoResult result) {
    const auto found = std::find_if(under_way.begin(), under_way.end(),
                                    [kind](const Token& token) { return token.kind == kind; });
    if (found == under_way.end()) return false;
    completions.push_back({*found, result});
    under_way.erase(found);
    return true;
  }

  // The multishot or single receive under way brings `bytes`.
  void Receive(const std::string& bytes, bool more) {
    const auto found = std::ranges::find(under_way, OpKind::kRecv, &Token::kind);
    ASSERT_NE(found, under_way.end());
    bytes.copy(buffer, bytes.size());
    completions.push_back({*found, IoResult::Bytes(static_cast<int32_t>(bytes.size())), 0, more});
    if (!more) under_way.erase(found);
  }

  char* buffer = nullptr;
  int single_receives = 0;
  int exact_polls = 0;
  std::vector<Token> under_way;
  std::vector<Completion> completions;
};

class Events : public ConnectorEvents {
 public:
  void OnConnected(ConnectionHandle) override { ++connected_count; }
  void OnFrame(ConnectionHandle, absl::string_view payload) override {
    frames += std::string(payload);
  }
  void OnClosed(ConnectionHandle, const absl::Status& why) override { closed = why; }

  int connected_count = 0;
  std::string frames;
  absl::Status closed;
};

TEST(ConnectorTest, OperationsThatTheKernelDidNotBeginAreMadeAgain) {
  ScriptedRing ring;
  Events events;
  const Int32LengthPrefixed decoder(1 << 20);
  Connector connector(ring, Clock::Real(), decoder, events, {});
  ASSERT_TRUE(connector.Attach().ok());
  const ConnectionHandle connection =
      *connector.Connect(*ToSocketAddress(Endpoint{"", "127.0.0.1", 9}));
  const auto end = [&](OpKind kind, IoResult result) {
    ASSERT_TRUE(ring.End(kind, result));
    connector.RunOnce(0);
  };
  const IoResult not_begun = IoResult::Error(ECANCELED);

  end(OpKind::kConnect, not_begun);
  end(OpKind::kConnect, IoResult::Bytes(0));
  EXPECT_EQ(events.connected_count, 1);

  end(OpKind::kRecv, not_begun);
  ASSERT_TRUE(connector.Send(connection, "request"));
  end(OpKind::kSend, not_begun);
  end(OpKind::kPoll, IoResult::Bytes(1));
  EXPECT_EQ(ring.Take().bytes, "request");
  end(OpKind::kSend, IoResult::Bytes(7));
  EXPECT_EQ(connector.unsent_bytes(connection), 0u);
  EXPECT_TRUE(ring.End(OpKind::kRecv, IoResult::Bytes(0)));
  EXPECT_TRUE(events.closed.ok()) << events.closed;
  connector.RunOnce(0);
  EXPECT_FALSE(events.closed.ok());
}

class OpenConnectorTest : public ::testing::Test {
 protected:
  class SteppedClock : public Clock {
   public:
    int64_t NowNs() const override { return now_ns; }
    int64_t WallTimeMs() const override { return 0; }
    int64_t now_ns = 1;
  };

  OpenConnectorTest() {
    EXPECT_TRUE(connector_.Attach().ok());
    connection_ = *connector_.Connect(*ToSocketAddress(Endpoint{"", "127.0.0.1", 9}));
  }
  void End(OpKind kind, IoResult result) {
    ASSERT_TRUE(ring_.End(kind, result));
    connector_.RunOnce(0);
    connector_.RunOnce(0);  // for the completions of cancels
  }
  void ReceiveBusy(bool more) {
    ring_.Receive(std::string("\0\0\0\4busy", 8), more);
    connector_.RunOnce(0);
  }

  ScriptedRing ring_;
  Events events_;
  SteppedClock clock_;
  const Int32LengthPrefixed decoder_{1 << 20};
  Connector connector_{ring_, clock_, decoder_, events_, {}};
  ConnectionHandle connection_;
};

TEST_F(OpenConnectorTest, ThePeersLastBytesComeBeforeAFailedSendIsReported) {
  End(OpKind::kConnect, IoResult::Bytes(0));
  connector_.Send(connection_, "upload");
  End(OpKind::kSend, IoResult::Error(EPIPE));
  EXPECT_TRUE(events_.closed.ok());
  ReceiveBusy(/*more=*/false);
  End(OpKind::kRecv, IoResult::Bytes(0));
  EXPECT_EQ(events_.frames, "busy");
  EXPECT_EQ(events_.closed.message(), "127.0.0.1:9: send: Broken pipe");
}

TEST_F(OpenConnectorTest, APeerThatResetsDuringTheConnectIsHeard) {
  End(OpKind::kConnect, IoResult::Error(ECONNRESET));
  ReceiveBusy(/*more=*/false);
  End(OpKind::kRecv, IoResult::Bytes(0));
  EXPECT_EQ(events_.frames, "busy");
  EXPECT_FALSE(events_.closed.ok());
}

TEST_F(OpenConnectorTest, APausedConnectionToAHalfClosedPeerWaitsForRoom) {
  End(OpKind::kConnect, IoResult::Bytes(0));
  connector_.SetPaused(connection_, true);
  connector_.Send(connection_, "upload");
  End(OpKind::kSend, IoResult::Bytes(2));
  End(OpKind::kPoll, IoResult::Bytes(POLLRDHUP));
  EXPECT_EQ(ring_.exact_polls, 1);
  End(OpKind::kPoll, IoResult::Bytes(POLLOUT));
  EXPECT_EQ(ring_.Take().bytes, "load");
}

TEST_F(OpenConnectorTest, AResetThatTheReceiveMissedIsFoundByTheWatch) {
  End(OpKind::kConnect, IoResult::Bytes(0));
  ReceiveBusy(/*more=*/true);
  clock_.now_ns += 1'000'000'000;
  connector_.RunOnce(0);
  End(OpKind::kPoll, IoResult::Bytes(POLLERR | POLLHUP));
  EXPECT_EQ(ring_.single_receives, 1);
  End(OpKind::kRecv, IoResult::Error(ECONNRESET));
  EXPECT_FALSE(events_.closed.ok());
}

}  // namespace
}  // namespace gyre
