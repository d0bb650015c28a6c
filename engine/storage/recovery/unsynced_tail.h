// Keeps recovery from trusting the page cache. After a failed fdatasync the kernel marks the pages
// clean and keeps them. A process that starts without a reboot would read those pages, sync them
// successfully and serve records that are not on the disk.
//
// Threads: any; the segment is not in use yet.
#ifndef GYRE_ENGINE_STORAGE_RECOVERY_UNSYNCED_TAIL_H_
#define GYRE_ENGINE_STORAGE_RECOVERY_UNSYNCED_TAIL_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "engine/fs/file_system.h"

namespace gyre {

// Drops the segment's cached pages from `recovery_point` on, so that reads go to the disk. Pages
// that cannot be dropped are written to the disk again.
absl::Status MakeTailReadFromDisk(FileSystem& file_system, const std::string& directory,
                                  int64_t base_offset, int64_t recovery_point);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_RECOVERY_UNSYNCED_TAIL_H_
