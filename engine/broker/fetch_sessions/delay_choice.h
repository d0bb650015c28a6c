// Chooses the answers after which a consumer's next fetch may lie in its socket until records come
// (decision 0092). That saves a wake-up only if the fetch arrives before the records, and the
// records before the delay's timeout.
//
// Threads: one at a time.
#ifndef GYRE_ENGINE_BROKER_FETCH_SESSIONS_DELAY_CHOICE_H_
#define GYRE_ENGINE_BROKER_FETCH_SESSIONS_DELAY_CHOICE_H_

#include <cstdint>

namespace gyre {

class DelayChoice {
 public:
  // So many fetches in a row must have waited briefly before the first delay.
  static constexpr int32_t kWaitCount = 8;
  // A delayed fetch cannot show that it would have waited. After so many delays, one fetch must.
  static constexpr int32_t kMaxDelayCount = 64;
  // A delay puts a receive behind the records, which a faster exchange would feel.
  static constexpr int64_t kMinMeanGapNs = 1'000'000;

  // Follows an answer that has brought a consumer to the end of its partitions. Returns whether
  // to delay the next fetch.
  bool OnAnswerAtTail(int64_t now_ns, bool has_waited);
  // Follows any other answer, and a fetch that adds a partition.
  void Reset() { *this = {}; }

 private:
  int64_t last_answer_ns_ = 0;
  int64_t mean_gap_ns_ = 0;   // a moving average of the times between answers
  int32_t steady_count_ = 0;  // at most kWaitCount
  int32_t delay_count_ = 0;   // in a row, up to the next fetch
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FETCH_SESSIONS_DELAY_CHOICE_H_
