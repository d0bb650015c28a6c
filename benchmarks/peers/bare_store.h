// The storage of broker_loop: a file for each partition, and one write-ahead log. The store reads
// no record, and keeps no index and no producer state.
//
// Threads: one at a time.
#ifndef GYRE_BENCHMARKS_PEERS_BARE_STORE_H_
#define GYRE_BENCHMARKS_PEERS_BARE_STORE_H_

#include <libdeflate.h>
#include <zstd.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "benchmarks/peers/bare_wal.h"
#include "benchmarks/peers/files.h"
#include "benchmarks/sockets.h"
#include "engine/base/endian.h"
#include "engine/record/record_batch.h"

namespace gyre::bench {

// Lives as long as the process.
class BareStore {
 public:
  BareStore(const std::string& directory, size_t partition_count, bool syncs)
      : segments_(directory, partition_count, partition_count, syncs),
        end_offsets_(partition_count) {
    if (syncs) wal_.emplace(directory);
  }

  // Checks the batch, gives the batch its offset, and returns that offset.
  int64_t Append(size_t partition, char* bytes, size_t size) {
    if (CheckBatchShape({bytes, size}) != BatchShape::kOk) Die("a batch is malformed");
    const RecordBatchView batch(absl::string_view(bytes, size));
    if (ComputeBatchCrc({bytes, size}) != batch.crc()) Die("a batch has a wrong CRC");
    if (!TryExpand(batch.codec(), batch.payload())) Die("a batch is not plain, gzip or zstd");
    int64_t& end_offset = end_offsets_.at(partition);
    StoreBigEndian(bytes + batch::kBaseOffsetAt, end_offset);
    segments_.Append(partition, bytes, size);
    return std::exchange(end_offset, batch.next_offset());
  }

  void MakeDurable(const char* blocks, size_t size) {
    if (wal_.has_value()) wal_->Write(blocks, size);
  }

  void SyncDueFiles() {
    if (wal_.has_value()) segments_.SyncDueFiles();
  }

  const std::vector<int64_t>& end_offsets() const { return end_offsets_; }

 private:
  static constexpr size_t kMaxExpandedBytes = 4 << 20;

  bool TryExpand(Codec codec, absl::string_view payload) {
    if (codec == Codec::kGzip) {
      size_t size = 0;
      return libdeflate_gzip_decompress(gzip_, payload.data(), payload.size(), expanded_.data(),
                                        expanded_.size(), &size) == LIBDEFLATE_SUCCESS;
    }
    return codec == Codec::kNone ||
           ZSTD_isError(ZSTD_decompressDCtx(zstd_, expanded_.data(), expanded_.size(),
                                            payload.data(), payload.size())) == 0;
  }

  SegmentFiles segments_;
  std::vector<int64_t> end_offsets_;
  std::optional<BareWal> wal_;  // of a store that syncs
  libdeflate_decompressor* const gzip_ = libdeflate_alloc_decompressor();
  ZSTD_DCtx* const zstd_ = ZSTD_createDCtx();
  std::vector<char> expanded_ = std::vector<char>(kMaxExpandedBytes);
};

}  // namespace gyre::bench

#endif  // GYRE_BENCHMARKS_PEERS_BARE_STORE_H_
