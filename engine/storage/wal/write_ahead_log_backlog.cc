// Moving the backlog from the segments into the frames of the write-ahead log.
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "engine/base/limited_log.h"
#include "engine/concurrent/atomic_max.h"
#include "engine/concurrent/counted_continuation.h"
#include "engine/storage/wal/write_ahead_log.h"

namespace gyre {

// Keeps no log alive while it waits for a handler.
class WriteAheadLog::BacklogStep final : public CountedContinuation {
 public:
  explicit BacklogStep(std::weak_ptr<WriteAheadLog> log) : log_(std::move(log)) {}

  using CountedContinuation::PostOn;

 private:
  void Run() override {
    if (const std::shared_ptr<WriteAheadLog> log = log_.lock()) log->RunBacklogStep();
  }

  const std::weak_ptr<WriteAheadLog> log_;
};

void WriteAheadLog::PostBacklogStep() {
  MakeRef<BacklogStep>(weak_from_this())->PostOn(*options_.lane);
}

void WriteAheadLog::RunBacklogStep() {
  std::string batches;
  // A step fills about one frame, so that the handler gets to other work.
  for (int64_t read_bytes = 0; read_bytes < options_.config.buffer_bytes;) {
    wal::Backlog::Range range;
    {
      MutexLock lock(mutex_);
      if (!TryMakeRoomForBacklog()) break;
      range = backlog_.front();
    }
    read_bytes += range.slice.size_bytes;
    const absl::StatusOr<uint32_t> last_crc = wal::ReadRange(range, batches);
    if (!last_crc.ok()) {
      OnReadFailed(range, last_crc.status());
      continue;
    }
    MutexLock lock(mutex_);
    // The range may have grown, or may have been dropped or retired during the read.
    if (!TryMakeRoomForBacklog() || !backlog_.BeginsWith(range)) continue;
    const iovec part = {batches.data(), batches.size()};
    AddEntry(range.log, {{&part, 1}, range.slice.size_bytes, range.previous_crc, range.coverage});
    backlog_.Consume(range.slice.size_bytes, *last_crc);
    // The log has no number by which it could request this write.
    StoreMax(requested_end_entry_, end_entry_, std::memory_order_relaxed);
  }
  {
    MutexLock lock(mutex_);
    has_backlog_step_ = false;
  }
  Advance();
}

void WriteAheadLog::OnReadFailed(const wal::Backlog::Range& range, const absl::Status& status) {
  {
    MutexLock lock(mutex_);
    // A truncation or a deletion may have taken the bytes away.
    if (!backlog_.BeginsWith(range)) return;
    if (!absl::IsDataLoss(status)) backlog_.DropFront();
  }
  // A sync might succeed, and so acknowledge the damaged records.
  if (absl::IsDataLoss(status)) return range.log->GoOffline(status);
  GYRE_LOG_EVERY(WARNING, 10)
      << status.message()
      << "; the partition syncs its segment instead of using the write-ahead log";
}

bool WriteAheadLog::TryMakeRoomForBacklog() {
  for (; is_running_.load(std::memory_order_relaxed) && !backlog_.empty(); backlog_.DropFront()) {
    const wal::Backlog::Range& range = backlog_.front();
    const wal::Client& log = *range.log;
    if (!log.is_offline() && log.synced_offset() < range.coverage.end_offset && MayList(log)) {
      return TryMakeRoom(range.slice.size_bytes);
    }
  }
  return false;
}

}  // namespace gyre
