// An append-only file of sorted fixed-size entries, searched by a predicate: the common part of the
// offset index and the time index. The last, unfinished block of entries lives in memory and is
// written when full, so appending costs a system call per 512 entries. A finished segment's index
// is synced before the recovery point passes the segment; after a crash the other indexes are
// rebuilt from the log.
//
// Threads: Append, Reset, Flush one at a time (the log's writer); lookups any.
// Owns: its file and one block.
// Invariant: block i of the file is complete iff i < block_count.
#ifndef GYRE_ENGINE_STORAGE_INDEX_INDEX_FILE_H_
#define GYRE_ENGINE_STORAGE_INDEX_INDEX_FILE_H_

#include <cstdint>
#include <cstring>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/concurrent/mutex.h"
#include "engine/fs/file.h"

namespace gyre {

class IndexFile {
 public:
  static constexpr size_t kBlockEntries = 512;
  static constexpr size_t kMaxEntryBytes = 12;

  struct Entry {
    char bytes[kMaxEntryBytes];
  };

  // `entry_bytes` is 8 or 12.
  explicit IndexFile(size_t entry_bytes) : entry_bytes_(entry_bytes) {}
  IndexFile(const IndexFile&) = delete;
  IndexFile& operator=(const IndexFile&) = delete;

  // Takes over `file` and checks its last block with `in_order(previous, next)`. A wrong size or
  // order gives DATA_LOSS and leaves the index empty.
  absl::Status Load(FileRef file, bool (*in_order)(const char* previous, const char* next));
  // Reads the whole file. DATA_LOSS when any entry is out of order.
  absl::Status CheckOrder(bool (*in_order)(const char* previous, const char* next)) const
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Takes over `file` and empties it.
  absl::Status Reset(FileRef file);

  void Append(const char* entry);
  // Writes the unfinished block, so that the file holds every entry.
  absl::Status Flush();
  absl::Status Sync();

  int64_t entry_count() const ABSL_LOCKS_EXCLUDED(mutex_);
  // False when the index is empty or unreadable.
  bool Last(Entry* entry) const ABSL_LOCKS_EXCLUDED(mutex_);

  // Copies the last entry that satisfies `holds` to `found` and returns its index, or -1. The
  // entries that satisfy `holds` must be a prefix of all entries.
  template <typename Predicate>
  int64_t FindLast(Predicate holds, Entry* found) const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  // Index of the last of `count` entries at `entries` that holds, or -1.
  template <typename Predicate>
  int64_t SearchIn(const char* entries, int64_t count, Predicate holds) const {
    int64_t low = -1;
    int64_t high = count;
    while (high - low > 1) {
      const int64_t middle = low + (high - low) / 2;
      (holds(entries + middle * static_cast<int64_t>(entry_bytes_)) ? low : high) = middle;
    }
    return low;
  }
  int64_t BlockPosition(int64_t block) const {
    return block * static_cast<int64_t>(kBlockEntries * entry_bytes_);
  }
  bool ReadAt(int64_t position, char* to, size_t size_bytes) const {
    return file_->ReadExactly(position, to, size_bytes).ok();
  }

  const size_t entry_bytes_;
  FileRef file_;
  // After a failed write no entries are added; lookups use the earlier entries.
  bool broken_ = false;
  mutable Mutex mutex_;
  int64_t block_count_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t tail_count_ ABSL_GUARDED_BY(mutex_) = 0;
  char tail_[kBlockEntries * kMaxEntryBytes] ABSL_GUARDED_BY(mutex_);
};

template <typename Predicate>
int64_t IndexFile::FindLast(Predicate holds, Entry* found) const {
  int64_t block_count = 0;
  {
    MutexLock lock(mutex_);
    block_count = block_count_;
    if (tail_count_ > 0 && holds(tail_)) {
      const int64_t index = SearchIn(tail_, tail_count_, holds);
      std::memcpy(found->bytes, tail_ + index * static_cast<int64_t>(entry_bytes_), entry_bytes_);
      return block_count_ * static_cast<int64_t>(kBlockEntries) + index;
    }
  }
  // Searches the first entries of the blocks, then inside one block.
  int64_t low = -1;
  int64_t high = block_count;
  char first[kMaxEntryBytes];
  while (high - low > 1) {
    const int64_t middle = low + (high - low) / 2;
    if (!ReadAt(BlockPosition(middle), first, entry_bytes_)) return -1;
    (holds(first) ? low : high) = middle;
  }
  if (low < 0) return -1;
  char block[kBlockEntries * kMaxEntryBytes];
  if (!ReadAt(BlockPosition(low), block, kBlockEntries * entry_bytes_)) return -1;
  const int64_t index = SearchIn(block, kBlockEntries, holds);
  if (index < 0) return -1;  // the file changed under us: as if there were no index
  std::memcpy(found->bytes, block + index * static_cast<int64_t>(entry_bytes_), entry_bytes_);
  return low * static_cast<int64_t>(kBlockEntries) + index;
}

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_INDEX_INDEX_FILE_H_
