// The parts of direct writing and of padding that all logs of a broker share.
//
// Threads: any.
#ifndef GYRE_ENGINE_STORAGE_DIRECT_DIRECT_IO_H_
#define GYRE_ENGINE_STORAGE_DIRECT_DIRECT_IO_H_

#include <atomic>
#include <cstdint>

#include "engine/base/clock.h"
#include "engine/storage/direct/direct_gate.h"
#include "engine/storage/direct/tail_window.h"
#include "engine/storage/direct/write_config.h"

namespace gyre {

struct DirectIo {
  DirectIo(const WriteConfig& config, const Clock& clock)
      : min_bytes(config.io == LogIo::kBuffered ? INT64_MAX : config.direct_min_bytes),
        is_automatic(config.io == LogIo::kAuto),
        folio_bytes(config.io == LogIo::kBuffered ? 0 : config.folio_bytes),
        growth_sample_bytes(config.growth_sample_bytes),
        gate(clock, config.direct_stall_ms),
        window(config.io == LogIo::kBuffered ? 0 : config.window_bytes, config.window_block_bytes) {
  }

  const int64_t min_bytes;    // of a run that is written direct
  const bool is_automatic;    // LogIo::kAuto
  const int32_t folio_bytes;  // 0: buffered runs are not padded
  const int32_t growth_sample_bytes;
  DirectGate gate;
  TailWindow window;

  // Relaxed: no data hangs on these values.
  std::atomic<int64_t> direct_bytes{0};
  std::atomic<int64_t> buffered_bytes{0};
  std::atomic<int64_t> copied_bytes{0};   // in user space
  std::atomic<int64_t> padding_bytes{0};  // behind buffered runs
  std::atomic<bool> has_met_unsupported_file{false};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_DIRECT_DIRECT_IO_H_
