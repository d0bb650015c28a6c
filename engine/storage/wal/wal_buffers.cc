#include "engine/storage/wal/wal_buffers.h"

#include <cstdint>

#include "engine/base/ref_ptr.h"

namespace gyre::wal {

BufferArena::BufferArena(const WalConfig& config, size_t directory_count) {
  if (!config.is_enabled) return;
  const auto share_bytes = static_cast<uint32_t>(WalConfig::kBufferCount * config.buffer_bytes);
  memory_->shares = MakeRef<BlockPool>(directory_count, share_bytes)->TryTake(directory_count);
  if (memory_->shares.empty()) return;
  memory_->range = {memory_->shares.front().data(), directory_count * share_bytes};
}

Buffers BufferArena::ShareOf(size_t directory_index) const {
  if (memory_->shares.empty()) return {};
  return {{memory_, &memory_->range}, memory_->shares[directory_index].data()};
}

}  // namespace gyre::wal
