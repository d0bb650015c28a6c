// Takes the next piece of plain bytes off a connection's output, for its stream to encode. A piece
// spans answers, pushes and the cached pages of files, so small answers share a record and a send.
//
// Threads: owner (the processor).
// Owns: one buffer for all connections, from the first use on.
#ifndef GYRE_ENGINE_NETWORK_CONNECTION_STREAM_GATHERER_H_
#define GYRE_ENGINE_NETWORK_CONNECTION_STREAM_GATHERER_H_

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "engine/memory/buffer.h"
#include "engine/network/connection/output_queue.h"
#include "engine/network/server_options.h"

namespace gyre {

class StreamGatherer {
 public:
  struct Piece {
    Buffer bytes;  // valid until the next Gather
    int64_t file_bytes = 0;
  };

  explicit StreamGatherer(const ProcessorOptions& options) : options_(options) {}

  // Stops at a close, at a slice longer than `max_slice_bytes`, and at file bytes that cannot be
  // read at once. `pop_front` must take a finished answer out of `output`.
  Piece Gather(OutputQueue& output, int64_t max_slice_bytes, absl::FunctionRef<void()> pop_front);

  // Counts the encoded pieces that have not wholly left. Each slow reader holds a piece, so the
  // pieces shrink as the count grows.
  void CountInFlight(int64_t change_bytes) { in_flight_bytes_ += change_bytes; }

 private:
  uint32_t MaxPieceBytes() const;

  const ProcessorOptions& options_;
  Buffer scratch_;
  int64_t in_flight_bytes_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_CONNECTION_STREAM_GATHERER_H_
