// Completing a log from the entries of the write-ahead log, at a start.
#include <cstdint>

#include "absl/strings/string_view.h"
#include "engine/base/status_macros.h"
#include "engine/storage/log/partition_log.h"

namespace gyre {

absl::StatusOr<EntryFate> PartitionLog::Replay(const wal::Entry& entry) {
  MutexLock lock(write_mutex_);
  GYRE_RETURN_IF_ERROR(offline_reason());
  const int64_t end_offset = log_end_offset();
  if (entry.end_offset <= end_offset) {
    // Every broker that opens a log after a crash starts a new epoch, so the epoch tells whose
    // records these offsets hold.
    const bool is_ours = entry.base_offset < log_start_offset() ||
                         epochs_.EpochOf(entry.base_offset) == entry.leader_epoch;
    return is_ours ? EntryFate::kPresent : EntryFate::kUnmatched;
  }
  // A power cut may have left the first batches of the run.
  absl::string_view missing = entry.batches;
  uint32_t previous_crc = entry.previous_crc;
  for (RecordBatchView batch(missing); batch.next_offset() <= end_offset;
       batch = RecordBatchView(missing)) {
    previous_crc = batch.crc();
    missing.remove_prefix(static_cast<size_t>(batch.size_bytes()));
  }
  const RecordBatchView first(missing);
  const LogSegmentRef segment = segments_.Active();
  const absl::StatusOr<uint32_t> last_crc = segment->LastCrc();
  // An online log would give the entry's offsets to new records.
  if (!last_crc.ok()) GoOffline(last_crc.status());
  GYRE_RETURN_IF_ERROR(last_crc.status());
  if (first.base_offset() != end_offset || previous_crc != *last_crc ||
      first.leader_epoch() < epochs_.EpochOf(end_offset - 1) ||
      entry.end_offset - segment->base_offset() > INT32_MAX || !ValidateReplicated(missing).ok()) {
    return EntryFate::kUnmatched;
  }
  // A broker that did not replay may have begun an epoch at this offset.
  if (first.leader_epoch() < epochs_.latest_epoch()) {
    const absl::Status dropped = DropEpochAtEnd(end_offset);
    if (!dropped.ok()) GoOffline(dropped);
    GYRE_RETURN_IF_ERROR(dropped);
  }
  StoreReplayed(missing, entry.end_offset);
  GYRE_RETURN_IF_ERROR(offline_reason());
  return EntryFate::kAppended;
}

}  // namespace gyre
