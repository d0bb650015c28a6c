#include "engine/network/processor/shared_pushes.h"

#include <algorithm>
#include <variant>

#include "absl/container/flat_hash_map.h"
#include "engine/memory/buffer.h"
#include "engine/network/connection/connection_table.h"
#include "engine/network/request/request_run.h"

namespace gyre {
namespace {

// Every further reference to a buffer keeps this charge, which bounds the length of the search.
constexpr int64_t kReferenceBytes = 4096;

// The largest size seen for each end address. A partly sent buffer has lost only its beginning.
using SeenBuffers = absl::flat_hash_map<const char*, int64_t>;

int64_t RepeatedBytes(const OutputQueue& queue, SeenBuffers& seen) {
  int64_t repeated_bytes = 0;
  for (ConnectionRequest* output = queue.front(); output != nullptr;
       output = output->next_in_order) {
    if (!output->is_parcel) continue;
    for (const NetworkSend::Part& part : output->response().parts()) {
      const Buffer* const buffer = std::get_if<Buffer>(&part);
      const int64_t bytes = buffer == nullptr ? 0 : buffer->size_bytes() - kReferenceBytes;
      if (bytes <= 0) continue;
      int64_t& seen_bytes = seen[buffer->data() + buffer->size_bytes()];
      repeated_bytes += std::min(seen_bytes, bytes);
      seen_bytes = std::max(seen_bytes, bytes);
    }
  }
  return repeated_bytes;
}

}  // namespace

int64_t SpareSharingReaders(int64_t excess_bytes, int64_t stall_ns,
                            std::vector<ReaderHolder>* holders) {
  const auto keeps_up = [&](const ReaderHolder& holder) { return holder.behind_ns < stall_ns; };
  SeenBuffers seen;
  int64_t repeated_bytes = 0;
  int64_t stalled_bytes = 0;
  for (const ReaderHolder& holder : *holders) {
    if (keeps_up(holder)) {
      repeated_bytes += RepeatedBytes(holder.slot->output, seen);
    } else {
      stalled_bytes += holder.held_bytes();
    }
  }
  if (repeated_bytes == 0 || excess_bytes - repeated_bytes > stalled_bytes) return 0;
  std::erase_if(*holders, keeps_up);
  return repeated_bytes;
}

}  // namespace gyre
