#include "engine/storage/wal/writeback.h"

#include <memory>
#include <utility>

namespace gyre::wal {

void Writeback::Start(std::vector<DueWriteback> logs) {
  if (logs.empty()) return is_claimed_.store(false, std::memory_order_release);
  logs_ = std::move(logs);
  PostOn(lane_);
}

void Writeback::Run() {
  for (const DueWriteback& due : std::exchange(logs_, {})) {
    if (const std::shared_ptr<Client> log = due.log.lock()) log->StartWriteback(due.sync_offset);
  }
  is_claimed_.store(false, std::memory_order_release);
}

}  // namespace gyre::wal
