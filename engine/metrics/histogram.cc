#include "engine/metrics/histogram.h"

#include <algorithm>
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
  snapshot.buckets.resize(kCellCount, 0);
  // Values whose sum is zero include one that counts in the first bucket.
  if (cells_ != nullptr) cells_->AddSparseTo(first_, kCellCount, snapshot.buckets.data());
  snapshot.sum = snapshot.buckets.back();
  snapshot.buckets.pop_back();
  for (const int64_t bucket : snapshot.buckets) snapshot.count += bucket;
  return snapshot;
}

}  // namespace gyre
