#include "engine/fs/direct_descriptor.h"

#include <fcntl.h>

#include <cerrno>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "engine/concurrent/blocking.h"
#include "engine/fs/file.h"
#include "glog/logging.h"

namespace gyre {
namespace {

[[maybe_unused]] bool IsAligned(int64_t position, const iovec* parts, int part_count) {
  auto bits = static_cast<uintptr_t>(position);
  for (int i = 0; i < part_count; ++i) {
    bits |= reinterpret_cast<uintptr_t>(parts[i].iov_base) | parts[i].iov_len;
  }
  return bits % File::kPageBytes == 0;
}

}  // namespace

IoResult DirectDescriptor::Write(int first_fd, int64_t position, const iovec* parts,
                                 int part_count) {
  AssertMayBlock("writes direct");
  // The kernel's EINVAL would pass for a file system without direct I/O.
  DCHECK(IsAligned(position, parts, part_count));
  bool may_keep = true;
  if (!fd_) {
    // The file's own path may name another file by now.
    const std::string path = absl::StrCat("/proc/self/fd/", first_fd);
    const int access = fcntl(first_fd, F_GETFL) & O_ACCMODE;
    fd_.Reset(open(path.c_str(), access | O_DIRECT | O_CLOEXEC));
    if (!fd_) {
      const bool passes = errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == EINTR;
      return IoResult::Error(passes ? EAGAIN : EOPNOTSUPP);
    }
    may_keep =
        kept_count_ == nullptr || kept_count_->fetch_add(1, std::memory_order_relaxed) < kMaxKept;
  }
  ssize_t ret = 0;
  do {
    ret = pwritev(fd_.get(), parts, part_count, position);
  } while (ret < 0 && errno == EINTR);
  // EINVAL: the device needs a larger alignment.
  const IoResult result = IoResult::FromSyscall(ret, errno == EINVAL ? EOPNOTSUPP : errno);
  if (!may_keep || !result.ok()) Close();
  return result;
}

void DirectDescriptor::Close() {
  if (!fd_) return;
  fd_.Reset();
  if (kept_count_ != nullptr) kept_count_->fetch_sub(1, std::memory_order_relaxed);
}

}  // namespace gyre
