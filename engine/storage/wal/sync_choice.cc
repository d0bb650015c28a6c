#include "engine/storage/wal/sync_choice.h"

#include <algorithm>

#include "glog/logging.h"

namespace gyre::wal {
namespace {

// A smaller gain is not worth the CPU.
constexpr int64_t kMinGainNs = 750'000;
// Leads of the separate sync. Chance seldom favours the dearer method by this much.
constexpr int kLeadForTrial = 12;
constexpr int kLeadToWin = 4;
constexpr int kLeadToLose = -2;
constexpr int kMaxTrialPairs = 16;
// So many that the next trial's delayed writes stay out of the 99th percentile.
constexpr int kSeparateFrames = 1024;
// A trial may have met a slow moment of the disk, so its time loses this part with each frame.
constexpr int64_t kDecayDivisor = 1024;

int ScoreOfSeparate(int64_t combined_ns, int64_t separate_ns) {
  return combined_ns - separate_ns >= std::max(kMinGainNs, separate_ns) ? 1 : -1;
}

}  // namespace

void SyncChoice::OnWritten(int64_t write_ns) {
  switch (state_) {
    case State::kCombined:
      quicker_ns_ -= quicker_ns_ / kDecayDivisor;
      lead_of_separate_ = std::max(lead_of_separate_ + ScoreOfSeparate(write_ns, quicker_ns_), 0);
      if (lead_of_separate_ == kLeadForTrial) Begin(State::kTryingCombined);
      return;
    case State::kSeparate:
      if (++separate_count_ == kSeparateFrames) Begin(State::kTryingCombined);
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
  // The quicker write counts, or one outlier would put off the next trial for long.
  quicker_ns_ += (std::min(separate_ns, combined_ns_) - quicker_ns_) / ++separate_count_;
  lead_of_separate_ += ScoreOfSeparate(combined_ns_, separate_ns);
  if (lead_of_separate_ == kLeadToWin) return Begin(State::kSeparate);
  if (lead_of_separate_ == kLeadToLose || separate_count_ == kMaxTrialPairs) {
    return Begin(State::kCombined);
  }
  state_ = State::kTryingCombined;
}

void SyncChoice::Begin(State state) {
  state_ = state;
  separate_count_ = lead_of_separate_ = 0;
}

void SyncChoice::CheckInvariants() const {
  CHECK_LT(separate_count_, state_ == State::kSeparate ? kSeparateFrames : kMaxTrialPairs);
  CHECK_LT(lead_of_separate_, state_ == State::kCombined ? kLeadForTrial : kLeadToWin);
  CHECK_GT(lead_of_separate_, kLeadToLose);
}

}  // namespace gyre::wal
