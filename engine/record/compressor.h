// The codecs that compress with a context. Making a context asks the CPU for its features, which a
// hypervisor intercepts, and allocates tables. So the contexts are kept while they are small.
//
// Threads: one at a time.
// Owns: the contexts.
// Invariant: earlier calls never change a result.
#ifndef GYRE_ENGINE_RECORD_COMPRESSOR_H_
#define GYRE_ENGINE_RECORD_COMPRESSOR_H_

#include <libdeflate.h>
#include <zstd.h>

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace gyre {

class Compressor {
 public:
  Compressor() = default;
  ~Compressor();
  Compressor(const Compressor&) = delete;
  Compressor& operator=(const Compressor&) = delete;

  // One member or frame. The levels are those of CompressionLevels.
  std::string Gzip(absl::string_view bytes, int level);
  std::string Zstd(absl::string_view bytes, int level);

  // At most half of CodecScope::UnleasedBytes().
  int64_t KeptBytes() const;

 private:
  void FreeLargeContexts();

  libdeflate_compressor* gzip_ = nullptr;
  int gzip_level_ = 0;
  ZSTD_CCtx* zstd_ = nullptr;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_RECORD_COMPRESSOR_H_
