// The parts of io_uring's interface that liburing 2.3 lacks and that only the peers use, with the
// kernel's names for them.
#ifndef GYRE_BENCHMARKS_PEERS_NEWER_ABI_H_
#define GYRE_BENCHMARKS_PEERS_NEWER_ABI_H_

#include <liburing.h>
#include <sys/mman.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>

#include "benchmarks/sockets.h"

namespace gyre::bench {

inline constexpr unsigned kFeatureBundles = 1u << 14;      // IORING_FEAT_RECVSEND_BUNDLE, 6.10
inline constexpr uint16_t kBundle = 1u << 4;               // IORING_RECVSEND_BUNDLE
inline constexpr uint16_t kIncrementalBuffers = 2;         // IOU_PBUF_RING_INC, 6.12
inline constexpr unsigned kRegisterReceiveQueue = 32;      // IORING_REGISTER_ZCRX_IFQ, 6.15
inline constexpr unsigned kRegisterRegion = 34;            // IORING_REGISTER_MEM_REGION, 6.13
inline constexpr unsigned kEnterRegisteredWait = 1u << 6;  // IORING_ENTER_EXT_ARG_REG

struct Region {  // io_uring_region_desc
  void* address = nullptr;
  uint64_t size_bytes = 0;
  uint32_t is_user_memory = 1;
  uint32_t unused[11] = {};
};

struct WaitRegion {  // io_uring_mem_region_reg
  Region* region = nullptr;
  uint64_t holds_waits = 1;
  uint64_t unused[2] = {};
};

struct RegisteredWait {  // io_uring_reg_wait
  __kernel_timespec timeout = {};
  uint32_t min_wait_us = 0;
  uint32_t has_timeout = 1;
  uint64_t unused[5] = {};
};

struct ReceiveArea {  // io_uring_zcrx_area_reg
  void* address = nullptr;
  uint64_t size_bytes = 0;
  uint64_t unused[4] = {};
};

struct ReceiveQueue {  // io_uring_zcrx_ifq_reg
  uint32_t interface_index = 0;
  uint32_t queue_index = 0;
  uint32_t refill_entries = 0;
  uint32_t flags = 0;
  ReceiveArea* area = nullptr;
  Region* refill_ring = nullptr;
  uint64_t unused[8] = {};
};

static_assert(sizeof(Region) == 64 && sizeof(WaitRegion) == 32 && sizeof(RegisteredWait) == 64);
static_assert(sizeof(ReceiveArea) == 48 && sizeof(ReceiveQueue) == 96);

// Ends the program if liburing returned an error.
inline void CheckRing(int result, const char* what) {
  errno = -result;
  Checked(result, what);
}

inline void Register(const io_uring& ring, unsigned opcode, void* argument, const char* what) {
  const unsigned count = argument == nullptr ? 0 : 1;
  CheckRing(io_uring_register(static_cast<unsigned>(ring.ring_fd), opcode, argument, count), what);
}

inline void* MapPages(size_t size_bytes) {
  void* pages =
      mmap(nullptr, size_bytes, PROT_READ | PROT_WRITE, MAP_ANONYMOUS | MAP_PRIVATE, -1, 0);
  if (pages == MAP_FAILED) Die("mmap");
  return pages;
}

}  // namespace gyre::bench

#endif  // GYRE_BENCHMARKS_PEERS_NEWER_ABI_H_
