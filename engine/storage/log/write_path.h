// The means of writing and syncing that all logs of a broker share, and their metrics.
//
// Threads: any.
// Borrows: the timer and the clock. Outlives every append and read of the logs.
#ifndef GYRE_ENGINE_STORAGE_LOG_WRITE_PATH_H_
#define GYRE_ENGINE_STORAGE_LOG_WRITE_PATH_H_

#include "engine/base/clock.h"
#include "engine/metrics/exposition.h"
#include "engine/storage/direct/direct_io.h"
#include "engine/storage/direct/write_config.h"
#include "engine/storage/log/sync_gatherer.h"
#include "engine/timer/timer.h"

namespace gyre {

class WritePath final : public MetricCollector {
 public:
  WritePath(const WriteConfig& config, Timer& timer, const Clock& clock)
      : config_(config), direct_io_(config, clock), gatherer_(timer, clock, config.gather_ms) {}

  const WriteConfig& config() const { return config_; }
  DirectIo& direct_io() { return direct_io_; }
  SyncGatherer& gatherer() { return gatherer_; }

  void Collect(MetricSink& sink) override;

 private:
  const WriteConfig config_;
  DirectIo direct_io_;
  SyncGatherer gatherer_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_LOG_WRITE_PATH_H_
