#include "engine/storage/moving/old_files.h"

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/fs/ballast.h"
#include "engine/storage/directory/future_name.h"

namespace gyre {

absl::StatusOr<OldFiles> OldFiles::OfFuture(DataDirectory& directory,
                                            const TopicPartition& topic_partition,
                                            const std::string& path) {
  const Ballast::Permit permit = directory.reserve()->AllowBallast(Ballast::Share::kHalf);
  std::string discarded = RetiredFuturePath(path, "-delete");
  GYRE_RETURN_IF_ERROR(directory.file_system().Rename(path, discarded));
  GYRE_RETURN_IF_ERROR(directory.file_system().SyncDirectory(directory.path()));
  return OldFiles(directory, topic_partition, std::move(discarded));
}

absl::StatusOr<bool> OldFiles::TryRemoveOne() {
  FileSystem& file_system = directory_->file_system();
  if (names_.empty()) {
    absl::StatusOr<std::vector<std::string>> names = file_system.List(path_);
    if (absl::IsNotFound(names.status())) return false;
    GYRE_ASSIGN_OR_RETURN(names_, std::move(names));
    if (names_.empty()) return false;
  }
  const std::string path = absl::StrCat(path_, "/", names_.back());
  names_.pop_back();
  GYRE_RETURN_IF_ERROR(file_system.RemoveRecursively(path));
  return true;
}

absl::Status OldFiles::RemoveDirectory() {
  return directory_->file_system().RemoveRecursively(path_);
}

}  // namespace gyre
