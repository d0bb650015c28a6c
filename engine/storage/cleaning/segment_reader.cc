#include "engine/storage/cleaning/segment_reader.h"

#include <algorithm>
#include <cstddef>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/record/legacy_message.h"
#include "engine/storage/segment/batch_cursor.h"

namespace gyre {
namespace {

// A window of this size is still in the CPU's cache when its checksums are computed.
constexpr int64_t kMaxReadAheadBytes = 128 << 10;
// Copying this much costs about as much as a system call.
constexpr int64_t kMinSkipBytes = 2048;
// A damaged length must not allocate more than this unchecked.
constexpr int64_t kLargeBatchBytes = 16 << 20;

}  // namespace

std::string SegmentReader::Where() const {
  return absl::StrCat(segment_.file()->path(), " at position ", position_);
}

absl::Status SegmentReader::Damage(absl::string_view what) const {
  return absl::DataLossError(absl::StrCat(Where(), ": ", what));
}

absl::StatusOr<absl::string_view> SegmentReader::Peek(int64_t size_bytes) {
  if (position_ + size_bytes > window_end_) {
    const bool has_skipped = position_ - window_end_ >= kMinSkipBytes;
    read_ahead_bytes_ =
        has_skipped ? 0 : std::min(2 * read_ahead_bytes_ + kMinSkipBytes, kMaxReadAheadBytes);
    const int64_t wanted_bytes =
        std::min(size_bytes + read_ahead_bytes_, extent_.size_bytes - position_);
    const int64_t held_bytes = std::max<int64_t>(window_end_ - position_, 0);
    if (held_bytes > 0)
      std::memmove(window_.data(), &window_[position_ - window_position_], held_bytes);
    window_.resize(std::max(window_.size(), static_cast<size_t>(wanted_bytes)));
    window_position_ = position_;
    window_end_ = position_ + held_bytes;
    GYRE_RETURN_IF_ERROR(pace_(wanted_bytes - held_bytes));
    GYRE_RETURN_IF_ERROR(
        segment_.file()->ReadExactly(window_end_, &window_[held_bytes], wanted_bytes - held_bytes));
    window_end_ = position_ + wanted_bytes;
  }
  return absl::string_view(window_).substr(position_ - window_position_, size_bytes);
}

absl::Status SegmentReader::ReadHeader(int64_t lowest_offset) {
  const int64_t left_bytes = extent_.size_bytes - position_;
  GYRE_ASSIGN_OR_RETURN(const absl::string_view bytes,
                        Peek(std::min<int64_t>(batch::kHeaderBytes, left_bytes)));
  const BatchShape shape = CheckBatchShape(bytes);
  if (shape == BatchShape::kOk || shape == BatchShape::kIncomplete) {
    bytes.copy(header_, sizeof header_);
  } else if (shape != BatchShape::kOldMagic || bytes.size() < legacy::kMinBytes ||
             !MakeHeaderOfLegacyMessage(bytes, header_)) {
    return Damage("no batch begins here");
  }
  const RecordBatchView view = header();
  if (view.size_bytes() > left_bytes) return Damage("the batch is cut short");
  if (view.base_offset() < lowest_offset || view.last_offset_delta() < 0 ||
      view.base_offset() >= extent_.end_offset - view.last_offset_delta()) {
    return Damage("the batch's offsets are out of order");
  }
  if (view.size_bytes() > kLargeBatchBytes && view.size_bytes() < left_bytes) {
    BatchCursor next(*segment_.file(), position_ + view.size_bytes(), extent_.size_bytes);
    if (!next.Next()) return next.status();
  }
  return absl::OkStatus();
}

absl::Status SegmentReader::ForEach(absl::FunctionRef<absl::Status()> on_batch) {
  int64_t lowest_offset = segment_.base_offset();
  for (; position_ < extent_.size_bytes; position_ += header().size_bytes()) {
    GYRE_RETURN_IF_ERROR(ReadHeader(lowest_offset));
    GYRE_RETURN_IF_ERROR(on_batch());
    lowest_offset = header().next_offset();
  }
  return absl::OkStatus();
}

absl::StatusOr<absl::string_view> SegmentReader::Load() {
  GYRE_ASSIGN_OR_RETURN(const absl::string_view bytes, Peek(header().size_bytes()));
  const uint32_t crc = IsLegacyMagic(header().magic())
                           ? ExtendLegacyCrc(0, bytes.substr(batch::kMagicAt))
                           : ComputeBatchCrc(bytes);
  if (crc != header().crc()) return Damage("the batch's CRC does not match");
  return bytes;
}

}  // namespace gyre
