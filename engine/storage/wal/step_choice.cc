#include "engine/storage/wal/step_choice.h"

#include <algorithm>
#include <utility>

#include "glog/logging.h"

namespace gyre::wal {
namespace {

// A step of this many frames is short beside the writes of those frames.
constexpr int64_t kFramesPerStep = 4;
constexpr int64_t kMinSizeDivisor = 4;
// The steps stay large only while fewer than about one in 32 delays a frame.
constexpr int64_t kGrowthDivisor = 64;
constexpr int64_t kAveragedFrames = 8;

}  // namespace

StepChoice::StepChoice(int64_t max_bytes) : max_bytes_(max_bytes), fitting_bytes_(min_bytes()) {}

int64_t StepChoice::min_bytes() const { return max_bytes_ / kMinSizeDivisor; }

int64_t StepChoice::StepBytes(int64_t frame_bytes) const {
  return std::clamp(kFramesPerStep * frame_bytes, fitting_bytes_, max_bytes_);
}

void StepChoice::OnStepStarted(bool is_whole) {
  last_step_ = Step::kStarted;
  is_last_step_whole_ = is_whole;
}

void StepChoice::OnPause() {
  if (last_step_ == Step::kStarted) last_step_ = Step::kSubmittedInPause;
}

void StepChoice::OnWritten(int64_t write_ns) {
  const Step step = std::exchange(last_step_, Step::kNone);
  if (step == Step::kNone) {
    usual_write_ns_ += (write_ns - usual_write_ns_) / kAveragedFrames;
  } else if (step != Step::kSubmittedInPause || write_ns > usual_write_ns_ * 3 / 2) {
    fitting_bytes_ = std::max(fitting_bytes_ / 2, min_bytes());
  } else if (is_last_step_whole_) {
    fitting_bytes_ = std::min(fitting_bytes_ + max_bytes_ / kGrowthDivisor, max_bytes_);
  }
}

void StepChoice::CheckInvariants() const {
  CHECK_LE(min_bytes(), fitting_bytes_);
  CHECK_LE(fitting_bytes_, max_bytes_);
}

}  // namespace gyre::wal
