// The steps on a write-ahead log's files that block: beginning anew, closing, removing, retiring
// entries and measuring the volume.
//
// Threads: one at a time.
// Borrows: the directory.
#ifndef GYRE_ENGINE_STORAGE_WAL_WAL_FILE_H_
#define GYRE_ENGINE_STORAGE_WAL_WAL_FILE_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/fs/file.h"
#include "engine/storage/directory/data_directory.h"
#include "engine/storage/wal/retired_entries.h"
#include "engine/storage/wal/wal_format.h"

namespace gyre::wal {

class WalFile {
 public:
  WalFile(DataDirectory& directory, int64_t max_bytes)
      : directory_(directory), max_bytes_(max_bytes) {}

  std::string path() const { return PathOf(kFileName); }

  // Opens or creates the file, and gives up all its entries durably. `header` has a new salt.
  absl::StatusOr<FileRef> Begin(const Header& header);
  // Replaces both headers of `file`, durably.
  static absl::Status WriteHeaders(File& file, const Header& header);
  // Durable. Files that are missing are no error.
  absl::Status Remove();
  absl::Status WriteRetired(const RetiredEntries& retired);

  // The size up to which a file of `file_bytes` may grow now. The growth takes at most half of the
  // free space beyond the directory's reserve, since producers draw on that space too.
  int64_t MaxBytes(int64_t file_bytes) const;

 private:
  std::string PathOf(absl::string_view name) const;
  // True when there was such a file.
  absl::StatusOr<bool> RemoveIfThere(absl::string_view name);
  int64_t ShareOf(const DiskSpace& space) const;
  DiskSpace Space() const;

  DataDirectory& directory_;
  const int64_t max_bytes_;
};

}  // namespace gyre::wal

#endif  // GYRE_ENGINE_STORAGE_WAL_WAL_FILE_H_
