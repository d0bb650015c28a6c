// The second descriptor of a file, for direct writes. O_DIRECT belongs to an open file, and the
// readers of the first descriptor need the page cache. Only a few files keep their second
// descriptor; the others open one for each write, so that many logs do not double the descriptors.
//
// Threads: one at a time.
// Owns: the descriptor.  Borrows: the file system's count of kept descriptors.
#ifndef GYRE_ENGINE_FS_DIRECT_DESCRIPTOR_H_
#define GYRE_ENGINE_FS_DIRECT_DESCRIPTOR_H_

#include <sys/uio.h>

#include <atomic>
#include <cstdint>

#include "engine/base/io_result.h"
#include "engine/base/unique_fd.h"

namespace gyre {

class DirectDescriptor {
 public:
  static constexpr int kMaxKept = 16;

  // Without a count the descriptor is always kept.
  explicit DirectDescriptor(std::atomic<int>* kept_count) : kept_count_(kept_count) {}
  DirectDescriptor(const DirectDescriptor&) = delete;
  DirectDescriptor& operator=(const DirectDescriptor&) = delete;
  ~DirectDescriptor() { Close(); }

  // File::WriteDirect for the file that is open as `first_fd`.
  IoResult Write(int first_fd, int64_t position, const iovec* parts, int part_count);
  void Close();

 private:
  std::atomic<int>* const kept_count_;  // relaxed: no data hangs on the count
  UniqueFd fd_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_FS_DIRECT_DESCRIPTOR_H_
