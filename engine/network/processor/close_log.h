// Logs why a processor closes connections, in a few lines every ten seconds.
//
// Threads: owner (the processor).
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_CLOSE_LOG_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_CLOSE_LOG_H_

#include "absl/strings/string_view.h"
#include "engine/base/log_every.h"
#include "engine/network/connection/connection_table.h"
#include "engine/network/processor/turn.h"
#include "engine/network/request/request_metrics.h"
#include "engine/network/request/request_run.h"

namespace gyre {

class CloseLog {
 public:
  CloseLog(const Turn& turn, RequestMetrics& request_metrics);

  // `request` is the request that caused the close, if any did.
  void Log(const ConnectionSlot& slot, absl::string_view reason,
           const ConnectionRequest* request = nullptr);
  // One line for several connections that were closed for their memory. These lines have a rate
  // limit of their own.
  void LogSweep(absl::string_view text);

 private:
  const Turn& turn_;
  RequestMetrics& request_metrics_;
  LogEvery single_limit_;
  LogEvery sweep_limit_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_CLOSE_LOG_H_
