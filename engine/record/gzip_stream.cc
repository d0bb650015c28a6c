#include "engine/record/gzip_stream.h"

#include <utility>

#include "absl/status/status.h"
#include "engine/record/codec_error.h"
#include "engine/record/codec_memory.h"
#include "engine/record/gzip_member.h"
#include "engine/record/record_batch.h"

namespace gyre {
namespace {

// Below this size the check of the member's codes costs more than libdeflate saves.
constexpr size_t kMinWholeMemberBytes = 512;
// Java's default batch fits up to a compression ratio of 32.
constexpr size_t kMaxWholeMemberBytes = 512 << 10;

absl::Status DamagedGzip(absl::string_view why) { return codec_error::Damaged(Codec::kGzip, why); }

size_t WholeMemberBytes(absl::string_view payload) {
  const size_t bytes = AnnouncedGzipBytes(payload);
  const bool fits = bytes >= kMinWholeMemberBytes && bytes <= kMaxWholeMemberBytes;
  return fits && StartsWithSimpleGzipMember(payload) ? bytes : 0;
}

}  // namespace

GzipStream::~GzipStream() {
  if (libdeflate_ != nullptr) libdeflate_free_decompressor(libdeflate_);
  if (has_zlib_) inflateEnd(&zlib_);
}

void GzipStream::Start(absl::string_view payload) {
  input_ = payload;
  wanted_room_bytes_ = WholeMemberBytes(payload);
  begun_member_count_ = 0;
  is_member_open_ = false;
  is_read_by_all_ = true;
}

absl::StatusOr<absl::string_view> GzipStream::Next(absl::Span<char> room) {
  if (std::exchange(wanted_room_bytes_, 0) > 0) {
    if (const absl::string_view whole = TryExpandWholeMember(room); !whole.empty()) return whole;
  }
  while (true) {
    if (!is_member_open_) {
      // Java's reader goes on where another member begins, and ignores anything else. Python's
      // reader wants nothing else there.
      if (begun_member_count_ > 0 && !StartsWithGzipMember(input_)) {
        if (!input_.empty()) is_read_by_all_ = false;
        return absl::string_view();
      }
      if (!TryBeginMember()) return absl::ResourceExhaustedError("gzip: no memory");
    }
    zlib_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(input_.data()));
    zlib_.avail_in = static_cast<uInt>(input_.size());
    zlib_.next_out = reinterpret_cast<Bytef*>(room.data());
    zlib_.avail_out = static_cast<uInt>(room.size());
    const int result = inflate(&zlib_, Z_NO_FLUSH);
    if (result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR) {
      return DamagedGzip(zlib_.msg != nullptr ? zlib_.msg : "damaged stream");
    }
    input_.remove_prefix(input_.size() - zlib_.avail_in);
    is_member_open_ = result != Z_STREAM_END;
    if (const size_t produced = room.size() - zlib_.avail_out; produced > 0) {
      // librdkafka reads the first member only.
      if (begun_member_count_ > 1) is_read_by_all_ = false;
      return absl::string_view(room.data(), produced);
    }
    if (is_member_open_ && input_.empty()) return DamagedGzip("cut short");
    if (result == Z_BUF_ERROR) return DamagedGzip("no progress");
  }
}

absl::string_view GzipStream::TryExpandWholeMember(absl::Span<char> room) {
  if (libdeflate_ == nullptr) libdeflate_ = libdeflate_alloc_decompressor();
  if (libdeflate_ == nullptr) return {};
  size_t consumed = 0;
  size_t produced = 0;
  if (libdeflate_gzip_decompress_ex(libdeflate_, input_.data(), input_.size(), room.data(),
                                    room.size(), &consumed, &produced) != LIBDEFLATE_SUCCESS) {
    // The attempt may have filled the room, and so may zlib before it finds the damage.
    CodecScope::TryExpand(2 * std::ssize(room));
    return {};
  }
  input_.remove_prefix(consumed);
  ++begun_member_count_;
  return {room.data(), produced};
}

bool GzipStream::TryBeginMember() {
  const int result =
      has_zlib_ ? inflateReset2(&zlib_, kGzipWindowBits) : inflateInit2(&zlib_, kGzipWindowBits);
  if (result != Z_OK) return false;
  has_zlib_ = is_member_open_ = true;
  ++begun_member_count_;
  return true;
}

}  // namespace gyre
