// The bookkeeping of an OpenFileCache: the present name of each file, and which files are open.
// Files are closed in the order of the clock algorithm.
//
// Threads: any. Using an open file takes only the lock of its entry. The table's lock comes before
// an entry's lock, and is held over reopening and renaming, so that a name always means its file.
// Owns: the open files.  Borrows: the FileSystem.
// Invariant: a file is closed only when nobody else refers to it and its writes were synced.
#ifndef GYRE_ENGINE_STORAGE_OPEN_FILES_OPEN_FILE_TABLE_H_
#define GYRE_ENGINE_STORAGE_OPEN_FILES_OPEN_FILE_TABLE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/ref_ptr.h"
#include "engine/concurrent/mutex.h"
#include "engine/fs/file.h"
#include "engine/fs/file_system.h"

namespace gyre {

struct OpenFileStats {
  int64_t open_count = 0;
  int64_t reopen_count = 0;
};

class OpenFileTable {
 public:
  class Entry;
  using EntryRef = RefPtr<Entry>;

  // The state of a file that outlasts its descriptors.
  class Entry : public RefCounted {
   public:
    // Null while the file is closed.
    FileRef Use() ABSL_LOCKS_EXCLUDED(mutex_);

    // The caller of these methods holds a reference to the open file.
    void OnWritten() ABSL_LOCKS_EXCLUDED(mutex_);
    void OnSyncBegun() ABSL_LOCKS_EXCLUDED(mutex_);
    // Returns the first failure of any sync, whichever descriptor that sync used.
    absl::Status OnSyncEnded(const absl::Status& result) ABSL_LOCKS_EXCLUDED(mutex_);
    absl::Status Sync(File& file);

   private:
    friend class OpenFileTable;

    Mutex mutex_;
    FileRef file_ ABSL_GUARDED_BY(mutex_);
    absl::Status sync_error_ ABSL_GUARDED_BY(mutex_);
    bool is_dirty_ ABSL_GUARDED_BY(mutex_) = false;
    bool was_used_ ABSL_GUARDED_BY(mutex_) = false;
    bool may_be_pinned_ ABSL_GUARDED_BY(mutex_) = false;

    // The table's lock guards the rest.
    OpenMode mode_ = OpenMode::kReadWrite;
    const File* handle_ = nullptr;
    std::unique_ptr<const std::string> renamed_path_;  // null: the file has its handle's path
    std::multimap<absl::string_view, EntryRef>::iterator name_;  // end(): the file was removed
    std::list<EntryRef>* list_ = nullptr;                        // null: the file is closed
    std::list<EntryRef>::iterator place_;
  };

  OpenFileTable(FileSystem& disk, size_t capacity) : disk_(disk), capacity_(capacity) {}

  size_t capacity() const { return capacity_; }

  // Opens the file at the path of `handle`, and borrows that string. Forget must follow before
  // `handle` is destroyed.
  absl::StatusOr<EntryRef> Open(const File& handle, OpenMode mode) ABSL_LOCKS_EXCLUDED(mutex_);
  void Forget(const EntryRef& entry) ABSL_LOCKS_EXCLUDED(mutex_);

  // The open file, for one call. Exceeds the capacity when every open file is in use, or when
  // making room takes a sync and the thread must not block.
  absl::StatusOr<FileRef> Acquire(const EntryRef& entry) ABSL_LOCKS_EXCLUDED(mutex_);
  // The open file, for any length of time. Null when half of the capacity is pinned. The table
  // does not see writes to a pinned file, so a writer syncs before it lets go.
  FileRef Pin(const EntryRef& entry) ABSL_LOCKS_EXCLUDED(mutex_);
  // A file that was closed and then removed has nothing left to sync.
  absl::Status Sync(const EntryRef& entry) ABSL_LOCKS_EXCLUDED(mutex_);
  // Closes files until one more fits. False when too many files are in use.
  bool TryMakeRoom() { return TryShrinkBelow(capacity_); }

  absl::Status Rename(const std::string& from, const std::string& to) ABSL_LOCKS_EXCLUDED(mutex_);
  absl::Status Remove(const std::string& path) ABSL_LOCKS_EXCLUDED(mutex_);

  // Takes no lock, so a hanging disk does not hold up the metrics.
  OpenFileStats stats() const;

 private:
  bool TryShrinkBelow(size_t count) ABSL_LOCKS_EXCLUDED(mutex_);
  // Null when every file is in use.
  EntryRef FindIdle() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the last reference to the file, or null when the file must stay open.
  FileRef TryClose(const EntryRef& entry) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool TryMakeRoomForPin() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns `file`, or null without room for its pin.
  FileRef KeepPinned(const EntryRef& entry, FileRef file) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::StatusOr<FileRef> Reopen(const EntryRef& entry) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Install(const EntryRef& entry, const FileRef& file) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Puts `entry` at the end of `list`, which may be null.
  void MoveTo(const EntryRef& entry, std::list<EntryRef>* list)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // The steps before and after the file at `path` loses its name.
  void OpenForReaders(const std::string& path) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void OnRemoved(const std::string& path) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool OutlivesItsName(const Entry& entry) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  FileSystem& disk_;
  const size_t capacity_;
  // Relaxed: written under mutex_, read for the metrics.
  std::atomic<int64_t> open_count_{0};
  std::atomic<int64_t> reopen_count_{0};

  Mutex mutex_;
  // A key points into its entry's renamed_path_, or else into the path of the entry's handle.
  std::multimap<absl::string_view, EntryRef> names_ ABSL_GUARDED_BY(mutex_);
  // Each open file is in one of these lists. Removed files do not count against the capacity.
  std::list<EntryRef> closable_ ABSL_GUARDED_BY(mutex_);
  std::list<EntryRef> pinned_ ABSL_GUARDED_BY(mutex_);
  std::list<EntryRef> removed_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_OPEN_FILES_OPEN_FILE_TABLE_H_
