// Turns the batches of a metadata log or snapshot back into an image. Records of a metadata
// transaction are applied when its end is met, all or none.
//
// Threads: one at a time.
// Owns: the image so far.
#ifndef GYRE_ENGINE_BROKER_METADATA_METADATA_REPLAYER_H_
#define GYRE_ENGINE_BROKER_METADATA_METADATA_REPLAYER_H_

#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/metadata/control_record.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

class MetadataReplayer {
 public:
  MetadataReplayer() : delta_(std::make_shared<const MetadataImage>()) {}

  // `batches` holds whole batches. An error names the offset.
  absl::Status Apply(absl::string_view batches);

  // The image as of the last whole batch. A transaction that is still open is
  // not in it. The replayer is spent.
  std::shared_ptr<const MetadataImage> Finish();

  // Valid before Finish.
  bool in_transaction() const { return before_transaction_ != nullptr; }
  const QuorumRecords& quorum_records() const { return quorum_records_; }
  int32_t last_epoch() const { return epoch_; }
  const std::vector<Uuid>& removed_topic_ids() const { return removed_topic_ids_; }

 private:
  absl::Status ApplyBatch(absl::string_view batch);
  absl::Status ApplyRecord(absl::string_view value, int64_t offset);
  void NoteControlRecord(absl::string_view key, absl::string_view value);
  void NoteRemovedTopics();

  MetadataDelta delta_;
  // Set while a metadata transaction is open: the image before it.
  std::shared_ptr<const MetadataImage> before_transaction_;
  QuorumRecords quorum_records_;
  int64_t offset_ = -1;
  int32_t epoch_ = 0;
  std::vector<Uuid> removed_topic_ids_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_METADATA_METADATA_REPLAYER_H_
