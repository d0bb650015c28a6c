// Chooses whether the write-ahead log's next frame gets a separate sync, which costs more CPU than
// RWF_DSYNC but does not wait for a busy CPU (decision 0082). In a trial both methods take turns.
// The first frames are a trial, and so are those after many writes that seem delayed.
//
// Threads: one at a time.
#ifndef GYRE_ENGINE_STORAGE_WAL_SYNC_CHOICE_H_
#define GYRE_ENGINE_STORAGE_WAL_SYNC_CHOICE_H_

#include <cstdint>

namespace gyre::wal {

class SyncChoice {
 public:
  bool prefers_separate_sync() const {
    return state_ == State::kSeparate || state_ == State::kTryingSeparate;
  }
  // Takes the time of each frame. If the ring could not follow the preference, that counts too.
  void OnWritten(int64_t write_ns);

  void CheckInvariants() const;

 private:
  enum class State : uint8_t { kCombined, kSeparate, kTryingCombined, kTryingSeparate };

  void OnPair(int64_t separate_ns);
  void Begin(State state);

  State state_ = State::kTryingCombined;
  // Both count from the last Begin.
  int separate_count_ = 0;
  int lead_of_separate_ = 0;  // won comparisons less lost ones

  int64_t combined_ns_ = 0;  // of the trial's last such write
  int64_t quicker_ns_ = 0;   // mean of the last trial's quicker writes; shrinks in kCombined
};

}  // namespace gyre::wal

#endif  // GYRE_ENGINE_STORAGE_WAL_SYNC_CHOICE_H_
