// Steps through batches that lie back to back in memory, as a log or a fetch answer holds them. A
// message in a format before Kafka 0.11 gets a header from MakeHeaderOfLegacyMessage. The walker
// checks lengths and counts, but no checksum.
//
// Threads: one at a time.  Borrows: the bytes.
#ifndef GYRE_ENGINE_RECORD_BATCH_WALKER_H_
#define GYRE_ENGINE_RECORD_BATCH_WALKER_H_

#include "absl/strings/string_view.h"
#include "engine/record/record_batch.h"

namespace gyre {

class BatchWalker {
 public:
  explicit BatchWalker(absl::string_view records) : rest_(records) {}

  // Steps to the next whole batch. False when there is none; shape() then says why.
  bool Next();
  // kOk at the end of the bytes, and kIncomplete when the bytes end within a batch.
  BatchShape shape() const { return shape_; }

  // The current batch. The view of a batch, unlike that of a legacy message, reaches the records.
  RecordBatchView header() const {
    return RecordBatchView(is_legacy_ ? legacy_header_ : bytes_.data());
  }
  absl::string_view bytes() const { return bytes_; }
  bool is_legacy() const { return is_legacy_; }
  bool HasValidCrc() const;

 private:
  BatchShape CheckNext();

  absl::string_view rest_;
  absl::string_view bytes_;
  BatchShape shape_ = BatchShape::kOk;
  bool is_legacy_ = false;
  char legacy_header_[batch::kHeaderBytes] = {};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_RECORD_BATCH_WALKER_H_
