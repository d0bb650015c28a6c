#include "engine/fs/residency_map.h"

#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

namespace gyre {
namespace {

constexpr size_t kLeastPageBytes = 4096;
// The mapping ends this far behind the file, which is more than a large folio sticks out.
constexpr size_t kMarginBytes = size_t{8} << 20;

// The sum of the mappings' charges. Relaxed: no data hangs on it.
std::atomic<size_t> charged_mapping_bytes{0};

// The least charge bounds the count of mappings.
size_t MappingCharge(size_t size_bytes) {
  return std::max(size_bytes, ResidencyMap::kMaxMappedBytes / ResidencyMap::kMaxMappings);
}

bool TryChargeMapping(size_t size_bytes) {
  const size_t charge = MappingCharge(size_bytes);
  size_t sum = charged_mapping_bytes.load(std::memory_order_relaxed);
  do {
    if (charge > ResidencyMap::kMaxMappedBytes - sum) return false;
  } while (
      !charged_mapping_bytes.compare_exchange_weak(sum, sum + charge, std::memory_order_relaxed));
  return true;
}

void RefundMapping(size_t size_bytes) {
  charged_mapping_bytes.fetch_sub(MappingCharge(size_bytes), std::memory_order_relaxed);
}

size_t MappedPageBytes() {
  static const auto kBytes = static_cast<size_t>(sysconf(_SC_PAGESIZE));
  return kBytes;
}

bool AddressSpaceIsLimited() {
  rlimit limit = {};
  return getrlimit(RLIMIT_AS, &limit) != 0 || limit.rlim_cur != RLIM_INFINITY;
}

}  // namespace

ResidencyMap::~ResidencyMap() { Unmap(); }

std::optional<size_t> ResidencyMap::ResidentBytes(int fd, int64_t position, size_t size_bytes) {
  const uint32_t count = question_count_.load(std::memory_order_relaxed) + 1;
  question_count_.store(count, std::memory_order_relaxed);
  if (count % kReviewInterval == 0) Review(fd);
  if (state_.load(std::memory_order_acquire) != State::kMapped) return std::nullopt;

  const auto begin = static_cast<size_t>(position);
  const size_t wanted_bytes = std::min(size_bytes, kMaxBytes);
  if (begin > mapping_bytes_ - wanted_bytes) return std::nullopt;
  const size_t page_bytes = MappedPageBytes();
  const size_t skipped_bytes = begin % page_bytes;
  const size_t asked_bytes = skipped_bytes + wanted_bytes;
  unsigned char pages[kMaxBytes / kLeastPageBytes + 1];
  if (mincore(mapping_ + (begin - skipped_bytes), asked_bytes, pages) != 0) return std::nullopt;
  const unsigned char* const missing =
      std::find_if(pages, pages + (asked_bytes + page_bytes - 1) / page_bytes,
                   [](unsigned char page) { return (page & 1) == 0; });
  const size_t found_bytes = static_cast<size_t>(missing - pages) * page_bytes;
  return std::clamp(found_bytes, skipped_bytes, asked_bytes) - skipped_bytes;
}

void ResidencyMap::Review(int fd) {
  State state = State::kUnmapped;
  if (state_.compare_exchange_strong(state, State::kMapping, std::memory_order_acquire)) {
    const bool is_usable = TryMap(fd) && KernelTellsTheTruth();
    if (!is_usable) Unmap();
    state_.store(is_usable ? State::kMapped : State::kUseless, std::memory_order_release);
  } else if (state == State::kMapped && !KernelTellsTheTruth()) {
    // Other threads may be asking, so the mapping stays.
    state_.store(State::kUseless, std::memory_order_relaxed);
  }
}

bool ResidencyMap::TryMap(int fd) {
  struct stat info = {};
  if (AddressSpaceIsLimited() || fstat(fd, &info) != 0) return false;
  const size_t size_bytes =
      (static_cast<size_t>(info.st_size) / MappedPageBytes()) * MappedPageBytes() + kMarginBytes;
  if (!TryChargeMapping(size_bytes)) return false;
  void* const mapping = mmap(nullptr, size_bytes, PROT_NONE, MAP_PRIVATE, fd, 0);
  if (mapping == MAP_FAILED) {
    RefundMapping(size_bytes);
    return false;
  }
  mapping_ = static_cast<char*>(mapping);
  mapping_bytes_ = size_bytes;
  return true;
}

void ResidencyMap::Unmap() {
  if (mapping_ == nullptr) return;
  munmap(std::exchange(mapping_, nullptr), mapping_bytes_);
  RefundMapping(mapping_bytes_);
}

// The kernel calls every page resident if the process neither owns the file nor may write it. The
// mapping's last page lies behind the file, and so exposes that answer. A file that has outgrown
// its mapping may fail the test too.
bool ResidencyMap::KernelTellsTheTruth() const {
  unsigned char page = 1;
  return mincore(mapping_ + mapping_bytes_ - MappedPageBytes(), 1, &page) == 0 && (page & 1) == 0;
}

}  // namespace gyre
