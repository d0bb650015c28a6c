#include "engine/network/processor/close_log.h"

#include <cstdint>
#include <string>

#include "engine/network/request/requester_text.h"
#include "glog/logging.h"

namespace gyre {

CloseLog::CloseLog(const Turn& turn, RequestMetrics& request_metrics)
    : turn_(turn), request_metrics_(request_metrics) {}

void CloseLog::Log(const ConnectionSlot& slot, absl::string_view reason,
                   const ConnectionRequest* request) {
  uint64_t suppressed = 0;
  if (!single_limit_.TryTake(turn_.now_ns, &suppressed)) return;
  LOG(WARNING) << "closing connection from " << slot.session.peer.ToString() << " on "
               << slot.session.listener->bound.listener_name << ": " << reason
               << (request == nullptr ? std::string()
                                      : RequesterText(request_metrics_.NameOf(request->api),
                                                      *request, slot.session))
               << HeldBackSuffix(suppressed);
}

void CloseLog::LogSweep(absl::string_view text) {
  uint64_t suppressed = 0;
  if (!sweep_limit_.TryTake(turn_.now_ns, &suppressed)) return;
  LOG(WARNING) << text << HeldBackSuffix(suppressed);
}

}  // namespace gyre
