#include "engine/record/compression.h"

#include <lz4frame.h>
#include <lz4hc.h>
#include <snappy.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/endian.h"
#include "engine/base/status_macros.h"
#include "engine/record/codec_memory.h"
#include "engine/record/lz4_frame.h"
#include "engine/record/zstd_frame.h"

namespace gyre {
namespace {

constexpr size_t kWindowBytes = 64 * 1024;
constexpr int kGzipWindowBits = 15 + 16;  // zlib's way to ask for the gzip wrapper
// A three-byte snappy copy yields at most 64 bytes, so no block expands more.
constexpr size_t kSnappyMaxExpansion = 22;
constexpr size_t kMinZstdWindowBytes = 1 << 10;
// A new zstd context takes about as long as expanding this much.
constexpr int64_t kZstdContextWorkBytes = 64 << 10;
constexpr size_t kXerialBlockBytes = 32 * 1024;
constexpr size_t kXerialHeaderBytes = 16;
constexpr size_t kXerialLengthBytes = 4;
constexpr char kGzipMagic[3] = {'\x1f', '\x8b', '\x08'};
constexpr size_t kMinGzipMemberBytes = 20;
constexpr char kXerialMagic[8] = {'\x82', 'S', 'N', 'A', 'P', 'P', 'Y', '\0'};

absl::Status Damaged(Codec codec, absl::string_view why) {
  return absl::InvalidArgumentError(absl::StrCat(CodecName(codec), ": ", why));
}

bool StartsWithXerialHeader(absl::string_view bytes) {
  return bytes.size() >= kXerialHeaderBytes &&
         std::memcmp(bytes.data(), kXerialMagic, sizeof kXerialMagic) == 0;
}

bool StartsWithGzipMember(absl::string_view bytes) {
  return bytes.size() >= kMinGzipMemberBytes &&
         std::memcmp(bytes.data(), kGzipMagic, sizeof kGzipMagic) == 0;
}

absl::Status BeyondLimit(Codec codec) {
  return absl::ResourceExhaustedError(absl::StrCat(CodecName(codec), ": expands beyond the limit"));
}

absl::Status BeyondMemory(Codec codec) {
  return absl::ResourceExhaustedError(
      absl::StrCat(CodecName(codec), ": expands to more than the ", CodecScope::MaxLeasedBytes(),
                   " bytes that memory_limit_bytes has for one window"));
}

absl::Status BeyondWork(Codec codec) {
  return absl::ResourceExhaustedError(absl::StrCat(
      CodecName(codec), ": the batches of the request expand too far for the request's size"));
}

// The most that liblz4 holds of a measured frame: one block.
int64_t Lz4BlockBytes(absl::string_view frame) {
  constexpr size_t kBlockSizeAt = 5;
  constexpr int64_t kMaxExpansion = 255;
  const int size_id = (static_cast<uint8_t>(frame[kBlockSizeAt]) >> 4) & 7;
  return std::min(int64_t{1} << (8 + 2 * size_id), std::ssize(frame) * kMaxExpansion);
}

// A legacy frame counts as the worst case.
std::optional<ZstdFrame> MeasureAnyZstdFrame(absl::string_view payload) {
  if (StartsWithSkippableZstdFrame(payload)) return ZstdFrame();
  if (!StartsWithLegacyZstdFrame(payload)) return MeasureZstdFrame(payload);
  return ZstdFrame{.window_bytes = kMaxZstdWindowBytes, .max_content_bytes = INT64_MAX};
}

// Removes a block and its length from `rest`. Empty if the block is cut short.
std::optional<absl::string_view> TakeXerialBlock(absl::string_view& rest) {
  if (rest.size() < kXerialLengthBytes) return std::nullopt;
  const size_t size_bytes = LoadBigEndian<uint32_t>(rest.data());
  const absl::string_view block = rest.substr(kXerialLengthBytes, size_bytes);
  if (block.size() < size_bytes) return std::nullopt;
  rest.remove_prefix(kXerialLengthBytes + size_bytes);
  return block;
}

bool SnappyExpandsQuickly(absl::string_view payload) {
  int64_t left_bytes = kQuickExpansionBytes;
  const auto fits = [&](absl::string_view block) {
    size_t size_bytes = 0;
    if (!snappy::GetUncompressedLength(block.data(), block.size(), &size_bytes)) return false;
    left_bytes -= static_cast<int64_t>(size_bytes);
    return left_bytes >= 0;
  };
  if (!StartsWithXerialHeader(payload)) return fits(payload);
  for (payload.remove_prefix(kXerialHeaderBytes); !payload.empty();) {
    const std::optional<absl::string_view> block = TakeXerialBlock(payload);
    if (!block.has_value() || !fits(*block)) return false;
  }
  return true;
}

bool Lz4ExpandsQuickly(absl::string_view payload) {
  int64_t block_count = 0;
  const absl::StatusOr<size_t> frame_bytes = MeasureLz4Frame(payload, &block_count);
  return frame_bytes.ok() && *frame_bytes == payload.size() &&
         block_count * Lz4BlockBytes(payload) <= kQuickExpansionBytes;
}

bool ZstdExpandsQuickly(absl::string_view payload) {
  const std::optional<ZstdFrame> frame = MeasureZstdFrame(payload);
  return frame.has_value() && frame->size_bytes == payload.size() &&
         (!frame->content_bytes.has_value() || frame->window_bytes <= kQuickExpansionBytes) &&
         frame->max_content_bytes <= kQuickExpansionBytes;
}

}  // namespace

bool ExpandsQuickly(Codec codec, absl::string_view payload) {
  if (codec == Codec::kSnappy) return SnappyExpandsQuickly(payload);
  if (codec == Codec::kLz4) return Lz4ExpandsQuickly(payload);
  return codec == Codec::kZstd && ZstdExpandsQuickly(payload);
}

absl::string_view CodecName(Codec codec) {
  switch (codec) {
    case Codec::kNone:
      return "none";
    case Codec::kGzip:
      return "gzip";
    case Codec::kSnappy:
      return "snappy";
    case Codec::kLz4:
      return "lz4";
    case Codec::kZstd:
      return "zstd";
  }
  return "unknown codec";
}

struct Decompressor::Contexts {
  z_stream gzip{};
  bool gzip_ready = false;
  LZ4F_dctx* lz4 = nullptr;
  bool lz4_is_clean = false;
  ZSTD_DCtx* zstd = nullptr;
  int64_t zstd_window_bytes = 0;  // the most that a frame has needed of this context
  // Of the open frame: the window that it needs, and the announced content that it has yet to
  // yield.
  int64_t zstd_needed_bytes = 0;
  std::optional<uint64_t> zstd_left_bytes;
  int64_t expanded_bytes = 0;
  int64_t lz4_block_bytes = 0;
  CodecLease lease;

