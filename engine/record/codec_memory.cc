#include "engine/record/codec_memory.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "engine/concurrent/blocking.h"

namespace gyre {
namespace {

constexpr int64_t kMiB = 1 << 20;
constexpr int64_t kMinUnleasedBytes = 128 << 10;  // the window of an ordinary batch
constexpr int64_t kMaxUnleasedBytes = 4 * kMiB;
// Up to this level the tables of zstd have a small fixed size.
constexpr int kLastLightZstdLevel = 3;
constexpr int64_t kLightZstdBytes = 3 * kMiB / 2;
// The most that the tables of zstd take for each byte of the window.
constexpr int64_t kZstdBytesPerWindowByte = 16;
constexpr int64_t kFixedCompressorBytes = kMiB / 2;

thread_local CodecScope* current_scope = nullptr;

// The tables may take a third of a lease.
int64_t MaxZstdWindowBytes() {
  const int64_t bytes = CodecScope::MaxLeasedBytes() / 3 / kZstdBytesPerWindowByte;
  return std::bit_floor(static_cast<uint32_t>(std::clamp(bytes, kMiB / 16, 8 * kMiB)));
}

}  // namespace

int64_t CodecMemory::UnleasedBytes() const {
  const int64_t max_bytes = std::clamp(capacity_bytes_ / 32, kMiB, kMaxUnleasedBytes);
  return std::clamp(capacity_bytes_ / 3 / thread_count_.load(std::memory_order_relaxed),
                    kMinUnleasedBytes, max_bytes);
}

void CodecMemory::Acquire(int64_t bytes) {
  MutexLock lock(mutex_);
  const uint64_t ticket = next_ticket_++;
  while (ticket != served_ticket_ || bytes > capacity_bytes_ - used_bytes_) changed_.Wait(mutex_);
  ++served_ticket_;
  used_bytes_ += bytes;
  changed_.NotifyAll();
}

void CodecMemory::Release(int64_t bytes) {
  MutexLock lock(mutex_);
  used_bytes_ -= bytes;
  changed_.NotifyAll();
}

CodecScope::CodecScope(CodecMemory* memory, int64_t expansion_bytes)
    : outer_(std::exchange(current_scope, this)),
      memory_(memory),
      expansion_left_bytes_(expansion_bytes) {}

CodecScope::~CodecScope() { current_scope = outer_; }

int64_t CodecScope::MaxLeasedBytes() {
  if (current_scope == nullptr || current_scope->memory_ == nullptr) return kUnbounded;
  return current_scope->memory_->capacity_bytes();
}

int64_t CodecScope::UnleasedBytes() {
  if (current_scope == nullptr || current_scope->memory_ == nullptr) return kMaxUnleasedBytes;
  return current_scope->memory_->UnleasedBytes();
}

bool CodecScope::TryExpand(int64_t bytes) {
  return current_scope == nullptr || (current_scope->expansion_left_bytes_ -= bytes) >= 0;
}

bool CodecScope::TryKeep(int64_t bytes) {
  if (current_scope == nullptr) return true;
  if (bytes > MaxLeasedBytes() / 4 - current_scope->kept_bytes_) return false;
  current_scope->kept_bytes_ += bytes;
  return true;
}

bool CodecScope::TryNameFaults(int64_t count) {
  constexpr int64_t kMaxCount = 500;
  return current_scope == nullptr || (current_scope->named_fault_count_ += count) <= kMaxCount;
}

bool CodecLease::TryCover(int64_t bytes) {
  if (bytes <= bytes_ || bytes <= CodecScope::UnleasedBytes()) return true;
  if (bytes > CodecScope::MaxLeasedBytes()) return false;
  Release();
  CodecScope* const scope = current_scope;
  // A thread that must not block gets only small batches.
  if (scope == nullptr || scope->memory_ == nullptr || scope->has_lease_ || !MayBlock())
    return true;
  scope->memory_->Acquire(bytes);
  scope->has_lease_ = true;
  scope_ = scope;
  bytes_ = bytes;
  return true;
}

void CodecLease::Release() {
  if (scope_ == nullptr) return;
  scope_->has_lease_ = false;
  std::exchange(scope_, nullptr)->memory_->Release(std::exchange(bytes_, 0));
}

int ZstdWindowLog(int level, int64_t size_bytes) {
  const int64_t window_bytes = MaxZstdWindowBytes();
  if (level <= kLastLightZstdLevel || size_bytes <= window_bytes) return 0;
  return std::countr_zero(static_cast<uint64_t>(window_bytes));
}

int64_t CompressorBytes(Codec codec, const CompressionLevels& levels, int64_t size_bytes) {
  if (codec == Codec::kGzip) return kGzipCompressorBytes;
  if (codec != Codec::kZstd) return kFixedCompressorBytes;
  const auto window_bytes = static_cast<uint32_t>(std::min(size_bytes, MaxZstdWindowBytes()));
  const int64_t bytes =
      kFixedCompressorBytes + kZstdBytesPerWindowByte * std::bit_ceil(window_bytes);
  return levels.zstd <= kLastLightZstdLevel ? std::min(bytes, kLightZstdBytes) : bytes;
}

}  // namespace gyre
