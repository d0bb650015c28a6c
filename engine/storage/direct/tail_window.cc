#include "engine/storage/direct/tail_window.h"

#include <algorithm>
#include <cstring>

#include "engine/base/status_macros.h"

namespace gyre {
namespace {

// Bounds the time for which a direct write holds its handler, and stays below IOV_MAX.
constexpr size_t kMaxBlocksOfWrite = 64;

int64_t ShareOfSmallRuns(int64_t capacity_bytes, int32_t block_bytes) {
  return capacity_bytes / 16 / block_bytes * block_bytes;
}

absl::Status ReadFile(const File& file, int64_t position, char* to, int64_t size_bytes,
                      Blocking blocking) {
  const auto size = static_cast<size_t>(size_bytes);
  if (blocking == Blocking::kAllowed) return file.ReadExactly(position, to, size);
  if (file.ReadResident(position, to, size).bytes() == size_bytes) return absl::OkStatus();
  return absl::UnavailableError("");  // A message would take an allocation.
}

}  // namespace

TailWindow::TailWindow(int64_t capacity_bytes, int32_t block_bytes)
    : pool_(MakeRef<BlockPool>(
          static_cast<size_t>((capacity_bytes - ShareOfSmallRuns(capacity_bytes, block_bytes)) /
                              block_bytes),
          static_cast<uint32_t>(block_bytes))),
      small_runs_(ShareOfSmallRuns(capacity_bytes, block_bytes), block_bytes / 4) {}

Blocks TailWindow::TryTake(int64_t size_bytes) {
  const int64_t block_bytes = pool_->block_bytes();
  const auto count = static_cast<size_t>((size_bytes - 1) / block_bytes + 1);
  if (count > std::min(pool_->block_count(), kMaxBlocksOfWrite)) return {};
  MutexLock lock(mutex_);
  is_quiet_ = false;
  Blocks blocks = pool_->TryTake(count);
  while (blocks.empty()) {
    if (by_age_.empty()) return blocks;
    kept_.erase(by_age_.front());
    by_age_.pop_front();
    blocks = pool_->TryTake(count);
  }
  blocks.back().Truncate(static_cast<uint32_t>((size_bytes - 1) % block_bytes + 1));
  return blocks;
}

void TailWindow::Keep(uint64_t file_id, int64_t position, Blocks blocks) {
  MutexLock lock(mutex_);
  for (Buffer& block : blocks) {
    position += block.size_bytes();
    kept_.emplace(by_age_.emplace_back(file_id, position), std::move(block));
  }
}

void TailWindow::MaybeRelease() {
  small_runs_.MaybeRelease();
  MutexLock lock(mutex_);
  if (!std::exchange(is_quiet_, true)) return;
  kept_.clear();
  by_age_.clear();
  pool_->Trim();
}

TailWindow::Stretch TailWindow::Find(uint64_t file_id, int64_t position, int64_t end) const {
  MutexLock lock(mutex_);
  const auto next = kept_.upper_bound({file_id, position});
  if (next == kept_.end() || next->first.first != file_id) return {end - position, {}};
  const Buffer& block = next->second;
  const int64_t block_end = next->first.second;
  const int64_t block_start = block_end - block.size_bytes();
  if (position < block_start) return {std::min(end, block_start) - position, {}};
  const int64_t size_bytes = std::min(end, block_end) - position;
  return {size_bytes, block.Slice(static_cast<uint32_t>(position - block_start),
                                  static_cast<uint32_t>(size_bytes))};
}

bool RecentBytes::Contains(int64_t position) const {
  return window_ != nullptr && !window_->Find(file_id_, position, position + 1).kept.empty();
}

absl::Status RecentBytes::Read(const File& file, int64_t position, char* to, int64_t size_bytes,
                               Blocking blocking) const {
  if (window_ == nullptr) return ReadFile(file, position, to, size_bytes, blocking);
  for (const int64_t end = position + size_bytes; position < end;) {
    const TailWindow::Stretch stretch = window_->Find(file_id_, position, end);
    if (stretch.kept.empty()) {
      GYRE_RETURN_IF_ERROR(ReadFile(file, position, to, stretch.size_bytes, blocking));
    } else {
      std::memcpy(to, stretch.kept.data(), stretch.kept.size_bytes());
    }
    position += stretch.size_bytes;
    to += stretch.size_bytes;
  }
  return absl::OkStatus();
}

Buffer RecentBytes::FindSmallRuns(const FileSlice& slice) const {
  if (window_ == nullptr) return {};
  Buffer runs = window_->small_runs_.Find(file_id_, slice.position, slice.size_bytes);
  window_->served_bytes_.fetch_add(runs.size_bytes(), std::memory_order_relaxed);
  return runs;
}

void RecentBytes::Split(FileSlice slice, absl::FunctionRef<void(Buffer)> on_block,
                        absl::FunctionRef<void(FileSlice)> on_slice) const {
  if (window_ == nullptr) return on_slice(std::move(slice));
  const int64_t end = slice.position + slice.size_bytes;
  for (int64_t position = slice.position; position < end;) {
    auto [size_bytes, kept] = window_->Find(file_id_, position, end);
    if (kept.empty()) {
      on_slice({slice.file, position, size_bytes});
    } else {
      window_->served_bytes_.fetch_add(size_bytes, std::memory_order_relaxed);
      on_block(std::move(kept));
    }
    position += size_bytes;
  }
}

}  // namespace gyre
