#include "tools/gyred/directory_lock.h"

#include <fcntl.h>

#include "engine/base/unique_fd.h"
#include "engine/storage/directory/data_directory.h"

namespace gyre {

bool IsDirectoryLocked(const std::string& directory) {
  const UniqueFd fd(open(DataDirectory::LockPathOf(directory).c_str(), O_RDONLY | O_CLOEXEC));
  struct flock lock = {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  return fd.valid() && fcntl(fd.get(), F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

}  // namespace gyre
