// Turns the batches of a metadata log or snapshot back into images: into one image for a start, or
// into deltas for a broker that follows the log. Records of a metadata transaction
// are applied when its end is met, all or none.
//
// Threads: one at a time.
// Owns: the image so far.
#ifndef GYRE_ENGINE_BROKER_METADATA_METADATA_REPLAYER_H_
#define GYRE_ENGINE_BROKER_METADATA_METADATA_REPLAYER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/metadata/control_record.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/storage/log/offset.h"

namespace gyre {

class MetadataReplayer {
 public:
  using ImagePtr = std::shared_ptr<const MetadataImage>;
  using OnDelta = std::function<void(const MetadataDelta& delta, const ImagePtr& image)>;

  MetadataReplayer() : MetadataReplayer(std::make_shared<const MetadataImage>()) {}
  // Continues behind `image`.
  explicit MetadataReplayer(const ImagePtr& image)
      : delta_(image), offset_(image->offset()), epoch_(image->epoch()) {}

  // From now on `on_delta` gets the records that each Finish, or the beginning of a transaction,
  // turns into an image. NoOp records and control records alone give no delta.
  void Listen(OnDelta on_delta) { on_delta_ = std::move(on_delta); }

  // `batches` holds whole batches, which are committed. An error names the offset, and the replayer
  // must not be used afterwards.
  absl::Status Apply(absl::string_view batches);

  // The offsets within a snapshot count from 0, so the caller names the snapshot's place in the
  // log.
  void EndSnapshot(Offset end_offset, int32_t epoch) {
    offset_ = end_offset.value() - 1;
    epoch_ = epoch;
  }

  // The image as of the last whole batch, without a transaction that is still open. More batches
  // may follow.
  std::shared_ptr<const MetadataImage> Finish();

  bool in_transaction() const { return in_transaction_; }
  const QuorumRecords& quorum_records() const { return quorum_records_; }
  // The value of the last kLeaderChange; empty if there was none.
  const std::string& leader_change() const { return leader_change_; }
  int32_t last_epoch() const { return epoch_; }
  int64_t last_timestamp_ms() const { return timestamp_ms_; }
  // Valid after Finish. Ends at Listen, since deltas name their removed topics.
  const std::vector<Uuid>& removed_topic_ids() const { return removed_topic_ids_; }

 private:
  absl::Status ApplyBatch(absl::string_view batch);
  absl::Status ApplyRecord(absl::string_view value, int64_t offset);
  void NoteControlRecord(absl::string_view key, absl::string_view value);
  // Ends delta_ at `offset`, and begins the next delta.
  void Commit(int64_t offset);

  MetadataDelta delta_;
  OnDelta on_delta_;
  // While a transaction is open, delta_ holds only the transaction's records.
  bool in_transaction_ = false;
  bool has_records_ = false;  // in delta_
  QuorumRecords quorum_records_;
  std::string leader_change_;
  int64_t offset_;
  int32_t epoch_;
  int64_t timestamp_ms_ = -1;
  std::vector<Uuid> removed_topic_ids_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_METADATA_METADATA_REPLAYER_H_