  void FreeZstd() {
    ZSTD_freeDCtx(std::exchange(zstd, nullptr));
    zstd_window_bytes = 0;
  }

  // Growing takes a wait for a larger lease, which gives the present lease back. And a larger
  // buffer from an earlier frame would admit a match beyond the window, which a consumer's new
  // context refuses.
  bool ZstdSuits(const ZstdFrame& frame, int64_t needed_bytes) const {
    return frame.may_exceed_window ? needed_bytes == zstd_window_bytes
                                   : needed_bytes <= zstd_window_bytes;
  }

  // Frees the contexts that the payload has made large.
  void EndPayload() {
    const int64_t kept_bytes = CodecScope::UnleasedBytes();
    if (zstd_window_bytes > kept_bytes) FreeZstd();
    // liblz4 touches only as much of a block's buffer as the frame yields.
    if (std::min(std::exchange(expanded_bytes, 0), lz4_block_bytes) > kept_bytes)
      lz4_is_clean = false;
    if (!lz4_is_clean) LZ4F_freeDecompressionContext(std::exchange(lz4, nullptr));
    lz4_block_bytes = 0;
    lease.Release();
  }

  ~Contexts() {
    if (gzip_ready) inflateEnd(&gzip);
    if (lz4 != nullptr) LZ4F_freeDecompressionContext(lz4);
    if (zstd != nullptr) ZSTD_freeDCtx(zstd);
  }
};

Decompressor::Decompressor() : contexts_(std::make_unique<Contexts>()) {}
Decompressor::~Decompressor() = default;

char* Decompressor::Window(size_t size_bytes) {
  if (window_bytes_ < size_bytes) {
    window_.reset(new char[size_bytes]);
    window_bytes_ = size_bytes;
  }
  return window_.get();
}

void Decompressor::Start(Codec codec, absl::string_view payload, int64_t limit_bytes) {
  codec_ = codec;
  input_ = payload;
  left_bytes_ = limit_bytes;
  started_ = false;
  frame_open_ = false;
  in_later_member_ = false;
  snappy_is_xerial_ = false;
  is_read_by_all_ = true;
  status_ = absl::OkStatus();
  if (std::cmp_greater(window_bytes_, CodecScope::UnleasedBytes())) {
    window_.reset();
    window_bytes_ = 0;
  }
  contexts_->EndPayload();
}

absl::StatusOr<absl::string_view> Decompressor::NextChunk() {
  if (!status_.ok()) return status_;
  const bool is_compressed = codec_ != Codec::kNone;
  if (is_compressed && !CodecScope::TryExpand(0)) return status_ = BeyondWork(codec_);
  absl::StatusOr<absl::string_view> chunk = absl::string_view();
  switch (codec_) {
    case Codec::kNone:
      chunk = std::exchange(input_, absl::string_view());
      break;
    case Codec::kGzip:
      chunk = NextGzip();
      break;
    case Codec::kSnappy:
      chunk = NextSnappy();
      break;
    case Codec::kLz4:
      chunk = NextLz4();
      break;
    case Codec::kZstd:
      chunk = NextZstd();
      break;
  }
  started_ = true;
  if (!chunk.ok()) {
    status_ = chunk.status();
    return chunk;
  }
  left_bytes_ -= static_cast<int64_t>(chunk->size());
  if (left_bytes_ < 0) {
    status_ = BeyondLimit(codec_);
    return status_;
  }
  if (!is_compressed) return chunk;
  contexts_->expanded_bytes += std::ssize(*chunk);
  if (!CodecScope::TryExpand(std::ssize(*chunk))) return status_ = BeyondWork(codec_);
  return chunk;
}

absl::Status Decompressor::AppendAll(std::string& to) {
  while (true) {
    const absl::StatusOr<absl::string_view> chunk = NextChunk();
    if (!chunk.ok() || chunk->empty()) return chunk.status();
    to.append(chunk->data(), chunk->size());
  }
}

absl::StatusOr<absl::string_view> Decompressor::NextGzip() {
  z_stream& stream = contexts_->gzip;
  if (!started_) {
    const int result = contexts_->gzip_ready ? inflateReset2(&stream, kGzipWindowBits)
                                             : inflateInit2(&stream, kGzipWindowBits);
    if (result != Z_OK) return absl::ResourceExhaustedError("gzip: no memory");
    contexts_->gzip_ready = true;
    frame_open_ = true;
  }
  char* window = Window(kWindowBytes);
  while (true) {
    if (!frame_open_) {
      // Java's reader goes on where another member begins, and ignores anything
      // else; Python's wants nothing else there.
      if (!StartsWithGzipMember(input_)) {
        if (!std::exchange(input_, absl::string_view()).empty()) is_read_by_all_ = false;
        return absl::string_view();
      }
      if (inflateReset2(&stream, kGzipWindowBits) != Z_OK) return Damaged(codec_, "bad state");
      frame_open_ = true;
      in_later_member_ = true;
    }
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(input_.data()));
    stream.avail_in = static_cast<uInt>(input_.size());
    stream.next_out = reinterpret_cast<Bytef*>(window);
    stream.avail_out = kWindowBytes;
    const int result = inflate(&stream, Z_NO_FLUSH);
    input_.remove_prefix(input_.size() - stream.avail_in);
    const size_t produced = kWindowBytes - stream.avail_out;
    if (result == Z_STREAM_END) frame_open_ = false;
    if (result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR) {
      return Damaged(codec_, stream.msg != nullptr ? stream.msg : "damaged stream");
    }
    if (produced > 0) {
      // librdkafka reads the first member only.
      if (in_later_member_) is_read_by_all_ = false;
      return absl::string_view(window, produced);
    }
    if (frame_open_ && input_.empty()) return Damaged(codec_, "cut short");
    if (result == Z_BUF_ERROR) return Damaged(codec_, "no progress");
  }
}

