// Keeps the bytes that a start cuts off a log in "<segment file>.<position>.aside", for an operator
// to inspect. Neither Gyre nor Kafka reads such files. Bytes that cannot hold a record (zeros, or
// too few) are dropped.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_STORAGE_RECOVERY_SET_ASIDE_H_
#define GYRE_ENGINE_STORAGE_RECOVERY_SET_ASIDE_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/fs/file.h"
#include "engine/fs/file_system.h"

namespace gyre {

// Copies [position, end) of `file`, durably. Returns the path of the copy, or "" without a copy.
absl::StatusOr<std::string> CopyAside(FileSystem& file_system, const File& file, int64_t position,
                                      int64_t end);

// Cuts `file` to `size_bytes`, durably. Returns the path of the file that keeps the cut bytes, or
// "" when they were dropped.
absl::StatusOr<std::string> SetAsideTail(FileSystem& file_system, File& file, int64_t size_bytes);

// Removes the copies of the tails that were cut off `file` at `position`, if the synced bytes up to
// `end` repeat them. A copy's zeros need no repeating, since they stand for lost pages and padding.
absl::Status RemoveRestoredTails(FileSystem& file_system, const File& file, int64_t position,
                                 int64_t end);

// As SetAsideTail, for the whole segment with `base_offset` in `directory`, whose indexes are
// removed. The caller syncs the directory.
absl::StatusOr<std::string> SetAsideSegment(FileSystem& file_system, const std::string& directory,
                                            int64_t base_offset);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_RECOVERY_SET_ASIDE_H_
