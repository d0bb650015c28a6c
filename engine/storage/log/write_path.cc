#include "engine/storage/log/write_path.h"

#include <atomic>
#include <cstdint>

#include "absl/strings/string_view.h"

namespace gyre {

void WritePath::Collect(MetricSink& sink) {
  const auto written = [&](absl::string_view method, const std::atomic<int64_t>& bytes) {
    sink.Counter("gyre_log_written_bytes_total", "Bytes of batches that were appended to logs.",
                 MetricLabel("method", method),
                 static_cast<double>(bytes.load(std::memory_order_relaxed)));
  };
  written("direct", direct_io_.direct_bytes);
  written("buffered", direct_io_.buffered_bytes);
  sink.Counter("gyre_log_copied_bytes_total", "Bytes that were copied for direct writes.", "",
               static_cast<double>(direct_io_.copied_bytes.load(std::memory_order_relaxed)));
  sink.Counter("gyre_log_padding_bytes_total",
               "Zeros by which busy segments grew ahead of their batches.", "",
               static_cast<double>(direct_io_.padding_bytes.load(std::memory_order_relaxed)));
  sink.Counter("gyre_log_direct_hesitations_total",
               "Direct writes that exceeded log_direct_stall_ms.", "",
               static_cast<double>(direct_io_.gate.stall_count()));
  sink.Counter("gyre_log_window_read_bytes_total", "Bytes that fetches got from the window.", "",
               static_cast<double>(direct_io_.window.served_bytes()));
  sink.Gauge("gyre_log_window_bytes", "Memory of the window of recent bytes.", "",
             static_cast<double>(direct_io_.window.resident_bytes()));
}

}  // namespace gyre
