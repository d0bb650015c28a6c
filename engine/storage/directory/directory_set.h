// The data directories of a broker. A missing or empty directory may be a new disk, or the mount
// point of a disk that is not mounted. To tell the two apart, each directory of a set keeps a
// roster with the ids and paths of all (FORMAT.md).
//
// Threads: immutable after the start.
// Owns: the directories.  Borrows: the FileSystem.
#ifndef GYRE_ENGINE_STORAGE_DIRECTORY_DIRECTORY_SET_H_
#define GYRE_ENGINE_STORAGE_DIRECTORY_DIRECTORY_SET_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/fs/file_system.h"
#include "engine/storage/directory/data_directory.h"

namespace gyre {

struct DirectorySetOptions {
  std::vector<std::string> paths;
  // Ids of directories whose data the operator has given up.
  std::vector<Uuid> lost_ids;
  // The name of an entry that the broker cannot do without: the directory of its metadata log.
  std::string essential_name;
  // max_open_files is divided among the directories.
  DataDirectoryOptions directory;
  // True if the broker can fetch the essential entry anew.
  bool is_essential_a_copy = false;
};

struct OfflineDirectory {
  std::string path;
  absl::Status reason;
};

struct DirectorySet {
  // Opens the directories and formats the new ones, with ids from `draw_id`. A directory that is
  // unmounted or fails is offline. The call fails when the essential entry may be in an absent
  // directory, and when a directory is in use, is named twice or belongs to another broker.
  static absl::StatusOr<DirectorySet> Open(FileSystem& file_system,
                                           const DirectorySetOptions& options,
                                           absl::FunctionRef<Uuid()> draw_id);
  // These two neither lock nor write, so another process may be using the directories. Both pass
  // over a directory that fails DataDirectory::Check.
  // The refusal of Open for two directories that do not belong together.
  static absl::Status CheckIds(FileSystem& file_system, const DirectorySetOptions& options);
  // The paths of the last start that have partitions, but are neither named now nor given up.
  static std::vector<std::string> FindOmitted(FileSystem& file_system,
                                              const DirectorySetOptions& options);
  // False if Open would make up a cluster id, because no directory has one.
  static bool IsAnyFormatted(FileSystem& file_system, const std::vector<std::string>& paths);
  // The entries of a list with commas.
  static std::vector<std::string> SplitPaths(absl::string_view list);
  // Refuses empty, repeated and nested paths.
  static absl::Status CheckPaths(const std::vector<std::string>& paths);

  bool was_clean_stop() const;
  // The broker epoch on which the markers of all online directories agree, or -1. Also -1 with
  // `lacks_records`: the controller must not count on the broker's having all its records.
  int64_t last_broker_epoch() const;

  // Never empty. The first directory holds the essential entry, or is to get it.
  std::vector<std::unique_ptr<DataDirectory>> online;
  std::vector<OfflineDirectory> offline;
  // A directory of the last start is neither online nor offline. The caller also sets this if it
  // finds that a log has lost records since the last stop.
  bool lacks_records = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_DIRECTORY_DIRECTORY_SET_H_
