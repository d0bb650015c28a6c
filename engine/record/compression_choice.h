// The codec and the levels with which a topic stores its batches.
#ifndef GYRE_ENGINE_RECORD_COMPRESSION_CHOICE_H_
#define GYRE_ENGINE_RECORD_COMPRESSION_CHOICE_H_

#include <cstdint>
#include <optional>

#include "engine/record/record_batch.h"

namespace gyre {

// compression.{gzip,lz4,zstd}.level, with Kafka's defaults and scales.
struct CompressionLevels {
  // Selects lz4's fast compressor. Every other level selects the high-compression one.
  static constexpr int32_t kFastLz4 = 9;

  int32_t gzip = -1;
  int32_t lz4 = kFastLz4;
  int32_t zstd = 3;

  bool operator==(const CompressionLevels&) const = default;
};

struct CompressionChoice {
  std::optional<Codec> codec;  // compression.type; empty keeps the producer's codec
  CompressionLevels levels;

  bool operator==(const CompressionChoice&) const = default;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_RECORD_COMPRESSION_CHOICE_H_
