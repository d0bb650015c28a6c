#include "engine/record/compressor.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "engine/record/codec_memory.h"
#include "glog/logging.h"

namespace gyre {

Compressor::~Compressor() {
  libdeflate_free_compressor(gzip_);
  ZSTD_freeCCtx(zstd_);
}

std::string Compressor::Gzip(absl::string_view bytes, int level) {
  // zlib's scale. libdeflate's further levels take more memory than kGzipCompressorBytes.
  constexpr int kDefaultLevel = 6;
  constexpr int kMaxLevel = 9;
  level = level < 0 ? kDefaultLevel : std::min(level, kMaxLevel);
  if (gzip_ == nullptr || level != gzip_level_) {
    libdeflate_free_compressor(gzip_);
    gzip_ = libdeflate_alloc_compressor(level);
    CHECK(gzip_ != nullptr) << "gzip: no memory";
    gzip_level_ = level;
  }
  std::string out(libdeflate_gzip_compress_bound(gzip_, bytes.size()), '\0');
  out.resize(libdeflate_gzip_compress(gzip_, bytes.data(), bytes.size(), out.data(), out.size()));
  CHECK(!out.empty()) << "gzip: the member exceeds its bound";
  FreeLargeContexts();
  return out;
}

std::string Compressor::Zstd(absl::string_view bytes, int level) {
  if (zstd_ == nullptr) zstd_ = ZSTD_createCCtx();
  CHECK(zstd_ != nullptr) << "zstd: no memory";
  ZSTD_CCtx_setParameter(zstd_, ZSTD_c_compressionLevel, level);
  ZSTD_CCtx_setParameter(zstd_, ZSTD_c_windowLog, ZstdWindowLog(level, std::ssize(bytes)));
  std::string out(ZSTD_compressBound(bytes.size()), '\0');
  const size_t result = ZSTD_compress2(zstd_, out.data(), out.size(), bytes.data(), bytes.size());
  CHECK(!ZSTD_isError(result)) << "zstd: " << ZSTD_getErrorName(result);
  out.resize(result);
  FreeLargeContexts();
  return out;
}

int64_t Compressor::KeptBytes() const {
  return (gzip_ != nullptr ? kGzipCompressorBytes : 0) +
         static_cast<int64_t>(ZSTD_sizeof_CCtx(zstd_));
}

void Compressor::FreeLargeContexts() {
  const int64_t max_bytes = CodecScope::UnleasedBytes() / 2;
  if (std::cmp_greater(ZSTD_sizeof_CCtx(zstd_), max_bytes))
    ZSTD_freeCCtx(std::exchange(zstd_, nullptr));
  // If only one of the two fits, zstd's context saves more for its size.
  if (KeptBytes() > max_bytes) libdeflate_free_compressor(std::exchange(gzip_, nullptr));
}

}  // namespace gyre
