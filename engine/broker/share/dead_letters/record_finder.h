// Finds single records of a log by their offsets, which must ascend. The finder holds one batch at
// a time, so neighbouring records cost one read and one decompression.
//
// Threads: one, which may block, within one CodecScope.
// Borrows: the log.
#ifndef GYRE_ENGINE_BROKER_SHARE_DEAD_LETTERS_RECORD_FINDER_H_
#define GYRE_ENGINE_BROKER_SHARE_DEAD_LETTERS_RECORD_FINDER_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "engine/record/codec_memory.h"
#include "engine/record/record.h"
#include "engine/record/record_batch.h"

namespace gyre {

class PartitionLog;

class RecordFinder {
 public:
  explicit RecordFinder(const PartitionLog& log) : log_(log) {}

  // Null if the log no longer has the record, or its batch cannot be read or expands beyond the
  // codecs' memory. The record is valid until the next call.
  const Record* Find(int64_t offset);
  // Whether Find would read another batch.
  bool MustRead(int64_t offset) const { return offset >= batch_end_offset_; }
  // The bytes that were read and decompressed so far.
  int64_t work_bytes() const { return work_bytes_; }

 private:
  void LoadBatchOf(int64_t offset);
  absl::StatusOr<std::string> Expand(const RecordBatchView& batch);

  const PartitionLog& log_;
  CodecLease lease_;
  std::string batch_;
  std::string expanded_;
  int64_t batch_end_offset_ = 0;
  std::optional<RecordReader> reader_;  // none if the batch is unreadable or used up
  Record record_;                       // the reader's latest
  int64_t work_bytes_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_DEAD_LETTERS_RECORD_FINDER_H_
