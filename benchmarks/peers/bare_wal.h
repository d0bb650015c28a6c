// The write-ahead log of the bare loops: a circular file of durable writes, which nobody reads.
//
// Threads: one at a time.
#ifndef GYRE_BENCHMARKS_PEERS_BARE_WAL_H_
#define GYRE_BENCHMARKS_PEERS_BARE_WAL_H_

#include <fcntl.h>
#include <liburing.h>

#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <string>
#include <utility>

#include "benchmarks/peers/files.h"
#include "benchmarks/sockets.h"

namespace gyre::bench {

// Lives as long as the process.
class BareWal {
 public:
  explicit BareWal(const std::string& directory)
      : file_(OpenUnnamed(directory, O_DIRECT | O_DSYNC)) {
    // A write over written blocks changes no metadata.
    char* const zeros = static_cast<char*>(memset(HugePage(), 0, kHugePageBytes));
    for (size_t position = 0; position < kFileBytes; position += kHugePageBytes) {
      WriteAt(file_, zeros, kHugePageBytes, position);
    }
    std::free(zeros);
  }

  // Returns once the blocks that hold these bytes are durable.
  void Write(const char* blocks, size_t size) {
    size = RoundUpToBlock(size);
    if (end_ + size > kFileBytes) end_ = 0;
    const size_t position = std::exchange(end_, end_ + size);
    if (has_ring_) return WriteOnRing(blocks, size, position);
    WriteAt(file_, blocks, size, position);
  }

 private:
  static constexpr size_t kFileBytes = 8 * kHugePageBytes;

  // The kernel's threads finish a write on a ring, as they do for gyred. In a pwrite the loop's
  // thread stores the inode and flushes the disk itself.
  void WriteOnRing(const char* blocks, size_t size, size_t position) {
    io_uring_prep_write(io_uring_get_sqe(&ring_), file_, blocks, static_cast<unsigned>(size),
                        position);
    io_uring_cqe* written = nullptr;
    while (io_uring_peek_cqe(&ring_, &written) != 0) {
      errno = -io_uring_submit_and_wait(&ring_, 1);
      if (errno > 0 && errno != EINTR) Die("io_uring_enter");
    }
    errno = -written->res;
    if (std::cmp_not_equal(written->res, size)) Die("a durable write");
    io_uring_cqe_seen(&ring_, written);
  }

  const int file_;
  size_t end_ = 0;
  io_uring ring_ = {};
  const bool has_ring_ = io_uring_queue_init(1, &ring_, IORING_SETUP_COOP_TASKRUN) == 0;
};

}  // namespace gyre::bench

#endif  // GYRE_BENCHMARKS_PEERS_BARE_WAL_H_
