// Divides a log file into whole batches and damage. Recovery stops at the first damage; this scan
// searches on, and must then reject two kinds of batches in spite of their matching CRCs:
//
// - A record's value may itself be a batch.
// - The CRC does not cover the base offset. A single wrong offset must not cost the batches behind.
//
// Threads: any; no state.
#ifndef GYRE_TOOLS_LOG_SALVAGE_H_
#define GYRE_TOOLS_LOG_SALVAGE_H_

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/fs/file.h"

namespace gyre::log_tool {

// Adjacent bytes of one kind.
struct Stretch {
  enum class Kind : uint8_t {
    kBatches,  // whole, and without a gap in their offsets
    kPadding,  // zeros at the file's end, as a padded write leaves them
    kCutShort,
    kWrongCrc,
    kWrongOffsets,
    kNoBatch,
  };

  int64_t size_bytes() const { return end_position - position; }
  bool is_whole() const { return kind == Kind::kBatches; }

  Kind kind = Kind::kBatches;
  int64_t position = 0;
  int64_t end_position = 0;
  // The remaining fields describe whole batches.
  int64_t base_offset = 0;
  int64_t end_offset = 0;
  int64_t batch_count = 0;
  int64_t record_count = 0;
  bool has_transactions = false;
};

absl::string_view Describe(Stretch::Kind kind);

// The stretches cover the file in order. The offsets of the whole stretches rise within
// [base_offset, limit_offset). Only a failed read is an error.
absl::StatusOr<std::vector<Stretch>> Salvage(const File& file, int64_t base_offset,
                                             int64_t limit_offset);

}  // namespace gyre::log_tool

#endif  // GYRE_TOOLS_LOG_SALVAGE_H_
