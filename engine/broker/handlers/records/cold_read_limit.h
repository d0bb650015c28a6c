// Ends a fetch over many partitions early, once its reads have asked the disk for many bytes. Each
// partition's read starts the kernel's read-ahead, and durable writes wait behind the sum of those
// reads (decision 0079).
//
// Threads: one object for each pass over the partitions, on that pass's thread.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_RECORDS_COLD_READ_LIMIT_H_
#define GYRE_ENGINE_BROKER_HANDLERS_RECORDS_COLD_READ_LIMIT_H_

#include <algorithm>
#include <cstdint>
#include <optional>

#include "engine/fs/disk_bytes.h"

namespace gyre {

class ColdReadLimit {
 public:
  static constexpr int64_t kMaxDiskBytes = 8 << 20;

  // If a preload has used the limit up, the pass goes on until a look finds further reads.
  explicit ColdReadLimit(int64_t preloaded_bytes)
      : left_bytes_(std::max<int64_t>(kMaxDiskBytes - preloaded_bytes, 1)) {}

  // After a partition's read. A search that found no room for a batch may have read the disk too.
  void OnRead(int64_t slice_bytes, bool has_more_records) {
    bytes_since_look_ += has_more_records ? kBytesPerLook : slice_bytes;
  }
  // Once true, the answer stays true.
  bool IsReached() {
    if (!is_reached_ && bytes_since_look_ >= kBytesPerLook) {
      bytes_since_look_ = 0;
      const int64_t disk_bytes = DiskBytesOfThisThread();
      first_disk_bytes_ = first_disk_bytes_.value_or(disk_bytes);
      is_reached_ = disk_bytes - *first_disk_bytes_ >= left_bytes_;
    }
    return is_reached_;
  }

 private:
  // A look is a system call, which the small fetches at the tail never make.
  static constexpr int64_t kBytesPerLook = 512 << 10;

  const int64_t left_bytes_;
  int64_t bytes_since_look_ = 0;
  std::optional<int64_t> first_disk_bytes_;
  bool is_reached_ = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_RECORDS_COLD_READ_LIMIT_H_
