// Walks the batch headers of a log file, reading a little ahead so that small
// batches cost one system call per few of them. Payloads are not read and CRCs
// not checked: for files whose content was checked when it was written. Messages of
// magic 0 and 1 have the headers that legacy_message.h makes for them.
//
// Threads: one at a time.
// Borrows: the file.
#ifndef GYRE_ENGINE_STORAGE_SEGMENT_BATCH_CURSOR_H_
#define GYRE_ENGINE_STORAGE_SEGMENT_BATCH_CURSOR_H_

#include <cstdint>

#include "absl/status/status.h"
#include "engine/concurrent/blocking.h"
#include "engine/fs/file.h"
#include "engine/record/record_batch.h"
#include "engine/storage/direct/tail_window.h"

namespace gyre {

class BatchCursor {
 public:
  // Walks [position, end) of `file`. A batch must start at `position`. See RecentBytes::Read for
  // `blocking`.
  BatchCursor(const File& file, int64_t position, int64_t end, RecentBytes recent = {},
              Blocking blocking = Blocking::kAllowed)
      : file_(file), recent_(recent), blocking_(blocking), next_position_(position), end_(end) {}
  BatchCursor(const BatchCursor&) = delete;
  BatchCursor& operator=(const BatchCursor&) = delete;

  // Steps to the next batch. False at the end, and also, with an error in status(), when the next
  // bytes are unreadable. The error is DATA_LOSS if those bytes are missing or no whole batch.
  bool Next();
  const absl::Status& status() const { return status_; }

  // The 61 header bytes of the current batch, valid until Next.
  RecordBatchView header() const { return RecordBatchView(header_); }
  int64_t position() const { return position_; }
  // Where the current batch ends: the start of the next.
  int64_t end_position() const { return next_position_; }

 private:
  bool Fill();
  // The header of the batch or legacy message at `at`; null when the bytes are neither.
  const char* ReadHeader(const char* at, int64_t in_hand_bytes);

  const File& file_;
  const RecentBytes recent_;
  const Blocking blocking_;
  int64_t position_ = 0;
  int64_t next_position_;
  const int64_t end_;
  const char* header_ = nullptr;
  int64_t buffer_position_ = 0;
  int64_t buffer_bytes_ = 0;
  absl::Status status_;
  char legacy_header_[batch::kHeaderBytes];
  char buffer_[4096];
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_SEGMENT_BATCH_CURSOR_H_
