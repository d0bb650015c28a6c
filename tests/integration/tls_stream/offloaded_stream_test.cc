// The sending side of an offloaded stream on any kernel, with a protocol that changes no byte.
#include <sys/socket.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "engine/network/stream/stream.h"
#include "gtest/gtest.h"
#include "tests/integration/network_harness.h"
#include "tests/integration/network_modes.h"

namespace gyre::testing {
namespace {

class ClearStream final : public Stream {
 public:
  State state() const override { return state_; }
  const char* failure() const override { return ""; }
  int64_t held_bytes() const override { return 0; }

  bool Handshake(absl::string_view wire, StepListener& listener) override {
    early_wire_ = std::string(wire);
    state_ = State::kOpen;
    listener.OnStepDone();
    return true;
  }
  bool TryCancelStep() override { return false; }
  void OnDeadlinePassed() override {}
  Established TakeEstablished() override { return {"User:clear", early_wire_}; }

  size_t Decode(absl::string_view* wire, absl::Span<char> plain) override {
    const size_t size_bytes = wire->copy(plain.data(), plain.size());
    wire->remove_prefix(size_bytes);
    return size_bytes;
  }
  size_t undecoded_bytes() const override { return 0; }

  bool has_output() const override { return owes_goodbye_; }
  Buffer Encode(absl::string_view plain) override {
    EXPECT_FALSE(offloaded_);
    return Buffer::CopyOf(std::exchange(owes_goodbye_, false) ? "?" : plain);
  }
  void End() override { owes_goodbye_ = true; }

  bool may_offload() const override { return !offloaded_; }
  bool TryOffload(uring::Ring&, int) override {
    offloaded_ = true;
    return true;
  }
  IoResult SendOutput(uring::Ring&, int socket_fd) override {
    const ssize_t sent = send(socket_fd, ".", 1, MSG_NOSIGNAL);
    owes_goodbye_ = sent != 1;
    return IoResult::FromSyscall(sent, errno);
  }

 private:
  State state_ = State::kHandshaking;
  std::string early_wire_;
  bool owes_goodbye_ = false;
  bool offloaded_ = false;
};

class OffloadedStreamTest : public NetworkModeTest, public StreamFactory {
 public:
  std::unique_ptr<Stream> NewStream(SlabPool*) override { return std::make_unique<ClearStream>(); }
};
INSTANTIATE_TEST_SUITE_P(Modes, OffloadedStreamTest, AllNetworkModes(), NameOfMode);

TEST_P(OffloadedStreamTest, FilesAreNotCopiedAndTheGoodbyeComesLast) {
  const std::string content = Pattern(600'000, 1);
  const TempFile file(content);
  const auto server = Serve(
      [&](RequestPtr request) {
        NetworkSend answer(Buffer::CopyOf("head"));
        answer.Append(FileSlice{file.file(), 0, static_cast<int64_t>(content.size())});
        answer.Append(Buffer::CopyOf(content));
        request.ReplyThenClose(std::move(answer));
      },
      [&](SocketServerOptions& options) {
        options.listeners[0].streams = this;
        options.sockets.send_buffer_bytes = 4 * kSmallWindowBytes;
      });
  Client client(server->port(), 4 * kSmallWindowBytes);
  client.SendFrame("");
  EXPECT_TRUE(client.Read(3 * content.size()) == "head" + content + content + ".");
  EXPECT_EQ(server->Metric("network_file_copied_bytes_total"), 0);
  EXPECT_EQ(server->Metric("network_zero_copy_sends_total"), 0);
}

}  // namespace
}  // namespace gyre::testing
