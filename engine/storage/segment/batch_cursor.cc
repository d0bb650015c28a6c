#include "engine/storage/segment/batch_cursor.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/record/legacy_message.h"

namespace gyre {

bool BatchCursor::Fill() {
  const int64_t wanted = std::min<int64_t>(sizeof buffer_, end_ - next_position_);
  status_ = recent_.Read(file_, next_position_, buffer_, wanted, blocking_);
  // The searches say OUT_OF_RANGE when a segment has no such batch, and their callers go on in the
  // next segment.
  if (absl::IsOutOfRange(status_)) status_ = absl::DataLossError(status_.message());
  buffer_position_ = next_position_;
  buffer_bytes_ = status_.ok() ? wanted : 0;
  return status_.ok();
}

const char* BatchCursor::ReadHeader(const char* at, int64_t in_hand_bytes) {
  if (in_hand_bytes < static_cast<int64_t>(legacy::kMinBytes)) return nullptr;
  const RecordBatchView view(at);
  if (IsLegacyMagic(view.magic())) {
    const absl::string_view bytes(at, static_cast<size_t>(in_hand_bytes));
    return MakeHeaderOfLegacyMessage(bytes, legacy_header_) ? legacy_header_ : nullptr;
  }
  const bool is_whole =
      view.magic() == 2 && in_hand_bytes >= static_cast<int64_t>(batch::kHeaderBytes) &&
      view.length() >= static_cast<int32_t>(batch::kMinLength) && view.last_offset_delta() >= 0;
  return is_whole ? at : nullptr;
}

bool BatchCursor::Next() {
  if (!status_.ok() || next_position_ >= end_) return false;
  const int64_t needed = std::min(static_cast<int64_t>(batch::kHeaderBytes), end_ - next_position_);
  const int64_t in_buffer = next_position_ - buffer_position_;
  if (in_buffer < 0 || in_buffer + needed > buffer_bytes_) {
    if (!Fill()) return false;
  }
  position_ = next_position_;
  const int64_t at = position_ - buffer_position_;
  header_ = ReadHeader(buffer_ + at, buffer_bytes_ - at);
  if (header_ == nullptr || position_ + header().size_bytes() > end_) {
    status_ = absl::DataLossError(absl::StrCat(file_.path(), ": no whole batch at ", position_,
                                               ", ", end_ - position_, " bytes left"));
    return false;
  }
  next_position_ = position_ + header().size_bytes();
  return true;
}

}  // namespace gyre
