// A FileSystem whose files share a bounded number of descriptors. An idle file is synced and closed
// when another file needs its descriptor, and is opened again at its next use (decision 0024).
//
// A file follows the renames and removals that are made through this object, provided that all
// calls spell its path alike. A removed file stays readable when it has a second reference. Other
// removed files stay readable up to a quarter of the capacity, and then answer ENOENT.
//
// All I/O of a data directory's named files passes here. The cache therefore also counts the calls
// that may wait for the disk, repeats a call that found no space if the ballast makes room, and
// offers removed files to the BlockReclaimer.
//
// Threads: any; see OpenFileTable.
// Borrows: the wrapped FileSystem, which outlives the files. The files may outlive the cache.
#ifndef GYRE_ENGINE_STORAGE_OPEN_FILES_OPEN_FILE_CACHE_H_
#define GYRE_ENGINE_STORAGE_OPEN_FILES_OPEN_FILE_CACHE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/fs/ballast.h"
#include "engine/fs/disk_watch.h"
#include "engine/fs/file.h"
#include "engine/fs/file_system.h"
#include "engine/storage/open_files/block_reclaimer.h"
#include "engine/storage/open_files/open_file_table.h"

namespace gyre {

class OpenFileCache : public FileSystem {
 public:
  // `ballast` may be null.
  OpenFileCache(FileSystem& disk, size_t capacity, std::shared_ptr<Ballast> ballast = nullptr,
                BlockReclaimerOptions reclaimer = {})
      : disk_(disk),
        shared_(std::make_shared<Shared>(disk, capacity, std::move(ballast))),
        reclaimer_(disk, std::move(reclaimer)) {}

  size_t capacity() const { return shared_->table.capacity(); }
  OpenFileStats stats() const { return shared_->table.stats(); }
  // The user of an uncached file counts its own calls.
  std::shared_ptr<DiskWatch> watch() const { return {shared_, &shared_->watch}; }
  BlockReclaimer& reclaimer() { return reclaimer_; }

  absl::StatusOr<FileRef> Open(const std::string& path, OpenMode mode) override;
  absl::StatusOr<FileRef> OpenUncached(const std::string& path, bool is_direct) override;
  absl::Status Rename(const std::string& from, const std::string& to) override;
  absl::Status Remove(const std::string& path) override;
  absl::Status CreateDirectory(const std::string& path) override;
  absl::StatusOr<std::vector<std::string>> List(const std::string& path) override;
  absl::Status SyncDirectory(const std::string& path) override;
  absl::StatusOr<DiskSpace> Space(const std::string& path) override;

  absl::StatusOr<bool> Exists(const std::string& path) override { return disk_.Exists(path); }
  absl::StatusOr<std::unique_ptr<FileLock>> Lock(const std::string& path) override {
    return disk_.Lock(path);
  }
  absl::Status Allocate(const std::string& path, int64_t size_bytes) override {
    return disk_.Allocate(path, size_bytes);
  }
  absl::StatusOr<FileStamp> Stamp(const std::string& path) override { return disk_.Stamp(path); }
  absl::Status HideFromOthers(const std::string& path) override {
    return disk_.HideFromOthers(path);
  }
  absl::Status SyncFileSystem(const std::string& path) override {
    return disk_.SyncFileSystem(path);
  }
  bool HasLargeFolios(const std::string& path) override { return disk_.HasLargeFolios(path); }

 private:
  class CachedFile;
  // The state that the files keep alive.
  struct Shared {
    Shared(FileSystem& disk, size_t capacity, std::shared_ptr<Ballast> its_ballast)
        : table(disk, capacity), ballast(std::move(its_ballast)) {}

    OpenFileTable table;
    const std::shared_ptr<Ballast> ballast;
    DiskWatch watch;
  };

  // Runs a call that may add a name to a directory.
  absl::Status AddName(absl::FunctionRef<absl::Status()> add);

  FileSystem& disk_;
  const std::shared_ptr<Shared> shared_;
  BlockReclaimer reclaimer_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_OPEN_FILES_OPEN_FILE_CACHE_H_
