// The calls of the write-ahead log that block: its start, its upkeep, retiring entries, its close.
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"
#include "engine/storage/wal/write_ahead_log.h"
#include "glog/logging.h"

namespace gyre {

void WriteAheadLog::Keep(wal::Contents found) {
  MutexLock file_lock(file_mutex_);
  retired_ = std::move(found.retired);
  MutexLock lock(mutex_);
  header_ = found.header;
  end_entry_ = found.end_entry;
}

void WriteAheadLog::Start(wal::Contents found) {
  // Until the new header is durable, the old entries count.
  Keep(std::move(found));
  const absl::Status begun = Begin();
  LOG_IF(WARNING, !begun.ok())
      << "no write-ahead log until the next start, so every partition syncs its own segment, "
      << "which is slower: " << begun.message();
  Maintain();
}

absl::Status WriteAheadLog::Begin() {
  MutexLock file_lock(file_mutex_);
  if (options_.buffers.first == nullptr) {
    GYRE_RETURN_IF_ERROR(file_.Remove());
    MutexLock lock(mutex_);
    header_.tail_entry = end_entry_;
    return absl::OkStatus();
  }
  wal::Header header = {.tail_position = wal::kFirstPosition};
  {
    MutexLock lock(mutex_);
    header.sequence = header_.sequence + 1;
    header.salt = Random(options_.seed ^ header_.salt).Next();
  }
  GYRE_ASSIGN_OR_RETURN(FileRef file, file_.Begin(header));
  GYRE_ASSIGN_OR_RETURN(const int64_t file_bytes, file->SizeBytes());
  retired_ = wal::RetiredEntries(header.salt);
  MutexLock lock(mutex_);
  operation_.file = std::move(file);
  header_ = header;
  end_entry_ = 0;
  space_ = wal::Space(file_bytes);
  for (size_t i = 0; i < frames_.size(); ++i) {
    frames_[i].bytes = options_.buffers.first + i * options_.config.buffer_bytes;
  }
  is_running_.store(true, std::memory_order_relaxed);
  return absl::OkStatus();
}

void WriteAheadLog::Maintain() {
  const WalStats now = stats();
  if (!now.is_running) return;
  {
    MutexLock file_lock(file_mutex_);
    const int64_t max_bytes = file_.MaxBytes(now.file_bytes);
    MutexLock lock(mutex_);
    space_.set_max_file_bytes(max_bytes);
    Review();
    // A busy WAL moves its tail anyway, but one more write in an interval does not matter.
    is_tail_urgent_ = true;
  }
  Advance();
}

absl::Status WriteAheadLog::Retire(absl::Span<wal::Client* const> logs) {
  if (logs.empty()) return absl::OkStatus();
  // A log whose sync was running makes way for the next log.
  const absl::Cleanup advance = [this] { Advance(); };
  {
    MutexLock lock(mutex_);
    retiring_.insert(retiring_.end(), logs.begin(), logs.end());
  }
  MutexLock file_lock(file_mutex_);
  {
    MutexLock lock(mutex_);
    const std::vector<wal::Client*> taken = std::exchange(retiring_, {});
    if (taken.empty()) return retired_write_;  // An earlier caller has taken these logs too.
    lazy_syncs_.Forget(taken);
    backlog_.Forget(taken);
    if (header_.tail_entry == end_entry_) return retired_write_ = absl::OkStatus();
    retired_.DropBelow(header_.tail_entry);
    for (const wal::Client* log : taken) retired_.Add(log->wal_id(), end_entry_);
  }
  return retired_write_ = file_.WriteRetired(retired_);
}

absl::Status WriteAheadLog::RepeatRetire() {
  MutexLock file_lock(file_mutex_);
  if (!retired_write_.ok()) retired_write_ = file_.WriteRetired(retired_);
  return retired_write_;
}

void WriteAheadLog::Abandon() {
  MutexLock lock(mutex_);
  is_running_.store(false, std::memory_order_relaxed);
}

absl::Status WriteAheadLog::Close() {
  MutexLock file_lock(file_mutex_);
  wal::Header closed;
  {
    MutexLock lock(mutex_);
    if (!is_running_.exchange(false, std::memory_order_relaxed) || !lazy_syncs_.AreAllSynced()) {
      return absl::OkStatus();
    }
    // A header that is being written has the next sequence.
    closed = {.sequence = header_.sequence + 2, .salt = header_.salt};
  }
  return wal::WalFile::WriteHeaders(*operation_.file, closed);
}

}  // namespace gyre
