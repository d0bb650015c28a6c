#include "engine/storage/cleaning/key_map.h"

#include <sys/mman.h>

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// The bitmap then covers seven offsets for each key that fits.
constexpr size_t kBitmapShare = 32;

}  // namespace

absl::StatusOr<std::unique_ptr<KeyMap>> KeyMap::Create(int64_t budget_bytes,
                                                       const KeyHashSeed& seed) {
  DCHECK(budget_bytes >= kMinBytes && budget_bytes <= INT32_MAX);
  const auto size_bytes = static_cast<size_t>(budget_bytes);
  void* memory = mmap(nullptr, size_bytes, PROT_READ | PROT_WRITE,
                      MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (memory == MAP_FAILED) {
    return absl::ResourceExhaustedError(
        absl::StrCat("the kernel refuses ", size_bytes,
                     " bytes for the map of keys; lower --log_cleaner_dedupe_buffer_size"));
  }
  return std::unique_ptr<KeyMap>(new KeyMap(memory, size_bytes, seed));
}

KeyMap::KeyMap(void* memory, size_t size_bytes, const KeyHashSeed& seed)
    : seed_(seed),
      size_bytes_(size_bytes),
      bitmap_bytes_(size_bytes / kBitmapShare),
      capacity_(
          static_cast<uint32_t>((size_bytes - bitmap_bytes_) / (sizeof(Entry) + sizeof(uint32_t)))),
      entries_(static_cast<Entry*>(memory)),
      buckets_(reinterpret_cast<uint32_t*>(entries_ + capacity_)),
      bitmap_(reinterpret_cast<uint8_t*>(buckets_ + capacity_)) {}

KeyMap::~KeyMap() { munmap(entries_, size_bytes_); }

uint32_t& KeyMap::BucketOf(const KeyHash& hash) const {
  return buckets_[((hash[0] >> 32) * bucket_count_) >> 32];
}

KeyMap::Entry* KeyMap::Find(const KeyHash& hash) const {
  for (uint32_t link = BucketOf(hash); link != 0; link = entries_[link - 1].next) {
    if (entries_[link - 1].hash == hash) return &entries_[link - 1];
  }
  return nullptr;
}

void KeyMap::Link(uint32_t index) {
  entries_[index].next = std::exchange(BucketOf(entries_[index].hash), index + 1);
}

void KeyMap::GrowBuckets() {
  std::fill_n(buckets_, bucket_count_, 0);
  bucket_count_ = std::min(capacity_, bucket_count_ * 4);
  for (uint32_t i = 0; i < count_; ++i) Link(i);
}

size_t KeyMap::PutSome(absl::Span<const KeyAt> keys) {
  CHECK_LE(keys.size(), kMaxPutsAtOnce);
  KeyHash hashes[kMaxPutsAtOnce];
  for (size_t i = 0; i < keys.size(); ++i) {
    hashes[i] = HashKey(seed_, keys[i].key);
    __builtin_prefetch(&BucketOf(hashes[i]));
  }
  for (size_t i = 0; i < keys.size(); ++i) {
    if (const uint32_t link = BucketOf(hashes[i])) __builtin_prefetch(&entries_[link - 1]);
  }
  size_t count = 0;
  while (count < keys.size() && TryPutHash(hashes[count], keys[count].offset)) ++count;
  return count;
}

bool KeyMap::TryPutHash(const KeyHash& hash, int64_t offset) {
  if (count_ == 0) first_offset_ = offset;
  if (!std::in_range<uint32_t>(offset - first_offset_)) return false;
  const auto distance = static_cast<uint32_t>(offset - first_offset_);
  if (Entry* entry = Find(hash)) {
    const uint32_t older = std::exchange(entry->distance, distance);
    DCHECK_LT(older, distance);
    if (older / 8 < bitmap_bytes_) bitmap_[older / 8] |= 1U << (older % 8);
    return true;
  }
  if (count_ == capacity_) return false;
  if (count_ == bucket_count_) GrowBuckets();
  entries_[count_] = {hash, distance, 0};
  Link(count_++);
  return true;
}

bool KeyMap::HasBit(int64_t offset) const {
  return offset >= first_offset_ && std::cmp_less((offset - first_offset_) / 8, bitmap_bytes_);
}

bool KeyMap::IsSuperseded(absl::string_view key, int64_t offset) const {
  if (HasBit(offset)) return AreAllSuperseded(offset, offset);
  const Entry* entry = Find(HashKey(seed_, key));
  return entry != nullptr && first_offset_ + entry->distance > offset;
}

bool KeyMap::AreAllSuperseded(int64_t first_offset, int64_t last_offset) const {
  if (!HasBit(first_offset) || !HasBit(last_offset)) return false;
  for (int64_t bit = first_offset - first_offset_; bit <= last_offset - first_offset_; ++bit) {
    if ((bitmap_[bit / 8] & (1U << (bit % 8))) == 0) return false;
  }
  return true;
}

}  // namespace gyre
