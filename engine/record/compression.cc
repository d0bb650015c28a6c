#include "engine/record/compression.h"

#include <lz4frame.h>
#include <lz4hc.h>
#include <snappy.h>

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

#include "engine/base/endian.h"
#include "engine/base/status_macros.h"
#include "engine/record/codec_error.h"
#include "engine/record/codec_memory.h"
#include "engine/record/compressor.h"
#include "engine/record/gzip_stream.h"
#include "engine/record/lz4_frame.h"
#include "engine/record/zstd_frame.h"
#include "engine/record/zstd_stream.h"

namespace gyre {
namespace {

constexpr size_t kWindowBytes = 64 * 1024;
// A three-byte snappy copy yields at most 64 bytes, so no block expands more.
constexpr size_t kSnappyMaxExpansion = 22;
constexpr size_t kXerialBlockBytes = 32 * 1024;
constexpr size_t kXerialHeaderBytes = 16;
constexpr size_t kXerialLengthBytes = 4;
constexpr char kXerialMagic[8] = {'\x82', 'S', 'N', 'A', 'P', 'P', 'Y', '\0'};

bool StartsWithXerialHeader(absl::string_view bytes) {
  return bytes.size() >= kXerialHeaderBytes &&
         std::memcmp(bytes.data(), kXerialMagic, sizeof kXerialMagic) == 0;
}

// The most that liblz4 holds of a measured frame: one block.
int64_t Lz4BlockBytes(absl::string_view frame) {
  constexpr size_t kBlockSizeAt = 5;
  constexpr int64_t kMaxExpansion = 255;
  const int size_id = (static_cast<uint8_t>(frame[kBlockSizeAt]) >> 4) & 7;
  return std::min(int64_t{1} << (8 + 2 * size_id), std::ssize(frame) * kMaxExpansion);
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

struct Decompressor::Contexts {
  GzipStream gzip;
  LZ4F_dctx* lz4 = nullptr;
  bool lz4_is_clean = false;
  int64_t expanded_bytes = 0;
  int64_t lz4_block_bytes = 0;
  CodecLease lease;
  ZstdStream zstd{lease};  // frees its context before the lease ends

  // Frees the contexts that the payload has made large.
  void EndPayload() {
    zstd.FreeLargeContext();
    // liblz4 touches only as much of a block's buffer as the frame yields.
    if (std::min(std::exchange(expanded_bytes, 0), lz4_block_bytes) > CodecScope::UnleasedBytes())
      lz4_is_clean = false;
    if (!lz4_is_clean) LZ4F_freeDecompressionContext(std::exchange(lz4, nullptr));
    lz4_block_bytes = 0;
    lease.Release();
  }

  ~Contexts() {
    if (lz4 != nullptr) LZ4F_freeDecompressionContext(lz4);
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
  // The previous payload may hold a lease, and a new compressed payload may meet a lower limit.
  if (codec_ != Codec::kNone || codec != Codec::kNone) ShrinkMemory();
  codec_ = codec;
  input_ = payload;
  left_bytes_ = limit_bytes;
  started_ = false;
  frame_open_ = false;
  snappy_is_xerial_ = false;
  is_read_by_all_ = true;
  status_ = absl::OkStatus();
}

void Decompressor::ShrinkMemory() {
  if (std::cmp_greater(window_bytes_, CodecScope::UnleasedBytes())) {
    window_.reset();
    window_bytes_ = 0;
  }
  contexts_->EndPayload();
}

absl::StatusOr<absl::string_view> Decompressor::NextChunk() {
  if (!status_.ok()) return status_;
  const bool is_compressed = codec_ != Codec::kNone;
  if (is_compressed && !CodecScope::TryExpand(0)) return status_ = codec_error::BeyondWork(codec_);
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
    status_ = codec_error::BeyondLimit(codec_);
    return status_;
  }
  if (!is_compressed) return chunk;
  contexts_->expanded_bytes += std::ssize(*chunk);
  if (!CodecScope::TryExpand(std::ssize(*chunk))) return status_ = codec_error::BeyondWork(codec_);
  return chunk;
}

absl::Status Decompressor::AppendAll(std::string& to) {
  while (true) {
    const absl::StatusOr<absl::string_view> chunk = NextChunk();
    if (!chunk.ok() || chunk->empty()) return chunk.status();
    to.append(chunk->data(), chunk->size());
  }
}

absl::StatusOr<std::string> Decompressor::ExpandWhole(Codec codec, absl::string_view payload,
                                                      int64_t limit_bytes) {
  Start(codec, payload, limit_bytes);
  std::string all;
  const absl::Status status = AppendAll(all);
  ShrinkMemory();
  GYRE_RETURN_IF_ERROR(status);
  return all;
}

absl::StatusOr<absl::string_view> Decompressor::NextGzip() {
  GzipStream& stream = contexts_->gzip;
  if (!started_) stream.Start(input_);
  const size_t room_bytes = std::max(stream.wanted_room_bytes(), kWindowBytes);
  if (!contexts_->lease.TryCover(static_cast<int64_t>(room_bytes)))
    return codec_error::BeyondMemory(codec_);
  absl::StatusOr<absl::string_view> chunk = stream.Next({Window(room_bytes), room_bytes});
  is_read_by_all_ = stream.is_read_by_all();
  return chunk;
}

absl::StatusOr<absl::string_view> Decompressor::UncompressSnappyBlock(absl::string_view block) {
  size_t size_bytes = 0;
  if (!snappy::GetUncompressedLength(block.data(), block.size(), &size_bytes)) {
    return codec_error::Damaged(codec_, "bad block length");
  }
  if (size_bytes > block.size() * kSnappyMaxExpansion) {
    return codec_error::Damaged(codec_, "block claims more than it can hold");
  }
  if (static_cast<int64_t>(size_bytes) > left_bytes_) {
    left_bytes_ -= static_cast<int64_t>(size_bytes);
    return codec_error::BeyondLimit(codec_);
  }
  if (size_bytes > window_bytes_) {
    window_.reset();
    window_bytes_ = 0;
    if (!contexts_->lease.TryCover(static_cast<int64_t>(size_bytes)))
      return codec_error::BeyondMemory(codec_);
  }
  char* window = Window(std::max(size_bytes, kWindowBytes));
  if (!snappy::RawUncompress(block.data(), block.size(), window)) {
    return codec_error::Damaged(codec_, "damaged block");
  }
  return absl::string_view(window, size_bytes);
}

absl::StatusOr<absl::string_view> Decompressor::NextSnappy() {
  if (!started_) {
    snappy_is_xerial_ = StartsWithXerialHeader(input_);
    if (!snappy_is_xerial_) {
      const absl::string_view block = std::exchange(input_, absl::string_view());
      if (block.empty()) return codec_error::Damaged(codec_, "empty");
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
    if (!block.has_value()) return codec_error::Damaged(codec_, "block beyond the end");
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
    if (!contexts_->lease.TryCover(contexts_->lz4_block_bytes))
      return codec_error::BeyondMemory(codec_);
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
    if (LZ4F_isError(result)) return codec_error::Damaged(codec_, LZ4F_getErrorName(result));
    input_.remove_prefix(consumed);
    if (result == 0) {
      frame_open_ = false;
      contexts_->lz4_is_clean = true;
    }
    if (produced > 0) return absl::string_view(window, produced);
    if (frame_open_ && consumed == 0) return codec_error::Damaged(codec_, "cut short");
  }
  return absl::string_view();
}

absl::StatusOr<absl::string_view> Decompressor::NextZstd() {
  ZstdStream& stream = contexts_->zstd;
  if (!started_) stream.Start(input_, refuses_legacy_zstd_);
  const size_t room_bytes = std::max(stream.wanted_room_bytes(), kWindowBytes);
  absl::StatusOr<absl::string_view> chunk = stream.Next({Window(room_bytes), room_bytes});
  is_read_by_all_ = stream.is_read_by_all();
  return chunk;
}

absl::StatusOr<std::string> Decompress(Codec codec, absl::string_view payload,
                                       int64_t limit_bytes) {
  return Decompressor().ExpandWhole(codec, payload, limit_bytes);
}

namespace {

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

}  // namespace

std::string Compress(Codec codec, absl::string_view bytes, SnappyFraming framing,
                     const CompressionLevels& levels) {
  thread_local Compressor compressor;
  switch (codec) {
    case Codec::kNone:
      return std::string(bytes);
    case Codec::kGzip:
      return compressor.Gzip(bytes, levels.gzip);
    case Codec::kSnappy: {
      if (framing == SnappyFraming::kXerial) return CompressXerial(bytes);
      std::string out;
      snappy::Compress(bytes.data(), bytes.size(), &out);
      return out;
    }
    case Codec::kLz4:
      return CompressLz4(bytes, levels.lz4);
    case Codec::kZstd:
      return compressor.Zstd(bytes, levels.zstd);
  }
  return std::string(bytes);
}

}  // namespace gyre
