// The proof of a peer's identity, from the connection's first byte on. The handler or the
// connection's stream checks the proof and completes the login. Until then the engine holds the
// connection to the listener's LoginOptions.
//
// A Login keeps its address when its connection moves to another processor.
//
// Threads: any thread that holds an unanswered request of the connection, and the processor.
// Owns: the principal and the handler's state.
#ifndef GYRE_ENGINE_NETWORK_REQUEST_LOGIN_H_
#define GYRE_ENGINE_NETWORK_REQUEST_LOGIN_H_

#include <atomic>
#include <cassert>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"

namespace gyre {

class Login {
 public:
  static constexpr absl::string_view kAnonymous = "User:ANONYMOUS";

  // The base of a handler's data between requests, such as a challenge. The processor destroys the
  // state after the connection's last answer.
  class State {
   public:
    virtual ~State() = default;
  };

  // Call once, and before the reply, so that the next request finds the limits lifted.
  void Complete(std::string principal) {
    assert(!complete());
    principal_ = std::move(principal);
    complete_.store(true, std::memory_order_release);
  }
  bool complete() const { return complete_.load(std::memory_order_acquire); }
  // kAnonymous until the login is complete.
  absl::string_view principal() const {
    return complete() ? absl::string_view(principal_) : kAnonymous;
  }

  // Null until set. No lock guards the state: before Complete the connection has one request at a
  // time, and afterwards RequestHandler::RunsAlone gives a request the same guarantee.
  State* state() const { return state_.get(); }
  void set_state(std::unique_ptr<State> state) { state_ = std::move(state); }

 private:
  std::atomic<bool> complete_{false};  // publishes principal_
  std::string principal_;
  std::unique_ptr<State> state_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_REQUEST_LOGIN_H_
