#include "engine/broker/nodes/node_metrics.h"

#include <iterator>

namespace gyre {
namespace {

struct NodeCallResult {
  absl::StatusCode code;
  const char* label;
};

// The last row also takes every other error.
constexpr NodeCallResult kNodeCallResults[] = {
    {absl::StatusCode::kOk, "answered"},
    {absl::StatusCode::kDeadlineExceeded, "timed_out"},
    {absl::StatusCode::kUnimplemented, "unsupported"},
    {absl::StatusCode::kDataLoss, "malformed"},
    {absl::StatusCode::kUnavailable, "unreachable"},
};

}  // namespace

void NodeMetrics::Counts::Add(const absl::Status& result) {
  static_assert(std::size(kNodeCallResults) == kResultCount);
  size_t row = 0;
  while (row + 1 < kResultCount && kNodeCallResults[row].code != result.code()) ++row;
  by_result_[row].fetch_add(1, std::memory_order_relaxed);
}

NodeMetrics::Counts& NodeMetrics::Of(const std::string& purpose) {
  MutexLock lock(mutex_);
  return by_purpose_[purpose];
}

void NodeMetrics::Collect(MetricSink& sink) {
  MutexLock lock(mutex_);
  for (const auto& [purpose, counts] : by_purpose_) {
    for (size_t row = 0; row < Counts::kResultCount; ++row) {
      sink.Counter("gyre_node_calls_total", "Calls to controllers and to other brokers.",
                   MetricLabels(MetricLabel("purpose", purpose),
                                MetricLabel("result", kNodeCallResults[row].label)),
                   static_cast<double>(counts.by_result_[row].load(std::memory_order_relaxed)));
    }
  }
}

}  // namespace gyre
