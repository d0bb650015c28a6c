// Tells whether a thread's reads came from the page cache, without a call for each file.
#ifndef GYRE_ENGINE_FS_DISK_BYTES_H_
#define GYRE_ENGINE_FS_DISK_BYTES_H_

#include <sys/resource.h>

#include <cstdint>

namespace gyre {

// The kernel counts a read, also one ahead, when the thread submits it.
inline int64_t DiskBytesOfThisThread() {
  rusage usage = {};
  getrusage(RUSAGE_THREAD, &usage);
  return int64_t{usage.ru_inblock} * 512;
}

}  // namespace gyre

#endif  // GYRE_ENGINE_FS_DISK_BYTES_H_
