#include "engine/uring/provided_buffers.h"

#include <bit>

#include "absl/strings/str_cat.h"

namespace gyre::uring {

absl::Status CheckProvidedBuffers(bool has_buffers, uint32_t count) {
  constexpr uint32_t kMaxCount = 32768;  // io_uring's limit
  if (has_buffers) {
    return absl::FailedPreconditionError("provided buffers: already given to this ring");
  }
  if (!std::has_single_bit(count) || count > kMaxCount) {
    return absl::InvalidArgumentError(
        absl::StrCat("provided buffers: ", count, " is not a power of two up to ", kMaxCount));
  }
  return absl::OkStatus();
}

absl::Status ProvidedBuffers::Provide(char* base, uint32_t size_bytes, uint32_t count) {
  if (absl::Status status = CheckProvidedBuffers(count_ > 0, count); !status.ok()) return status;
  base_ = base;
  size_bytes_ = size_bytes;
  count_ = count;
  free_ids_.reserve(count);
  for (uint32_t id = count; id > 0; --id) free_ids_.push_back(id - 1);
  return absl::OkStatus();
}

}  // namespace gyre::uring
