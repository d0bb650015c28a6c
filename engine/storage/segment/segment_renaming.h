// The suffixes under which a segment's files enter and leave a log, as in Kafka:
// ".cleaned" (being written), ".swap" (complete), none (in the log), ".deleted" (to be removed).
//
// Threads: any; no state. The caller syncs the directory.
#ifndef GYRE_ENGINE_STORAGE_SEGMENT_SEGMENT_RENAMING_H_
#define GYRE_ENGINE_STORAGE_SEGMENT_SEGMENT_RENAMING_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/fs/file_system.h"

namespace gyre {

inline constexpr absl::string_view kCleanedSuffix = ".cleaned";
inline constexpr absl::string_view kSwapSuffix = ".swap";
inline constexpr absl::string_view kDeletedSegmentSuffix = ".deleted";

// Changes the suffix of the segment's existing files, and adds their paths to `renamed` if given.
absl::Status RenameSegmentFiles(FileSystem& file_system, const std::string& directory,
                                int64_t base_offset, absl::string_view from, absl::string_view to,
                                std::vector<std::string>* renamed = nullptr);

// Recovery would take a leftover ".cleaned" file as a reason to drop a later, complete segment.
absl::Status RemoveCleanedFiles(FileSystem& file_system, const std::string& directory);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_SEGMENT_SEGMENT_RENAMING_H_
