#include "engine/storage/log/flusher.h"

#include <utility>

#include "engine/concurrent/atomic_max.h"
#include "glog/logging.h"

namespace gyre {

absl::string_view FlushModeName(FlushMode mode) {
  switch (mode) {
    case FlushMode::kGroup:
      return "group";
    case FlushMode::kInterval:
      return "interval";
    case FlushMode::kNone:
      return "none";
  }
  return "unknown";
}

void Flusher::RequestFlush(Flushable& log, int64_t offset) {
  StoreMax(log.wanted_offset_, offset, std::memory_order_seq_cst);
  using Turn = Flushable::Turn;
  if (log.turn_.exchange(Turn::kRequested, std::memory_order_seq_cst) == Turn::kIdle) Continue(log);
}

void Flusher::Continue(Flushable& log) {
  using Turn = Flushable::Turn;
  DCHECK(log.keep_alive_ == nullptr) << "a log has at most one sync outstanding";
  while (true) {
    const Turn before = log.turn_.exchange(Turn::kTaken, std::memory_order_seq_cst);
    DCHECK(before != Turn::kIdle);
    Flushable::Sync sync = log.NextSync(log.wanted_offset_.load(std::memory_order_seq_cst));
    if (sync.file) {
      log.end_offset_ = sync.end_offset;
      log.generation_ = sync.generation;
      log.keep_alive_ = log.KeepAlive();
      log.operation_.kind = FileOperation::Kind::kSync;
      log.operation_.file = std::move(sync.file);
      log.operation_.prefix_bytes = sync.prefix_bytes;
      log.operation_.result = IoResult();
      log.operation_.on_done = &Flusher::OnDone;
      log.operation_.context = &log;
      log.flusher_ = this;
      sync_count_.fetch_add(1, std::memory_order_relaxed);
      file_io_.Submit(&log.operation_);
      return;
    }
    // A request that arrived meanwhile has left its sync to this thread.
    Turn taken = Turn::kTaken;
    if (log.turn_.compare_exchange_strong(taken, Turn::kIdle, std::memory_order_seq_cst)) return;
  }
}

void Flusher::OnDone(FileOperation* operation) {
  Flushable& log = *static_cast<Flushable*>(operation->context);
  Flusher& flusher = *log.flusher_;
  // Holds the log until this call ends; Continue may set keep_alive_ again.
  const std::shared_ptr<Flushable> keep_alive = std::move(log.keep_alive_);
  operation->file = FileRef();
  if (operation->result.ok()) {
    log.OnSynced(log.end_offset_, log.generation_);
  } else {
    flusher.sync_error_count_.fetch_add(1, std::memory_order_relaxed);
    log.OnSyncFailed(operation->result.error());
  }
  flusher.Continue(log);
}

}  // namespace gyre
