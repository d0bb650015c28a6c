// Bounds the memory and the work that requests cause in the codecs (decision 0041). The thread that
// serves a request opens a CodecScope, and all decompression and rewriting on that thread obeys the
// scope. A thread without a scope has no bounds but those that its calls name.
#ifndef GYRE_ENGINE_RECORD_CODEC_MEMORY_H_
#define GYRE_ENGINE_RECORD_CODEC_MEMORY_H_

#include <atomic>
#include <cstdint>

#include "absl/base/thread_annotations.h"
#include "engine/concurrent/mutex.h"
#include "engine/record/compression_choice.h"

namespace gyre {

// Counts the memory of large windows and of batches that are being rewritten. Threads wait for room
// in order. A holder only computes and waits for nothing, so every wait ends.
//
// Threads: any.
class CodecMemory {
 public:
  explicit CodecMemory(int64_t capacity_bytes) : capacity_bytes_(capacity_bytes) {}

  int64_t capacity_bytes() const { return capacity_bytes_; }
  // The more threads open scopes, the less each of them uses without a lease.
  void SetThreadCount(int32_t count) { thread_count_.store(count, std::memory_order_relaxed); }
  // See CodecScope::UnleasedBytes.
  int64_t UnleasedBytes() const;
  // Precondition: bytes <= capacity_bytes(), and the thread holds none.
  void Acquire(int64_t bytes) ABSL_LOCKS_EXCLUDED(mutex_);
  void Release(int64_t bytes) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  const int64_t capacity_bytes_;
  std::atomic<int32_t> thread_count_{1};  // publishes nothing
  Mutex mutex_;
  CondVar changed_;
  int64_t used_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t next_ticket_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t served_ticket_ ABSL_GUARDED_BY(mutex_) = 0;
};

// Threads: the thread that made the scope. The static functions speak of the caller's scope.
// Borrows: the memory.
class CodecScope {
 public:
  static constexpr int64_t kUnbounded = INT64_MAX;

  // The bytes that the batches of a Produce may expand to together. The fixed part admits one
  // record of the largest request size that Kafka allows by default, however well it compresses.
  static constexpr int64_t ExpansionOf(int64_t request_bytes) {
    return (int64_t{128} << 20) + 256 * request_bytes;
  }

  // A null `memory` bounds only the expansion.
  CodecScope(CodecMemory* memory, int64_t expansion_bytes);
  ~CodecScope();
  CodecScope(const CodecScope&) = delete;
  CodecScope& operator=(const CodecScope&) = delete;

  // The most that one lease can get.
  static int64_t MaxLeasedBytes();
  // A thread uses this much without a lease, and may keep as much while it is idle. The thread's
  // Compressor keeps up to half of this amount on top.
  static int64_t UnleasedBytes();
  // Counts decompressed bytes. False once the request has passed its bound.
  static bool TryExpand(int64_t bytes);
  // Counts the bytes by which a rewritten batch has grown. False: there is no room.
  static bool TryKeep(int64_t bytes);
  // Counts faulty records that the answer is to name. False: the answer names enough already.
  static bool TryNameFaults(int64_t count);

 private:
  friend class CodecLease;

  CodecScope* const outer_;
  CodecMemory* const memory_;
  int64_t expansion_left_bytes_;
  int64_t kept_bytes_ = 0;
  int64_t named_fault_count_ = 0;
  bool has_lease_ = false;
};

// A part of the scope's memory. The first lease of a thread must cover the leases made during its
// life, which take nothing.
//
// Threads: the scope's. The lease is released before the scope ends.
class CodecLease {
 public:
  CodecLease() = default;
  ~CodecLease() { Release(); }
  CodecLease(const CodecLease&) = delete;
  CodecLease& operator=(const CodecLease&) = delete;

  // Makes the lease at least `bytes` large, and may wait with nothing in hand. False, without a
  // wait, above MaxLeasedBytes().
  bool TryCover(int64_t bytes);
  void Release();

 private:
  CodecScope* scope_ = nullptr;
  int64_t bytes_ = 0;
};

// The largest window in which zstd compresses at `level` on this thread, as a power of two; 0 when
// the level's own window is small enough for `size_bytes`.
int ZstdWindowLog(int level, int64_t size_bytes);
// libdeflate has no call that tells the size of its context, which is 653 KiB in version 1.14.
inline constexpr int64_t kGzipCompressorBytes = 768 << 10;
// The most memory of the context that compresses `size_bytes` on this thread.
int64_t CompressorBytes(Codec codec, const CompressionLevels& levels, int64_t size_bytes);

}  // namespace gyre

#endif  // GYRE_ENGINE_RECORD_CODEC_MEMORY_H_
