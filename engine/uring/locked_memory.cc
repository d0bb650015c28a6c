#include "engine/uring/locked_memory.h"

#include <liburing.h>
#include <sys/mman.h>

#include <cerrno>
#include <cstddef>
#include <vector>

#include "engine/base/unique_fd.h"
#include "engine/uring/ring_options.h"

namespace gyre::uring {
namespace {

// 1024 entries, which is more than a processor has by default.
constexpr int64_t kProvidedRingBytes = 1024 * sizeof(io_uring_buf);
// The kernel frees the probe's small rings some milliseconds after they were closed.
constexpr int64_t kClosedProbeRingsBytes = int64_t{128} * 1024;

// The ring's descriptor, or a negative errno. The queues count although nobody maps them.
int SetUpUnmappedRing(const RingOptions& options) {
  io_uring_params params = {};
  params.flags = IORING_SETUP_CQSIZE;
  params.cq_entries = options.completion_entries;
  return io_uring_setup(options.submission_entries, &params);
}

// Registered buffers count against the same limit. Unlike a closed ring, an unregistered buffer
// frees its share at once, so this trial takes no room from the rings that follow it.
bool CanLockBuffer(size_t size_bytes) {
  const int result = SetUpUnmappedRing({.submission_entries = 1, .completion_entries = 2});
  if (result < 0) return false;
  const UniqueFd ring(result);
  void* const memory =
      mmap(nullptr, size_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) return false;
  // A huge page would count whole.
  madvise(memory, size_bytes, MADV_NOHUGEPAGE);
  const iovec buffer = {memory, size_bytes};
  const auto ring_fd = static_cast<unsigned>(ring.get());
  const bool locked = io_uring_register(ring_fd, IORING_REGISTER_BUFFERS, &buffer, 1) == 0;
  if (locked) io_uring_register(ring_fd, IORING_UNREGISTER_BUFFERS, nullptr, 0);
  munmap(memory, size_bytes);
  return locked;
}

bool LimitRefusesRings(int64_t size_bytes) {
  std::vector<UniqueFd> rings;
  // The queues' entries alone, so that the rings take no less than `size_bytes`.
  constexpr RingOptions kOptions;
  constexpr int64_t kEntriesBytes = kOptions.submission_entries * sizeof(io_uring_sqe) +
                                    kOptions.completion_entries * sizeof(io_uring_cqe);
  for (int64_t taken_bytes = 0; taken_bytes < size_bytes; taken_bytes += kEntriesBytes) {
    const int result = SetUpUnmappedRing(kOptions);
    if (result < 0) return result == -ENOMEM;
    rings.emplace_back(result);
  }
  return false;
}

}  // namespace

int64_t LockedBytesForRings(int64_t ring_count) {
  return ring_count * (LockedRingBytes(RingOptions()) + kProvidedRingBytes) +
         kClosedProbeRingsBytes;
}

bool HasLockedMemoryForRings(int64_t ring_count) {
  const int64_t size_bytes = LockedBytesForRings(ring_count);
  // A kernel that refuses the buffer may be one that does not count rings.
  return CanLockBuffer(static_cast<size_t>(size_bytes)) || !LimitRefusesRings(size_bytes);
}

}  // namespace gyre::uring
