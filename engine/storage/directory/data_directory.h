// A directory that holds logs, with its lock, its identity (meta.properties), the clean-stop
// marker, and the checkpoints of per-partition offsets. File names and formats are Kafka's, see
// FORMAT.md.
//
// Threads: one at a time, except the const accessors.
// Owns: the lock, the cache of open files, the reserve and the ballast.  Borrows: the FileSystem.
#ifndef GYRE_ENGINE_STORAGE_DIRECTORY_DATA_DIRECTORY_H_
#define GYRE_ENGINE_STORAGE_DIRECTORY_DATA_DIRECTORY_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/base/uuid.h"
#include "engine/fs/ballast.h"
#include "engine/fs/file_system.h"
#include "engine/storage/directory/disk_reserve.h"
#include "engine/storage/directory/offset_checkpoint.h"
#include "engine/storage/open_files/open_file_cache.h"

namespace gyre {

// True for 22 characters of URL-safe base64. Kafka compares cluster ids as text, so the last
// character may have bits that no Uuid has.
bool IsClusterId(absl::string_view text);

struct DataDirectoryOptions {
  int32_t node_id = 1;
  // When set, a directory of another cluster is refused. Otherwise the directory's id is used, or
  // fresh_cluster_id in a new directory.
  std::optional<std::string> cluster_id;
  // The cluster id of the broker's other directories, which a new directory takes.
  std::optional<std::string> sibling_cluster_id;
  // Drawn by the caller (randomness is passed in); used when meta.properties is
  // missing and the directory holds no partitions.
  Uuid fresh_cluster_id;
  Uuid fresh_directory_id;
  size_t max_open_files = 1024;  // see OpenFileCache
  int64_t min_free_bytes = DiskReserve::kAutomatic;
  // True if the caller will give the directory's BlockReclaimer a thread.
  bool reclaims_in_background = false;
};

class DataDirectory {
 public:
  // Creates the directory (one level) if missing, locks it, reads or writes meta.properties, and
  // consumes the clean-stop marker. Fails with one line of advice when the directory is locked, not
  // writable, of a newer version, of another node or cluster, or holds unrelated files.
  static absl::StatusOr<std::unique_ptr<DataDirectory>> Open(FileSystem& file_system,
                                                             const std::string& path,
                                                             const DataDirectoryOptions& options);

  // The checks of Open that neither lock nor write, for a directory that another process may be
  // using. A missing or empty directory is OK.
  static absl::Status Check(FileSystem& file_system, const std::string& path,
                            const DataDirectoryOptions& options);

  // The same checks. The result has only its path and ids. NOT_FOUND for a missing or empty
  // directory.
  static absl::StatusOr<std::unique_ptr<const DataDirectory>> Inspect(
      FileSystem& file_system, const std::string& path, const DataDirectoryOptions& options);

  // False when the directory at `path` is missing or has no meta.properties.
  static absl::StatusOr<bool> IsFormatted(FileSystem& file_system, const std::string& path);

  // Not OK when the directory was removed or replaced since Open: no later start would find the
  // records written now. Any thread.
  absl::Status CheckStillThere() const;
  // Writes, syncs and removes a small file, to tell a failing disk from a damaged log.
  absl::Status Probe();

  const std::string& path() const { return path_; }
  // Every file of the directory must be opened, renamed and removed through this object.
  OpenFileCache& file_system() const { return file_system_; }
  const std::shared_ptr<DiskReserve>& reserve() const { return reserve_; }
  // As in meta.properties; a cluster id made by other tools need not be a Uuid.
  const std::string& cluster_id() const { return cluster_id_; }
  const Uuid& directory_id() const { return directory_id_; }
  int32_t node_id() const { return node_id_; }
  // The file whose lock says that a process has the directory at `path`.
  static std::string LockPathOf(absl::string_view path);
  // True when meta.properties was made by this Open.
  bool is_new() const { return is_new_; }
  // True when the last process stopped cleanly, or the directory is new.
  bool was_clean_stop() const { return was_clean_stop_; }
  // From the marker; -1 when there was none.
  int64_t last_broker_epoch() const { return last_broker_epoch_; }

  // Checkpoints: missing reads as empty; damaged is an error for the caller to
  // judge (recovery does without). Writes are atomic and durable.
  absl::StatusOr<OffsetMap> ReadRecoveryPoints() const;
  absl::Status WriteRecoveryPoints(const OffsetMap& offsets);
  absl::StatusOr<OffsetMap> ReadHighWatermarks() const;
  absl::Status WriteHighWatermarks(const OffsetMap& offsets);
  absl::StatusOr<OffsetMap> ReadLogStartOffsets() const;
  absl::Status WriteLogStartOffsets(const OffsetMap& offsets);
  absl::StatusOr<OffsetMap> ReadCleanedOffsets() const;
  absl::Status WriteCleanedOffsets(const OffsetMap& offsets);
  // Removes the partitions from the cleaner's checkpoint, so that a later partition of the same
  // name is compacted from its start.
  absl::Status ForgetCompactionOf(absl::Span<const TopicPartition> partitions);

  // The very last write of a clean stop, after everything else is synced.
  absl::Status WriteCleanStopMarker(int64_t broker_epoch);

 private:
  DataDirectory(FileSystem& file_system, std::string path, const DataDirectoryOptions& options);

  absl::Status Lock();
  // NOT_FOUND when the directory is new.
  absl::Status LoadMeta(const DataDirectoryOptions& options);
  absl::Status CreateMeta(const DataDirectoryOptions& options);
  // Completes a meta.properties that lacks directory.id.
  absl::Status AddDirectoryId(const Uuid& directory_id);
  absl::Status TakeCleanStopMarker();
  std::string PathOf(absl::string_view name) const;

  const std::shared_ptr<Ballast> ballast_;
  mutable OpenFileCache file_system_;
  const std::string path_;
  const std::shared_ptr<DiskReserve> reserve_;
  std::unique_ptr<FileLock> lock_;
  std::string cluster_id_;
  Uuid directory_id_;
  int32_t node_id_ = -1;
  bool is_new_ = false;
  bool was_clean_stop_ = false;
  int64_t last_broker_epoch_ = -1;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_DIRECTORY_DATA_DIRECTORY_H_
