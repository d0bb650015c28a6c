// The arithmetic of a write-ahead log's file: where the next frame goes, and how far the file is to
// grow. Frames go only over blocks that were written before, because such a write changes no
// metadata of the file. The file therefore grows by zeros, well ahead of the frames.
//
// Threads: one at a time.
// Invariant: no room lies between the tail and the head; head == tail means that the file is empty.
#ifndef GYRE_ENGINE_STORAGE_WAL_WAL_SPACE_H_
#define GYRE_ENGINE_STORAGE_WAL_WAL_SPACE_H_

#include <cstdint>

#include "engine/storage/wal/wal_format.h"

namespace gyre::wal {

// The place of a frame.
struct Mark {
  uint64_t entry = 0;  // the frame's first
  int64_t position = kFirstPosition;
  int64_t progress_bytes = 0;  // the head's whole way to this place, over all laps
};

class Space {
 public:
  explicit Space(int64_t file_bytes = kFirstPosition) : file_bytes_(file_bytes) {}

  const Mark& head() const { return head_; }
  // As the file's header has it.
  const Mark& tail() const { return tail_; }
  int64_t file_bytes() const { return file_bytes_; }
  int64_t used_bytes() const { return head_.progress_bytes - tail_.progress_bytes; }
  // The length of a lap once the file has grown.
  int64_t lap_bytes() const;

  // The free bytes at the head, at least `min_bytes`, for which the head may begin a new lap. 0
  // when there is no such room.
  int64_t FindRoom(int64_t min_bytes);
  // Passes a frame that fits the room.
  void MoveHead(int64_t frame_bytes, uint64_t entry_count);
  void MoveTail(const Mark& tail);

  // A file that is larger already keeps its size.
  void set_max_file_bytes(int64_t bytes) { max_file_bytes_ = bytes / kBlockBytes * kBlockBytes; }
  // The zeros that the file should get next, at most `step_bytes`; 0: none.
  int64_t WantedGrowth(int64_t step_bytes) const;
  void Grow(int64_t bytes) { file_bytes_ += bytes; }

 private:
  void CheckInvariants() const;

  int64_t file_bytes_;
  int64_t max_file_bytes_ = 0;
  Mark head_;
  Mark tail_;
};

}  // namespace gyre::wal

#endif  // GYRE_ENGINE_STORAGE_WAL_WAL_SPACE_H_
