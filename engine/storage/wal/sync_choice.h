// Chooses whether the write-ahead log's next frame gets a separate sync, which costs more CPU than
// RWF_DSYNC but does not wait for a busy CPU (decision 0082). A slow write begins a trial, in which
// both methods take turns. The trial's winner then writes many frames.
//
// Threads: one at a time.
#ifndef GYRE_ENGINE_STORAGE_WAL_SYNC_CHOICE_H_
#define GYRE_ENGINE_STORAGE_WAL_SYNC_CHOICE_H_

#include <cstdint>

namespace gyre::wal {

class SyncChoice {
 public:
  // The separate sync wins a pair of writes if it saves this time, and a third of the other's.
  static constexpr int64_t kMinGainNs = 750'000;
  // The leads, in pairs, that end a trial. Chance seldom favours the dearer method by this much.
  static constexpr int kLeadOfSeparate = 4;
  static constexpr int kLeadOfCombined = 2;
  static constexpr int kMaxPairs = 16;
  // The winner's frames, beside which the trials' slower writes are rare.
  static constexpr int kSeparateFrames = 2048;
  static constexpr int kCombinedFrames = 512;

  bool prefers_separate_sync() const {
    return state_ == State::kSeparate || state_ == State::kTryingSeparate;
  }
  // Takes the time of each frame. If the ring could not follow the preference, that counts too.
  void OnWritten(int64_t write_ns);

  void CheckInvariants() const;

 private:
  enum class State : uint8_t { kCombined, kSeparate, kTryingCombined, kTryingSeparate };

  void OnPair(int64_t separate_ns);
  void EndTrial(State winner, int frame_count);

  State state_ = State::kCombined;
  int frames_before_trial_ = 0;
  bool has_separate_won_ = false;  // the last trial
  int pair_count_ = 0;
  int lead_of_separate_ = 0;
  int64_t combined_ns_ = 0;  // in kTryingSeparate
};

}  // namespace gyre::wal

#endif  // GYRE_ENGINE_STORAGE_WAL_SYNC_CHOICE_H_
