#include "engine/fs/posix_file.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <optional>
#include <vector>

#include "engine/concurrent/blocking.h"
#include "engine/fs/file_closer.h"
#include "engine/fs/file_error.h"
#include "engine/fs/page_cache.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// The most one read or write moves (MAX_RW_COUNT); keeps counts in an int32.
constexpr size_t kMaxTransferBytes = 0x7ffff000;

// cachestat(2) is newer than the headers we build against: its number is the
// same on every architecture, and these are its two arguments.
constexpr long kCachestatSyscall = 451;
struct CachestatRange {
  uint64_t position;
  uint64_t size_bytes;
};
struct Cachestat {
  uint64_t cached_pages;
  uint64_t dirty_pages;
  uint64_t writeback_pages;
  uint64_t evicted_pages;
  uint64_t recently_evicted_pages;
};

size_t PageSize() {
  static const size_t size = static_cast<size_t>(sysconf(_SC_PAGESIZE));
  return size;
}

bool IsOnOverlay(int fd) {
  struct statfs volume = {};
  return fstatfs(fd, &volume) == 0 && volume.f_type == OVERLAYFS_SUPER_MAGIC;
}

bool MincoreSaysResident(int fd, int64_t first_page_position, size_t page_count) {
  const size_t size_bytes = page_count * PageSize();
  // The mapping reads nothing; it only gives mincore an address to ask about.
  void* mapping = mmap(nullptr, size_bytes, PROT_READ, MAP_SHARED, fd, first_page_position);
  if (mapping == MAP_FAILED) return false;
  std::vector<unsigned char> pages(page_count);
  const bool known = mincore(mapping, size_bytes, pages.data()) == 0;
  munmap(mapping, size_bytes);
  return known && std::all_of(pages.begin(), pages.end(),
                              [](unsigned char page) { return (page & 1) != 0; });
}

}  // namespace

bool ResidencyProbe::IsResident(int fd, int64_t position, size_t size_bytes) {
  if (size_bytes == 0) return true;
  const auto page_size = static_cast<int64_t>(PageSize());
  const int64_t first_page = position / page_size;
  const int64_t last_page = (position + static_cast<int64_t>(size_bytes) - 1) / page_size;
  const auto page_count = static_cast<size_t>(last_page - first_page + 1);
  if (has_cachestat_.load(std::memory_order_relaxed)) {
    const CachestatRange range = {static_cast<uint64_t>(first_page * page_size),
                                  page_count * PageSize()};
    Cachestat stat = {};
    if (syscall(kCachestatSyscall, fd, &range, &stat, 0) == 0) {
      return stat.cached_pages >= page_count;
    }
    // EPERM may be about this file alone.
    if (errno == ENOSYS) has_cachestat_.store(false, std::memory_order_relaxed);
  }
  return MincoreSaysResident(fd, first_page * page_size, page_count);
}

PosixFile::PosixFile(int fd, std::string path, ResidencyProbe* probe,
                     std::atomic<int>* direct_count, bool may_be_on_overlay)
    : fd_(fd),
      is_on_overlay_(may_be_on_overlay && IsOnOverlay(fd)),
      path_(std::move(path)),
      probe_(probe),
      direct_(direct_count) {}

PosixFile::~PosixFile() {
  // These two hold the file too, and must not be the last to do so.
  direct_.Close();
  residency_.Unmap();
  CloseFile(UniqueFd(fd_));
}

IoResult PosixFile::ReadAt(int64_t position, void* to, size_t size_bytes) const {
  ssize_t ret;
  do {
    ret = pread(fd_, to, std::min(size_bytes, kMaxTransferBytes), position);
  } while (ret < 0 && errno == EINTR);
  return IoResult::FromSyscall(ret, errno);
}

IoResult PosixFile::ReadNoWait(int64_t position, void* to, size_t size_bytes) const {
  if (!nowait_works_.load(std::memory_order_relaxed) || !probe_->nowait_works()) {
    return IoResult::Error(EOPNOTSUPP);
  }
  const iovec part = {to, std::min(size_bytes, kMaxTransferBytes)};
  ssize_t ret;
  do {
    ret = preadv2(fd_, &part, 1, position, RWF_NOWAIT);
  } while (ret < 0 && errno == EINTR);
  if (ret < 0 && (errno == EOPNOTSUPP || errno == ENOSYS || errno == EPERM)) {
    nowait_works_.store(false, std::memory_order_relaxed);
    return IoResult::Error(EOPNOTSUPP);
  }
  return IoResult::FromSyscall(ret, errno);
}

