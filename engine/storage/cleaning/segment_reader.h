// Walks all batches of a segment. The reader fetches large pieces while its caller loads the
// batches, and only headers while its caller skips large batches.
//
// Threads: one at a time.
// Owns: its window.  Borrows: the segment and the pace.
#ifndef GYRE_ENGINE_STORAGE_CLEANING_SEGMENT_READER_H_
#define GYRE_ENGINE_STORAGE_CLEANING_SEGMENT_READER_H_

#include <cstdint>
#include <functional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/record/record_batch.h"
#include "engine/storage/segment/log_segment.h"

namespace gyre {

// Hears of every read and write of a compaction, and may sleep. An error ends the compaction.
using PaceFunction = std::function<absl::Status(int64_t size_bytes)>;

class SegmentReader {
 public:
  SegmentReader(const LogSegment& segment, const PaceFunction& pace)
      : segment_(segment), extent_(segment.extent()), pace_(pace) {}

  // Ends the walk early, at the end of a batch.
  void EndAt(int64_t position) { extent_.size_bytes = position; }
  // Calls `on_batch` for each batch, up to the first error. DATA_LOSS where the file has no whole
  // batch, or the offsets do not rise within the segment's range.
  absl::Status ForEach(absl::FunctionRef<absl::Status()> on_batch);

  // The current batch's header; a legacy message has the header of legacy_message.h.
  RecordBatchView header() const { return RecordBatchView(&header_[0]); }
  // The whole current batch. DATA_LOSS when its CRC is wrong.
  absl::StatusOr<absl::string_view> Load();
  // Names the current batch in messages.
  std::string Where() const;

 private:
  absl::Status ReadHeader(int64_t lowest_offset);
  // The next `size_bytes` from the start of the current batch on.
  absl::StatusOr<absl::string_view> Peek(int64_t size_bytes);
  absl::Status Damage(absl::string_view what) const;

  const LogSegment& segment_;
  LogSegment::Extent extent_;
  const PaceFunction& pace_;
  int64_t position_ = 0;
  char header_[batch::kHeaderBytes] = {};
  std::string window_;
  int64_t window_position_ = 0;
  int64_t window_end_ = 0;
  int64_t read_ahead_bytes_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_CLEANING_SEGMENT_READER_H_
