// This broker's standing with the controllers, as values that any thread may read.
//
// Threads: immutable values.
#ifndef GYRE_ENGINE_BROKER_QUORUM_QUORUM_STATUS_H_
#define GYRE_ENGINE_BROKER_QUORUM_QUORUM_STATUS_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace gyre {

// Times are those of Clock::NowMs; -1 stands for never.
struct ObserverStatus {
  // The number of committed records that this broker has not applied.
  int64_t lag() const {
    return high_watermark > applied_offset ? high_watermark - 1 - applied_offset : 0;
  }

  int32_t controller_id = -1;  // -1: no active controller is known
  int32_t controller_epoch = 0;
  std::string controller_address;
  int64_t last_contact_ms = -1;  // the last valid answer of an active controller
  int64_t high_watermark = -1;   // the controller's
  int64_t log_end_offset = 0;    // of the local copy, with records that may not be committed
  int64_t applied_offset = -1;   // of the last applied record
  // The broker has once applied all that the controller had committed.
  bool has_caught_up = false;
  bool has_published = false;
  std::string last_error;  // with its remedy; empty while fetching and storing work
  absl::Status fatal;      // not OK: the observer has given up, and the broker must stop
};

enum class MembershipPhase : uint8_t {
  kNew,           // before Register
  kRegistering,   // also after the controller has forgotten this broker
  kCatchingUp,    // registered and fenced; the broker has yet to apply its own registration
  kRecovering,    // the broker may publish its first image, and then calls SetReady
  kUnfencing,     // ready, but fenced: at the start, or after heartbeats were missed
  kRunning,       // unfenced
  kShuttingDown,  // the controller is moving this broker's leaderships
  kStopped,       // the broker may stop, and sends no more heartbeats
  kFailed,        // the broker must stop, and sends no more heartbeats
};

constexpr absl::string_view MembershipPhaseName(MembershipPhase phase) {
  constexpr absl::string_view kNames[] = {"new",           "registering", "catching up",
                                          "recovering",    "fenced",      "running",
                                          "shutting down", "stopped",     "failed"};
  return kNames[static_cast<size_t>(phase)];
}

struct MembershipStatus {
  MembershipPhase phase = MembershipPhase::kNew;
  // kRunning, and the published image says so too: clients find this broker in its own answers.
  bool is_unfenced = false;
  // Of the latest registration, which may be the previous process's. A clean stop records it.
  int64_t broker_epoch = -1;
  int64_t last_heartbeat_ms = -1;  // of the last heartbeat that the controller accepted
  std::string last_error;          // with its remedy; empty after a call that succeeded
  absl::Status fatal;              // with kFailed; includes the observer's fatal status
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_QUORUM_QUORUM_STATUS_H_
