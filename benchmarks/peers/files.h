// The files and buffers of the bare loops that write to a disk.
#ifndef GYRE_BENCHMARKS_PEERS_FILES_H_
#define GYRE_BENCHMARKS_PEERS_FILES_H_

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstddef>
#include <cstdlib>
#include <string>

#include "benchmarks/sockets.h"

namespace gyre::bench {

inline constexpr size_t kBlockBytes = 4096;
inline constexpr size_t kHugePageBytes = 2 << 20;
// gyred writes a segment back after this many bytes of its own.
inline constexpr size_t kWritebackBytes = 1 << 20;

inline size_t RoundUpToBlock(size_t size) {
  return (size + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
}

// A direct write pins its pages, and a huge page is pinned at once. std::free frees the page.
inline char* HugePage() {
  void* page = aligned_alloc(kHugePageBytes, kHugePageBytes);
  if (page == nullptr) Die("aligned_alloc");
  madvise(page, kHugePageBytes, MADV_HUGEPAGE);
  return static_cast<char*>(page);
}

inline int OpenUnnamed(const std::string& directory, int flags = 0) {
  return Checked(open(directory.c_str(), O_TMPFILE | O_RDWR | O_NOATIME | flags, 0600),
                 directory.c_str());
}

inline void WriteAt(int file, const char* from, size_t size, size_t position) {
  if (pwrite(file, from, size, static_cast<off_t>(position)) != static_cast<ssize_t>(size)) {
    Die("pwrite");
  }
}

inline void StartWriteback(int file) {
  Checked(sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WRITE), "sync_file_range");
}

}  // namespace gyre::bench

#endif  // GYRE_BENCHMARKS_PEERS_FILES_H_
