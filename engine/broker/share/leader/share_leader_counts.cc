#include "engine/broker/share/leader/share_leader_counts.h"

#include "absl/strings/string_view.h"

namespace gyre {

void ShareLeaderCounts::Add(const SharePartitionCounts& counts) {
  const auto add = [](std::atomic<int64_t>& total, int64_t count) {
    if (count != 0) total.fetch_add(count, std::memory_order_relaxed);
  };
  add(acquired_, counts.acquired);
  add(accepted_, counts.accepted);
  add(released_, counts.released);
  add(rejected_, counts.rejected);
  add(renewed_, counts.renewed);
  add(expired_, counts.expired);
  add(exhausted_, counts.exhausted);
}

void ShareLeaderCounts::Collect(MetricSink& sink) const {
  const auto load = [](const std::atomic<int64_t>& total) {
    return static_cast<double>(total.load(std::memory_order_relaxed));
  };
  const auto add_acknowledged = [&](absl::string_view type, const std::atomic<int64_t>& total) {
    sink.Counter("kafka_server_sharegroupmetrics_recordacknowledgements_total",
                 "Records that share consumers have acknowledged.", MetricLabel("acktype", type),
                 load(total));
  };
  add_acknowledged("Accept", accepted_);
  add_acknowledged("Release", released_);
  add_acknowledged("Reject", rejected_);
  add_acknowledged("Renew", renewed_);
  sink.Counter("kafka_server_sharepartitionmetrics_acquisitionlocktimeout_total",
               "Records whose locks ended without an acknowledgement.", "", load(expired_));
  sink.Counter("gyre_share_records_acquired_total", "Deliveries of records to share consumers.", "",
               load(acquired_));
  sink.Counter("gyre_share_records_exhausted_total",
               "Records that have reached their group's delivery count limit.", "",
               load(exhausted_));
  sink.Counter("gyre_share_partition_loads_total", "Share-partitions that this broker has loaded.",
               "", load(loads_));
  sink.Counter("gyre_share_partition_state_failures_total",
               "Loads and writes of share-partitions that the share coordinator did not serve.", "",
               load(state_failures_));
}

}  // namespace gyre
