#include "engine/broker/controller/metadata_snapshots.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "engine/base/status_macros.h"
#include "engine/broker/controller/snapshot_format.h"
#include "engine/fs/file.h"
#include "engine/record/record_batch.h"
#include "glog/logging.h"
#include "proto/wire/error_code.h"

namespace gyre {
namespace {

constexpr size_t kOffsetDigits = 20;

absl::StatusOr<int64_t> TimestampOfBatch(const File& file, int64_t position) {
  char header[batch::kHeaderBytes];
  GYRE_RETURN_IF_ERROR(file.ReadExactly(position, header, sizeof(header)));
  return RecordBatchView(absl::string_view(header, sizeof(header))).max_timestamp();
}

// Finds batches from `offset` on, without reading their records.
absl::StatusOr<ReadResult> Locate(const PartitionLog& log, Offset offset, Offset end_offset) {
  ReadResult read = log.Read(offset.value(), INT32_MAX, end_offset.value(), /*min_one_batch=*/true);
  if (read.error == ErrorCode::kNone && read.slice.size_bytes > 0) return read;
  return absl::DataLossError(
      absl::StrCat(log.path(), " cannot be read at offset ", offset.value()));
}

absl::StatusOr<int64_t> TimestampAt(const PartitionLog& log, Offset offset) {
  GYRE_ASSIGN_OR_RETURN(const ReadResult read, Locate(log, offset, Offset(log.log_end_offset())));
  return TimestampOfBatch(*read.slice.file, read.slice.position);
}

absl::StatusOr<int64_t> BytesBetween(const PartitionLog& log, Offset offset, Offset end_offset) {
  int64_t size_bytes = 0;
  while (offset < end_offset) {
    GYRE_ASSIGN_OR_RETURN(const ReadResult read, Locate(log, offset, end_offset));
    size_bytes += read.slice.size_bytes;
    offset = Offset(read.next_offset);
  }
  return size_bytes;
}

}  // namespace

absl::StatusOr<std::vector<MetadataSnapshots::Snapshot>> MetadataSnapshots::List() const {
  GYRE_ASSIGN_OR_RETURN(const std::vector<std::string> names, file_system_.List(log_.path()));
  std::vector<Snapshot> snapshots;
  for (const std::string& name : names) {
    int64_t end_offset = 0;
    if (absl::EndsWith(name, ".checkpoint") &&
        absl::SimpleAtoi(name.substr(0, kOffsetDigits), &end_offset)) {
      snapshots.push_back({absl::StrCat(log_.path(), "/", name), Offset(end_offset)});
    }
  }
  return snapshots;
}

absl::StatusOr<std::string> MetadataSnapshots::Read(const Snapshot& snapshot) const {
  GYRE_ASSIGN_OR_RETURN(std::string bytes, file_system_.ReadFile(snapshot.path));
  GYRE_RETURN_IF_ERROR(CheckMetadataSnapshot(bytes), snapshot.path);
  return bytes;
}

void MetadataSnapshots::SetAside(const Snapshot& snapshot) {
  const absl::Status renamed = file_system_.Rename(snapshot.path, snapshot.path + ".damaged");
  LOG(WARNING) << "setting the damaged snapshot " << snapshot.path << " aside: " << renamed;
}

absl::StatusOr<Offset> MetadataSnapshots::Load(MetadataReplayer& replayer) {
  GYRE_ASSIGN_OR_RETURN(std::vector<Snapshot> snapshots, List());
  if (!snapshots.empty() && snapshots.back().end_offset > Offset(log_.log_end_offset())) {
    return absl::DataLossError(absl::StrCat("ends at offset ", log_.log_end_offset(), ", before ",
                                            snapshots.back().path,
                                            "; restore the log's last segments"));
  }
  const Offset log_start(log_.log_start_offset());
  // Kafka's snapshot at offset 0 only proposes the first records of the log.
  const Offset first_useful_offset = std::max(log_start, Offset(1));
  std::vector<Snapshot> damaged;
  Offset offset;
  for (; !snapshots.empty() && snapshots.back().end_offset >= first_useful_offset;
       snapshots.pop_back()) {
    const absl::StatusOr<std::string> bytes = Read(snapshots.back());
    if (bytes.ok()) {
      GYRE_RETURN_IF_ERROR(replayer.Apply(*bytes), snapshots.back().path);
      offset = snapshots.back().end_offset;
      break;
    }
    if (!absl::IsDataLoss(bytes.status())) return bytes.status();
    LOG(WARNING) << bytes.status().message();
    damaged.push_back(snapshots.back());
  }
  if (offset < log_start) {
    return absl::DataLossError(absl::StrCat(
        "starts at offset ", log_start.value(),
        ", and no whole snapshot holds the earlier records; restore the .checkpoint files of ",
        log_.path()));
  }
  for (const Snapshot& snapshot : damaged) SetAside(snapshot);
  return offset;
}

absl::Status MetadataSnapshots::LoadBootstrap(MetadataReplayer& replayer) const {
  const std::string& home = log_.path();
  for (const std::string& path : {home.substr(0, home.rfind('/')) + "/bootstrap.checkpoint",
                                  absl::StrFormat("%s/%020d-%010d.checkpoint", home, 0, 0)}) {
    const absl::StatusOr<std::string> bytes = Read({path, Offset(0)});
    if (absl::IsNotFound(bytes.status())) continue;
    GYRE_RETURN_IF_ERROR(bytes.status());
    GYRE_RETURN_IF_ERROR(replayer.Apply(*bytes), path);
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> MetadataSnapshots::IsDue(Offset from_offset, Offset end_offset) const {
  // The snapshot that the log's start rested on is gone.
  if (from_offset < Offset(log_.log_start_offset())) return true;
  if (from_offset >= end_offset) return false;
  GYRE_ASSIGN_OR_RETURN(const int64_t size_bytes, BytesBetween(log_, from_offset, end_offset));
  if (size_bytes >= settings_.bytes_between_snapshots) return true;
  GYRE_ASSIGN_OR_RETURN(const int64_t oldest_ms, TimestampAt(log_, from_offset));
  return settings_.snapshot_interval_ms > 0 &&
         oldest_ms <= clock_.WallTimeMs() - settings_.snapshot_interval_ms;
}

absl::Status MetadataSnapshots::MaybeWrite(const MetadataImage& image, const QuorumRecords& quorum,
                                           Offset wanted_offset) {
  GYRE_ASSIGN_OR_RETURN(const std::vector<Snapshot> snapshots, List());
  const Offset last_offset(image.offset());
  const Offset end_offset = last_offset + 1;
  const Offset from_offset = snapshots.empty() ? Offset(0) : snapshots.back().end_offset;
  GYRE_ASSIGN_OR_RETURN(const bool is_due, IsDue(from_offset, end_offset));
  const bool is_wanted = from_offset <= wanted_offset && wanted_offset < end_offset;
  if (!is_due && !is_wanted) return absl::OkStatus();
  // When a lost snapshot is replaced, the image's last record may be gone already.
  const int64_t timestamp_ms = TimestampAt(log_, last_offset).value_or(clock_.WallTimeMs());
  return Write(EncodeMetadataSnapshot(image, quorum, timestamp_ms), end_offset, image.epoch());
}

absl::Status MetadataSnapshots::Write(absl::string_view bytes, Offset end_offset, int32_t epoch) {
  const std::string path =
      absl::StrFormat("%s/%020d-%010d.checkpoint", log_.path(), end_offset.value(), epoch);
  absl::Status written = file_system_.WriteFileAtomically(path, bytes);
  // The next attempt may have another name, and a full disk needs the room.
  if (!written.ok()) file_system_.Remove(path + ".tmp").IgnoreError();
  return written;
}

absl::Status MetadataSnapshots::ReplaceHistory(absl::string_view bytes, Offset end_offset,
                                               int32_t epoch) {
  // Kafka completes this order of steps after a crash.
  GYRE_RETURN_IF_ERROR(Write(bytes, end_offset, epoch));
  GYRE_RETURN_IF_ERROR(log_.ClearAndStartAt(end_offset.value()));
  GYRE_ASSIGN_OR_RETURN(const std::vector<Snapshot> snapshots, List());
  for (const Snapshot& old : snapshots) {
    if (old.end_offset < end_offset) GYRE_RETURN_IF_ERROR(file_system_.Remove(old.path));
  }
  return absl::OkStatus();
}

absl::StatusOr<const MetadataSnapshots::Snapshot*> MetadataSnapshots::FindNewStart(
    const std::vector<Snapshot>& snapshots) const {
  const Offset log_start(log_.log_start_offset());
  const Snapshot* later = nullptr;
  int64_t kept_bytes = 0;
  Offset kept_from(log_.log_end_offset());
  const auto is_too_large = [&] {
    return settings_.retention_bytes >= 0 && kept_bytes > settings_.retention_bytes;
  };
  for (size_t i = snapshots.size(); i > 0 && snapshots[i - 1].end_offset >= log_start; --i) {
    const Snapshot& snapshot = snapshots[i - 1];
    GYRE_ASSIGN_OR_RETURN(const FileRef file, file_system_.Open(snapshot.path, OpenMode::kRead));
    GYRE_ASSIGN_OR_RETURN(const int64_t file_bytes, file->SizeBytes());
    GYRE_ASSIGN_OR_RETURN(const int64_t log_bytes,
                          BytesBetween(log_, snapshot.end_offset, kept_from));
    kept_bytes += file_bytes + log_bytes;
    kept_from = snapshot.end_offset;
    if (is_too_large()) return later == nullptr ? &snapshot : later;
    // A file without a first batch counts as old, so the caller's check finds the damage.
    const int64_t timestamp_ms = TimestampOfBatch(*file, 0).value_or(0);
    if (settings_.retention_ms >= 0 &&
        timestamp_ms < clock_.WallTimeMs() - settings_.retention_ms) {
      return &snapshot;
    }
    later = &snapshot;
  }
  GYRE_ASSIGN_OR_RETURN(const int64_t first_bytes, BytesBetween(log_, log_start, kept_from));
  kept_bytes += first_bytes;
  // Once the log's beginning is gone, no start can use the history before the oldest snapshot.
  return is_too_large() || log_start > Offset(0) ? later : nullptr;
}

absl::Status MetadataSnapshots::RemoveOldHistory() {
  GYRE_ASSIGN_OR_RETURN(const std::vector<Snapshot> snapshots, List());
  GYRE_ASSIGN_OR_RETURN(const Snapshot* start, FindNewStart(snapshots));
  if (start == nullptr ||
      (start == snapshots.data() && start->end_offset == Offset(log_.log_start_offset()))) {
    return absl::OkStatus();
  }
  // The snapshot becomes the only copy of the history, so it must be whole and have a durable name.
  const absl::Status whole = Read(*start).status();
  if (absl::IsDataLoss(whole)) SetAside(*start);
  GYRE_RETURN_IF_ERROR(whole);
  GYRE_RETURN_IF_ERROR(file_system_.SyncDirectory(log_.path()));
  GYRE_RETURN_IF_ERROR(log_.DeleteRecordsBefore(start->end_offset.value()));
  for (const Snapshot* old = snapshots.data(); old != start; ++old) {
    GYRE_RETURN_IF_ERROR(file_system_.Remove(old->path));
  }
  return absl::OkStatus();
}

}  // namespace gyre
