// What one response puts on the wire: an ordered list of buffers and file
// ranges, sent gathered and in order. The bytes are complete: any length
// prefix is the first buffer's business.
//
// Threads: handoff (built by a handler, sent by the connection's processor).
// Owns: references to its buffers and files until they are sent.
#ifndef GYRE_ENGINE_NETWORK_REQUEST_NETWORK_SEND_H_
#define GYRE_ENGINE_NETWORK_REQUEST_NETWORK_SEND_H_

#include <algorithm>
#include <cstdint>
#include <utility>
#include <variant>

#include "absl/container/inlined_vector.h"
#include "engine/fs/file_slice.h"
#include "engine/memory/buffer.h"
#include "glog/logging.h"

namespace gyre {

class NetworkSend {
 public:
  using Part = std::variant<Buffer, FileSlice>;

  static int64_t SizeOf(const Part& part) {
    if (const Buffer* buffer = std::get_if<Buffer>(&part)) return buffer->size_bytes();
    return std::get<FileSlice>(part).size_bytes;
  }

  NetworkSend() = default;
  explicit NetworkSend(Buffer buffer) { Append(std::move(buffer)); }
  NetworkSend(NetworkSend&&) = default;
  NetworkSend& operator=(NetworkSend&&) = default;

  // Empty parts are dropped.
  void Append(Buffer buffer) {
    if (buffer.empty()) return;
    if (first_block_bytes_ == 0) first_block_ = buffer.block();
    if (buffer.block() == first_block_) first_block_bytes_ += buffer.size_bytes();
    size_bytes_ += buffer.size_bytes();
    parts_.emplace_back(std::move(buffer));
  }
  // A buffer of the application's cache (SocketServerOptions::cache_bytes), which many answers
  // share and memory_bytes leaves out. All such buffers of an answer have the same BufferOwner.
  // Every other part with that owner counts as cached too.
  void AppendCached(Buffer buffer) {
    if (!buffer.empty()) cache_ = buffer.block()->owner;
    Append(std::move(buffer));
  }
  // One that is not valid() is a bug, which ends a debug build; else whoever gets the answer
  // is closed instead.
  void Append(FileSlice slice) {
    if (slice.size_bytes == 0) return;
    DCHECK(slice.valid()) << "a file slice without a file, or that is no range";
    if (!slice.valid()) [[unlikely]] {
      valid_ = false;
      return;
    }
    size_bytes_ += slice.size_bytes;
    parts_.emplace_back(std::move(slice));
  }

  int64_t size_bytes() const { return size_bytes_; }
  // False: something that cannot be sent was appended, and is missing.
  bool valid() const { return valid_; }
  // The response's bytes in memory, without its references to files. The first buffer may be cut
  // into slices around other parts. Any slice keeps that buffer alive, so all slices count until
  // the last has left.
  int64_t memory_bytes() const {
    int64_t first_bytes = 0;
    int64_t other_bytes = 0;
    for (const Part& part : parts_) {
      const Buffer* buffer = std::get_if<Buffer>(&part);
      if (buffer == nullptr || buffer->empty() || IsCached(*buffer)) continue;
      (buffer->block() == first_block_ ? first_bytes : other_bytes) += buffer->size_bytes();
    }
    // The slices may also have grown through parts().
    return other_bytes + (first_bytes == 0 ? 0 : std::max(first_bytes, first_block_bytes_));
  }
  // Whether `buffer`, one of the parts, belongs to the cache of AppendCached.
  bool IsCached(const Buffer& buffer) const {
    return cache_ != nullptr && !buffer.empty() && buffer.block()->owner == cache_;
  }
  bool empty() const { return parts_.empty(); }
  absl::InlinedVector<Part, 2>& parts() { return parts_; }
  const absl::InlinedVector<Part, 2>& parts() const { return parts_; }

 private:
  absl::InlinedVector<Part, 2> parts_;
  int64_t size_bytes_ = 0;
  const BufferOwner* cache_ = nullptr;
  const BufferBlock* first_block_ = nullptr;  // only compared, since it may have been freed
  int64_t first_block_bytes_ = 0;             // of all appended slices of that block
  bool valid_ = true;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_REQUEST_NETWORK_SEND_H_
