#include "tools/load/histogram.h"

#include <algorithm>
#include <cmath>

#include "engine/metrics/histogram.h"

namespace gyre::load {

using FineBuckets = LogLinearBuckets<Histogram::kLinearBits, 63>;
static_assert(FineBuckets::IndexOf(INT64_MAX) == FineBuckets::kCount - 1);

void Histogram::Record(int64_t value, int64_t count) {
  if (count <= 0) return;
  value = std::max<int64_t>(value, 0);
  const size_t index = FineBuckets::IndexOf(value);
  if (index >= buckets_.size()) buckets_.resize(index + 1);
  buckets_[index] += count;
  min_ = count_ == 0 ? value : std::min(min_, value);
  max_ = std::max(max_, value);
  count_ += count;
  sum_ += static_cast<double>(value) * static_cast<double>(count);
}

void Histogram::Merge(const Histogram& other) {
  if (other.count_ == 0) return;
  if (other.buckets_.size() > buckets_.size()) buckets_.resize(other.buckets_.size());
  for (size_t i = 0; i < other.buckets_.size(); ++i) buckets_[i] += other.buckets_[i];
  min_ = count_ == 0 ? other.min_ : std::min(min_, other.min_);
  max_ = std::max(max_, other.max_);
  count_ += other.count_;
  sum_ += other.sum_;
}

void Histogram::Clear() { *this = Histogram(); }

int64_t Histogram::Percentile(double percent) const {
  if (count_ == 0) return 0;
  const double rank = std::ceil(percent / 100 * static_cast<double>(count_) - 1e-6);
  const int64_t wanted = std::clamp<int64_t>(static_cast<int64_t>(rank), 1, count_);
  if (wanted == count_) return max_;
  return std::clamp(FineBuckets::ValueOfRank(buckets_, wanted), min_, max_);
}

}  // namespace gyre::load
