#include "engine/storage/cleaning/cleaned_segment.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/storage/segment/segment_renaming.h"

namespace gyre {
namespace {

constexpr size_t kWriteBytes = 256 << 10;
// A producer's sync may have to wait for the dirty pages of other files.
constexpr int64_t kMaxUnsyncedBytes = 2 << 20;

// Compaction may be the only way to free a full disk, so it may use space that producers are
// refused. The last bytes are left to offset commits and metadata changes.
absl::Status CheckRoom(FileSystem& file_system, const std::string& directory, int64_t size_bytes) {
  const absl::StatusOr<DiskSpace> space = file_system.Space(directory);
  // Some file systems, such as ramfs, report no size.
  if (!space.ok() || space->total_bytes == 0 || size_bytes == 0) return absl::OkStatus();
  const int64_t spared_bytes = std::min<int64_t>(space->total_bytes / 100, 32 << 20);
  if (space->usable_bytes - size_bytes >= spared_bytes) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      absl::StrCat(directory, ": the disk has no room for a compacted segment; free some space"));
}

}  // namespace

absl::Status CleanedSegment::Add(const RecordBatchView& header, absl::string_view batch) {
  const int64_t position = std::exchange(size_bytes_, size_bytes_ + header.size_bytes());
  if (!has_files()) return absl::OkStatus();
  if (size_bytes_ > INT32_MAX) {
    return absl::FailedPreconditionError(
        absl::StrCat(segment_->file()->path(), " would exceed 2 GiB; lower segment.bytes"));
  }
  segment_->IndexBatch(position, header, index_interval_bytes_);
  unwritten_.append(batch.data(), batch.size());
  return unwritten_.size() < kWriteBytes ? absl::OkStatus() : Flush();
}

absl::Status CleanedSegment::Diverge() {
  if (has_files()) return absl::OkStatus();
  GYRE_ASSIGN_OR_RETURN(segment_, LogSegment::Create(file_system_, directory_,
                                                     original_.base_offset(), kCleanedSuffix));
  SegmentReader reader(original_, pace_);
  reader.EndAt(std::exchange(size_bytes_, 0));
  return reader.ForEach([&]() -> absl::Status {
    GYRE_ASSIGN_OR_RETURN(const absl::string_view batch, reader.Load());
    return Add(reader.header(), batch);
  });
}

absl::Status CleanedSegment::Flush() {
  File& file = *segment_->file();
  GYRE_RETURN_IF_ERROR(pace_(std::ssize(unwritten_)));
  GYRE_RETURN_IF_ERROR(CheckRoom(file_system_, directory_, std::ssize(unwritten_)));
  GYRE_RETURN_IF_ERROR(
      file.WriteAll(size_bytes_ - std::ssize(unwritten_), unwritten_.data(), unwritten_.size()));
  unwritten_.clear();
  if (size_bytes_ - synced_bytes_ < kMaxUnsyncedBytes) return absl::OkStatus();
  synced_bytes_ = size_bytes_;
  return file.Sync();
}

absl::Status CleanedSegment::Finish(int64_t end_offset,
                                    absl::Span<const AbortedTransaction> aborted) {
  GYRE_RETURN_IF_ERROR(Flush());
  segment_->Publish({size_bytes_, end_offset, segment_->largest_timestamp().timestamp});
  GYRE_RETURN_IF_ERROR(segment_->Seal());
  GYRE_RETURN_IF_ERROR(segment_->SyncAll());
  if (aborted.empty()) return absl::OkStatus();
  const std::string name = LogSegment::FileName(segment_->base_offset(), ".txnindex");
  return file_system_.WriteFileAtomically(absl::StrCat(directory_, "/", name, kCleanedSuffix),
                                          EncodeAbortedTransactions(aborted));
}

}  // namespace gyre
