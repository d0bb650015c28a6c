#include "tools/gyred/page/lag_metrics.h"

#include <algorithm>
#include <string>
#include <tuple>

#include "absl/strings/escaping.h"
#include "absl/strings/string_view.h"
#include "nlohmann/json.hpp"

namespace gyre {
namespace {

// A longer id would let one client multiply the size of every scrape.
constexpr size_t kMaxLabelledIdBytes = 255;

// Prometheus refuses a whole scrape for one label that is not UTF-8. Both escapes double a
// backslash, so two ids never share a label.
std::string IdAsLabel(const std::string& id) {
  const nlohmann::json text = id;
  using Handler = nlohmann::json::error_handler_t;
  const bool is_utf8 =
      text.dump(-1, ' ', false, Handler::ignore) == text.dump(-1, ' ', false, Handler::replace);
  return is_utf8 ? absl::Utf8SafeCEscape(id) : absl::CEscape(id);
}

}  // namespace

void AddLagMetrics(std::vector<TopicLag> lags, bool is_complete, MetricSink& sink) {
  is_complete &= std::ranges::none_of(lags, &TopicLag::lacks_partition);
  const size_t pair_count = lags.size();
  std::erase_if(lags, [](const TopicLag& lag) { return lag.group.size() > kMaxLabelledIdBytes; });
  const auto end = lags.begin() + static_cast<ptrdiff_t>(std::min(lags.size(), kMaxLagSeries));
  std::ranges::partial_sort(lags, end, {}, [](const TopicLag& lag) {
    return std::tuple(-lag.lag, absl::string_view(lag.group), absl::string_view(lag.topic));
  });
  lags.erase(end, lags.end());
  for (const TopicLag& lag : lags) {
    const std::string labels = MetricLabels(MetricLabel("consumergroup", IdAsLabel(lag.group)),
                                            MetricLabel("topic", lag.topic));
    sink.Add(MetricType::kUntyped, "kafka_consumergroup_lag_sum",
             "Records of a topic that a group has not committed.", labels,
             static_cast<double>(lag.lag));
    sink.Gauge("gyre_group_lag_without_commit",
               "The part of the lag in partitions where the group has committed nothing.", labels,
               static_cast<double>(lag.lag_without_commit));
  }
  sink.Gauge("gyre_group_lag_series_omitted", "Pairs of group and topic that have no lag series.",
             "", static_cast<double>(pair_count - lags.size()));
  sink.Gauge("gyre_group_lag_complete",
             "0 while the lag lacks a partition that is offline or has no replica here, or the "
             "groups of a late coordinator.",
             "", is_complete);
}

}  // namespace gyre
