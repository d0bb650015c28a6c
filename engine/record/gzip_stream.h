// Expands the members of a gzip payload as zlib does. A small, simple member is expanded in one
// piece by libdeflate (decision 0084). The stream keeps both libraries' contexts between payloads.
//
// Threads: one at a time.
// Owns: the contexts.  Borrows: the payload, from Start to its end.
#ifndef GYRE_ENGINE_RECORD_GZIP_STREAM_H_
#define GYRE_ENGINE_RECORD_GZIP_STREAM_H_

#include <libdeflate.h>
#include <zlib.h>

#include <cstddef>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace gyre {

inline constexpr int kGzipWindowBits = 15 + 16;  // zlib's way to ask for the gzip wrapper

class GzipStream {
 public:
  GzipStream() = default;
  ~GzipStream();
  GzipStream(const GzipStream&) = delete;
  GzipStream& operator=(const GzipStream&) = delete;

  void Start(absl::string_view payload);
  // The room in which the next call can use libdeflate, or 0.
  size_t wanted_room_bytes() const { return wanted_room_bytes_; }
  // The next piece, which lies in `room`; empty at the clean end of the payload.
  // Precondition: `room` is not empty, and no call has failed since Start.
  absl::StatusOr<absl::string_view> Next(absl::Span<char> room);

  // False once bytes were met that librdkafka would miss, or that Python's consumer would refuse.
  bool is_read_by_all() const { return is_read_by_all_; }

 private:
  // The member's content. A failure gives none, and leaves the member to zlib, which names the
  // damage.
  absl::string_view TryExpandWholeMember(absl::Span<char> room);
  bool TryBeginMember();

  libdeflate_decompressor* libdeflate_ = nullptr;
  z_stream zlib_{};
  bool has_zlib_ = false;

  absl::string_view input_;
  size_t wanted_room_bytes_ = 0;
  int begun_member_count_ = 0;
  bool is_member_open_ = false;
  bool is_read_by_all_ = true;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_RECORD_GZIP_STREAM_H_
