// A local peer with a fixed receive buffer of 64 KiB, as Java's consumer has it, never leaves the
// sender waiting for TCP's probe timer (decision 0038).
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "engine/base/clock.h"
#include "engine/network/accept/listen_socket.h"
#include "engine/network/connector.h"
#include "engine/network/endpoint.h"
#include "engine/uring/features.h"
#include "engine/uring/uring_ring.h"
#include "gtest/gtest.h"
#include "tests/integration/network_harness.h"

namespace gyre::testing {
namespace {

constexpr int kReceiveBufferBytes = 64 * 1024;
constexpr int kLargeBytes = 1 << 20;
constexpr absl::string_view kHeader = "the header of the next partition";

UniqueFd SocketWithFixedBuffer(int family) {
  UniqueFd fd(socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  setsockopt(fd.get(), SOL_SOCKET, SO_RCVBUF, &kReceiveBufferBytes, sizeof(kReceiveBufferBytes));
  return fd;
}

std::string NameOf(int fd, int (*ask)(int, sockaddr*, socklen_t*)) {
  SocketAddress address;
  address.size = sizeof(address.storage);
  return ask(fd, address.get(), &address.size) == 0 ? address.ToString() : "";
}

// The descriptor of the connection's other end, which is in this process too.
int OtherEndOf(int fd) {
  const std::string name = NameOf(fd, getsockname);
  for (int other = 0; other < 1024; ++other) {
    if (NameOf(other, getpeername) == name) return other;
  }
  return -1;
}

// True when no bytes are under way, and the window is too small for those that wait.
bool WaitsForProbe(int fd) {
  tcp_info info = {};
  socklen_t size = sizeof(info);
  EXPECT_EQ(getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size), 0);
  return info.tcpi_unacked == 0 &&
         info.tcpi_snd_wnd < std::min(info.tcpi_notsent_bytes, info.tcpi_snd_mss);
}

// Reads and discards. A slow machine makes no false stall, because the sender's state decides.
void ReadWithoutStall(Client& reader, int64_t size_bytes) {
  static char bytes[kLargeBytes];  // An allocation for each answer is slow under TSan.
  for (int quiet_count = 0; size_bytes > 0;) {
    if (!reader.Readable(/*timeout_ms=*/100)) {
      ASSERT_FALSE(WaitsForProbe(OtherEndOf(reader.fd())) && !reader.Readable(0))
          << size_bytes << " bytes wait for the probe timer";
      ASSERT_LT(++quiet_count, 200);
      continue;
    }
    const ssize_t read = recv(reader.fd(), bytes, sizeof(bytes), 0);
    ASSERT_GT(read, 0);
    size_bytes -= read;
  }
}

// Large messages widen the window, and with it the sender's segments. Two equal small messages
// and a slightly larger third make the receiver distrust its buffer, and the tiny ones use up the
// window that the receiver had offered before.
std::vector<int> SizesOfALullBetweenBursts() {
  std::vector<int> sizes = {kLargeBytes, kLargeBytes, 560, 560, 600};
  for (int size = 100; size < 500; ++size) sizes.push_back(size);
  sizes.push_back(kLargeBytes);
  return sizes;
}

struct Mode {
  const char* name;
  const char* host = "127.0.0.1";
  AcceptMode accept_mode = SocketServerOptions().accept_mode;
  bool from_file = true;
  FileTransfer transfer = FileTransfer::kAuto;
};

class SmallWindowTest : public ::testing::TestWithParam<Mode> {
 protected:
  void SetUp() override {
    const Endpoint endpoint = {"TEST", GetParam().host, 0};
    if (!BindListenSocket(endpoint, {}, false).ok()) GTEST_SKIP() << "no " << endpoint.host;
    server_ = std::make_unique<TestServer>(
        "", [this](RequestPtr request) { Answer(std::move(request)); },
        [&](SocketServerOptions& options) {
          options.listeners[0].endpoint = endpoint;
          options.accept_mode = GetParam().accept_mode;
          options.processor.connection.file_transfer = GetParam().transfer;
        });
  }

  // The request "3 500" asks for three parts of 500 bytes, with a header between neighbours.
  void Answer(RequestPtr request) {
    const std::pair<std::string, std::string> words = absl::StrSplit(request->frame(), ' ');
    int count = 0;
    uint32_t size_bytes = 0;
    ASSERT_TRUE(absl::SimpleAtoi(words.first, &count) &&
                absl::SimpleAtoi(words.second, &size_bytes));
    NetworkSend send;
    for (int i = 0; i < count; ++i) {
      if (i > 0) send.Append(Buffer::CopyOf(kHeader));
      if (GetParam().from_file) {
        send.Append(FileSlice{file_.file(), 0, size_bytes});
      } else {
        Buffer part = Buffer::Allocate(size_bytes);
        std::fill_n(part.data(), size_bytes, 'x');
        send.Append(std::move(part));
      }
    }
    request.Reply(std::move(send));
  }

