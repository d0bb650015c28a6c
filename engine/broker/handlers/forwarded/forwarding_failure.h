// The error that a client gets when its forwarded request has no answer from the controller.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_FORWARDED_FORWARDING_FAILURE_H_
#define GYRE_ENGINE_BROKER_HANDLERS_FORWARDED_FORWARDING_FAILURE_H_

#include <string>

#include "absl/status/status.h"
#include "proto/wire/error_code.h"

namespace gyre {

struct ForwardingFailure {
  // `status` is an error of Forwarder::Done.
  static ForwardingFailure Of(const absl::Status& status) {
    return {absl::IsInternal(status) ? ErrorCode::kUnknownServerError : ErrorCode::kRequestTimedOut,
            std::string(status.message())};
  }

  // Null unless a closed connection serves the client better than an answer. A client that connects
  // again picks a version that the controller has, or a broker that runs.
  static const char* ReasonToClose(const absl::Status& status) {
    if (absl::IsUnimplemented(status)) return "a version that the active controller does not serve";
    return absl::IsCancelled(status) ? "the broker stops" : nullptr;
  }

  template <typename Result>
  Result& Mark(Result& result) const {
    result.error_code = error;
    if constexpr (requires { result.error_message; }) result.error_message = message;
    return result;
  }
  template <typename Results>
  auto& AddTo(Results& results) const {
    return Mark(results.emplace_back());
  }

  ErrorCode error = ErrorCode::kUnknownServerError;
  std::string message;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_FORWARDED_FORWARDING_FAILURE_H_
