#include "engine/storage/recovery/log_recovery.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/crc32c.h"
#include "engine/base/status_macros.h"
#include "engine/record/legacy_message.h"
#include "engine/storage/direct/padding.h"

namespace gyre {
namespace {

// Dozens of threads may recover logs at once.
constexpr int64_t kWindowBytes = 256 << 10;

// A window that moves forward over the file.
class Window {
 public:
  Window(const File& file, int64_t file_bytes)
      : file_(file), file_bytes_(file_bytes), bytes_(new char[kWindowBytes]) {}

  // Points at `size_bytes` (at most kWindowBytes) at `position`, which must lie inside the file.
  absl::StatusOr<const char*> At(int64_t position, int64_t size_bytes) {
    if (position < start_ || position + size_bytes > start_ + held_bytes_) {
      const int64_t wanted = std::min(kWindowBytes, file_bytes_ - position);
      held_bytes_ = 0;
      GYRE_RETURN_IF_ERROR(file_.ReadExactly(position, bytes_.get(), static_cast<size_t>(wanted)));
      start_ = position;
      held_bytes_ = wanted;
    }
    return bytes_.get() + (position - start_);
  }

  // The most bytes from `position` on that At gives without reading any of them again.
  int64_t StepFrom(int64_t position) const {
    const int64_t left_bytes = start_ + held_bytes_ - position;
    return position >= start_ && left_bytes > 0 ? left_bytes : kWindowBytes;
  }

