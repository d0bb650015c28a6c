// A stream that changes no byte, and that can be offloaded on any kernel. Its goodbye is "." once
// the stream is offloaded, and "?" before.
#ifndef GYRE_TESTS_INTEGRATION_CLEAR_STREAM_H_
#define GYRE_TESTS_INTEGRATION_CLEAR_STREAM_H_

#include <sys/socket.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "engine/network/stream/stream.h"
#include "gtest/gtest.h"

namespace gyre::testing {

class ClearStream final : public Stream {
 public:
  explicit ClearStream(bool offloads) : offloads_(offloads) {}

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
    EXPECT_TRUE(!has_ended_ || plain.empty()) << "an answer follows the goodbye";
    return Buffer::CopyOf(std::exchange(owes_goodbye_, false) ? "?" : plain);
  }
  void End() override { owes_goodbye_ = has_ended_ = true; }

  bool may_offload() const override { return offloads_ && !offloaded_; }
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
  const bool offloads_;
  State state_ = State::kHandshaking;
  std::string early_wire_;
  bool has_ended_ = false;
  bool owes_goodbye_ = false;
  bool offloaded_ = false;
};

// An offloaded stream needs a real socket.
template <bool kOffloads = true>
StreamFactory* ClearStreams() {
  struct Factory final : StreamFactory {
    std::unique_ptr<Stream> NewStream(SlabPool*) override {
      return std::make_unique<ClearStream>(kOffloads);
    }
  };
  static Factory factory;
  return &factory;
}

}  // namespace gyre::testing

#endif  // GYRE_TESTS_INTEGRATION_CLEAR_STREAM_H_
