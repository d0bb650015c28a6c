// Tells with one mincore(2) which pages of a file can be read without waiting for the disk. Unlike
// cachestat(2), that call leaves out pages that are still being read, but it needs an address. So a
// file that is asked about often gets a mapping without any access, which takes no memory.
//
// Threads: any; lock-free.
// Owns: the mapping.
#ifndef GYRE_ENGINE_FS_RESIDENCY_MAP_H_
#define GYRE_ENGINE_FS_RESIDENCY_MAP_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace gyre {

class ResidencyMap {
 public:
  // The most that one question covers.
  static constexpr size_t kMaxBytes = size_t{1} << 20;
  // These two bound the whole process, whose memory needs mappings and addresses too. The bounds
  // are far below vm.max_map_count, and a quarter of the smallest address space (39 bits on arm64).
  static constexpr int kMaxMappings = 1024;
  static constexpr size_t kMaxMappedBytes = size_t{128} << 30;
  // The mapping is made at the first multiple of this count of questions, and tested at each.
  static constexpr uint32_t kReviewInterval = 64;

  ResidencyMap() = default;
  ResidencyMap(const ResidencyMap&) = delete;
  ResidencyMap& operator=(const ResidencyMap&) = delete;
  ~ResidencyMap();

  // The count of bytes from `position` on, up to `size_bytes` and kMaxBytes, that lie before the
  // first missing page of the file `fd`. No value: the caller must find out in another way.
  std::optional<size_t> ResidentBytes(int fd, int64_t position, size_t size_bytes);
  // No other call may run meanwhile, or follow.
  void Unmap();

 private:
  enum class State : uint8_t { kUnmapped, kMapping, kMapped, kUseless };

  void Review(int fd);
  bool TryMap(int fd);
  bool KernelTellsTheTruth() const;

  // Relaxed, and threads may lose each other's counts.
  std::atomic<uint32_t> question_count_{0};
  // The release of kMapped publishes the two members below.
  std::atomic<State> state_{State::kUnmapped};
  char* mapping_ = nullptr;
  size_t mapping_bytes_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_FS_RESIDENCY_MAP_H_
