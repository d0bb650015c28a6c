// A FileSystem whose files share a bounded number of descriptors. An idle file is synced and closed
// when another file needs its descriptor, and is opened again at its next use (decision 0024).
//
// A file follows the renames and removals that are made through this object, provided that all
// calls spell its path alike. A removed file stays readable when it has a second reference. Other
// removed files stay readable up to a quarter of the capacity, and then answer ENOENT.
//
// Threads: any; see OpenFileTable.
// Borrows: the wrapped FileSystem, which outlives the files. The files may outlive the cache.
#ifndef GYRE_ENGINE_STORAGE_OPEN_FILES_OPEN_FILE_CACHE_H_
#define GYRE_ENGINE_STORAGE_OPEN_FILES_OPEN_FILE_CACHE_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/fs/file.h"
#include "engine/fs/file_system.h"
#include "engine/storage/open_files/open_file_table.h"

namespace gyre {

class OpenFileCache : public FileSystem {
 public:
  OpenFileCache(FileSystem& disk, size_t capacity)
      : disk_(disk), table_(std::make_shared<OpenFileTable>(disk, capacity)) {}

  size_t capacity() const { return table_->capacity(); }
  OpenFileStats stats() const { return table_->stats(); }

  absl::StatusOr<FileRef> Open(const std::string& path, OpenMode mode) override;
  absl::StatusOr<FileRef> OpenUncached(const std::string& path, bool is_direct) override {
    return disk_.OpenUncached(path, is_direct);
  }
  absl::Status Rename(const std::string& from, const std::string& to) override {
    return table_->Rename(from, to);
  }
  absl::Status Remove(const std::string& path) override { return table_->Remove(path); }

  absl::Status CreateDirectory(const std::string& path) override {
    return disk_.CreateDirectory(path);
  }
  absl::StatusOr<std::vector<std::string>> List(const std::string& path) override {
    return disk_.List(path);
  }
  absl::StatusOr<bool> Exists(const std::string& path) override { return disk_.Exists(path); }
  absl::Status SyncDirectory(const std::string& path) override { return disk_.SyncDirectory(path); }
  absl::StatusOr<std::unique_ptr<FileLock>> Lock(const std::string& path) override {
    return disk_.Lock(path);
  }
  absl::StatusOr<DiskSpace> Space(const std::string& path) override { return disk_.Space(path); }
  absl::StatusOr<FileStamp> Stamp(const std::string& path) override { return disk_.Stamp(path); }
  absl::Status HideFromOthers(const std::string& path) override {
    return disk_.HideFromOthers(path);
  }

 private:
  FileSystem& disk_;
  const std::shared_ptr<OpenFileTable> table_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_OPEN_FILES_OPEN_FILE_CACHE_H_
