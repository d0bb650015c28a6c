#include "engine/fs/removed_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/fs/mounts.h"

namespace gyre {
namespace {

// A socket may still hold pages that were spliced from the file, and the kernel zeroes the rest of
// a folio that a truncation cuts. A step therefore spans whole huge pages, which no folio exceeds.
int64_t ShrinkStepBytes() {
  const int64_t page_bytes = sysconf(_SC_PAGESIZE);
  const int64_t huge_page_bytes = page_bytes * (page_bytes / 8);
  return std::max<int64_t>(4 << 20, huge_page_bytes);
}

}  // namespace

bool RemovedFile::HasName() const {
  struct stat info;
  return fstat(file_->fd(), &info) != 0 || info.st_nlink > 0;
}

RemovedFile::Users RemovedFile::OtherUsers() const {
  if (HasName()) return Users::kUnknown;
  const int fd = file_->fd();
  // Only a file's single opener gets this lease. An open through /proc meanwhile would send SIGIO,
  // which ends the process, whereas SIGURG is ignored.
  if (fcntl(fd, F_SETSIG, SIGURG) != 0) return Users::kUnknown;
  if (fcntl(fd, F_SETLEASE, F_WRLCK) != 0) {
    return errno == EAGAIN ? Users::kReaders : Users::kUnknown;
  }
  fcntl(fd, F_SETLEASE, F_UNLCK);
  return Users::kNone;
}

bool RemovedFile::IsDiscarded() const {
  struct stat info;
  if (fstat(file_->fd(), &info) != 0) return false;
  const std::string device = absl::StrCat(major(info.st_dev), ":", minor(info.st_dev));
  return absl::c_any_of(ReadMounts(), [&](const Mount& mount) {
    return mount.device == device && mount.options.contains("discard");
  });
}

absl::StatusOr<int64_t> RemovedFile::Shrink(int64_t step_count) {
  const int64_t step_bytes = ShrinkStepBytes();
  GYRE_ASSIGN_OR_RETURN(const int64_t size_bytes, file_->SizeBytes());
  const int64_t held_steps = (size_bytes + step_bytes - 1) / step_bytes;
  const int64_t left_bytes = std::max<int64_t>(held_steps - step_count, 0) * step_bytes;
  GYRE_RETURN_IF_ERROR(file_->Truncate(left_bytes));
  // A journal would gather the freed blocks, and discard all of them at its next commit.
  GYRE_RETURN_IF_ERROR(file_->Sync());
  return left_bytes;
}

}  // namespace gyre
