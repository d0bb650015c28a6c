// Writes the ".cleaned" files of a compacted segment. No file is made while the batches equal those
// of the original, so a segment that loses nothing costs no write.
//
// Threads: one at a time.
// Borrows: the objects that the constructor gets.
#ifndef GYRE_ENGINE_STORAGE_CLEANING_CLEANED_SEGMENT_H_
#define GYRE_ENGINE_STORAGE_CLEANING_CLEANED_SEGMENT_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/fs/file_system.h"
#include "engine/record/record_batch.h"
#include "engine/storage/cleaning/segment_reader.h"
#include "engine/storage/index/aborted_transactions.h"
#include "engine/storage/segment/log_segment.h"

namespace gyre {

class CleanedSegment {
 public:
  CleanedSegment(FileSystem& file_system, const std::string& directory, const LogSegment& original,
                 int32_t index_interval_bytes, const PaceFunction& pace)
      : file_system_(file_system),
        directory_(directory),
        original_(original),
        index_interval_bytes_(index_interval_bytes),
        pace_(pace) {}

  // Before Diverge, `batch` must be the original's next batch.
  absl::Status Add(const RecordBatchView& header, absl::string_view batch);
  // Makes the files and copies the batches so far. Later calls do nothing.
  absl::Status Diverge();
  // Writes the indexes and syncs all files. Precondition: has_files().
  absl::Status Finish(int64_t end_offset, absl::Span<const AbortedTransaction> aborted);

  bool has_files() const { return static_cast<bool>(segment_); }
  int64_t size_bytes() const { return size_bytes_; }

 private:
  absl::Status Flush();

  FileSystem& file_system_;
  const std::string& directory_;
  const LogSegment& original_;
  const int32_t index_interval_bytes_;
  const PaceFunction& pace_;
  LogSegmentRef segment_;
  std::string unwritten_;
  int64_t size_bytes_ = 0;  // with unwritten_
  int64_t synced_bytes_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_CLEANING_CLEANED_SEGMENT_H_
