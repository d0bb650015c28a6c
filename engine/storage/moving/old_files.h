// A "-delete" directory that a move has left: the old files of a log, or a discarded copy. The
// files go one at a time, because freeing a large file is slow. A start removes the rest.
//
// Threads: one at a time.
// Borrows: the data directory.
#ifndef GYRE_ENGINE_STORAGE_MOVING_OLD_FILES_H_
#define GYRE_ENGINE_STORAGE_MOVING_OLD_FILES_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/storage/directory/data_directory.h"
#include "engine/storage/directory/topic_partition.h"

namespace gyre {

class OldFiles {
 public:
  OldFiles(DataDirectory& directory, TopicPartition topic_partition, std::string path)
      : directory_(&directory),
        topic_partition_(std::move(topic_partition)),
        path_(std::move(path)) {}
  // Renames the "-future" directory at `path`, durably.
  static absl::StatusOr<OldFiles> OfFuture(DataDirectory& directory,
                                           const TopicPartition& topic_partition,
                                           const std::string& path);

  DataDirectory& directory() const { return *directory_; }
  const TopicPartition& topic_partition() const { return topic_partition_; }

  // Removes a file. False when none is left.
  absl::StatusOr<bool> TryRemoveOne();
  absl::Status RemoveDirectory();

 private:
  DataDirectory* directory_;
  TopicPartition topic_partition_;
  std::string path_;
  std::vector<std::string> names_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_MOVING_OLD_FILES_H_