absl::StatusOr<absl::string_view> Decompressor::UncompressSnappyBlock(absl::string_view block) {
  size_t size_bytes = 0;
  if (!snappy::GetUncompressedLength(block.data(), block.size(), &size_bytes)) {
    return Damaged(codec_, "bad block length");
  }
  if (size_bytes > block.size() * kSnappyMaxExpansion) {
    return Damaged(codec_, "block claims more than it can hold");
  }
  if (static_cast<int64_t>(size_bytes) > left_bytes_) {
    left_bytes_ -= static_cast<int64_t>(size_bytes);
    return BeyondLimit(codec_);
  }
  if (size_bytes > window_bytes_) {
    window_.reset();
    window_bytes_ = 0;
    if (!contexts_->lease.TryCover(static_cast<int64_t>(size_bytes))) return BeyondMemory(codec_);
  }
  char* window = Window(std::max(size_bytes, kWindowBytes));
  if (!snappy::RawUncompress(block.data(), block.size(), window)) {
    return Damaged(codec_, "damaged block");
  }
  return absl::string_view(window, size_bytes);
}

absl::StatusOr<absl::string_view> Decompressor::NextSnappy() {
  if (!started_) {
    snappy_is_xerial_ = StartsWithXerialHeader(input_);
    if (!snappy_is_xerial_) {
      const absl::string_view block = std::exchange(input_, absl::string_view());
      if (block.empty()) return Damaged(codec_, "empty");
      return UncompressSnappyBlock(block);
    }
    input_.remove_prefix(kXerialHeaderBytes);
  }
  while (!input_.empty()) {
    // Java's reader starts over at another header, and ignores an end that is no
    // block length; librdkafka refuses both.
    if (StartsWithXerialHeader(input_)) {
      input_.remove_prefix(kXerialHeaderBytes);
      is_read_by_all_ = false;
      continue;
    }
    if (input_.size() < kXerialLengthBytes) {
      input_ = absl::string_view();
      is_read_by_all_ = false;
      break;
    }
    const std::optional<absl::string_view> block = TakeXerialBlock(input_);
    if (!block.has_value()) return Damaged(codec_, "block beyond the end");
    absl::StatusOr<absl::string_view> chunk = UncompressSnappyBlock(*block);
    if (!chunk.ok() || !chunk->empty()) return chunk;
  }
  return absl::string_view();
}

