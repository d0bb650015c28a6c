#include "engine/broker/metadata/metadata_replayer.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/record/record.h"
#include "engine/record/record_batch.h"
#include "proto/abort_transaction_record.h"
#include "proto/begin_transaction_record.h"
#include "proto/end_transaction_record.h"
#include "proto/no_op_record.h"

namespace gyre {

void MetadataReplayer::Commit(int64_t offset) {
  ImagePtr image = delta_.Finish(offset, epoch_);
  if (!on_delta_) {
    removed_topic_ids_.insert(removed_topic_ids_.end(), delta_.removed_topic_ids().begin(),
                              delta_.removed_topic_ids().end());
  } else if (has_records_) {
    on_delta_(delta_, image);
  }
  delta_ = MetadataDelta(std::move(image));
  has_records_ = false;
}

void MetadataReplayer::NoteControlRecord(absl::string_view key, absl::string_view value) {
  for (const MetadataControl type : {MetadataControl::kKraftVersion, MetadataControl::kVoters}) {
    if (key == EncodeControlKey(type)) quorum_records_[type] = std::string(value);
  }
  if (key == EncodeControlKey(MetadataControl::kLeaderChange)) leader_change_ = std::string(value);
}

absl::Status MetadataReplayer::ApplyRecord(absl::string_view value, int64_t offset) {
  GYRE_ASSIGN_OR_RETURN(const MetadataRecordFrame frame, ParseMetadataRecord(value));
  switch (frame.type) {
    case proto::BeginTransactionRecord::kRecordType:
      if (in_transaction_) {
        return absl::InvalidArgumentError("a metadata transaction begins inside another");
      }
      // An abort must keep the earlier records.
      if (has_records_) Commit(offset);
      in_transaction_ = true;
      return absl::OkStatus();
    case proto::EndTransactionRecord::kRecordType:
      if (!std::exchange(in_transaction_, false)) {
        return absl::InvalidArgumentError("a metadata transaction ends that never began");
      }
      return absl::OkStatus();
    case proto::AbortTransactionRecord::kRecordType:
      if (!std::exchange(in_transaction_, false)) {
        return absl::InvalidArgumentError("a metadata transaction is aborted that never began");
      }
      delta_ = MetadataDelta(delta_.base());
      has_records_ = false;
      return absl::OkStatus();
    default:
      has_records_ |= frame.type != proto::NoOpRecord::kRecordType;
      return delta_.Apply(value);
  }
}

absl::Status MetadataReplayer::ApplyBatch(absl::string_view bytes) {
  const RecordBatchView batch(bytes);
  epoch_ = batch.leader_epoch();
  offset_ = batch.last_offset();
  timestamp_ms_ = batch.max_timestamp();
  if (batch.codec() != Codec::kNone) {
    return absl::InvalidArgumentError("a batch of the metadata log is compressed");
  }
  RecordReader reader(batch, batch.payload());
  Record record;
  while (reader.Next(&record)) {
    if (batch.is_control()) {
      NoteControlRecord(record.key.value_or(""), record.value.value_or(""));
      continue;
    }
    GYRE_RETURN_IF_ERROR(ApplyRecord(record.value.value_or(""), record.offset),
                         absl::StrCat("offset ", record.offset));
  }
  if (!reader.ok()) return absl::InvalidArgumentError("malformed record");
  return absl::OkStatus();
}

absl::Status MetadataReplayer::Apply(absl::string_view batches) {
  while (!batches.empty()) {
    const BatchShape shape = CheckBatchShape(batches);
    if (shape != BatchShape::kOk) {
      return absl::InvalidArgumentError(
          absl::StrCat("after offset ", offset_, ": ", BatchShapeName(shape)));
    }
    const RecordBatchView batch(batches);
    const size_t size_bytes = static_cast<size_t>(batch.size_bytes());
    GYRE_RETURN_IF_ERROR(ApplyBatch(batches.substr(0, size_bytes)),
                         absl::StrCat("batch at offset ", batch.base_offset()));
    batches.remove_prefix(size_bytes);
  }
  return absl::OkStatus();
}

std::shared_ptr<const MetadataImage> MetadataReplayer::Finish() {
  if (!in_transaction_) Commit(offset_);
  return delta_.base();
}

}  // namespace gyre
