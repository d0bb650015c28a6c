#include "engine/network/push/close_reason.h"

namespace gyre {

const char* ToString(CloseReason reason) {
  switch (reason) {
    case CloseReason::kPeerClosed:
      return "peer closed";
    case CloseReason::kClosedByHandler:
      return "closed by the handler";
    case CloseReason::kDrained:
      return "drained";
    case CloseReason::kRefused:
      return "refused";
    case CloseReason::kReset:
      return "reset";
    case CloseReason::kIdle:
      return "idle";
    case CloseReason::kTooSlow:
      return "too slow";
    case CloseReason::kShed:
      return "shed";
    case CloseReason::kSendFailed:
      return "send failed";
    case CloseReason::kStopped:
      return "stopped";
  }
  return "?";
}

}  // namespace gyre
