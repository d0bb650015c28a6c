// The copy of a log in another data directory, in Kafka's "-future" directory. Segments are copied
// byte for byte, oldest first, and their indexes are made from the batches, because the indexes of
// a log on a full disk may be in memory only. The copy follows appends, retention and truncation.
// No start trusts an unfinished copy.
//
// Threads: one at a time, beside every use of the log; the getters any.
// Owns: a reference to the log and to the segments that are copied.  Borrows: the target.
// Invariant: the copied segments are consecutive, and each but the last is whole and synced.
#ifndef GYRE_ENGINE_STORAGE_MOVING_FUTURE_LOG_H_
#define GYRE_ENGINE_STORAGE_MOVING_FUTURE_LOG_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/fs/file_system.h"
#include "engine/storage/directory/data_directory.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/segment/log_segment.h"

namespace gyre {

class FutureLog {
 public:
  static constexpr int64_t kMaxStepBytes = 1 << 20;
  // Complete copies no more than this, because appends wait for that call.
  static constexpr int64_t kMaxRestBytes = 32 << 20;

  // Makes the directory, with only its partition.metadata, durably. Precondition: HasFutureName.
  static absl::StatusOr<std::unique_ptr<FutureLog>> Create(std::shared_ptr<PartitionLog> log,
                                                           DataDirectory& target,
                                                           const Uuid& unique);

  const std::shared_ptr<PartitionLog>& log() const { return log_; }
  DataDirectory& target() const { return target_; }
  const std::string& path() const { return path_; }
  int64_t size_bytes() const { return size_bytes_.load(std::memory_order_relaxed); }
  // False while the directory has only its partition.metadata. One thread at a time.
  bool has_begun() const { return !segments_.empty(); }
  // The number of offsets by which the copy is behind the log.
  int64_t offset_lag() const;
  // Renames the directory to "-stray", which no start looks into, and logs the outcome. For a log
  // that has gone offline: the copy may be all that is left of its records.
  void SetAside() const;

  // --- After an error other than ABORTED the copy is of no more use. Precondition of these calls:
  // the log's compaction is paused.

  // Copies up to `max_bytes`, and returns their number. RESOURCE_EXHAUSTED when the bytes would
  // reach into the target's reserve.
  absl::StatusOr<int64_t> CopySome(int64_t max_bytes);
  // True when the last CopySome has reached the log's end.
  bool is_caught_up() const { return is_caught_up_; }
  // Does as much of the work of PartitionLog::Relocate and Complete as it can while appends go on.
  // ABORTED when more than kMaxRestBytes are left afterwards.
  absl::Status PrepareToComplete();
  // Makes the directory a whole, durable copy of `files`, which must not change meanwhile. ABORTED
  // when more than kMaxRestBytes are left. Only OpenSegments may follow a success.
  absl::Status Complete(const LogFiles& files);
  // Opens the complete copy, whose directory is now at `path`. Reads no file.
  absl::StatusOr<std::vector<LogSegmentRef>> OpenSegments(const std::string& path) const;

 private:
  struct Segment {
    LogSegmentRef source;
    LogSegmentRef copy;  // null until the first step
    int64_t copied_bytes = 0;
    int64_t indexed_bytes = 0;  // the end of the last batch that begins among the copied bytes
  };

  FutureLog(std::shared_ptr<PartitionLog> log, DataDirectory& target, std::string path);

  // Removes the copies of segments that have left the log, and notes the new segments.
  absl::Status Follow(const LogFiles& files);
  absl::Status Remove(const Segment& segment);
  absl::StatusOr<int64_t> Step(int64_t max_bytes);
  absl::Status CopyBytes(Segment& segment, int64_t size_bytes, int64_t source_bytes);
  absl::Status Finish(const Segment& segment, int64_t next_base);
  absl::Status CheckRest() const;
  absl::Status CopySnapshot(int64_t offset);
  absl::Status KeepSnapshots(const std::set<int64_t>& offsets);
  absl::Status MirrorSnapshots();
  std::string PathOf(int64_t offset, absl::string_view suffix) const;

  const std::shared_ptr<PartitionLog> log_;
  DataDirectory& target_;
  FileSystem& file_system_;  // the target's
  const std::string path_;

  std::deque<Segment> segments_;  // the log's, as of the last Follow
  size_t finished_count_ = 0;
  size_t steps_since_follow_ = 0;
  int64_t truncation_count_ = 0;
  std::set<int64_t> snapshots_;
  int64_t unsynced_bytes_ = 0;
  bool is_caught_up_ = false;
  // Relaxed: only reports read these values.
  std::atomic<int64_t> size_bytes_{0};
  std::atomic<int64_t> end_offset_{0};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_MOVING_FUTURE_LOG_H_