absl::StatusOr<absl::string_view> Decompressor::NextLz4() {
  if (!started_) {
    const absl::StatusOr<size_t> frame_bytes = MeasureLz4Frame(input_);
    if (!frame_bytes.ok()) return frame_bytes.status();
    // Java's reader ignores what follows the frame; librdkafka refuses it.
    if (*frame_bytes < input_.size()) is_read_by_all_ = false;
    input_ = input_.substr(0, *frame_bytes);
    contexts_->lz4_block_bytes = Lz4BlockBytes(input_);
    if (!contexts_->lease.TryCover(contexts_->lz4_block_bytes)) return BeyondMemory(codec_);
    // liblz4's reset keeps the content size that an unfinished frame had promised,
    // and then refuses the next frame for it.
    if (!std::exchange(contexts_->lz4_is_clean, false)) {
      LZ4F_freeDecompressionContext(std::exchange(contexts_->lz4, nullptr));
      if (LZ4F_isError(LZ4F_createDecompressionContext(&contexts_->lz4, LZ4F_VERSION))) {
        return absl::ResourceExhaustedError("lz4: no memory");
      }
    }
    frame_open_ = true;
  }
  char* window = Window(kWindowBytes);
  while (frame_open_) {
    size_t produced = kWindowBytes;
    size_t consumed = input_.size();
    const size_t result = LZ4F_decompress(contexts_->lz4, window, &produced, input_.data(),
                                          &consumed, /*dOptPtr=*/nullptr);
    if (LZ4F_isError(result)) return Damaged(codec_, LZ4F_getErrorName(result));
    input_.remove_prefix(consumed);
    if (result == 0) {
      frame_open_ = false;
      contexts_->lz4_is_clean = true;
    }
    if (produced > 0) return absl::string_view(window, produced);
    if (frame_open_ && consumed == 0) return Damaged(codec_, "cut short");
  }
  return absl::string_view();
}

