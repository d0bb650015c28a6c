#include "tools/log/repair.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/endian.h"
#include "engine/base/status_macros.h"
#include "engine/record/batch_builder.h"
#include "engine/record/marker_batch.h"
#include "engine/record/record_batch.h"
#include "engine/storage/recovery/set_aside.h"
#include "engine/storage/segment/log_segment.h"
#include "tools/log/file_window.h"

namespace gyre::log_tool {
namespace {

// The broker builds missing indexes, and only the broker knows the topic's index interval for sure.
absl::Status RemoveIndexes(FileSystem& file_system, const PartitionDirectory& partition,
                           int64_t base_offset) {
  for (const absl::string_view suffix : {".index", ".timeindex"}) {
    const absl::Status removed =
        file_system.Remove(partition.PathOf(LogSegment::FileName(base_offset, suffix)));
    if (!absl::IsNotFound(removed)) GYRE_RETURN_IF_ERROR(removed);
  }
  return file_system.SyncDirectory(partition.path);
}

// A start that builds a segment's indexes also looks for its aborted transactions.
absl::Status RemoveTransactionIndex(FileSystem& file_system, const PartitionDirectory& partition,
                                    const std::string& name) {
  GYRE_RETURN_IF_ERROR(RemoveIndexes(file_system, partition, FileName::Parse(name).offset));
  const absl::Status removed = file_system.Remove(partition.PathOf(name));
  if (!absl::IsNotFound(removed)) GYRE_RETURN_IF_ERROR(removed);
  return file_system.SyncDirectory(partition.path);
}

// The index has neither epochs nor a time. The lowest values fence nobody and delay no retention.
std::string RestoredAbortMarker(const AbortedTransaction& aborted) {
  std::string bytes = EncodeMarkerBatch({.producer = {aborted.producer_id, 0}}, kNoTimestamp);
  StoreBigEndian(&bytes[batch::kBaseOffsetAt], aborted.last_offset);
  return bytes;
}

// Without its abort marker, a transaction would share the outcome of its producer's next one.
absl::Status CopyWholeBatches(const File& from, const Finding& finding, File& to) {
  FileWindow window(from);
  absl::Status written = to.Truncate(0);
  int64_t position = 0;
  const auto write = [&](absl::string_view piece) {
    if (written.ok()) written = to.WriteAll(position, piece.data(), piece.size());
    position += static_cast<int64_t>(piece.size());
  };
  auto lost = finding.lost_aborts.begin();
  const auto restore_markers_before = [&](int64_t offset) {
    for (; lost != finding.lost_aborts.end() && lost->last_offset < offset; ++lost) {
      write(RestoredAbortMarker(*lost));
    }
  };
  for (const Stretch& stretch : finding.stretches) {
    if (!stretch.is_whole()) continue;
    restore_markers_before(stretch.base_offset);
    window.ForEachPiece(stretch.position, stretch.end_position, write);
  }
  restore_markers_before(INT64_MAX);
  GYRE_RETURN_IF_ERROR(window.status());
  GYRE_RETURN_IF_ERROR(written);
  return to.Sync();
}

absl::StatusOr<std::string> RewriteSegment(FileSystem& file_system,
                                           const PartitionDirectory& partition,
                                           const Finding& finding) {
  const std::string path = partition.PathOf(finding.file_name);
  const std::string unfinished = path + ".tmp";
  GYRE_ASSIGN_OR_RETURN(const FileRef old, file_system.Open(path, OpenMode::kRead));
  GYRE_ASSIGN_OR_RETURN(const FileRef fresh, file_system.Open(unfinished, OpenMode::kCreate));
  if (const absl::Status copied = CopyWholeBatches(*old, finding, *fresh); !copied.ok()) {
    file_system.Remove(unfinished).IgnoreError();
    return Annotate(copied, "a repair needs a copy of the segment");
  }
  int64_t batch_count = 0;
  std::string asides;
  for (const Stretch& stretch : finding.stretches) {
    if (stretch.is_whole()) {
      batch_count += stretch.batch_count;
      continue;
    }
    GYRE_ASSIGN_OR_RETURN(const std::string aside,
                          CopyAside(file_system, *old, stretch.position, stretch.end_position));
    if (!aside.empty()) absl::StrAppend(&asides, "; damaged bytes are in ", aside);
  }
  // The old indexes must never meet the new log.
  GYRE_RETURN_IF_ERROR(
      RemoveIndexes(file_system, partition, FileName::Parse(finding.file_name).offset));
  GYRE_RETURN_IF_ERROR(file_system.Rename(unfinished, path));
  GYRE_RETURN_IF_ERROR(file_system.SyncDirectory(partition.path));
  const std::string markers = finding.lost_aborts.empty()
                                  ? ""
                                  : absl::StrCat(", and gets ", finding.lost_aborts.size(),
                                                 " abort markers back from its .txnindex");
  return absl::StrCat("the segment keeps ", batch_count, " whole batches", markers, asides);
}

// New records must not get the offsets of lost records, because consumers would skip them. A batch
// without records, as compaction leaves it, holds the old end and leads consumers there.
absl::StatusOr<std::string> RestoreLogEnd(FileSystem& file_system,
                                          const PartitionDirectory& partition, int64_t now_ms) {
  const int64_t offset = partition.recovery_point - 1;
  std::string bytes = BatchBuilder({.base_offset = offset}).Add(now_ms, "", "").Build();
  bytes.resize(batch::kHeaderBytes);
  StoreBigEndian<int32_t>(&bytes[batch::kLengthAt], batch::kMinLength);
  StoreBigEndian<int32_t>(&bytes[batch::kRecordCountAt], 0);
  StoreBigEndian<uint32_t>(&bytes[batch::kCrcAt], ComputeBatchCrc(bytes));
  // A segment of this name can exist, but is empty then.
  GYRE_RETURN_IF_ERROR(RemoveIndexes(file_system, partition, offset));
  GYRE_RETURN_IF_ERROR(file_system.WriteFileAtomically(
      partition.PathOf(LogSegment::FileName(offset, ".log")), bytes));
  return absl::StrCat("the next record gets offset ", partition.recovery_point);
}

}  // namespace

absl::StatusOr<std::string> Repair(FileSystem& file_system, const PartitionDirectory& partition,
                                   const Finding& finding, bool is_replicated, int64_t now_ms) {
  const bool leaves_gap =
      finding.remedy == Remedy::kRewriteSegment || finding.remedy == Remedy::kRestoreLogEnd;
  if (leaves_gap && partition.name == kMetadataPartition) {
    return absl::DataLossError(
        "a gap in the metadata log could drop topics or their retention configs; if the broker "
        "refuses to start, restore this partition from a backup");
  }
  if (leaves_gap && is_replicated) {
    return absl::DataLossError(
        "the partition may have other replicas, and one with a gap would pass for complete. If "
        "another broker has the records, first make that broker the leader. Then let this broker "
        "copy them: remove .kafka_cleanshutdown, the partition's directory, and its line in "
        "recovery-point-offset-checkpoint. If no broker has the records, repair with --allow_gaps");
  }
  switch (finding.remedy) {
    case Remedy::kRewriteSegment:
      return RewriteSegment(file_system, partition, finding);
    case Remedy::kRestoreLogEnd:
      return RestoreLogEnd(file_system, partition, now_ms);
    case Remedy::kRemoveIndexes:
      GYRE_RETURN_IF_ERROR(
          RemoveIndexes(file_system, partition, FileName::Parse(finding.file_name).offset));
      return "the segment's indexes are removed; the broker builds new indexes";
    case Remedy::kRemoveTransactionIndex:
      GYRE_RETURN_IF_ERROR(RemoveTransactionIndex(file_system, partition, finding.file_name));
      return "the segment's indexes are removed; the broker builds new indexes";
    case Remedy::kRemoveFile:
      GYRE_RETURN_IF_ERROR(file_system.Remove(partition.PathOf(finding.file_name)));
      GYRE_RETURN_IF_ERROR(file_system.SyncDirectory(partition.path));
      return "the file is removed; the broker starts without the file";
    case Remedy::kNotNeeded:
    case Remedy::kByHand:
      break;
  }
  return absl::DataLossError("gyre_log cannot rebuild this file; restore the file from a backup");
}

}  // namespace gyre::log_tool
