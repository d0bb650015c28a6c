// Lets the recovery of a segment skip the synced records. The indexes of an unfinished segment are
// not synced, so a crash may leave each of them shorter, with holes of zeros, or longer than the
// log. The recovery resumes at a synced batch that both indexes reach without damage.
//
// Threads: one at a time, before readers see the segment.
#ifndef GYRE_ENGINE_STORAGE_RECOVERY_RESUME_POINT_H_
#define GYRE_ENGINE_STORAGE_RECOVERY_RESUME_POINT_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "engine/fs/file_system.h"
#include "engine/storage/segment/log_segment.h"

namespace gyre {

// Cuts both index files of `segment` behind a batch below `recovery_point`, and returns the
// position of that batch. After 0 or an error the indexes must be reset and the whole segment
// scanned.
absl::StatusOr<int64_t> CutIndexesAtResumePoint(FileSystem& file_system,
                                                const std::string& directory,
                                                const LogSegment& segment, int64_t recovery_point);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_RECOVERY_RESUME_POINT_H_