// libzstd lets a damaged block fill the whole window before it refuses the block, so the window
// counts from the start. Java announces 128 MiB at level 22 for every batch, so libzstd is told
// only the window that the blocks can need.
absl::Status Decompressor::BeginZstdFrame() {
  const bool is_legacy = StartsWithLegacyZstdFrame(input_);
  if (is_legacy && refuses_legacy_zstd_)
    return Damaged(codec_, "the format is older than zstd 0.8; use a newer library");
  const std::optional<ZstdFrame> frame = MeasureAnyZstdFrame(input_);
  if (!frame.has_value()) return Damaged(codec_, "cut short, or no frame");
  if (frame->window_bytes > kMaxZstdWindowBytes)
    return Damaged(codec_, "consumers can't read a window above 128 MiB");
  const int64_t max_bytes = CodecScope::MaxLeasedBytes();
  auto needed_bytes = static_cast<int64_t>(frame->window_bytes);
  if (!frame->content_bytes.has_value()) {
    needed_bytes =
        std::min(needed_bytes, std::max<int64_t>(frame->max_content_bytes, ZSTD_BLOCKSIZE_MAX));
  } else if (needed_bytes > max_bytes) {
    return BeyondMemory(codec_);
  }
  const int64_t window_bytes = std::min(needed_bytes, max_bytes);
  if (!frame->is_read_by_all) is_read_by_all_ = false;
  // A kept context counts too, so that earlier frames do not decide whether the request passes.
  if (frame->may_exceed_window && !CodecScope::TryExpand(kZstdContextWorkBytes))
    return BeyondWork(codec_);
  if (!contexts_->ZstdSuits(*frame, needed_bytes)) contexts_->FreeZstd();
  contexts_->zstd_needed_bytes = needed_bytes;
  contexts_->zstd_left_bytes = frame->content_bytes;
  if (!contexts_->lease.TryCover(window_bytes)) return BeyondMemory(codec_);
  contexts_->zstd_window_bytes = std::max(contexts_->zstd_window_bytes, needed_bytes);
  if (contexts_->zstd == nullptr) {
    contexts_->zstd = ZSTD_createDCtx();
    if (contexts_->zstd == nullptr) return absl::ResourceExhaustedError("zstd: no memory");
  }
  ZSTD_DCtx_reset(contexts_->zstd, ZSTD_reset_session_only);
  started_ = frame_open_ = true;
  if (is_legacy || std::cmp_equal(window_bytes, frame->window_bytes)) return absl::OkStatus();
  const auto head = ZstdHeadWithWindow(input_, static_cast<uint64_t>(window_bytes));
  input_.remove_prefix(head.size());
  ZSTD_inBuffer in{head.data(), head.size(), 0};
  ZSTD_outBuffer out{};
  const size_t result = ZSTD_decompressStream(contexts_->zstd, &out, &in);
  return ZSTD_isError(result) ? Damaged(codec_, ZSTD_getErrorName(result)) : absl::OkStatus();
}

// libzstd does not check the content size of a stream that ends with an empty block.
absl::Status Decompressor::CountZstdContent(size_t size_bytes) {
  std::optional<uint64_t>& left_bytes = contexts_->zstd_left_bytes;
  if (!left_bytes.has_value()) return absl::OkStatus();
  if (size_bytes > *left_bytes) return Damaged(codec_, "more content than announced");
  *left_bytes -= size_bytes;
  // Java's reader takes less content; librdkafka refuses it.
  if (!frame_open_ && *left_bytes > 0) is_read_by_all_ = false;
  return absl::OkStatus();
}

