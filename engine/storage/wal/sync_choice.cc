#include "engine/storage/wal/sync_choice.h"

#include <algorithm>

#include "glog/logging.h"

namespace gyre::wal {

void SyncChoice::OnWritten(int64_t write_ns) {
  if (frames_before_trial_ > 0 && --frames_before_trial_ > 0) return;
  switch (state_) {
    case State::kCombined:
      // This write is no part of the trial, because it was picked for being slow.
      if (write_ns > kMinGainNs) state_ = State::kTryingCombined;
      return;
    case State::kSeparate:
      state_ = State::kTryingCombined;
      return;
    case State::kTryingCombined:
      combined_ns_ = write_ns;
      state_ = State::kTryingSeparate;
      return;
    case State::kTryingSeparate:
      return OnPair(write_ns);
  }
}

void SyncChoice::OnPair(int64_t separate_ns) {
  const bool has_won = combined_ns_ - separate_ns >= std::max(kMinGainNs, combined_ns_ / 3);
  lead_of_separate_ += has_won ? 1 : -1;
  if (lead_of_separate_ == kLeadOfSeparate) return EndTrial(State::kSeparate, kSeparateFrames);
  if (lead_of_separate_ == -kLeadOfCombined || ++pair_count_ == kMaxPairs) {
    // A busy CPU spares some writes, so one lost trial does not show that the CPU is free.
    return EndTrial(State::kCombined, has_separate_won_ ? 0 : kCombinedFrames);
  }
  state_ = State::kTryingCombined;
}

void SyncChoice::EndTrial(State winner, int frame_count) {
  state_ = winner;
  has_separate_won_ = winner == State::kSeparate;
  frames_before_trial_ = frame_count;
  pair_count_ = lead_of_separate_ = 0;
}

void SyncChoice::CheckInvariants() const {
  const bool is_trying = state_ == State::kTryingCombined || state_ == State::kTryingSeparate;
  CHECK_EQ(is_trying ? frames_before_trial_ : pair_count_, 0);
  CHECK_LT(pair_count_, kMaxPairs);
  CHECK(-kLeadOfCombined < lead_of_separate_ && lead_of_separate_ < kLeadOfSeparate);
}

}  // namespace gyre::wal
