// An append-only file of sorted fixed-size entries, searched by a predicate: the common part of the
// offset index and the time index. New entries wait in memory and are written together, so
// appending costs a system call per 512 entries. A flushed index keeps only its last entry in
// memory. A finished segment's index is synced before the recovery point passes the segment; after
// a crash the other indexes are completed from the log.
//
// Threads: changes one at a time (the log's writer); Flush and lookups any. No I/O holds the lock.
// Owns: its file and the waiting entries.
#ifndef GYRE_ENGINE_STORAGE_INDEX_INDEX_FILE_H_
#define GYRE_ENGINE_STORAGE_INDEX_INDEX_FILE_H_

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/concurrent/mutex.h"
#include "engine/fs/file.h"

namespace gyre {

class IndexFile {
 public:
  static constexpr int64_t kBlockEntries = 512;
  static constexpr size_t kMaxEntryBytes = 12;

  struct Entry {
    char bytes[kMaxEntryBytes];
  };
  // All that a flushed index keeps in memory.
  struct Summary {
    int64_t entry_count = 0;
    Entry last = {};
  };
  using InOrder = bool (*)(const char* previous, const char* next);

  // `entry_bytes` is 8 or 12.
  explicit IndexFile(size_t entry_bytes) : entry_bytes_(entry_bytes) {}
  IndexFile(const IndexFile&) = delete;
  IndexFile& operator=(const IndexFile&) = delete;

  // Takes over `file` and checks its last block. A wrong size or order gives DATA_LOSS and leaves
  // the index empty.
  absl::Status Load(const FileRef& file, InOrder in_order);
  // Takes over `file` up to its first entry that is out of order.
  absl::Status LoadOrderedPrefix(const FileRef& file, InOrder in_order);
  // Takes over `file` without reading it.
  void Adopt(FileRef file, const Summary& summary) ABSL_LOCKS_EXCLUDED(mutex_);
  // Takes over `file` and empties it.
  absl::Status Reset(FileRef file);
  // Reads the whole file of a loaded index. DATA_LOSS when any entry is out of order.
  absl::Status CheckOrder(InOrder in_order) const;

  void Append(const char* entry) ABSL_LOCKS_EXCLUDED(mutex_);
  // Writes the waiting entries and frees their memory.
  absl::Status Flush() ABSL_LOCKS_EXCLUDED(mutex_);
  absl::Status Sync();

  Summary summary() const ABSL_LOCKS_EXCLUDED(mutex_);
  int64_t entry_count() const { return entry_count_.load(std::memory_order_relaxed); }
  // False when the index is empty.
  bool Last(Entry* entry) const;

  // Copies the last entry that satisfies `holds` to `found` and returns its index, or -1. The
  // entries that satisfy `holds` must be a prefix of all entries.
  template <typename Predicate>
  int64_t FindLast(Predicate holds, Entry* found) const ABSL_LOCKS_EXCLUDED(mutex_);
  // The same without waiting for the disk, by one read at most. No value unless the entry is in
  // memory, or cached and near the result of the search before.
  template <typename Predicate>
  std::optional<int64_t> TryFindLast(Predicate holds, Entry* found) const
      ABSL_LOCKS_EXCLUDED(mutex_);

  // Cuts a loaded index behind the last entry that satisfies `holds`.
  template <typename Predicate>
  absl::Status KeepPrefix(Predicate holds) {
    Summary kept;
    kept.entry_count = FindLast(holds, &kept.last) + 1;
    Adopt(file_, kept);
    return file_->Truncate(PositionOf(kept.entry_count));
  }

 private:
  static constexpr int32_t kNoHint = -1;

  // FindLast among the entries in memory. No value: only the first `written_count` are left.
  template <typename Predicate>
  std::optional<int64_t> SearchUnwritten(Predicate holds, Entry* found,
                                         int64_t* written_count) const ABSL_LOCKS_EXCLUDED(mutex_);
  // FindLast among the first `count` entries, if a cached block around the hint has the result.
  template <typename Predicate>
  std::optional<int64_t> SearchNearHint(int64_t count, Predicate holds, Entry* found) const;
  // FindLast among `count` entries in memory.
  template <typename Predicate>
  int64_t SearchIn(const char* entries, int64_t count, Predicate holds, Entry* found) const {
    int64_t low = -1;
    int64_t high = count;
    while (high - low > 1) {
      const int64_t middle = low + (high - low) / 2;
      (holds(entries + PositionOf(middle)) ? low : high) = middle;
    }
    if (low >= 0) std::memcpy(found->bytes, entries + PositionOf(low), entry_bytes_);
    return low;
  }
  int64_t PositionOf(int64_t index) const { return index * static_cast<int64_t>(entry_bytes_); }
  absl::Status Read(int64_t first, int64_t count, char* to) const {
    return file_->ReadExactly(PositionOf(first), to, static_cast<size_t>(PositionOf(count)));
  }
  // Reads the entries [first, end), and stops before an entry that is out of order.
  absl::StatusOr<Summary> ReadInOrder(int64_t first, int64_t end, InOrder in_order) const;
  absl::Status OutOfOrderAt(int64_t index) const;
  absl::Status WriteWaiting() ABSL_LOCKS_EXCLUDED(mutex_);

