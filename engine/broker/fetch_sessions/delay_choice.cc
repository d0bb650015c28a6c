#include "engine/broker/fetch_sessions/delay_choice.h"

#include <algorithm>
#include <utility>

#include "engine/network/request/receive_delay.h"

namespace gyre {

bool DelayChoice::OnAnswerAtTail(int64_t now_ns, bool has_waited) {
  const int64_t gap_ns = now_ns - std::exchange(last_answer_ns_, now_ns);
  const bool is_soon = gap_ns < ReceiveDelay::kMaxNs;
  if (is_soon) mean_gap_ns_ += (gap_ns - mean_gap_ns_) / kWaitCount;
  const bool is_steady = is_soon && (has_waited || delay_count_ > 0);
  steady_count_ = is_steady ? std::min(steady_count_ + 1, kWaitCount) : 0;
  const bool delays =
      steady_count_ == kWaitCount && delay_count_ < kMaxDelayCount && mean_gap_ns_ >= kMinMeanGapNs;
  delay_count_ = delays ? delay_count_ + 1 : 0;
  return delays;
}

}  // namespace gyre
