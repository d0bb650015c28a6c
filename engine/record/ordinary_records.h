// Passes over the records that give a validator nothing to report, at the speed of memory. The pass
// refuses nothing: it stops in front of any other record and leaves that record to RecordScanner.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_RECORD_ORDINARY_RECORDS_H_
#define GYRE_ENGINE_RECORD_ORDINARY_RECORDS_H_

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "engine/record/record_batch.h"

namespace gyre {

// An ordinary record keeps these limits, is well-formed, has its index as its offset delta, writes
// a null as -1, and has no number of more than four bytes.
struct OrdinaryLimits {
  int64_t min_timestamp = INT64_MIN;
  int64_t max_timestamp = INT64_MAX;
  int32_t max_record_bytes = INT32_MAX;
  bool needs_key = false;
};

struct OrdinaryRun {
  int32_t count = 0;
  size_t size_bytes = 0;
  int64_t max_timestamp = kNoTimestamp;
};

// `records` are uncompressed bytes of `batch`, from the record at `first_index` on, and may end
// anywhere. The run leaves out the last few bytes of `records`, because numbers are read as words.
OrdinaryRun PassOrdinaryRecords(const RecordBatchView& batch, absl::string_view records,
                                int32_t first_index, const OrdinaryLimits& limits);

}  // namespace gyre

#endif  // GYRE_ENGINE_RECORD_ORDINARY_RECORDS_H_
