#include "engine/metrics/histogram.h"

#include <algorithm>
#include <atomic>
#include <cmath>

namespace gyre {

int64_t HistogramSnapshot::Percentile(double fraction) const {
  if (count == 0) return 0;
  const auto wanted = std::clamp<int64_t>(
      static_cast<int64_t>(std::ceil(fraction * static_cast<double>(count))), 1, count);
  return HistogramBuckets::ValueOfRank(buckets, wanted);
}

HistogramSnapshot Histogram::Snapshot() const {
  HistogramSnapshot snapshot;
  snapshot.buckets.resize(HistogramBuckets::kCount);
  if (cells_ == nullptr) return snapshot;
  cells_->ForEachThread(first_, [&](const std::atomic<int64_t>* cells) {
    const int64_t sum = cells[HistogramBuckets::kCount].load(std::memory_order_relaxed);
    // Most threads have recorded nothing. Each other thread has a nonzero sum, or has counted a
    // value <= 0 in the first bucket.
    if (sum == 0 && cells[0].load(std::memory_order_relaxed) == 0) return;
    snapshot.sum += sum;
    for (uint32_t i = 0; i < HistogramBuckets::kCount; ++i) {
      const int64_t count = cells[i].load(std::memory_order_relaxed);
      snapshot.buckets[i] += count;
      snapshot.count += count;
    }
  });
  return snapshot;
}

}  // namespace gyre
