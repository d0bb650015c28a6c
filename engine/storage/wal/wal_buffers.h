// The memory from which the write-ahead logs of all data directories are written: one range, which
// log-io's ring registers with the kernel. No page is resident before the first frame.
//
// Threads: any.
#ifndef GYRE_ENGINE_STORAGE_WAL_WAL_BUFFERS_H_
#define GYRE_ENGINE_STORAGE_WAL_WAL_BUFFERS_H_

#include <sys/uio.h>

#include <cstddef>
#include <memory>

#include "engine/storage/direct/block_pool.h"
#include "engine/storage/wal/wal_config.h"

namespace gyre::wal {

// The share of one directory.
struct Buffers {
  std::shared_ptr<const iovec> arena;  // see FileOperation::arena
  char* first = nullptr;               // null: no memory; else WalConfig::kBufferCount buffers
};

class BufferArena {
 public:
  BufferArena(const WalConfig& config, size_t directory_count);

  Buffers ShareOf(size_t directory_index) const;

 private:
  struct Memory {
    Blocks shares;  // back to back
    iovec range = {};
  };

  std::shared_ptr<Memory> memory_ = std::make_shared<Memory>();
};

}  // namespace gyre::wal

#endif  // GYRE_ENGINE_STORAGE_WAL_WAL_BUFFERS_H_
