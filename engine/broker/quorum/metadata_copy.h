// A member's copy of the metadata log, `__cluster_metadata-0`, and the image that its committed
// records give. The files are those of a Java broker: snapshots, which are committed, and a log
// whose end may not be. A start therefore trusts only the newest snapshot, and applies the log once
// a leader has confirmed it.
//
// Appends are not synced, since the controllers hold every record.
//
// Threads: one at a time; blocks on the disk.
// Owns: the log's flusher.  Borrows: config, logs, clock and FileIo.
#ifndef GYRE_ENGINE_BROKER_QUORUM_METADATA_COPY_H_
#define GYRE_ENGINE_BROKER_QUORUM_METADATA_COPY_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/controller/metadata_snapshots.h"
#include "engine/broker/metadata/metadata_replayer.h"
#include "engine/broker/quorum/fetched_log.h"
#include "engine/fs/file_io.h"
#include "engine/storage/log/flusher.h"
#include "engine/storage/log/offset.h"
#include "engine/storage/log_manager.h"

namespace gyre {

class MetadataCopy {
 public:
  MetadataCopy(const BrokerConfig& config, LogManager& logs, FileIo& file_io)
      : config_(config), logs_(logs), flusher_(file_io, FlushMode::kNone) {}

  // Loads the newest snapshot, and describes the log behind it. A damaged copy is set aside for an
  // empty one.
  absl::StatusOr<FetchedLog> Open();
  // The last batch that Open found, if this node wrote it as its own controller; else empty.
  const std::string& own_last_batch() const { return own_last_batch_; }

  // The steps below that write may be repeated after a failure, unless is_offline().
  absl::Status Append(absl::string_view batches, LogBorder end);
  absl::Status TruncateTo(Offset offset) { return log_->TruncateTo(offset.value()); }
  // Replaces the copy by a snapshot that has passed CheckMetadataSnapshot. Errors are also those of
  // ApplySlice, and the copy is unchanged after those.
  absl::Status Replace(absl::string_view snapshot, LogBorder end);
  bool is_offline() const { return log_->is_offline(); }

  // Gives the replayer the next batches below `high_watermark`. INVALID_ARGUMENT or UNIMPLEMENTED
  // for a record that does not apply.
  absl::Status ApplySlice(Offset high_watermark);
  // The end of the records that the replayer has got.
  Offset replayed_offset() const { return replayed_offset_; }
  MetadataReplayer& replayer() { return replayer_; }
  // The topics whose removal was among the records, before the replayer had a listener.
  std::vector<Uuid> TakeRemovedTopicIds();

  // Writes a snapshot of `image` if one is due, and removes old history. Precondition: `image` is
  // the replayer's.
  absl::Status MaintainSnapshots(const MetadataImage& image);

 private:
  absl::Status OpenLog();
  absl::StatusOr<FetchedLog> Load();

  const BrokerConfig& config_;
  LogManager& logs_;
  Flusher flusher_;
  LogRef log_;
  std::unique_ptr<MetadataSnapshots> snapshots_;
  MetadataReplayer replayer_;
  Offset replayed_offset_;
  std::string own_last_batch_;
  std::vector<Uuid> removed_topic_ids_;  // of replayers that a snapshot has replaced
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_QUORUM_METADATA_COPY_H_
