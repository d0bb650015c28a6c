#include "engine/storage/segment/segment_renaming.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/storage/segment/log_segment.h"

namespace gyre {

absl::Status RenameSegmentFiles(FileSystem& file_system, const std::string& directory,
                                int64_t base_offset, absl::string_view from, absl::string_view to,
                                std::vector<std::string>* renamed) {
  // The log file goes first. Left behind without its ".txnindex", it would show aborted records.
  for (const absl::string_view kind : {".log", ".index", ".timeindex", ".txnindex"}) {
    const std::string path = absl::StrCat(directory, "/", LogSegment::FileName(base_offset, kind));
    // A rename over a file of an earlier round would free its blocks under the directory's lock.
    if (kind == ".log" && to == kDeletedSegmentSuffix)
      file_system.Remove(absl::StrCat(path, to)).IgnoreError();
    const absl::Status status =
        file_system.Rename(absl::StrCat(path, from), absl::StrCat(path, to));
    if (absl::IsNotFound(status) && (kind != ".log" || to == kDeletedSegmentSuffix)) continue;
    GYRE_RETURN_IF_ERROR(status);
    if (renamed != nullptr) renamed->push_back(absl::StrCat(path, to));
  }
  return absl::OkStatus();
}

absl::Status RemoveCleanedFiles(FileSystem& file_system, const std::string& directory) {
  GYRE_ASSIGN_OR_RETURN(const std::vector<std::string> names, file_system.List(directory));
  for (const std::string& name : names) {
    if (!absl::EndsWith(name, kCleanedSuffix)) continue;
    GYRE_RETURN_IF_ERROR(file_system.Remove(absl::StrCat(directory, "/", name)));
  }
  return absl::OkStatus();
}

}  // namespace gyre