  Client Connect() {
    const SocketAddress address = *ToSocketAddress({"", GetParam().host, server_->port()});
    UniqueFd fd = SocketWithFixedBuffer(address.storage.ss_family);
    EXPECT_EQ(connect(fd.get(), address.get(), address.size), 0);
    return Client(std::move(fd));
  }

  static void Fetch(Client& client, int count, int size_bytes) {
    client.SendFrame(absl::StrCat(count, " ", size_bytes));
    ReadWithoutStall(client, int64_t{count} * size_bytes + (count - 1) * std::ssize(kHeader));
  }

  const TempFile file_{Pattern(kLargeBytes, 1)};
  std::unique_ptr<TestServer> server_;
};

INSTANTIATE_TEST_SUITE_P(
    Modes, SmallWindowTest,
    ::testing::Values(Mode{.name = "File"}, Mode{.name = "Memory", .from_file = false},
                      Mode{.name = "Ipv6", .host = "::1"},
                      Mode{.name = "ReusePort", .accept_mode = AcceptMode::kReusePort},
                      Mode{.name = "Sendfile", .transfer = FileTransfer::kSendfile},
                      Mode{.name = "Splice", .transfer = FileTransfer::kSplice},
                      Mode{.name = "Copy", .transfer = FileTransfer::kCopy}),
    [](const ::testing::TestParamInfo<Mode>& mode) { return mode.param.name; });

TEST_P(SmallWindowTest, AnswersOfManySmallPartsDoNotStall) {
  for (const int part_bytes : {300, 700, 1100, 2200, 5000, 9000}) {
    SCOPED_TRACE(part_bytes);
    Client client = Connect();
    // As with a consumer, the answer about the cluster comes first.
    ASSERT_NO_FATAL_FAILURE(Fetch(client, 1, 3000));
    for (int i = 0; i < 8; ++i) ASSERT_NO_FATAL_FAILURE(Fetch(client, 200, part_bytes));
  }
}

TEST_P(SmallWindowTest, AnswersOfOnePartDoNotStall) {
  std::vector<Client> clients;
  for (int size_bytes = 16'384; size_bytes < kLargeBytes; size_bytes += size_bytes / 3) {
    SCOPED_TRACE(size_bytes);
    Client& client = clients.emplace_back(Connect());
    ASSERT_NO_FATAL_FAILURE(Fetch(client, 1, 3000));
    for (int i = 0; i < 8; ++i) ASSERT_NO_FATAL_FAILURE(Fetch(client, 1, size_bytes));
    ASSERT_NO_FATAL_FAILURE(Fetch(client, 1, kLargeBytes));
  }
}

TEST_P(SmallWindowTest, ALargeAnswerAfterSmallAnswersDoesNotStall) {
  Client client = Connect();
  for (const int size_bytes : SizesOfALullBetweenBursts()) {
    ASSERT_NO_FATAL_FAILURE(Fetch(client, 1, size_bytes));
  }
}

class SmallWindowConnectorTest : public ::testing::Test, public ConnectorEvents {
 protected:
  void OnConnected(ConnectionHandle) override {}
  void OnFrame(ConnectionHandle, absl::string_view) override {}
  void OnClosed(ConnectionHandle, const absl::Status&) override {}
};

TEST_F(SmallWindowConnectorTest, ALargeRequestAfterSmallRequestsDoesNotStall) {
  const ListenSocket listening = *OpenListenSocket(
      {"TEST", "127.0.0.1", 0}, {.receive_buffer_bytes = kReceiveBufferBytes}, false);
  const std::unique_ptr<uring::Ring> ring =
      *uring::CreateUringRing(*uring::ProbeFeatures({}), uring::RingOptions());
  const Int32LengthPrefixed decoder(kLargeBytes);
  Connector connector(*ring, Clock::Real(), decoder, *this, {});
  ASSERT_TRUE(connector.Attach().ok());
  const ConnectionHandle connection = *connector.Connect(*ToSocketAddress(listening.bound));
  UniqueFd accepted;
  ASSERT_TRUE(AwaitTrue([&] {
    connector.RunOnce(0);
    accepted.Reset(accept4(listening.fd.get(), nullptr, nullptr, SOCK_CLOEXEC));
    return accepted.valid();
  }));
  Client server(std::move(accepted));
  for (const int size_bytes : SizesOfALullBetweenBursts()) {
    ASSERT_TRUE(connector.Send(connection, std::string(size_bytes, 'x')));
    std::thread reader([&] { ReadWithoutStall(server, size_bytes); });
    while (connector.unsent_bytes(connection) > 0 && !HasFailure()) connector.RunOnce(1'000'000);
    reader.join();
    ASSERT_FALSE(HasFailure());
    server.SendFrame("an answer carries the window");
  }
}

}  // namespace
}  // namespace gyre::testing
