// Chooses the size of a step of write-back (decision 0072). Large steps cost less CPU, but delay
// the write-ahead log's next frame unless they fit into the pause before that frame. Steps between
// small frames therefore begin small, grow while they fit, and are halved when one does not.
//
// Threads: one at a time.
#ifndef GYRE_ENGINE_STORAGE_WAL_STEP_CHOICE_H_
#define GYRE_ENGINE_STORAGE_WAL_STEP_CHOICE_H_

#include <cstdint>

namespace gyre::wal {

class StepChoice {
 public:
  explicit StepChoice(int64_t max_bytes);

  // The size of a step that follows a frame of `frame_bytes`.
  int64_t StepBytes(int64_t frame_bytes) const;

  // A step that begins early for a lazy sync is not whole. Such a step may be tiny, so its fitting
  // lets no step grow.
  void OnStepStarted(bool is_whole);
  // Precedes a frame's write, if no handler has a step to submit.
  void OnPause();
  void OnWritten(int64_t write_ns);

  void CheckInvariants() const;

 private:
  // The step since the end of the last frame.
  enum class Step : uint8_t { kNone, kStarted, kSubmittedInPause };

  int64_t min_bytes() const;

  const int64_t max_bytes_;
  int64_t fitting_bytes_;
  Step last_step_ = Step::kNone;
  bool is_last_step_whole_ = false;
  int64_t usual_write_ns_ = 0;  // a moving average of the frames that follow no step
};

}  // namespace gyre::wal

#endif  // GYRE_ENGINE_STORAGE_WAL_STEP_CHOICE_H_