absl::StatusOr<absl::string_view> Decompressor::NextZstd() {
  char* window = Window(kWindowBytes);
  while (true) {
    ZSTD_outBuffer out{window, kWindowBytes, 0};
    if (!frame_open_) {
      if (started_ && input_.empty()) return absl::string_view();
      GYRE_RETURN_IF_ERROR(BeginZstdFrame());
      // If its first call has room for all content, libzstd ignores the window. Java's reader gives
      // less room. This content is longer than the least window.
      if (std::cmp_greater(contexts_->zstd_left_bytes.value_or(0), contexts_->zstd_needed_bytes))
        out.size = kMinZstdWindowBytes;
    }
    ZSTD_inBuffer in{input_.data(), input_.size(), 0};
    const size_t result = ZSTD_decompressStream(contexts_->zstd, &out, &in);
    if (ZSTD_isError(result)) {
      // The damaged block may have filled the buffer. Only the frame's own window is counted, so
      // the next frame must not find a larger one.
      CodecScope::TryExpand(contexts_->zstd_needed_bytes);
      contexts_->FreeZstd();
      return Damaged(codec_, ZSTD_getErrorName(result));
    }
    input_.remove_prefix(in.pos);
    if (std::min(contexts_->zstd_window_bytes,
                 contexts_->expanded_bytes + static_cast<int64_t>(out.pos)) >
        CodecScope::MaxLeasedBytes()) {
      return BeyondMemory(codec_);
    }
    if (result == 0) frame_open_ = false;
    GYRE_RETURN_IF_ERROR(CountZstdContent(out.pos));
    if (out.pos > 0) return absl::string_view(window, out.pos);
    if (frame_open_ && in.pos == 0) return Damaged(codec_, "cut short");
  }
}

absl::StatusOr<std::string> Decompress(Codec codec, absl::string_view payload,
                                       int64_t limit_bytes) {
  Decompressor decompressor;
  decompressor.Start(codec, payload, limit_bytes);
  std::string all;
  GYRE_RETURN_IF_ERROR(decompressor.AppendAll(all));
  return all;
}

namespace {

std::string CompressGzip(absl::string_view bytes, int level) {
  z_stream stream{};
  deflateInit2(&stream, level, Z_DEFLATED, kGzipWindowBits, 8, Z_DEFAULT_STRATEGY);
  std::string out(deflateBound(&stream, bytes.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  deflate(&stream, Z_FINISH);
  out.resize(out.size() - stream.avail_out);
  deflateEnd(&stream);
  return out;
}

std::string CompressXerial(absl::string_view bytes) {
  std::string out(kXerialMagic, sizeof kXerialMagic);
  out.resize(kXerialHeaderBytes);
  StoreBigEndian<int32_t>(out.data() + 8, 1);
  StoreBigEndian<int32_t>(out.data() + 12, 1);
  while (!bytes.empty()) {
    const absl::string_view block = bytes.substr(0, kXerialBlockBytes);
    bytes.remove_prefix(block.size());
    std::string compressed;
    snappy::Compress(block.data(), block.size(), &compressed);
    char length[4];
    StoreBigEndian<int32_t>(length, static_cast<int32_t>(compressed.size()));
    out.append(length, sizeof length);
    out += compressed;
  }
  return out;
}

std::string CompressLz4(absl::string_view bytes, int level) {
  LZ4F_preferences_t preferences{};
  if (level != CompressionLevels::kFastLz4) {
    preferences.compressionLevel = std::max(level, LZ4HC_CLEVEL_MIN);
  }
  preferences.frameInfo.blockSizeID = LZ4F_max64KB;
  preferences.frameInfo.blockMode = LZ4F_blockIndependent;
  std::string out(LZ4F_compressFrameBound(bytes.size(), &preferences), '\0');
  out.resize(LZ4F_compressFrame(out.data(), out.size(), bytes.data(), bytes.size(), &preferences));
  return out;
}

std::string CompressZstd(absl::string_view bytes, int level) {
  std::string out(ZSTD_compressBound(bytes.size()), '\0');
  const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context(ZSTD_createCCtx(),
                                                                     &ZSTD_freeCCtx);
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_compressionLevel, level);
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_windowLog, ZstdWindowLog(level, std::ssize(bytes)));
  out.resize(ZSTD_compress2(context.get(), out.data(), out.size(), bytes.data(), bytes.size()));
  return out;
}

}  // namespace

std::string Compress(Codec codec, absl::string_view bytes, SnappyFraming framing,
                     const CompressionLevels& levels) {
  switch (codec) {
    case Codec::kNone:
      return std::string(bytes);
    case Codec::kGzip:
      return CompressGzip(bytes, levels.gzip);
    case Codec::kSnappy: {
      if (framing == SnappyFraming::kXerial) return CompressXerial(bytes);
      std::string out;
      snappy::Compress(bytes.data(), bytes.size(), &out);
      return out;
    }
    case Codec::kLz4:
      return CompressLz4(bytes, levels.lz4);
    case Codec::kZstd:
      return CompressZstd(bytes, levels.zstd);
  }
  return std::string(bytes);
}

}  // namespace gyre
