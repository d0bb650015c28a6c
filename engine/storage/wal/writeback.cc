#include "engine/storage/wal/writeback.h"

#include <utility>

namespace gyre::wal {

void Writeback::Start(std::vector<std::weak_ptr<Client>> logs) {
  if (logs.empty()) return is_claimed_.store(false, std::memory_order_release);
  logs_ = std::move(logs);
  PostOn(lane_);
}

void Writeback::Run() {
  for (const std::weak_ptr<Client>& each : std::exchange(logs_, {})) {
    if (const std::shared_ptr<Client> log = each.lock()) log->StartWriteback();
  }
  is_claimed_.store(false, std::memory_order_release);
}

}  // namespace gyre::wal
