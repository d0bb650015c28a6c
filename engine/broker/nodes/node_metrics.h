// Counts the calls to other nodes by the purpose of their links.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_NODES_NODE_METRICS_H_
#define GYRE_ENGINE_BROKER_NODES_NODE_METRICS_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/exposition.h"

namespace gyre {

class NodeMetrics final : public MetricCollector {
 public:
  class Counts {
   public:
    void Add(const absl::Status& result);

   private:
    friend class NodeMetrics;
    static constexpr size_t kResultCount = 5;

    std::array<std::atomic<int64_t>, kResultCount> by_result_{};  // relaxed: only counts
  };

  // The reference stays valid as long as this object.
  Counts& Of(const std::string& purpose) ABSL_LOCKS_EXCLUDED(mutex_);

  void Collect(MetricSink& sink) override;

 private:
  Mutex mutex_;
  std::map<std::string, Counts> by_purpose_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_NODES_NODE_METRICS_H_