  const size_t entry_bytes_;
  FileRef file_;
  // After a failed write no entries are added; lookups use the earlier entries.
  bool broken_ = false;
  // The index that the last search in the file found. A consumer that lags needs one close by
  // next. Relaxed: any value leads to the right result.
  mutable std::atomic<int32_t> hint_{kNoHint};
  // Changed under mutex_. Relaxed: each append to the log asks for the count alone.
  std::atomic<int64_t> entry_count_{0};
  mutable Mutex mutex_;
  Entry last_ ABSL_GUARDED_BY(mutex_) = {};
  int64_t written_count_ ABSL_GUARDED_BY(mutex_) = 0;
  std::string waiting_ ABSL_GUARDED_BY(mutex_);  // the entries from written_count_ on
};

template <typename Predicate>
std::optional<int64_t> IndexFile::SearchUnwritten(Predicate holds, Entry* found,
                                                  int64_t* written_count) const {
  MutexLock lock(mutex_);
  if (entry_count() > 0 && holds(last_.bytes)) {
    *found = last_;
    return entry_count() - 1;
  }
  *written_count = written_count_;
  const int64_t index = SearchIn(waiting_.data(), entry_count() - written_count_, holds, found);
  if (index < 0 && written_count_ > 0) return std::nullopt;
  return written_count_ + index;
}

template <typename Predicate>
std::optional<int64_t> IndexFile::SearchNearHint(int64_t count, Predicate holds,
                                                 Entry* found) const {
  // A read that ended at an entry goes on from the entry before.
  constexpr int64_t kEntriesBefore = 16;
  const int64_t hint = hint_.load(std::memory_order_relaxed);
  if (hint == kNoHint) return std::nullopt;
  const int64_t low = std::max<int64_t>(std::min(hint - kEntriesBefore, count - kBlockEntries), 0);
  const int64_t high = std::min(low + kBlockEntries, count);
  char block[kBlockEntries * kMaxEntryBytes];
  const auto size_bytes = static_cast<size_t>(PositionOf(high - low));
  if (file_->ReadResident(PositionOf(low), block, size_bytes).bytes() != PositionOf(high - low))
    return std::nullopt;
  const int64_t index = low + SearchIn(block, high - low, holds, found);
  if ((index < low && low > 0) || (index == high - 1 && high < count)) return std::nullopt;
  hint_.store(static_cast<int32_t>(std::max<int64_t>(index, 0)), std::memory_order_relaxed);
  return index;
}

template <typename Predicate>
std::optional<int64_t> IndexFile::TryFindLast(Predicate holds, Entry* found) const {
  int64_t count = 0;
  const std::optional<int64_t> index = SearchUnwritten(holds, found, &count);
  return index.has_value() ? index : SearchNearHint(count, holds, found);
}

template <typename Predicate>
int64_t IndexFile::FindLast(Predicate holds, Entry* found) const {
  int64_t high = 0;
  if (const std::optional<int64_t> index = SearchUnwritten(holds, found, &high)) return *index;
  if (const std::optional<int64_t> index = SearchNearHint(high, holds, found)) return *index;
  // Narrows the range to one block. Most readers are near the end, so the search begins there.
  char block[kBlockEntries * kMaxEntryBytes];
  int64_t low = 0;
  for (int64_t at = high - kBlockEntries; high - low > kBlockEntries; at = low + (high - low) / 2) {
    if (!Read(at, 1, block).ok()) return -1;
    (holds(block) ? low : high) = at;
  }
  if (!Read(low, high - low, block).ok()) return -1;
  const int64_t index = SearchIn(block, high - low, holds, found);
  hint_.store(static_cast<int32_t>(low + std::max<int64_t>(index, 0)), std::memory_order_relaxed);
  return index < 0 ? -1 : low + index;
}

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_INDEX_INDEX_FILE_H_
