// Replaces the small file slices of a response by copies, so that they leave in the same send as
// the buffers around them. Reads only the page cache.
//
// Threads: owner (the processor).
// Borrows: allocator, options, metrics.
#ifndef GYRE_ENGINE_NETWORK_CONNECTION_SLICE_COPIER_H_
#define GYRE_ENGINE_NETWORK_CONNECTION_SLICE_COPIER_H_

#include <cstdint>

#include "engine/fs/file_slice.h"
#include "engine/memory/buffer.h"
#include "engine/memory/buffer_allocator.h"
#include "engine/network/connection/output_queue.h"
#include "engine/network/network_metrics.h"
#include "engine/network/server_options.h"

namespace gyre {

class SliceCopier {
 public:
  SliceCopier(SlabAllocator& buffers, const ConnectionOptions& options, NetworkMetrics& metrics)
      : buffers_(buffers), options_(options), metrics_(metrics) {}

  // Works on the front response from part `index` on, and on no more parts than one send takes,
  // since there may be thousands. A small budget of responses allows fewer. False: a file ended
  // early.
  bool CopySmallSlices(OutputQueue& output, uint32_t index) {
    return index == output.front_parts().size() || CopyFrom(output, index);
  }

 private:
  enum class Copied : uint8_t { kAll, kNotResident, kFileEnded };

  bool CopyFrom(OutputQueue& output, uint32_t index);
  // `*out` becomes a copy of `head`, which may be null, and of the slice.
  Copied CopySlice(const FileSlice& slice, const Buffer* head, Buffer* out);

  SlabAllocator& buffers_;
  const ConnectionOptions& options_;
  NetworkMetrics& metrics_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_CONNECTION_SLICE_COPIER_H_
