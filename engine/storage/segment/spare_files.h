// The empty files of a log's next segment, made on a handler outside the writer's turn. The base
// offset is unknown until the roll, so the files are named "next.log.tmp" and so on. A start
// removes such names, and Kafka ignores them. A roll creates the files that are not ready.
//
// Threads: any.
// Borrows: the file system.
#ifndef GYRE_ENGINE_STORAGE_SEGMENT_SPARE_FILES_H_
#define GYRE_ENGINE_STORAGE_SEGMENT_SPARE_FILES_H_

#include <cstdint>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/string_view.h"
#include "engine/concurrent/counted_continuation.h"
#include "engine/concurrent/mutex.h"
#include "engine/fs/file_system.h"

namespace gyre {

class SpareFiles final : public CountedContinuation {
 public:
  SpareFiles(FileSystem& file_system, std::string directory)
      : file_system_(file_system), directory_(std::move(directory)) {}

  // Call once.
  void MakeOn(ContinuationLane& lane) { PostOn(lane); }
  // Gives the files the names of the segment at `base_offset`; the caller syncs the directory.
  // False while the files are being made: they then remain for the next roll.
  bool TryUse(int64_t base_offset) ABSL_LOCKS_EXCLUDED(mutex_);
  // Removes the files, or prevents their making.
  void Discard() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  enum class State : uint8_t { kWanted, kMade, kSpent };

  void Run() override ABSL_LOCKS_EXCLUDED(mutex_);
  std::string PathOf(absl::string_view suffix) const;

  FileSystem& file_system_;
  const std::string directory_;
  Mutex mutex_;  // held over the I/O
  State state_ ABSL_GUARDED_BY(mutex_) = State::kWanted;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_SEGMENT_SPARE_FILES_H_
