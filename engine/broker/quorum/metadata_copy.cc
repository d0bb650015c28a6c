#include "engine/broker/quorum/metadata_copy.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/broker/controller/retention_upgrade.h"
#include "engine/broker/journal/journal_reader.h"
#include "engine/broker/metadata/metadata_log.h"
#include "engine/broker/quorum/voters.h"
#include "engine/record/batch_walker.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Replays the control batches alone, which have no effect on the image.
void NoteControlBatches(absl::string_view batches, MetadataReplayer& replayer) {
  for (BatchWalker walker(batches); walker.Next();) {
    if (walker.header().is_control()) replayer.Apply(walker.bytes()).IgnoreError();
  }
}

}  // namespace

absl::StatusOr<FetchedLog> MetadataCopy::Open() {
  GYRE_RETURN_IF_ERROR(OpenLog());
  absl::StatusOr<FetchedLog> loaded = Load();
  if (!absl::IsDataLoss(loaded.status())) return loaded;
  LOG(WARNING) << "the copy of the metadata log is damaged, so it is set aside and fetched anew: "
               << loaded.status().message();
  GYRE_RETURN_IF_ERROR(logs_.SetAside(MetadataLogPartition()));
  GYRE_RETURN_IF_ERROR(OpenLog());
  return Load();
}

absl::Status MetadataCopy::OpenLog() {
  const LogConfig config = ConfigOfMetadataLog(config_.metadata_log);
  log_ = logs_.Find(MetadataLogPartition());
  if (log_ == nullptr) {
    GYRE_ASSIGN_OR_RETURN(log_, logs_.Create(MetadataLogPartition(), kMetadataTopicId, config,
                                             logs_.directory().directory_id()));
  }
  log_->UpdateConfig(config);
  log_->SetFlusher(flusher_);
  snapshots_ = std::make_unique<MetadataSnapshots>(config_.metadata_log, log_->file_system(),
                                                   logs_.clock(), *log_);
  return absl::OkStatus();
}

absl::StatusOr<FetchedLog> MetadataCopy::Load() {
  if (log_->is_offline()) return absl::DataLossError(log_->offline_reason().message());
  // SCRAM credentials may arrive at any time.
  const absl::Status hidden = log_->file_system().HideFromOthers(log_->path());
  LOG_IF(WARNING, !hidden.ok()) << hidden.message() << "; close the directory with chmod o=";
  replayer_ = MetadataReplayer();
  GYRE_ASSIGN_OR_RETURN(replayed_offset_, snapshots_->Load(replayer_));
  replayer_.EndSnapshot(replayed_offset_, replayer_.last_epoch());

  FetchedLog fetched({replayed_offset_, replayer_.last_epoch()});
  MetadataReplayer elections;
  for (JournalReader reader(*log_, replayed_offset_); !reader.done();) {
    GYRE_ASSIGN_OR_RETURN(const absl::string_view slice, reader.NextSlice());
    const absl::StatusOr<absl::string_view> batches = fetched.Append(slice, INT32_MAX);
    if (!batches.ok()) return absl::DataLossError(batches.status().message());
    NoteControlBatches(*batches, elections);
  }
  if (fetched.end().end_offset != Offset(log_->log_end_offset())) {
    return absl::DataLossError("its last records are missing");
  }
  const int64_t end_offset = log_->log_end_offset();
  if (end_offset > log_->log_start_offset() &&
      WasOwnController(config_.node_id, ReadVoters(elections, "").leader_id, *replayer_.Finish())) {
    JournalReader reader(*log_, Offset(end_offset - 1));
    GYRE_ASSIGN_OR_RETURN(const absl::string_view last_batch, reader.NextSlice());
    own_last_batch_ = std::string(last_batch);
  }
  return fetched;
}

absl::Status MetadataCopy::Append(absl::string_view batches, LogBorder end) {
  // A broker with a full disk must still learn of the deletions that free the disk.
  const Ballast::Permit permit = log_->AllowBallast(Ballast::Share::kHalf);
  bool is_done = false;
  AppendRequest request;
  request.origin = AppendOrigin::kReplication;
  request.records = batches;
  request.leader_epoch = end.epoch;
  request.may_use_reserve = true;
  request.context = &is_done;
  request.on_done = [](AppendRequest* done) { *static_cast<bool*>(done->context) = true; };
  log_->Append(&request);
  CHECK(is_done) << "the metadata log has a second writer";
  if (request.error == ErrorCode::kNone) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(log_->path(), ": ", request.message));
}

absl::Status MetadataCopy::Replace(absl::string_view snapshot, LogBorder end) {
  MetadataReplayer replayer;
  GYRE_RETURN_IF_ERROR(replayer.Apply(snapshot), "the controller's snapshot");
  if (replayer.in_transaction()) {
    return absl::InvalidArgumentError("the controller's snapshot ends inside a transaction");
  }
  replayer.EndSnapshot(end.end_offset, end.epoch);
  const Ballast::Permit permit = log_->AllowBallast(Ballast::Share::kHalf);
  const absl::Status stored = snapshots_->ReplaceHistory(snapshot, end.end_offset, end.epoch);
  if (!stored.ok()) return absl::UnavailableError(stored.message());
  removed_topic_ids_ = TakeRemovedTopicIds();
  replayer_ = std::move(replayer);
  replayed_offset_ = end.end_offset;
  return absl::OkStatus();
}

absl::Status MetadataCopy::ApplySlice(Offset high_watermark) {
  constexpr int64_t kSliceBytes = 4 << 20;
  const ReadResult read = log_->Read(replayed_offset_.value(), kSliceBytes, high_watermark.value(),
                                     /*min_one_batch=*/true);
  if (read.error != ErrorCode::kNone || read.slice.size_bytes == 0) {
    return absl::DataLossError(
        absl::StrCat(log_->path(), " cannot be read at offset ", replayed_offset_.value()));
  }
  std::string batches(static_cast<size_t>(read.slice.size_bytes), '\0');
  GYRE_RETURN_IF_ERROR(
      read.slice.file->ReadExactly(read.slice.position, batches.data(), batches.size()));
  GYRE_RETURN_IF_ERROR(replayer_.Apply(batches));
  replayed_offset_ = Offset(read.next_offset);
  return absl::OkStatus();
}

std::vector<Uuid> MetadataCopy::TakeRemovedTopicIds() {
  std::vector<Uuid> ids = std::exchange(removed_topic_ids_, {});
  ids.insert(ids.end(), replayer_.removed_topic_ids().begin(), replayer_.removed_topic_ids().end());
  return ids;
}

absl::Status MetadataCopy::MaintainSnapshots(const MetadataImage& image) {
  if (replayer_.in_transaction()) return absl::OkStatus();
  // A power loss must not leave a log that ends before its snapshot.
  GYRE_RETURN_IF_ERROR(log_->SyncNow());
  absl::Status status = snapshots_->MaybeWrite(image, replayer_.quorum_records());
  status.Update(snapshots_->RemoveOldHistory());
  return status;
}

}  // namespace gyre
