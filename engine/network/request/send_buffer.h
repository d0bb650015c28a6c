// Collects the small answers that a handler gives to consecutive requests of one connection before
// it returns. The answers leave as one buffer, and their requests need no way back.
//
// Threads: owner (a processor). TryAnswer may be called on any thread, and refuses on the others.
// Owns: the answers until Take.  Borrows: the slab, and the processor's count of pushes.
// Invariant: no push was posted between the first and the last answer.
#ifndef GYRE_ENGINE_NETWORK_REQUEST_SEND_BUFFER_H_
#define GYRE_ENGINE_NETWORK_REQUEST_SEND_BUFFER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "engine/memory/buffer.h"

namespace gyre {

class Request;
class SlabPool;

class SendBuffer {
 public:
  static constexpr uint32_t kMaxAnswerBytes = 16 * 1024;
  static constexpr uint32_t kMaxBytes = 64 * 1024;
  // A pipelined run ends once its answers have so many bytes, so its last small answer still fits.
  static constexpr uint32_t kRunBytes = kMaxBytes - kMaxAnswerBytes;

  SendBuffer(SlabPool& slab, const std::atomic<uint64_t>& pushes_posted)
      : slab_(slab), pushes_posted_(pushes_posted) {}
  SendBuffer(const SendBuffer&) = delete;
  SendBuffer& operator=(const SendBuffer&) = delete;

  // Lets the calling thread answer `request` here, until Close.
  void Open(const Request* request) {
    request_ = request;
    open_ = this;
  }
  // True: the request was answered here.
  bool Close() {
    open_ = nullptr;
    return std::exchange(request_, nullptr) == nullptr;
  }

  static bool IsOpenFor(const Request* request) {
    return open_ != nullptr && open_->request_ == request;
  }
  // On success the request counts as answered, and the caller writes `size_bytes` at `*to`.
  static bool TryAnswer(const Request* request, size_t size_bytes, char** to) {
    return IsOpenFor(request) && open_->TryAppend(size_bytes, to);
  }

  int32_t answer_count() const { return answer_count_; }
  uint32_t size_bytes() const { return size_bytes_; }
  // The place of the answers among the pushes.
  uint64_t pushes_before() const { return pushes_before_; }
  // Returns the answers' bytes, and leaves no answer.
  Buffer Take();

 private:
  bool TryAppend(size_t size_bytes, char** to) {
    const uint64_t pushes = pushes_posted_.load(std::memory_order_relaxed);
    if (size_bytes > kMaxAnswerBytes || (answer_count_ > 0 && pushes != pushes_before_)) {
      return false;
    }
    const uint32_t end_bytes = size_bytes_ + static_cast<uint32_t>(size_bytes);
    if (end_bytes > block_.size_bytes() && !TryGrow(end_bytes)) return false;
    *to = block_.data() + std::exchange(size_bytes_, end_bytes);
    pushes_before_ = pushes;
    ++answer_count_;
    request_ = nullptr;
    return true;
  }
  bool TryGrow(uint32_t needed_bytes);

  static inline thread_local constinit SendBuffer* open_ = nullptr;

  SlabPool& slab_;
  const std::atomic<uint64_t>& pushes_posted_;
  const Request* request_ = nullptr;
  Buffer block_;  // its size is its capacity
  uint32_t size_bytes_ = 0;
  int32_t answer_count_ = 0;
  uint64_t pushes_before_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_REQUEST_SEND_BUFFER_H_
