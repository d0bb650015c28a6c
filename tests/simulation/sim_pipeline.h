// The client's end of a connection that sends frames ahead and checks the answers in their order.
//
// Threads: one.  Borrows: the network.
#ifndef GYRE_TESTS_SIMULATION_SIM_PIPELINE_H_
#define GYRE_TESTS_SIMULATION_SIM_PIPELINE_H_

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/random.h"
#include "gtest/gtest.h"
#include "tests/simulation/sim_answers.h"
#include "tests/simulation/sim_network.h"

namespace gyre::sim {

class SimPipeline {
 public:
  enum class Event {
    kIdle,
    kProgress,
    kEnded,  // the server closed in good order
    kReset,
  };

  SimPipeline(SimNetwork& network, uint16_t port) : network_(network), port_(port) {}

  bool connected() const { return fd_ >= 0; }
  void Connect() {
    fd_ = network_.Connect(port_);
    EXPECT_GE(fd_, 0);
  }
  void FinishSending() { network_.Shutdown(fd_, /*write_side_only=*/true); }
  // Forgets the unsent frames and the answers that are due.
  void Close(bool reset = false) {
    if (reset) network_.SetResetOnClose(fd_);
    network_.Close(fd_);
    fd_ = -1;
    outgoing_.clear();
    answers_.Clear();
  }

  void Queue(absl::string_view payload) { outgoing_ += Framed(payload); }
  size_t unsent_bytes() const { return outgoing_.size(); }
  ExpectedAnswers& answers() { return answers_; }
  const ExpectedAnswers& answers() const { return answers_; }
  bool done() const { return outgoing_.empty() && answers_.done(); }

  // After kReset the unsent frames are gone, but the answers that have arrived can still be read.
  Event Write() {
    if (outgoing_.empty()) return Event::kIdle;
    const IoResult sent = network_.Send(fd_, outgoing_);
    if (sent.would_block()) return Event::kIdle;
    outgoing_.erase(0, sent.ok() ? static_cast<size_t>(sent.bytes()) : outgoing_.size());
    return sent.ok() ? Event::kProgress : Event::kReset;
  }
  // Takes a drawn number of bytes.
  Event Read(Random& random, size_t most_bytes = kChunkBytes) {
    char chunk[kChunkBytes];
    const IoResult received = network_.Receive(fd_, chunk, 1 + random.Below(most_bytes));
    if (received.would_block()) return Event::kIdle;
    if (received.bytes() == 0) return received.ok() ? Event::kEnded : Event::kReset;
    answers_.Receive(absl::string_view(chunk, static_cast<size_t>(received.bytes())));
    return Event::kProgress;
  }

  std::string State() const {
    return absl::StrCat("fd ", fd_, ": ", outgoing_.size(), " bytes to send, ", answers_.State());
  }

  static constexpr size_t kChunkBytes = 700;

 private:
  SimNetwork& network_;
  const uint16_t port_;
  int fd_ = -1;
  std::string outgoing_;
  ExpectedAnswers answers_;
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_SIM_PIPELINE_H_
