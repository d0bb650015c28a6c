#include "engine/fs/page_cache.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <vector>

#include "engine/fs/file.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// The kernel keeps a large folio of which only a part is to go; none crosses this boundary.
constexpr int64_t kFolioBytes = 4 << 20;
constexpr int64_t kWindowBytes = 64 << 20;

bool IsAnyPageCached(int fd, int64_t position, int64_t size_bytes) {
  // The mapping reads nothing; it only gives mincore an address to ask about.
  void* mapping =
      mmap(nullptr, static_cast<size_t>(size_bytes), PROT_READ, MAP_SHARED, fd, position);
  if (mapping == MAP_FAILED) return true;
  const int64_t page_bytes = sysconf(_SC_PAGESIZE);
  std::vector<unsigned char> pages(static_cast<size_t>((size_bytes + page_bytes - 1) / page_bytes));
  const bool known = mincore(mapping, static_cast<size_t>(size_bytes), pages.data()) == 0;
  munmap(mapping, static_cast<size_t>(size_bytes));
  return !known || std::any_of(pages.begin(), pages.end(),
                               [](unsigned char page) { return (page & 1) != 0; });
}

}  // namespace

bool DropCachedPages(int fd, int64_t position) {
  DCHECK_GE(position, 0);
  struct stat info;
  if (fstat(fd, &info) != 0) return false;
  position -= position % kFolioBytes;
  if (position >= info.st_size) return true;
  if (posix_fadvise(fd, position, 0, POSIX_FADV_DONTNEED) != 0) return false;
  for (int64_t at = position; at < info.st_size; at += kWindowBytes) {
    if (IsAnyPageCached(fd, at, std::min<int64_t>(kWindowBytes, info.st_size - at))) return false;
  }
  return true;
}

bool WritesGetLargeFolios(int64_t file_system_type, const char* kernel_release) {
  return (file_system_type == XFS_SUPER_MAGIC && strverscmp(kernel_release, "6.6") >= 0) ||
         (file_system_type == EXT4_SUPER_MAGIC && strverscmp(kernel_release, "6.16") >= 0);
}

bool WritesGetLargeFolios(const std::string& path) {
  struct statfs volume = {};
  utsname kernel = {};
  return getpagesize() == File::kPageBytes && statfs(path.c_str(), &volume) == 0 &&
         uname(&kernel) == 0 && WritesGetLargeFolios(volume.f_type, kernel.release);
}

}  // namespace gyre
