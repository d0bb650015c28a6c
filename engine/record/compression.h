// The four codecs of record batches, as streams: decompression hands out one
// bounded chunk at a time, so that checking a batch never holds all of what it
// expands to, and a decompression bomb costs a window, not its size.
//
// Framings: gzip is RFC 1952, members may follow each other; snappy is either
// xerial blocks or one raw block, told apart by the first 8 bytes; lz4 is one
// frame of the LZ4 frame format with independent blocks; zstd is zstd frames.
// Kafka's Java clients decide what a payload holds: of an odd one, the
// decompressor hands out the bytes that they see, and tells whether every client
// reads the same.
#ifndef GYRE_ENGINE_RECORD_COMPRESSION_H_
#define GYRE_ENGINE_RECORD_COMPRESSION_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/record/compression_choice.h"
#include "engine/record/record_batch.h"

namespace gyre {

// No batch may expand to more than this, whatever the topic allows compressed.
inline constexpr int64_t kMaxDecompressedBytes = int64_t{1} << 30;

// Decompresses one payload after another; the codecs' contexts and the window
// are made at first use and kept. Earlier payloads may change the text of an error,
// but never whether a payload is accepted.
//
// Threads: one at a time.
// Owns: its window and contexts.  Borrows: the payload, from Start to the end.
class Decompressor {
 public:
  Decompressor();
  ~Decompressor();
  Decompressor(const Decompressor&) = delete;
  Decompressor& operator=(const Decompressor&) = delete;

  // For payloads that are not stored yet: the window of a frame from before zstd 0.8 cannot be
  // lowered to the memory limit.
  void RefuseLegacyZstd() { refuses_legacy_zstd_ = true; }

  // Forgets what came before, and ends its lease. `limit_bytes` bounds the sum of the chunks.
  void Start(Codec codec, absl::string_view payload, int64_t limit_bytes = kMaxDecompressedBytes);

  // The next piece, valid until the next call; empty at the clean end of the
  // payload. INVALID_ARGUMENT: damaged or cut short. RESOURCE_EXHAUSTED: more
  // than the limit. Errors are sticky.
  absl::StatusOr<absl::string_view> NextChunk();
  // Appends the remaining chunks to `to`.
  absl::Status AppendAll(std::string& to);
  // Start and AppendAll, after which large contexts and their lease are given up.
  absl::StatusOr<std::string> ExpandWhole(Codec codec, absl::string_view payload,
                                          int64_t limit_bytes);
  // True if the error of NextChunk is due to `limit_bytes`, and not to a lack of memory.
  bool is_beyond_limit() const { return left_bytes_ < 0; }

  // At the clean end of the payload: false when librdkafka or Java's consumer would refuse it, or
  // see less than what the chunks held.
  bool is_read_by_all() const { return is_read_by_all_; }

 private:
  struct Contexts;

  absl::StatusOr<absl::string_view> NextGzip();
  absl::StatusOr<absl::string_view> NextSnappy();
  absl::StatusOr<absl::string_view> NextLz4();
  absl::StatusOr<absl::string_view> NextZstd();
  absl::StatusOr<absl::string_view> UncompressSnappyBlock(absl::string_view block);
  // At least `size_bytes` of window; contents are not kept.
  char* Window(size_t size_bytes);
  // Ends the lease, and frees what is too large to keep without a lease.
  void ShrinkMemory();

  std::unique_ptr<Contexts> contexts_;
  std::unique_ptr<char[]> window_;
  size_t window_bytes_ = 0;
  bool refuses_legacy_zstd_ = false;

  Codec codec_ = Codec::kNone;
  absl::string_view input_;
  int64_t left_bytes_ = 0;
  bool started_ = false;
  bool frame_open_ = false;
  bool snappy_is_xerial_ = false;
  bool is_read_by_all_ = true;
  absl::Status status_;
};

// True if the outer form of a compressed payload shows that it expands quickly, to at most
// kQuickExpansionBytes. The form of gzip gives no such bound.
inline constexpr int64_t kQuickExpansionBytes = 128 << 10;
bool ExpandsQuickly(Codec codec, absl::string_view payload);

// All of it, for a payload that is needed in one piece.
absl::StatusOr<std::string> Decompress(Codec codec, absl::string_view payload,
                                       int64_t limit_bytes = kMaxDecompressedBytes);

enum class SnappyFraming : uint8_t { kXerial, kRaw };

// As Kafka's own clients write it (snappy: xerial unless asked otherwise; lz4:
// independent 64 KiB blocks). The calling thread keeps a Compressor.
std::string Compress(Codec codec, absl::string_view bytes,
                     SnappyFraming framing = SnappyFraming::kXerial,
                     const CompressionLevels& levels = {});

}  // namespace gyre

#endif  // GYRE_ENGINE_RECORD_COMPRESSION_H_
