// Walks the records of a batch without their keys and values, decompressing as
// it goes: what validation and lookups by timestamp need. Memory is one window,
// whatever the batch expands to.
//
// Threads: one at a time.
// Borrows: the batch's bytes and the decompressor.
#ifndef GYRE_ENGINE_RECORD_RECORD_SCANNER_H_
#define GYRE_ENGINE_RECORD_RECORD_SCANNER_H_

#include <cstdint>
#include <limits>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/record/compression.h"
#include "engine/record/ordinary_records.h"
#include "engine/record/record_batch.h"

namespace gyre {

struct ScannedRecord {
  int64_t timestamp = kNoTimestamp;
  int32_t offset_delta = 0;
  int32_t key_bytes = -1;  // -1: null
  int32_t header_count = 0;
};

class RecordScanner {
 public:
  // The whole batch is at `batch`; its codec is one of the known ones. A record
  // of more than `max_record_bytes` ends the scan, and so does a payload that expands to more than
  // `limit_bytes`. A caller that has expanded the payload already passes the result.
  RecordScanner(const RecordBatchView& batch, Decompressor& decompressor,
                int32_t max_record_bytes = std::numeric_limits<int32_t>::max(),
                int64_t limit_bytes = kMaxDecompressedBytes,
                absl::string_view expanded_payload = {});
  // Has the decompressor give its large memory back.
  ~RecordScanner() { decompressor_.Start(Codec::kNone, ""); }

  // False after the last record, or at the first malformed one.
  bool Next(ScannedRecord* record);
  // Passes over the ordinary records that come next and lie within `max_bytes`, much faster than
  // calls of Next would. The run may be empty although an ordinary record is next.
  OrdinaryRun PassOrdinary(OrdinaryLimits limits, size_t max_bytes);
  // Bytes of the uncompressed payload consumed so far.
  int64_t Position() const { return before_chunk_ + (at_ - begin_); }
  // What stopped the scan; OK after exactly record_count() well-formed records
  // that fill the payload.
  const absl::Status& status() const { return status_; }
  // After a whole scan: false when some client would not read these records.
  bool is_read_by_all() const { return is_read_by_all_ && decompressor_.is_read_by_all(); }

 private:
  bool Refill();
  bool ReadByte(uint8_t* byte);
  template <typename Unsigned>
  bool ReadUvarint(Unsigned* value);
  bool ReadVarint(int32_t* value);
  bool Skip(int64_t bytes);
  bool SkipBytes(int32_t* size_bytes, bool nullable);
  bool ScanBody(ScannedRecord* record);
  bool Fail(absl::string_view why);

  const RecordBatchView batch_;
  Decompressor& decompressor_;
  const char* begin_ = nullptr;
  const char* at_ = nullptr;
  const char* end_ = nullptr;
  int64_t before_chunk_ = 0;
  int64_t record_end_ = 0;
  int32_t scanned_count_ = 0;
  const int32_t record_count_;
  const int32_t max_record_bytes_;
  bool is_read_by_all_ = true;
  bool done_ = false;
  absl::Status status_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_RECORD_RECORD_SCANNER_H_
