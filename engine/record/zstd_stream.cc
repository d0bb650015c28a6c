#include "engine/record/zstd_stream.h"

#include <algorithm>
#include <utility>

#include "engine/base/status_macros.h"
#include "engine/record/codec_error.h"
#include "engine/record/record_batch.h"
#include "engine/record/zstd_frame.h"

namespace gyre {
namespace {

constexpr size_t kMinZstdWindowBytes = 1 << 10;
// A new zstd context takes about as long as expanding this much.
constexpr int64_t kZstdContextWorkBytes = 64 << 10;

absl::Status DamagedZstd(absl::string_view why) { return codec_error::Damaged(Codec::kZstd, why); }

// A legacy frame counts as the worst case.
std::optional<ZstdFrame> MeasureAnyZstdFrame(absl::string_view payload) {
  if (StartsWithSkippableZstdFrame(payload)) return ZstdFrame();
  if (!StartsWithLegacyZstdFrame(payload)) return MeasureZstdFrame(payload);
  return ZstdFrame{.window_bytes = kMaxZstdWindowBytes, .max_content_bytes = INT64_MAX};
}

// In one pass libzstd checks neither the window nor a block's expanded size, so the room must do
// that: the frame holds no more than one block may, and its window is no smaller. For a frame that
// announces its content size, libzstd chooses the single pass itself.
size_t OnePassRoomBytes(absl::string_view payload) {
  const std::optional<ZstdFrame> frame = MeasureZstdFrame(payload);
  const bool fits =
      frame.has_value() && frame->size_bytes == payload.size() && frame->is_read_by_all &&
      !frame->content_bytes.has_value() && frame->max_content_bytes <= ZSTD_BLOCKSIZE_MAX &&
      frame->window_bytes >= ZSTD_BLOCKSIZE_MAX && frame->window_bytes <= kMaxZstdWindowBytes;
  return fits ? ZSTD_BLOCKSIZE_MAX : 0;
}

}  // namespace

void ZstdStream::Start(absl::string_view payload, bool refuses_legacy) {
  input_ = payload;
  wanted_room_bytes_ = OnePassRoomBytes(payload);
  refuses_legacy_ = refuses_legacy;
  expanded_bytes_ = 0;
  is_read_by_all_ = true;
  has_begun_frame_ = is_frame_open_ = false;
}

absl::StatusOr<absl::string_view> ZstdStream::Next(absl::Span<char> room) {
  if (const size_t room_bytes = std::exchange(wanted_room_bytes_, 0); room_bytes > 0) {
    const absl::string_view whole = TryExpandInOnePass(room.subspan(0, room_bytes));
    if (!whole.empty()) return whole;
  }
  while (true) {
    ZSTD_outBuffer out{room.data(), room.size(), 0};
    if (!is_frame_open_) {
      if (has_begun_frame_ && input_.empty()) return absl::string_view();
      GYRE_RETURN_IF_ERROR(BeginFrame());
      // If its first call has room for all content, libzstd ignores the window. Java's reader gives
      // less room. This content is longer than the least window.
      if (std::cmp_greater(frame_left_bytes_.value_or(0), frame_window_bytes_))
        out.size = kMinZstdWindowBytes;
    }
    ZSTD_inBuffer in{input_.data(), input_.size(), 0};
    const size_t result = ZSTD_decompressStream(context_, &out, &in);
    if (ZSTD_isError(result)) {
      // The damaged block may have filled the buffer. Only the frame's own window is counted, so
      // the next frame must not find a larger one.
      CodecScope::TryExpand(frame_window_bytes_);
      FreeContext();
      return DamagedZstd(ZSTD_getErrorName(result));
    }
    input_.remove_prefix(in.pos);
    expanded_bytes_ += static_cast<int64_t>(out.pos);
    if (std::min(context_window_bytes_, expanded_bytes_) > CodecScope::MaxLeasedBytes())
      return codec_error::BeyondMemory(Codec::kZstd);
    if (result == 0) is_frame_open_ = false;
    GYRE_RETURN_IF_ERROR(CountContent(out.pos));
    if (out.pos > 0) return absl::string_view(room.data(), out.pos);
    if (is_frame_open_ && in.pos == 0) return DamagedZstd("cut short");
  }
}

absl::string_view ZstdStream::TryExpandInOnePass(absl::Span<char> room) {
  if (!TryMakeContext()) return {};
  const size_t result =
      ZSTD_decompressDCtx(context_, room.data(), room.size(), input_.data(), input_.size());
  if (ZSTD_isError(result)) {
    CodecScope::TryExpand(std::ssize(room));
    return {};
  }
  input_ = absl::string_view();
  has_begun_frame_ = true;
  return {room.data(), result};
}

// libzstd lets a damaged block fill the whole window before it refuses the block, so the window
// counts from the start. Java announces 128 MiB at level 22 for every batch, so libzstd is told
// only the window that the blocks can need.
absl::Status ZstdStream::BeginFrame() {
  const bool is_legacy = StartsWithLegacyZstdFrame(input_);
  if (is_legacy && refuses_legacy_)
    return DamagedZstd("the format is older than zstd 0.8; use a newer library");
  const std::optional<ZstdFrame> frame = MeasureAnyZstdFrame(input_);
  if (!frame.has_value()) return DamagedZstd("cut short, or no frame");
  if (frame->window_bytes > kMaxZstdWindowBytes)
    return DamagedZstd("consumers can't read a window above 128 MiB");
  const int64_t max_bytes = CodecScope::MaxLeasedBytes();
  auto needed_bytes = static_cast<int64_t>(frame->window_bytes);
  if (!frame->content_bytes.has_value()) {
    needed_bytes =
        std::min(needed_bytes, std::max<int64_t>(frame->max_content_bytes, ZSTD_BLOCKSIZE_MAX));
  } else if (needed_bytes > max_bytes) {
    return codec_error::BeyondMemory(Codec::kZstd);
  }
  const int64_t window_bytes = std::min(needed_bytes, max_bytes);
  if (!frame->is_read_by_all) is_read_by_all_ = false;
  // A kept context counts too, so that earlier frames do not decide whether the request passes.
  if (frame->may_exceed_window && !CodecScope::TryExpand(kZstdContextWorkBytes))
    return codec_error::BeyondWork(Codec::kZstd);
  // Growing takes a wait for a larger lease, which gives the present lease back. And a larger
  // buffer from an earlier frame would admit a match beyond the window, which a consumer's new
  // context refuses.
  if (needed_bytes > context_window_bytes_ ||
      (frame->may_exceed_window && needed_bytes < context_window_bytes_)) {
    FreeContext();
  }
  frame_window_bytes_ = needed_bytes;
  frame_left_bytes_ = frame->content_bytes;
  if (!lease_.TryCover(window_bytes)) return codec_error::BeyondMemory(Codec::kZstd);
  context_window_bytes_ = std::max(context_window_bytes_, needed_bytes);
  if (!TryMakeContext()) return absl::ResourceExhaustedError("zstd: no memory");
  ZSTD_DCtx_reset(context_, ZSTD_reset_session_only);
  has_begun_frame_ = is_frame_open_ = true;
  if (is_legacy || std::cmp_equal(window_bytes, frame->window_bytes)) return absl::OkStatus();
  const auto head = ZstdHeadWithWindow(input_, static_cast<uint64_t>(window_bytes));
  input_.remove_prefix(head.size());
  ZSTD_inBuffer in{head.data(), head.size(), 0};
  ZSTD_outBuffer out{};
  const size_t result = ZSTD_decompressStream(context_, &out, &in);
  return ZSTD_isError(result) ? DamagedZstd(ZSTD_getErrorName(result)) : absl::OkStatus();
}

// libzstd does not check the content size of a stream that ends with an empty block.
absl::Status ZstdStream::CountContent(size_t size_bytes) {
  if (!frame_left_bytes_.has_value()) return absl::OkStatus();
  if (size_bytes > *frame_left_bytes_) return DamagedZstd("more content than announced");
  *frame_left_bytes_ -= size_bytes;
  // Java's reader takes less content; librdkafka refuses it.
  if (!is_frame_open_ && *frame_left_bytes_ > 0) is_read_by_all_ = false;
  return absl::OkStatus();
}

bool ZstdStream::TryMakeContext() {
  if (context_ == nullptr) context_ = ZSTD_createDCtx();
  return context_ != nullptr;
}

void ZstdStream::FreeLargeContext() {
  if (context_window_bytes_ > CodecScope::UnleasedBytes()) FreeContext();
}

void ZstdStream::FreeContext() {
  ZSTD_freeDCtx(std::exchange(context_, nullptr));
  context_window_bytes_ = 0;
}

}  // namespace gyre
