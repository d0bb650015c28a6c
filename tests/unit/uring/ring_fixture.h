// The fixture of the tests of Ring's contract, which run on every rung and both back ends.
//
// Threads: the test's.
#ifndef GYRE_TESTS_UNIT_URING_RING_FIXTURE_H_
#define GYRE_TESTS_UNIT_URING_RING_FIXTURE_H_

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/unit/uring/uring_test_util.h"

namespace gyre::uring {

inline constexpr int64_t kMs = 1'000'000;
inline constexpr uint32_t kBufferBytes = 64;
inline constexpr Token kRecv = {OpKind::kRecv, 1, 7};
inline constexpr Token kSend = {OpKind::kSend, 1, 7};
inline constexpr Token kAccept = {OpKind::kAccept, 2, 0};
inline constexpr Token kFile = {OpKind::kFile, 3, 9};
inline constexpr Token kPoll = {OpKind::kPoll, 4, 1};
inline constexpr Token kCancel = {OpKind::kCancel, 5, 2};

class UringRingTest : public ::testing::TestWithParam<Rung> {
 protected:
  UringRingTest() : ring_(MakeRing(GetParam())) { EXPECT_TRUE(ring_->Attach().ok()); }

  void Provide(uint32_t count) {
    buffers_.resize(static_cast<size_t>(count) * kBufferBytes);
    const absl::Status provided = ring_->ProvideBuffers(buffers_.data(), kBufferBytes, count);
    ASSERT_TRUE(provided.ok()) << provided;
  }
  std::string BytesOf(const Completion& completion) const {
    return buffers_.substr(static_cast<size_t>(completion.buffer_id) * kBufferBytes,
                           static_cast<size_t>(completion.result.bytes()));
  }
  // The next completion, within 30 seconds.
  Completion Next() {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (pending_.empty() && std::chrono::steady_clock::now() < deadline) {
      Completion batch[16];
      const size_t count = ring_->SubmitAndReap(absl::MakeSpan(batch), 100 * kMs);
      pending_.insert(pending_.end(), batch, batch + count);
    }
    EXPECT_FALSE(pending_.empty()) << "no completion";
    if (pending_.empty()) return Completion{};
    const Completion next = pending_.front();
    pending_.erase(pending_.begin());
    return next;
  }
  size_t CountWithin(int64_t wait_ns) {
    Completion batch[16];
    return ring_->SubmitAndReap(absl::MakeSpan(batch), wait_ns);
  }

  // Arms a receive, cancels it once it waits, and takes both completions.
  void ArmAndCancelReceive(int socket_fd) {
    ring_->RecvProvided(kRecv, socket_fd);
    EXPECT_EQ(CountWithin(0), 0u);
    ring_->Cancel(kCancel, kRecv);
    EXPECT_NE(Next().result.cancelled(), Next().result.cancelled());
  }

  std::string buffers_;
  std::unique_ptr<Ring> ring_;
  std::vector<Completion> pending_;
};

}  // namespace gyre::uring

#endif  // GYRE_TESTS_UNIT_URING_RING_FIXTURE_H_
