// The snapshot files beside the metadata log: loading the newest, writing the next, and removing
// the history that a snapshot stands for. Every decision is made from the files, so a crash or a
// failed step leaves nothing to remember.
//
// Threads: one at a time, beside appends to the log; blocks on the disk.
// Borrows: settings, file system, clock and log.
// Invariant: the log starts at 0, or a durable snapshot ends at or behind the log's start.
#ifndef GYRE_ENGINE_BROKER_CONTROLLER_METADATA_SNAPSHOTS_H_
#define GYRE_ENGINE_BROKER_CONTROLLER_METADATA_SNAPSHOTS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/clock.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/metadata/control_record.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/metadata/metadata_replayer.h"
#include "engine/fs/file_system.h"
#include "engine/storage/log/offset.h"
#include "engine/storage/log/partition_log.h"

namespace gyre {

class MetadataSnapshots {
 public:
  MetadataSnapshots(const MetadataLogSettings& settings, FileSystem& file_system,
                    const Clock& clock, PartitionLog& log)
      : settings_(settings), file_system_(file_system), clock_(clock), log_(log) {}

  // Applies the newest whole snapshot, and returns the offset at which the replay continues.
  // Damaged snapshots are set aside if older files can replace them; otherwise DATA_LOSS.
  absl::StatusOr<Offset> Load(MetadataReplayer& replayer);

  // Applies the files in which kafka-storage.sh proposes the log's first records, if there are any.
  absl::Status LoadBootstrap(MetadataReplayer& replayer) const;

  // Writes a snapshot if the records since the last snapshot are large or old enough, or
  // include `wanted_offset`.
  // Precondition: the records of `image` are durable, and end with a batch outside a transaction.
  absl::Status MaybeWrite(const MetadataImage& image, const QuorumRecords& quorum,
                          Offset wanted_offset = Offset(-1));
  // Stores the `bytes` of another node's snapshot, and removes all records and older snapshots.
  // Must not run beside appends. May be repeated after a failure.
  absl::Status ReplaceHistory(absl::string_view bytes, Offset end_offset, int32_t epoch);
  // Removes snapshots and records beyond the retention limits. The newest snapshot stays.
  absl::Status RemoveOldHistory();

 private:
  struct Snapshot {
    std::string path;
    Offset end_offset;  // exclusive
  };

  // Oldest first.
  absl::StatusOr<std::vector<Snapshot>> List() const;
  // DATA_LOSS for a damaged file.
  absl::StatusOr<std::string> Read(const Snapshot& snapshot) const;
  absl::Status Write(absl::string_view bytes, Offset end_offset, int32_t epoch);
  void SetAside(const Snapshot& snapshot);
  absl::StatusOr<bool> IsDue(Offset from_offset, Offset end_offset) const;
  // The newest of `snapshots` whose history is beyond the retention limits; null if there is none.
  absl::StatusOr<const Snapshot*> FindNewStart(const std::vector<Snapshot>& snapshots) const;

  const MetadataLogSettings& settings_;
  FileSystem& file_system_;
  const Clock& clock_;
  PartitionLog& log_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONTROLLER_METADATA_SNAPSHOTS_H_
