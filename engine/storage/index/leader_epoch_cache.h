// The offsets that each leadership wrote: (epoch, start offset) pairs, both rising, kept in
// `leader-epoch-checkpoint` in Kafka's text form.
//
// Threads: changes and Persist one at a time; lookups any. Persist writes on the calling thread.
// Owns: its entries.
#ifndef GYRE_ENGINE_STORAGE_INDEX_LEADER_EPOCH_CACHE_H_
#define GYRE_ENGINE_STORAGE_INDEX_LEADER_EPOCH_CACHE_H_

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/concurrent/mutex.h"
#include "engine/fs/file_system.h"

namespace gyre {

// The answer to "where did epoch E end here?".
struct EpochEndOffset {
  int32_t leader_epoch = -1;
  int64_t end_offset = -1;

  bool operator==(const EpochEndOffset&) const = default;
};

class LeaderEpochCache {
 public:
  struct Entry {
    int32_t epoch = 0;
    int64_t start_offset = 0;

    bool operator==(const Entry&) const = default;
  };

  LeaderEpochCache() = default;
  LeaderEpochCache(const LeaderEpochCache&) = delete;
  LeaderEpochCache& operator=(const LeaderEpochCache&) = delete;

  // The checkpoint of the log in `directory`.
  static std::string PathIn(absl::string_view directory);

  // NOT_FOUND when there is no file, DATA_LOSS when it is damaged; empty then.
  absl::Status Load(FileSystem& file_system, const std::string& path);
  // As Load, for a file that is known to hold `entries`.
  void Adopt(std::vector<Entry> entries);
  // Writes nothing when the file holds the entries already.
  absl::Status Persist(FileSystem& file_system, const std::string& path);
  // Makes a recovery take the epochs from all batches. The caller syncs the directory.
  absl::Status RemoveFile(FileSystem& file_system, const std::string& path);
  // The content of the file, where known.
  std::optional<std::vector<Entry>> persisted() const;
  // The lowest start among the epochs that were assigned since the file was current, or INT64_MAX.
  int64_t first_unsaved_offset() const;

  // Starts `epoch` at `start_offset`; false when it is not above the latest.
  // Entries of epochs that wrote nothing (same start offset) are replaced.
  bool Assign(int32_t epoch, int64_t start_offset);
  // -1 when empty.
  int32_t latest_epoch() const;
  // The epoch of the record at `offset`; -1 when unknown.
  int32_t EpochOf(int64_t offset) const;
  // For the latest epoch: (epoch, log end). Above the latest: (-1, -1). Below the first: (epoch,
  // start of the first). Otherwise: (largest known epoch <= `epoch`, start of its successor).
  EpochEndOffset EndOffsetFor(int32_t epoch, int64_t log_end_offset) const;

  // Drops the epochs that start at or after `offset`. True when any was dropped.
  bool TruncateFromEnd(int64_t offset);
  // Forgets the offsets below `kept_offset` but the last. An emptied follower needs the epoch of
  // that last offset to learn that its log has diverged.
  void TruncateFromStart(int64_t kept_offset);
  std::vector<Entry> entries() const;

 private:
  void PublishLatest() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  // A copy from entries_, which spares each append the lock. Relaxed: it announces no other data.
  std::atomic<int32_t> latest_epoch_{-1};
  mutable Mutex mutex_;
  std::vector<Entry> entries_ ABSL_GUARDED_BY(mutex_);
  std::optional<std::vector<Entry>> persisted_ ABSL_GUARDED_BY(mutex_);
  int64_t first_unsaved_offset_ ABSL_GUARDED_BY(mutex_) = INT64_MAX;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_INDEX_LEADER_EPOCH_CACHE_H_
