// The kernel's cache of a file's pages.
//
// Threads: any.
#ifndef GYRE_ENGINE_FS_PAGE_CACHE_H_
#define GYRE_ENGINE_FS_PAGE_CACHE_H_

#include <cstdint>
#include <string>

namespace gyre {

// Drops what is cached of the file from `position` on, so that reads ask the disk. Pages that
// were not written to the disk yet stay, and so may others: false when any did.
bool DropCachedPages(int fd, int64_t position);

// Whether a buffered write gets folios as large as the write. The kernel does not tell, so the
// answer follows from the file system's type, as statfs(2) gives it, and the kernel's release.
bool WritesGetLargeFolios(int64_t file_system_type, const char* kernel_release);
// The same for the files below `path`. False on a machine whose pages are large anyway.
bool WritesGetLargeFolios(const std::string& path);

}  // namespace gyre

#endif  // GYRE_ENGINE_FS_PAGE_CACHE_H_
