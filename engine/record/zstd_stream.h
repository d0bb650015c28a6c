// Expands the frames of a zstd payload as a consumer's new context would (decision 0014), within
// the bounds of the thread's CodecScope. The stream keeps libzstd's context between payloads.
//
// Threads: one at a time.
// Owns: the context.  Borrows: the lease; the payload, from Start to its end.
#ifndef GYRE_ENGINE_RECORD_ZSTD_STREAM_H_
#define GYRE_ENGINE_RECORD_ZSTD_STREAM_H_

#include <zstd.h>

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/record/codec_memory.h"

namespace gyre {

class ZstdStream {
 public:
  // `lease` covers the window of each frame.
  explicit ZstdStream(CodecLease& lease) : lease_(lease) {}
  ~ZstdStream() { FreeContext(); }
  ZstdStream(const ZstdStream&) = delete;
  ZstdStream& operator=(const ZstdStream&) = delete;

  // With `refuses_legacy`, a frame from before zstd 0.8 is an error.
  void Start(absl::string_view payload, bool refuses_legacy);
  // The room in which the next call can expand the payload in one pass, which saves a copy; or 0.
  size_t wanted_room_bytes() const { return wanted_room_bytes_; }
  // The next piece, which lies in `room`; empty at the clean end of the payload.
  // Precondition: `room` has at least 1 KiB and the wanted size, and no call has failed since
  // Start.
  absl::StatusOr<absl::string_view> Next(absl::Span<char> room);
  // Frees a context that needs the lease. Precedes the lease's release.
  void FreeLargeContext();

  // False once a frame was met that librdkafka or Java's consumer would refuse.
  bool is_read_by_all() const { return is_read_by_all_; }

 private:
  // The payload's content. A failure gives none, and leaves the payload to the stream, which reads
  // some frames that one pass refuses.
  absl::string_view TryExpandInOnePass(absl::Span<char> room);
  absl::Status BeginFrame();
  absl::Status CountContent(size_t size_bytes);
  bool TryMakeContext();
  void FreeContext();

  CodecLease& lease_;
  ZSTD_DCtx* context_ = nullptr;
  int64_t context_window_bytes_ = 0;  // the most that a frame has needed of this context

  absl::string_view input_;
  size_t wanted_room_bytes_ = 0;
  bool refuses_legacy_ = false;
  int64_t expanded_bytes_ = 0;
  bool is_read_by_all_ = true;

  bool has_begun_frame_ = false;
  bool is_frame_open_ = false;
  int64_t frame_window_bytes_ = 0;            // as much as the frame's blocks can need
  std::optional<uint64_t> frame_left_bytes_;  // of the announced content
};

}  // namespace gyre

#endif  // GYRE_ENGINE_RECORD_ZSTD_STREAM_H_
