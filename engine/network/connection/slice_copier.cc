#include "engine/network/connection/slice_copier.h"

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <utility>
#include <variant>

#include "engine/base/io_result.h"

namespace gyre {
namespace {

// A small slice and the header before it are one buffer up to this size.
constexpr uint32_t kJoinMaxBytes = 16 * 1024;
// The copies of so many slow readers fit the responses' budget, but for one slice each. Copies are
// made after a response was admitted, so more of them would have readers closed.
constexpr int64_t kPlannedReaders = 512;

}  // namespace

bool SliceCopier::CopyFrom(OutputQueue& output, uint32_t index) {
  auto& parts = output.front_parts();
  const auto end = static_cast<uint32_t>(std::min<size_t>(parts.size(), index + kGatherParts));
  Copied copied = Copied::kAll;
  // Those before `kept` stay; slices that went into the buffer before them leave a gap.
  uint32_t kept = index;
  uint32_t next = index;
  int64_t room_bytes = options_.response_budget_bytes / kPlannedReaders;
  for (; next < end && room_bytes >= 0; ++next) {
    // A buffer counts too, because it may be copied together with the slice behind it.
    room_bytes -= NetworkSend::SizeOf(parts[next]);
    if (const FileSlice* slice = std::get_if<FileSlice>(&parts[next])) {
      if (slice->size_bytes > options_.file_copy_max_bytes) break;
      // Behind the buffer before it, if none of that has left: one piece is cheaper
      // to send than two.
      const Buffer* head = output.UnsentBufferBefore(kept);
      if (head != nullptr && head->size_bytes() + slice->size_bytes > kJoinMaxBytes) head = nullptr;
      Buffer bytes;
      copied = CopySlice(*slice, head, &bytes);
      if (copied != Copied::kAll) break;
      if (head != nullptr) {
        parts[kept - 1] = std::move(bytes);
        continue;
      }
      parts[next] = std::move(bytes);
    }
    if (kept != next) parts[kept] = std::move(parts[next]);
    ++kept;
  }
  parts.erase(parts.begin() + kept, parts.begin() + next);
  return copied != Copied::kFileEnded;
}

SliceCopier::Copied SliceCopier::CopySlice(const FileSlice& slice, const Buffer* head,
                                           Buffer* out) {
  const auto size_bytes = static_cast<uint32_t>(slice.size_bytes);
  const uint32_t head_bytes = head == nullptr ? 0 : head->size_bytes();
  *out = buffers_.Allocate(head_bytes + size_bytes);
  if (head != nullptr) std::copy_n(head->data(), head_bytes, out->data());
  uint32_t done = 0;
  while (done < size_bytes) {
    const IoResult read = slice.file->ReadResident(
        slice.position + done, out->data() + head_bytes + done, size_bytes - done);
    if (read.would_block()) return Copied::kNotResident;
    if (read.error() == EINTR) continue;
    if (read.bytes() == 0) return Copied::kFileEnded;
    done += static_cast<uint32_t>(read.bytes());
  }
  metrics_.file_bytes_copied.Add(size_bytes);
  return Copied::kAll;
}

}  // namespace gyre
