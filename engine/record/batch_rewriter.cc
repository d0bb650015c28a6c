#include "engine/record/batch_rewriter.h"

#include <cstring>

#include "engine/base/endian.h"
#include "engine/base/status_macros.h"
#include "engine/record/batch_builder.h"
#include "engine/record/record.h"

namespace gyre {

absl::StatusOr<std::string> RewriteBatch(const RecordBatchView& batch) {
  GYRE_ASSIGN_OR_RETURN(const std::string payload,
                        Decompress(batch.codec(), batch.payload(), kMaxRewrittenBytes));
  // With the LogAppendTime bit the reader would give each record the time of the
  // header; what the records themselves say is to be kept.
  char header[batch::kHeaderBytes];
  std::memcpy(header, batch.data(), sizeof header);
  StoreBigEndian<int16_t>(header + batch::kAttributesAt,
                          static_cast<int16_t>(batch.attributes() & ~batch::kLogAppendTimeBit));

  BatchOptions options;
  options.codec = batch.codec();
  options.is_transactional = batch.is_transactional();
  options.is_control = batch.is_control();
  options.producer_id = batch.producer_id();
  options.producer_epoch = batch.producer_epoch();
  options.base_sequence = batch.base_sequence();
  BatchBuilder builder(options);
  RecordReader reader(RecordBatchView(header), payload);
  Record record;
  while (reader.Next(&record)) {
    builder.Add(record.timestamp, record.key, record.value, record.headers);
  }
  if (!reader.ok()) return absl::InvalidArgumentError("malformed record");
  return builder.Build();
}

absl::StatusOr<std::string> RecompressBatch(const RecordBatchView& batch, Codec codec,
                                            const CompressionLevels& levels) {
  Decompressor decompressor;
  return RecompressBatch(batch, codec, levels, decompressor);
}

absl::StatusOr<std::string> RecompressBatch(const RecordBatchView& batch, Codec codec,
                                            const CompressionLevels& levels,
                                            Decompressor& decompressor) {
  std::string expanded;
  absl::string_view records = batch.payload();
  if (batch.codec() != Codec::kNone) {
    GYRE_ASSIGN_OR_RETURN(expanded,
                          decompressor.ExpandWhole(batch.codec(), records, kMaxRewrittenBytes));
    records = expanded;
  }
  std::string bytes(batch.data(), batch::kHeaderBytes);
  bytes += Compress(codec, records, SnappyFraming::kXerial, levels);
  const int attributes = (batch.attributes() & ~batch::kCodecMask) | static_cast<int>(codec);
  StoreBigEndian(&bytes[batch::kAttributesAt], static_cast<int16_t>(attributes));
  StoreBigEndian(&bytes[batch::kLengthAt],
                 static_cast<int32_t>(bytes.size() - batch::kLengthOverhead));
  StoreBigEndian(&bytes[batch::kCrcAt], ComputeBatchCrc(bytes));
  return bytes;
}

}  // namespace gyre
