// Turns the batches of a metadata log or snapshot back into images: into one image for a start, or
// into a delta for each batch for a broker that follows the log. Records of a metadata transaction
// are applied when its end is met, all or none.
//
// Threads: one at a time.
// Owns: the image so far.
#ifndef GYRE_ENGINE_BROKER_METADATA_METADATA_REPLAYER_H_
#define GYRE_ENGINE_BROKER_METADATA_METADATA_REPLAYER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/metadata/control_record.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

class MetadataReplayer {
 public:
  using ImagePtr = std::shared_ptr<const MetadataImage>;
  using OnDelta = std::function<void(const MetadataDelta& delta, const ImagePtr& image)>;

  // Makes no image for each batch, which would slow a start down.
  MetadataReplayer() : delta_(std::make_shared<const MetadataImage>()) {}
  // Continues behind `image`. `on_delta` runs after each batch that leaves no transaction open, and
  // before a transaction that begins behind other records of its batch.
  MetadataReplayer(const ImagePtr& image, OnDelta on_delta)
      : delta_(image),
        on_delta_(std::move(on_delta)),
        offset_(image->offset()),
        epoch_(image->epoch()) {}

  // `batches` holds whole batches, which are committed. An error names the offset, and the replayer
  // must not be used afterwards.
  absl::Status Apply(absl::string_view batches);

  // The image as of the last whole batch, without a transaction that is still open. More batches
  // may follow.
  std::shared_ptr<const MetadataImage> Finish();

  bool in_transaction() const { return in_transaction_; }
  const QuorumRecords& quorum_records() const { return quorum_records_; }
  int32_t last_epoch() const { return epoch_; }
  // Valid after Finish. Empty with `on_delta`, whose deltas name the removed topics.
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
  int64_t offset_ = -1;
  int32_t epoch_ = 0;
  std::vector<Uuid> removed_topic_ids_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_METADATA_METADATA_REPLAYER_H_
