// Making a log durable: group commit, the recovery point, and closing.
#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "engine/base/limited_log.h"
#include "engine/base/status_macros.h"
#include "engine/fs/file_error.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/log/write_path.h"
#include "engine/storage/wal/write_ahead_log.h"
#include "glog/logging.h"

namespace gyre {

void PartitionLog::AfterWrite(const Written& written) {
  if (written.size_bytes > 0 && !written.is_replicated && high_watermark().has_value()) {
    listeners_.Tell(&LogListener::OnAppended, *this);
  }
  if (written.roll_sync_offset > 0) flusher_->RequestFlush(*this, written.roll_sync_offset);
  if (flusher_->mode() != FlushMode::kGroup) {
    if (written.size_bytes > 0) listeners_.Tell(&LogListener::OnCommittable, *this);
    return;
  }
  // A retry writes nothing, but waits for the sync of its original.
  const bool is_due = written.size_bytes > 0 ? Gather(written) : written.is_awaited;
  if (!is_due) return;
  RequestDurability();
  if (!written.is_wal_write_left_to_callers) StartWalWrite();
}

bool PartitionLog::Gather(const Written& written) {
  const int64_t bytes_before =
      gathered_bytes_.fetch_add(written.size_bytes, std::memory_order_seq_cst);
  if (write_path_ == nullptr) return true;
  if (written.has_early_answer)
    answered_early_offset_.store(log_end_offset(), std::memory_order_release);
  const bool reader_waits = reader_waits_.exchange(false, std::memory_order_seq_cst);
  const WriteConfig& config = write_path_->config();
  if (written.is_awaited || reader_waits || config.gather_ms == 0 ||
      bytes_before + written.size_bytes >= config.gather_bytes) {
    return true;
  }
  if (bytes_before == 0) write_path_->gatherer().Add(weak_from_this());
  return false;
}

void PartitionLog::RequestDurability() {
  if (gathered_bytes_.exchange(0, std::memory_order_seq_cst) == 0) return;
  const int64_t bypassed_offset = bypassed_offset_.load(std::memory_order_relaxed);
  if (bypassed_offset > synced_offset()) flusher_->RequestFlush(*this, bypassed_offset);
  // The WAL is loaded first, so that it never gets a number of the WAL before a move.
  if (WriteAheadLog* const log = wal()) {
    log->RequestWrite(wal_end_entry_.load(std::memory_order_relaxed));
  }
}

void PartitionLog::StartWalWrite() {
  if (wal() != nullptr) wal()->StartWrite();
}

void PartitionLog::SyncGathered() {
  RequestDurability();
  StartWalWrite();
}

void PartitionLog::OnReaderAtEnd() {
  if (!reader_waits_.load(std::memory_order_seq_cst)) {
    reader_waits_.store(true, std::memory_order_seq_cst);
  }
  if (gathered_bytes_.load(std::memory_order_seq_cst) > 0) SyncGathered();
}

Flushable::Sync PartitionLog::NextSync(int64_t wanted_offset) {
  MutexLock lock(mutex_);
  const int64_t synced_end = synced_offset();
  if (synced_end >= std::min(wanted_offset, log_end_offset()) || !offline_reason_.ok()) return {};
  const LogSegmentRef segment = segments_.FirstEndingAfter(synced_end);
  if (!segment) return {};
  // The writer publishes a segment's extent a moment before the log end.
  const int64_t end_offset = std::min(segment->extent().end_offset, log_end_offset());
  // The later pages would need blocks, and so a commit of the file system's journal.
  if (const OffsetPosition clean = segment->written_back();
      wanted_offset <= clean.offset && clean.offset < end_offset) {
    return {segment->file(), clean.offset, on_disk_.generation(), clean.position};
  }
  return {segment->file(), end_offset, on_disk_.generation()};
}

void PartitionLog::OnSynced(int64_t end_offset, uint64_t generation) {
  bool has_risen = false;
  {
    MutexLock lock(mutex_);
    // A log that went offline meanwhile may have lost records below the end of this sync.
    if (!offline_reason_.ok()) return;
    has_risen = on_disk_.OnSynced(end_offset, generation);
    if (DCHECK_IS_ON()) CheckOffsets();
  }
  TellIfCommittable(has_risen);
  if (wal() != nullptr) wal()->OnSynced(*this);
}

void PartitionLog::OnEntryWritten(const wal::Coverage& coverage) {
  bool has_risen = false;
  {
    MutexLock lock(mutex_);
    if (!offline_reason_.ok()) return;
    has_risen = on_disk_.OnEntryWritten(coverage);
    if (DCHECK_IS_ON()) CheckOffsets();
  }
  TellIfCommittable(has_risen);
}

void PartitionLog::StartWriteback(int64_t sync_offset) {
  if (segments_.Active()->TryStartWriteback(sync_offset)) return;
  if (WriteAheadLog* const log = wal()) log->SyncSoon(*this);
}

void PartitionLog::TellIfCommittable(bool has_durable_risen) {
  if (has_durable_risen && flusher_->mode() == FlushMode::kGroup) {
    listeners_.Tell(&LogListener::OnCommittable, *this);
  }
}

void PartitionLog::OnSyncFailed(int error) { GoOffline(FileError("fdatasync", path(), error)); }

absl::Status PartitionLog::SyncFile(File& file) {
  const absl::StatusOr<FileRef> open_file = file.OpenAndKeep();
  if (absl::IsResourceExhausted(open_file.status())) return open_file.status();
  const absl::Status synced = file.Sync();
  if (!synced.ok()) GoOffline(synced);
  return synced;
}

absl::Status PartitionLog::SyncUpTo(int64_t offset) {
  for (Sync sync = NextSync(offset); sync.file; sync = NextSync(offset)) {
    GYRE_RETURN_IF_ERROR(SyncFile(*sync.file));
    OnSynced(sync.end_offset, sync.generation);
  }
  return offline_reason();
}

absl::Status PartitionLog::SyncNow() {
  MutexLock lock(write_mutex_);
  const absl::Status synced = SyncUpTo(log_end_offset());
  // Some callers go on regardless, so even a lack of descriptors must show in the log's state.
  if (!synced.ok()) GoOffline(synced);
  return synced;
}

int64_t PartitionLog::MakeRecoveryPoint() {
  // The epochs are asked second, so that they include the epochs of all synced batches.
  const int64_t synced_end = synced_offset();
  const int64_t point = std::min(synced_end, epochs_.first_unsaved_offset());
  const std::vector<LogSegmentRef> segments = Segments();
  for (size_t i = 1; i < segments.size() && segments[i]->base_offset() <= point; ++i) {
    const LogSegmentRef& segment = segments[i - 1];
    if (!segment->has_unsynced_indexes()) continue;
    const absl::Status synced = segment->SyncIndexes();
    if (synced.ok()) continue;
    // The next start reads the segment and rebuilds its indexes.
    GYRE_LOG_EVERY(WARNING, 10) << topic_partition_.ToString() << ": " << synced;
    return segment->base_offset();
  }
  return point;
}

absl::Status PartitionLog::Close() {
  MutexLock write_lock(write_mutex_);
  if (std::exchange(closed_, true) || is_offline()) return offline_reason();
  const absl::Status synced = SyncEverything();
  if (!synced.ok()) GoOffline(Annotate(synced, "closing failed, so the next start recovers it"));
  OnSynced(log_end_offset(), on_disk_.generation());
  // A group commit may have failed meanwhile, too.
  return offline_reason();
}

absl::Status PartitionLog::SyncEverything() {
  const LogSegmentRef active = segments_.Active();
  const absl::Status sealed = active->Seal();
  // A full disk refuses the indexes, but the records have their blocks.
  if (IsOutOfSpace(sealed)) GYRE_RETURN_IF_ERROR(SyncUpTo(log_end_offset()));
  GYRE_RETURN_IF_ERROR(sealed);
  if (spare_files_) spare_files_->Discard();
  // Kafka does not start on a last segment whose indexes are larger than the topic allows. That
  // happens when the limit was lowered, or was not yet known while the indexes were rebuilt.
  if (active->AreIndexesTooLarge(config().segment_index_bytes)) {
    GYRE_RETURN_IF_ERROR(Roll(log_end_offset()));
  }
  for (const LogSegmentRef& segment : Segments()) GYRE_RETURN_IF_ERROR(segment->SyncAll());
  if (!deleted_.load(std::memory_order_acquire)) {
    GYRE_RETURN_IF_ERROR(producers_.MaybeSnapshot(log_end_offset()));
  }
  GYRE_RETURN_IF_ERROR(SyncDirectory());
  return SaveEpochsAtClose();
}

}  // namespace gyre
