// The provided buffers of a ring on epoll. The buffer that came back last is used first, because it
// is likely to be in the processor's cache.
//
// Threads: owner (the ring's).
// Borrows: the buffers' memory.
#ifndef GYRE_ENGINE_URING_PROVIDED_BUFFERS_H_
#define GYRE_ENGINE_URING_PROVIDED_BUFFERS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "glog/logging.h"

namespace gyre::uring {

// The preconditions of Ring::ProvideBuffers, on either back end.
absl::Status CheckProvidedBuffers(bool has_buffers, uint32_t count);

class ProvidedBuffers {
 public:
  absl::Status Provide(char* base, uint32_t size_bytes, uint32_t count);

  uint32_t size_bytes() const { return size_bytes_; }
  bool empty() const { return free_ids_.empty(); }

  // The memory of the buffer that Take gives next. Neither may be called while empty().
  char* next() const { return base_ + size_t{free_ids_.back()} * size_bytes_; }
  uint32_t Take() {
    const uint32_t id = free_ids_.back();
    free_ids_.pop_back();
    return id;
  }
  void Return(uint32_t id) {
    DCHECK_LT(id, count_);
    DCHECK_LT(free_ids_.size(), count_);
    free_ids_.push_back(id);
  }

 private:
  char* base_ = nullptr;
  uint32_t size_bytes_ = 0;
  uint32_t count_ = 0;
  std::vector<uint32_t> free_ids_;
};

}  // namespace gyre::uring

#endif  // GYRE_ENGINE_URING_PROVIDED_BUFFERS_H_
