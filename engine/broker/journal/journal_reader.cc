#include "engine/broker/journal/journal_reader.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"

namespace gyre {

absl::StatusOr<absl::string_view> JournalReader::NextSlice() {
  constexpr int64_t kSliceBytes = 4 << 20;
  const ReadResult read =
      log_.Read(offset_.value(), kSliceBytes, end_offset_.value(), /*min_one_batch=*/true);
  if (read.error != ErrorCode::kNone || Offset(read.next_offset) <= offset_) {
    return absl::DataLossError(absl::StrCat("cannot be read at offset ", offset_.value()));
  }
  bytes_.resize(static_cast<size_t>(read.slice.size_bytes));
  if (!bytes_.empty()) {
    GYRE_RETURN_IF_ERROR(
        read.slice.file->ReadExactly(read.slice.position, bytes_.data(), bytes_.size()));
  }
  offset_ = Offset(read.next_offset);
  return absl::string_view(bytes_);
}

}  // namespace gyre
