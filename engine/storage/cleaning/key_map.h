// The newest offset of each key in the uncompacted part of a log, in a fixed budget of memory.
// Beside the hash table a bitmap marks the offsets that were superseded. The second pass of a
// compaction therefore hashes none of those keys again, and skips dead batches without reading
// them.
//
// Threads: one at a time.
// Owns: one mapping of the budget's size, whose pages are touched only as keys arrive.
#ifndef GYRE_ENGINE_STORAGE_CLEANING_KEY_MAP_H_
#define GYRE_ENGINE_STORAGE_CLEANING_KEY_MAP_H_

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/storage/cleaning/key_hash.h"

namespace gyre {

class KeyMap {
 public:
  static constexpr int64_t kMinBytes = 128;

  // A key takes 29 bytes. Precondition: kMinBytes <= budget_bytes < 2^31.
  static absl::StatusOr<std::unique_ptr<KeyMap>> Create(int64_t budget_bytes,
                                                        const KeyHashSeed& seed);
  ~KeyMap();
  KeyMap(const KeyMap&) = delete;
  KeyMap& operator=(const KeyMap&) = delete;

  struct KeyAt {
    absl::string_view key;
    int64_t offset = 0;
  };
  static constexpr size_t kMaxPutsAtOnce = 32;
  // Puts up to kMaxPutsAtOnce keys, whose cache misses overlap. Offsets must rise. Returns how many
  // were put: fewer when the map is full, or an offset lies 2^32 beyond the first offset.
  size_t PutSome(absl::Span<const KeyAt> keys);

  // True when the key was put with a higher offset. If `offset` lies between offsets that were put,
  // it must have been put too.
  bool IsSuperseded(absl::string_view key, int64_t offset) const;
  // True when the bitmap shows every offset of [first_offset, last_offset] as superseded.
  bool AreAllSuperseded(int64_t first_offset, int64_t last_offset) const;

  double utilization() const { return static_cast<double>(count_) / capacity_; }

 private:
  // Links count from 1, so that an untouched page holds empty chains.
  struct Entry {
    KeyHash hash;
    uint32_t distance;  // from first_offset_
    uint32_t next;
  };

  KeyMap(void* memory, size_t size_bytes, const KeyHashSeed& seed);
  bool TryPutHash(const KeyHash& hash, int64_t offset);
  uint32_t& BucketOf(const KeyHash& hash) const;
  Entry* Find(const KeyHash& hash) const;
  void Link(uint32_t index);
  void GrowBuckets();
  bool HasBit(int64_t offset) const;

  const KeyHashSeed seed_;
  const size_t size_bytes_;
  const size_t bitmap_bytes_;
  const uint32_t capacity_;
  Entry* const entries_;  // in the order of arrival; the start of the mapping
  uint32_t* const buckets_;
  uint8_t* const bitmap_;
  uint32_t count_ = 0;
  uint32_t bucket_count_ = 1;
  int64_t first_offset_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_CLEANING_KEY_MAP_H_