IoResult PosixFile::ReadResident(int64_t position, void* to, size_t size_bytes) const {
  const IoResult read = ReadNoWait(position, to, size_bytes);
  return read.error() == EOPNOTSUPP ? File::ReadResident(position, to, size_bytes) : read;
}

IoResult PosixFile::WriteVAt(int64_t position, const iovec* parts, int part_count) {
  DCHECK(0 <= part_count && part_count <= IOV_MAX) << part_count;
  ssize_t ret;
  do {
    ret = pwritev(fd_, parts, part_count, position);
  } while (ret < 0 && errno == EINTR);
  return IoResult::FromSyscall(ret, errno);
}

absl::Status PosixFile::Truncate(int64_t size_bytes) {
  DCHECK_GE(size_bytes, 0);
  int ret;
  do {
    ret = ftruncate(fd_, size_bytes);
  } while (ret < 0 && errno == EINTR);
  return ret == 0 ? absl::OkStatus() : FileError("truncate", path_, errno);
}

absl::Status PosixFile::Sync() {
  AssertMayBlock("syncs a file");
  sync_gate_.Begin();
  // Not repeated on EINTR-like failures: after one failed fdatasync the kernel
  // may have dropped the dirty pages, and a second one would claim success.
  const int error = sync_gate_.End(fdatasync(fd_) == 0 ? 0 : errno);
  return error == 0 ? absl::OkStatus() : FileError("fdatasync", path_, error);
}

bool PosixFile::TryStartWriteback(int64_t end_position) {
  AssertMayBlock("writes a file back");
  const int64_t size_bytes = end_position - end_position % static_cast<int64_t>(PageSize());
  if (size_bytes == 0) return true;  // The kernel would take 0 for the whole file.
  // A flag that waits would take the kernel's report of a failure away from the next fdatasync.
  return !is_on_overlay_ && sync_file_range(fd_, 0, size_bytes, SYNC_FILE_RANGE_WRITE) == 0;
}

bool PosixFile::DropCached(int64_t position) { return DropCachedPages(fd_, position); }

void PosixFile::AdviseSequential() const { posix_fadvise(fd_, 0, 0, POSIX_FADV_SEQUENTIAL); }

void PosixFile::StartReading(int64_t position, int64_t size_bytes) const {
  // The kernel cuts each call to the device's read-ahead, whose default is this size.
  constexpr int64_t kStepBytes = 128 << 10;
  const int64_t end = position + size_bytes;
  for (int64_t at = position - position % kPageBytes; at < end; at += kStepBytes) {
    posix_fadvise(fd_, at, std::min(kStepBytes, end - at), POSIX_FADV_WILLNEED);
  }
}

absl::StatusOr<int64_t> PosixFile::SizeBytes() const {
  struct stat info;
  if (fstat(fd_, &info) != 0) return FileError("fstat", path_, errno);
  return info.st_size;
}

bool PosixFile::IsResident(int64_t position, size_t size_bytes) const {
  if (size_bytes == 0) return true;
  // On an overlay, a file that has outgrown its mapping counts as cold. A mapping for each probe
  // would cost more than the cold path does.
  if (is_on_overlay_ && residency_.ResidentBytes(fd_, position, size_bytes) == size_bytes)
    return true;
  if (!probe_->IsResident(fd_, position, size_bytes)) return false;
  // Read-ahead goes forwards: once the last page is there the others are, too. This costs a
  // system call and no copy worth mentioning.
  char byte;
  return !ReadNoWait(position + static_cast<int64_t>(size_bytes) - 1, &byte, 1).would_block();
}

size_t PosixFile::ResidentBytes(int64_t position, size_t min_bytes, size_t max_bytes) const {
  DCHECK_LE(min_bytes, max_bytes);
  const std::optional<size_t> bytes = min_bytes <= ResidencyMap::kMaxBytes
                                          ? residency_.ResidentBytes(fd_, position, max_bytes)
                                          : std::nullopt;
  if (!bytes.has_value()) return File::ResidentBytes(position, min_bytes, max_bytes);
  return *bytes >= min_bytes ? *bytes : 0;
}

}  // namespace gyre
