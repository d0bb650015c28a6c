// The outer form of an LZ4 payload. Kafka's Java clients read less than the LZ4
// frame format allows, and liblz4 reads all of it: what only liblz4 reads must
// not get into a log.
#ifndef GYRE_ENGINE_RECORD_LZ4_FRAME_H_
#define GYRE_ENGINE_RECORD_LZ4_FRAME_H_

#include <cstddef>
#include <cstdint>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace gyre {

// The size of the frame at the start of `payload`, as far as its blocks tell: it
// is one that Java's clients read (independent blocks, no dictionary, nothing to
// skip in front of it), and whole. The blocks are not opened. `block_count` grows by
// their number.
absl::StatusOr<size_t> MeasureLz4Frame(absl::string_view payload, int64_t* block_count = nullptr);

}  // namespace gyre

#endif  // GYRE_ENGINE_RECORD_LZ4_FRAME_H_
