// Before the records of a segment are believed that nobody is known to have synced: after a
// failed fdatasync the kernel marks the pages clean and keeps them. A process that is started
// without a reboot would read them there, sync them successfully and answer for what the disk
// does not have.
//
// Threads: any; the segment is not in use yet.
#ifndef GYRE_ENGINE_STORAGE_RECOVERY_UNSYNCED_TAIL_H_
#define GYRE_ENGINE_STORAGE_RECOVERY_UNSYNCED_TAIL_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "engine/fs/file_system.h"

namespace gyre {

// From now on reads of the segment's log file see what the disk has of the records at or after
// `recovery_point`. Where the cache cannot be dropped, the disk gets what the cache has.
absl::Status MakeTailReadFromDisk(FileSystem& file_system, const std::string& directory,
                                  int64_t base_offset, int64_t recovery_point);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_RECOVERY_UNSYNCED_TAIL_H_
