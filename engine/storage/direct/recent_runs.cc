#include "engine/storage/direct/recent_runs.h"

#include <algorithm>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "engine/base/copy_bytes.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// The slots take this part of the capacity, which gives a slot to every 224 bytes of copies.
constexpr int32_t kCapacityPerSlotByte = 8;

}  // namespace

RecentRuns::RecentRuns(int64_t capacity_bytes, int32_t block_bytes)
    : block_count_(static_cast<size_t>(capacity_bytes / block_bytes)),
      block_bytes_(static_cast<uint32_t>(block_bytes - block_bytes / kCapacityPerSlotByte)) {}

// Fibonacci hashing. Unlike absl::Hash it has no seed of the process, so a simulation repeats.
size_t RecentRuns::SlotOf(uint64_t file_id, int64_t position) const {
  constexpr uint64_t kGoldenRatio = 0x9e3779b97f4a7c15;
  return ((file_id * kGoldenRatio + static_cast<uint64_t>(position)) * kGoldenRatio >> 32) %
         slots_.size();
}

void RecentRuns::Add(uint64_t file_id, int64_t position, absl::Span<const iovec> parts,
                     int64_t size_bytes) {
  DCHECK(Takes(size_bytes, /*is_in_small_request=*/true));
  const auto run_bytes = static_cast<uint32_t>(size_bytes);
  MutexLock lock(mutex_);
  is_quiet_ = false;
  if (slots_.empty() || used_bytes_ + run_bytes > block_bytes_) BeginBlock();
  slots_[SlotOf(file_id, position)] = {file_id, position, newest_block_, used_bytes_, run_bytes};
  char* to = blocks_[newest_block_ % block_count_].data() + used_bytes_;
  for (const iovec& part : parts) {
    to = std::copy_n(static_cast<const char*>(part.iov_base), part.iov_len, to);
  }
  used_bytes_ += run_bytes;
  PrefetchNextTarget(to, size_bytes, block_bytes_ - used_bytes_);
}

void RecentRuns::BeginBlock() {
  slots_.resize(block_count_ * block_bytes_ / (kCapacityPerSlotByte - 1) / sizeof(Slot));
  blocks_.resize(block_count_);
  Buffer& block = blocks_[++newest_block_ % block_count_];
  // A reader may still hold the oldest block.
  if (block.empty() || block.block()->references.load(std::memory_order_acquire) > 1) {
    block = Buffer::Allocate(block_bytes_);
  }
  used_bytes_ = 0;
}

Buffer RecentRuns::FindRun(uint64_t file_id, int64_t position) const {
  MutexLock lock(mutex_);
  if (slots_.empty()) return {};
  const Slot& slot = slots_[SlotOf(file_id, position)];
  if (slot.size_bytes == 0 || slot.file_id != file_id || slot.position != position ||
      newest_block_ - slot.block_number >= block_count_) {
    return {};
  }
  return blocks_[slot.block_number % block_count_].Slice(slot.start_in_block, slot.size_bytes);
}

Buffer RecentRuns::Find(uint64_t file_id, int64_t position, int64_t size_bytes) const {
  absl::InlinedVector<Buffer, 4> runs;
  for (int64_t found_bytes = 0; found_bytes < size_bytes;) {
    Buffer& run = runs.emplace_back(FindRun(file_id, position + found_bytes));
    if (run.empty()) return {};
    run.Truncate(
        static_cast<uint32_t>(std::min<int64_t>(run.size_bytes(), size_bytes - found_bytes)));
    found_bytes += run.size_bytes();
  }
  if (runs.size() == 1) return std::move(runs[0]);
  Buffer joined = Buffer::Allocate(static_cast<uint32_t>(size_bytes));
  char* to = joined.data();
  for (const Buffer& run : runs) to = std::copy_n(run.data(), run.size_bytes(), to);
  return joined;
}

void RecentRuns::MaybeRelease() {
  MutexLock lock(mutex_);
  if (!std::exchange(is_quiet_, true)) return;
  slots_ = std::vector<Slot>();
  blocks_.clear();
}

int64_t RecentRuns::resident_bytes() const {
  MutexLock lock(mutex_);
  auto bytes = static_cast<int64_t>(slots_.size() * sizeof(Slot));
  for (const Buffer& block : blocks_) bytes += block.size_bytes();
  return bytes;
}

}  // namespace gyre
