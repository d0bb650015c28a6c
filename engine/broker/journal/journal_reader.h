// Reads a journal's log back for replay, a slice at a time, so that a handler can let other work
// pass between two slices.
//
// Threads: one at a time; blocks on the disk.
// Owns: the bytes of one slice.  Borrows: the log.
#ifndef GYRE_ENGINE_BROKER_JOURNAL_JOURNAL_READER_H_
#define GYRE_ENGINE_BROKER_JOURNAL_JOURNAL_READER_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/storage/log/offset.h"
#include "engine/storage/log/partition_log.h"

namespace gyre {

class JournalReader {
 public:
  // Reads from `offset` to the present end of the log.
  JournalReader(const PartitionLog& log, Offset offset)
      : log_(log), offset_(offset), end_offset_(log.log_end_offset()) {}

  bool done() const { return offset_ >= end_offset_; }
  // Whole batches, valid until the next call; none where compaction removed the rest of the log.
  absl::StatusOr<absl::string_view> NextSlice();
  // Frees the bytes of the latest slice.
  void ReleaseSlice() { std::string().swap(bytes_); }

 private:
  const PartitionLog& log_;
  Offset offset_;
  const Offset end_offset_;
  std::string bytes_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_JOURNAL_JOURNAL_READER_H_
