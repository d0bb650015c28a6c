#include "tests/fuzz/gzip_check.h"

#include <libdeflate.h>
#include <zlib.h>

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/strings/str_cat.h"
#include "engine/record/compression.h"
#include "engine/record/gzip_member.h"
#include "engine/record/gzip_stream.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr absl::string_view kGzipHeader("\x1f\x8b\x08\0\0\0\0\0\0\0", 10);
constexpr size_t kGzipTrailerBytes = 8;
constexpr size_t kMaxGzipContentBytes = 128 << 10;

std::optional<std::string> WrapIfLibdeflateReads(absl::string_view stream) {
  static libdeflate_decompressor* const kDecompressor = libdeflate_alloc_decompressor();
  std::string content(kMaxGzipContentBytes, '\0');
  size_t consumed = 0;
  size_t produced = 0;
  if (libdeflate_deflate_decompress_ex(kDecompressor, stream.data(), stream.size(), content.data(),
                                       content.size(), &consumed,
                                       &produced) != LIBDEFLATE_SUCCESS) {
    return std::nullopt;
  }
  std::string member = absl::StrCat(kGzipHeader, stream.substr(0, consumed));
  const uint64_t trailer =
      (uint64_t{produced} << 32) | libdeflate_crc32(0, content.data(), produced);
  for (size_t i = 0; i < kGzipTrailerBytes; ++i) member += static_cast<char>(trailer >> (8 * i));
  return member;
}

}  // namespace

std::optional<std::string> ExpandWithZlib(std::string member) {
  std::string content(kMaxGzipContentBytes, '\0');
  z_stream stream{};
  CHECK_EQ(inflateInit2(&stream, kGzipWindowBits), Z_OK);
  stream.next_in = reinterpret_cast<Bytef*>(member.data());
  stream.avail_in = static_cast<uInt>(member.size());
  stream.next_out = reinterpret_cast<Bytef*>(content.data());
  stream.avail_out = static_cast<uInt>(content.size());
  const bool is_whole = inflate(&stream, Z_FINISH) == Z_STREAM_END;
  content.resize(stream.total_out);
  inflateEnd(&stream);
  return is_whole ? std::optional(content) : std::nullopt;
}

GzipReaders CheckGzip(absl::string_view stream) {
  const std::optional<std::string> wrapped = WrapIfLibdeflateReads(stream);
  const std::string member = wrapped.value_or(absl::StrCat(kGzipHeader, stream));
  const bool is_simple = StartsWithSimpleGzipMember(member);
  const std::optional<std::string> expected = ExpandWithZlib(member);
  const absl::StatusOr<std::string> got = Decompress(Codec::kGzip, member, kMaxGzipContentBytes);
  if (expected.has_value()) {
    CHECK(got.ok() && *got == *expected) << got.status();
    return GzipReaders::kZlib;
  }
  CHECK(!got.ok());
  // This check also covers content that is too short to be given to libdeflate.
  CHECK(!wrapped.has_value() || !is_simple);
  return wrapped.has_value() ? GzipReaders::kOnlyLibdeflate : GzipReaders::kNone;
}

std::string GzipWithZlib(std::string text) {
  z_stream stream{};
  CHECK_EQ(deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, kGzipWindowBits, 8,
                        Z_DEFAULT_STRATEGY),
           Z_OK);
  std::string member(deflateBound(&stream, text.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(text.data());
  stream.avail_in = static_cast<uInt>(text.size());
  stream.next_out = reinterpret_cast<Bytef*>(member.data());
  stream.avail_out = static_cast<uInt>(member.size());
  CHECK_EQ(deflate(&stream, Z_FINISH), Z_STREAM_END);
  member.resize(stream.total_out);
  deflateEnd(&stream);
  return member;
}

std::vector<std::string> GzipSeeds() {
  std::vector<std::string> seeds;
  for (const int modulus : {1, 7, 97, 9973}) {
    std::string text;
    for (int i = 0; i < 300; ++i) absl::StrAppend(&text, i * i % modulus, ",");
    std::string& seed = seeds.emplace_back(GzipWithZlib(text), kGzipHeader.size());
    seed.resize(seed.size() - kGzipTrailerBytes);
  }
  return seeds;
}

}  // namespace gyre
