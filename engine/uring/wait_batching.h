// Decides how many completions a ring's next wait asks for, and how soon the wait settles for one.
// A sleep costs about as much CPU as a request, so a loaded ring sleeps once for several requests.
//
//   light load     one completion, at once
//   load           as many as recent batches had, for kMinWaitUs
//   many senders   kMaxBatch, for kManySendersWaitUs
//
// The longer wait needs many senders: a few clients that all wait for their answers could not fill
// the batch, and would lose the whole wait in every round trip.
//
// Threads: owner (the ring's).
#ifndef GYRE_ENGINE_URING_WAIT_BATCHING_H_
#define GYRE_ENGINE_URING_WAIT_BATCHING_H_

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>

namespace gyre::uring {

inline constexpr uint32_t kBatchThreshold = 4;  // a lower average of batches is a light load
inline constexpr uint32_t kMaxBatch = 16;
inline constexpr uint32_t kMinWaitUs = 20;
inline constexpr uint32_t kManySendersWaitUs = 50;

class WaitBatching {
 public:
  struct Target {
    uint32_t completion_count = 1;
    uint32_t min_wait_us = 0;

    friend constexpr bool operator==(const Target&, const Target&) = default;
  };

  constexpr void OnReceive(uint32_t slot) {
    senders_ |= uint64_t{1} << slot % 64;
    if (++receive_count_ == kWindowReceives) EndWindow();
  }
  constexpr void OnBatch(size_t completion_count) {
    // An exponential average over about eight waits.
    const auto sample = static_cast<uint32_t>(std::min<size_t>(completion_count, 1024));
    average_sixteenths_ = (average_sixteenths_ * 7 + sample * 16) / 8;
    if (++batch_count_ == kWindowBatches) EndWindow();
  }

  constexpr Target target() const {
    const uint32_t average = average_sixteenths_ / 16;
    if (average < kBatchThreshold) return {};
    if (has_many_senders_) return {kMaxBatch, kManySendersWaitUs};
    return {std::min(average, kMaxBatch), kMinWaitUs};
  }

 private:
  static constexpr uint32_t kWindowReceives = 128;
  static constexpr uint32_t kWindowBatches = 256;  // ends the window of a ring that only sends
  static constexpr int kManySenders = 2 * kMaxBatch;

  constexpr void EndWindow() {
    has_many_senders_ = std::popcount(senders_) >= kManySenders;
    senders_ = receive_count_ = batch_count_ = 0;
  }

  uint32_t average_sixteenths_ = 0;
  uint32_t receive_count_ = 0;  // in this window
  uint32_t batch_count_ = 0;    // in this window
  uint64_t senders_ = 0;        // a bit for each slot of this window, modulo 64
  bool has_many_senders_ = false;
};

}  // namespace gyre::uring

#endif  // GYRE_ENGINE_URING_WAIT_BATCHING_H_
