// A group of buffers that the kernel takes in order, to receive into or to send from.
//
// Threads: the ring's.  Borrows: the ring and the buffers.
#ifndef GYRE_BENCHMARKS_PEERS_BUFFER_RING_H_
#define GYRE_BENCHMARKS_PEERS_BUFFER_RING_H_

#include <liburing.h>
#include <sys/mman.h>

#include <cstddef>
#include <cstdint>

#include "benchmarks/peers/newer_abi.h"

namespace gyre::bench {

class BufferRing {
 public:
  // `count` is a power of two.
  BufferRing(io_uring& ring, uint16_t group, unsigned count, uint16_t flags)
      : ring_(ring),
        group_(group),
        count_(count),
        entries_(static_cast<io_uring_buf_ring*>(MapPages(count * sizeof(io_uring_buf)))) {
    io_uring_buf_reg registration = {reinterpret_cast<uint64_t>(entries_), count, group, flags};
    Register(ring, IORING_REGISTER_PBUF_RING, &registration, "IORING_REGISTER_PBUF_RING");
  }
  BufferRing(const BufferRing&) = delete;
  BufferRing& operator=(const BufferRing&) = delete;
  ~BufferRing() {
    io_uring_unregister_buf_ring(&ring_, group_);
    munmap(entries_, count_ * sizeof(io_uring_buf));
  }

  void Add(void* data, size_t size_bytes, unsigned id) {
    io_uring_buf_ring_add(entries_, data, static_cast<unsigned>(size_bytes),
                          static_cast<uint16_t>(id), io_uring_buf_ring_mask(count_), 0);
    io_uring_buf_ring_advance(entries_, 1);
  }

  void SelectFor(io_uring_sqe& sqe) const {
    sqe.flags |= IOSQE_BUFFER_SELECT;
    sqe.buf_group = group_;
  }

 private:
  io_uring& ring_;
  const uint16_t group_;
  const unsigned count_;
  io_uring_buf_ring* const entries_;
};

}  // namespace gyre::bench

#endif  // GYRE_BENCHMARKS_PEERS_BUFFER_RING_H_
