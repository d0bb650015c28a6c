#include "engine/network/connection/stream_gatherer.h"

#include <algorithm>
#include <cstddef>
#include <variant>

#include "engine/base/limits.h"
#include "engine/fs/file_slice.h"
#include "engine/network/request/response.h"

namespace gyre {
namespace {

// With a protocol's overhead, each size still fits a class of the slab.
constexpr uint32_t kLargePieceBytes = 240 * 1024;
constexpr uint32_t kMediumPieceBytes = 48 * 1024;
constexpr uint32_t kSmallPieceBytes = 15 * 1024;
// OpenSSL copies each record from the scratch buffer into a buffer that the heap often puts right
// behind it. On AMD's Zen 3, glibc 2.36 copies at a twentieth of the speed if the
// distance is whole pages and 1 to 31 bytes, so the scratch buffer must not be whole pages.
constexpr uint32_t kScratchBytes = kLargePieceBytes + kPageBytes / 2;
// A processor's memory for pieces above the smallest size.
constexpr int64_t kMaxSpareBytes = int64_t{6} << 20;

// True: a part is next.
bool PopFinished(OutputQueue& output, absl::FunctionRef<void()> pop_front) {
  while (const ConnectionRequest* const front = output.front()) {
    if (front->response_kind() == ResponseKind::kCloseConnection) return false;
    if (!output.front_done()) return true;
    pop_front();
  }
  return false;
}

// Returns 0 for any failure too. The read through the ring that follows finds the reason.
uint32_t ReadCached(const FileSlice& slice, int64_t offset, char* to, uint32_t room_bytes) {
  const auto size_bytes =
      static_cast<size_t>(std::min<int64_t>(slice.size_bytes - offset, room_bytes));
  return static_cast<uint32_t>(
      slice.file->ReadResident(slice.position + offset, to, size_bytes).bytes());
}

}  // namespace

uint32_t StreamGatherer::MaxPieceBytes() const {
  // Large pieces must not use up a small budget, or readers would be closed for the excess.
  const int64_t budget_bytes = options_.connection.response_budget_bytes /
                               std::max<int64_t>(1, options_.response_budget_processors);
  const int64_t spare_bytes = std::min(kMaxSpareBytes, budget_bytes / 4);
  if (in_flight_bytes_ + kLargePieceBytes <= spare_bytes / 2) return kLargePieceBytes;
  return in_flight_bytes_ < spare_bytes ? kMediumPieceBytes : kSmallPieceBytes;
}

StreamGatherer::Piece StreamGatherer::Gather(OutputQueue& output, int64_t max_slice_bytes,
                                             absl::FunctionRef<void()> pop_front) {
  if (scratch_.empty()) scratch_ = Buffer::Allocate(kScratchBytes);
  const uint32_t max_bytes = MaxPieceBytes();
  Piece piece = {.bytes = scratch_};
  uint32_t size_bytes = 0;
  while (PopFinished(output, pop_front) && size_bytes < max_bytes) {
    char* const to = scratch_.data() + size_bytes;
    uint32_t taken = max_bytes - size_bytes;
    if (const Buffer* const buffer = std::get_if<Buffer>(&output.front_part())) {
      const auto offset = static_cast<uint32_t>(output.part_offset());
      taken = std::min(taken, buffer->size_bytes() - offset);
      if (taken == max_bytes) {
        piece.bytes = buffer->Slice(offset, taken);
      } else {
        std::copy_n(buffer->data() + offset, taken, to);
      }
    } else {
      const FileSlice& slice = std::get<FileSlice>(output.front_part());
      if (slice.size_bytes > max_slice_bytes) break;
      taken = ReadCached(slice, output.part_offset(), to, taken);
      if (taken == 0) break;
      piece.file_bytes += taken;
    }
    output.Advance(taken);
    size_bytes += taken;
  }
  piece.bytes.Truncate(size_bytes);
  return piece;
}

}  // namespace gyre