 private:
  const File& file_;
  const int64_t file_bytes_;
  const std::unique_ptr<char[]> bytes_;
  int64_t start_ = 0;
  int64_t held_bytes_ = 0;
};

// CRC of [position, end), window by window, as `extend` computes it.
absl::StatusOr<uint32_t> CrcOf(Window& window, int64_t position, int64_t end,
                               uint32_t (*extend)(uint32_t crc, absl::string_view bytes)) {
  uint32_t crc = 0;
  while (position < end) {
    const int64_t step = std::min(window.StepFrom(position), end - position);
    GYRE_ASSIGN_OR_RETURN(const char* bytes, window.At(position, step));
    crc = extend(crc, absl::string_view(bytes, static_cast<size_t>(step)));
    position += step;
  }
  return crc;
}

uint32_t ExtendBatchCrc(uint32_t crc, absl::string_view bytes) {
  return ExtendCrc32c(crc, bytes.data(), bytes.size());
}

// Copies the header of the batch (or makes that of the older message) that begins at `bytes`.
// Judges the header alone: the size may lie beyond the file. Returns what is wrong, or "".
absl::string_view ReadHeader(absl::string_view bytes, char (&header)[batch::kHeaderBytes]) {
  if (bytes.size() < legacy::kMinBytes) return BatchShapeName(BatchShape::kTooShort);
  if (IsLegacyMagic(RecordBatchView(bytes).magic())) {
    return MakeHeaderOfLegacyMessage(bytes, header) ? "" : "neither a batch nor an older message";
  }
  const BatchShape shape = CheckBatchShape(bytes);
  if (shape != BatchShape::kOk && shape != BatchShape::kIncomplete) return BatchShapeName(shape);
  std::copy_n(bytes.data(), sizeof header, header);
  return "";
}

// Records may by chance read as a header with a higher offset, but seldom with a length that fits
// the file's `left_bytes`, or with exactly the next offset.
bool BeginsLaterBatch(absl::string_view bytes, int64_t left_bytes, const RecordBatchView& earlier) {
  const BatchShape shape = CheckBatchShape(bytes);
  if (shape != BatchShape::kOk && shape != BatchShape::kIncomplete) return false;
  const RecordBatchView later(bytes);
  if (later.base_offset() <= earlier.base_offset()) return false;
  const int64_t distance = later.base_offset() - earlier.base_offset();
  return distance - 1 == earlier.last_offset_delta() ||
         (distance <= INT32_MAX && later.size_bytes() <= left_bytes);
}

// Judges the batch at `position`, whose length reaches beyond the written bytes. No CRC covers the
// length, so the batch may be whole after all, and other batches may follow it.
absl::StatusOr<bool> IsUnfinished(Window& window, const RecordBatchView& header, int64_t position,
                                  int64_t file_bytes) {
  if (IsLegacyMagic(header.magic())) return false;
  uint32_t crc = 0;
  for (int64_t at = position + int64_t{batch::kAttributesAt}; at < file_bytes; ++at) {
    const int64_t in_hand = std::min<int64_t>(batch::kHeaderBytes, file_bytes - at);
    GYRE_ASSIGN_OR_RETURN(const char* bytes, window.At(at, in_hand));
    if (at - position >= int64_t{batch::kHeaderBytes} &&
        BeginsLaterBatch({bytes, static_cast<size_t>(in_hand)}, file_bytes - at, header)) {
      return false;
    }
    crc = ExtendCrc32c(crc, bytes, 1);
    if (crc == header.crc()) return false;
  }
  return true;
}

// Notes the damage at which `scan` has stopped, and whether a kill explains that damage.
// `header` is null unless the damage begins with a header that fits its place.
absl::StatusOr<SegmentScan> WithDamage(SegmentScan scan, absl::string_view why, const File& file,
                                       Window& window, const RecordBatchView* header) {
  const int64_t position = scan.valid_bytes;
  GYRE_ASSIGN_OR_RETURN(const FileEnd end, ReadFileEnd(file, scan.file_bytes));
  const int64_t written_bytes = end.written_end - position;
  scan.is_zeros = position >= end.zeros_position;
  if (scan.is_zeros && scan.file_bytes % File::kPageBytes == 0) {
    scan.is_padding = true;
    why = "the file ends with zeros";
  } else if (written_bytes < int64_t{batch::kHeaderBytes}) {
    GYRE_ASSIGN_OR_RETURN(const char* bytes, window.At(position, written_bytes));
    scan.is_unfinished = written_bytes < int64_t{batch::kMinPrefixBytes}
                             ? end.written_end < scan.file_bytes
                             : RecordBatchView(bytes).magic() == 2;
  } else if (header != nullptr && header->size_bytes() > written_bytes) {
    GYRE_ASSIGN_OR_RETURN(scan.is_unfinished,
                          IsUnfinished(window, *header, position, scan.file_bytes));
  }
  scan.damage = absl::StrCat(file.path(), " at position ", position, ": ", why);
  return scan;
}

}  // namespace

absl::StatusOr<SegmentScan> ScanSegment(
    const File& file, int64_t base_offset,
    absl::FunctionRef<void(int64_t position, const RecordBatchView& header)> on_batch,
    int64_t from_position) {
  SegmentScan scan;
  GYRE_ASSIGN_OR_RETURN(scan.file_bytes, file.SizeBytes());
  scan.valid_bytes = from_position;
  scan.end_offset = base_offset;
  Window window(file, scan.file_bytes);
  const auto damaged = [&](absl::string_view why, const RecordBatchView* header = nullptr) {
    return WithDamage(scan, why, file, window, header);
  };
  while (scan.valid_bytes < scan.file_bytes) {
    const int64_t position = scan.valid_bytes;
    const int64_t left_bytes = scan.file_bytes - position;
    const int64_t in_hand = std::min<int64_t>(batch::kHeaderBytes, left_bytes);
    GYRE_ASSIGN_OR_RETURN(const char* bytes, window.At(position, in_hand));
    char header[batch::kHeaderBytes];
    const absl::string_view fault =
        ReadHeader(absl::string_view(bytes, static_cast<size_t>(in_hand)), header);
    if (!fault.empty()) return damaged(fault);
    const RecordBatchView view(header);
    if (view.base_offset() < scan.end_offset) return damaged("its offset does not rise");
    if (view.base_offset() - base_offset > INT32_MAX ||
        view.last_offset() - base_offset > INT32_MAX) {
      return damaged("its offset is out of the segment's range");
    }
    if (view.size_bytes() > left_bytes) return damaged("cut short", &view);
    const bool is_legacy = IsLegacyMagic(view.magic());
    GYRE_ASSIGN_OR_RETURN(
        const uint32_t crc,
        CrcOf(window,
              position + static_cast<int64_t>(is_legacy ? batch::kMagicAt : batch::kAttributesAt),
              position + view.size_bytes(), is_legacy ? &ExtendLegacyCrc : &ExtendBatchCrc));
    if (crc != view.crc()) return damaged("CRC does not match", &view);
    on_batch(position, view);
    if (view.has_producer()) {
      scan.first_producer_offset = std::min(scan.first_producer_offset, view.base_offset());
    }
    scan.valid_bytes += view.size_bytes();
    scan.end_offset = view.next_offset();
  }
  return scan;
}

absl::StatusOr<SegmentScan> ScanAndIndexSegment(
    LogSegment& segment, int32_t index_interval_bytes, LeaderEpochCache& epochs,
    int64_t from_position, absl::FunctionRef<void(int64_t offset)> on_first_marker) {
  bool has_marker = false;
  return ScanSegment(
      *segment.file(), segment.base_offset(),
      [&](int64_t position, const RecordBatchView& header) {
        if (header.is_control() && header.has_producer() && !std::exchange(has_marker, true)) {
          on_first_marker(header.base_offset());
        }
        segment.IndexBatch(position, header, index_interval_bytes);
        epochs.Assign(header.leader_epoch(), header.base_offset());
      },
      from_position);
}

}  // namespace gyre
