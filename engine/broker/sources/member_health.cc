#include "engine/broker/sources/member_health.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"

namespace gyre {
namespace {

// Only the controller knows its broker.session.timeout.ms. Kafka's default is 4.5 heartbeats.
int64_t AssumedSessionMs(const QuorumConfig& config) {
  constexpr int64_t kLeastMs = 3000;  // outlasts an election of the controllers
  return std::max(int64_t{config.heartbeat_interval_ms} * 9 / 2, kLeastMs);
}

std::string CauseSuffix(const std::string& error) { return error.empty() ? "" : ": " + error; }

}  // namespace

bool HasLostController(const QuorumConfig& config, const MembershipStatus& membership,
                       int64_t now_ms) {
  return now_ms - membership.last_heartbeat_ms > AssumedSessionMs(config);
}

absl::Status MemberReadiness(const MembershipStatus& membership) {
  if (!membership.fatal.ok()) return membership.fatal;
  if (membership.is_unfenced) return absl::OkStatus();
  if (membership.phase >= MembershipPhase::kShuttingDown) return absl::UnavailableError("stopping");
  return absl::UnavailableError(
      absl::StrCat("the controller has fenced this broker, which leads no partition until its "
                   "heartbeats arrive again",
                   CauseSuffix(membership.last_error)));
}

absl::Status MemberHealth(const QuorumConfig& config, const MembershipStatus& membership,
                          const ObserverStatus& observer, int64_t now_ms) {
  if (membership.phase >= MembershipPhase::kShuttingDown) return membership.fatal;
  if (HasLostController(config, membership, now_ms)) {
    return absl::UnavailableError(absl::StrCat("no controller has accepted a heartbeat for ",
                                               (now_ms - membership.last_heartbeat_ms) / 1000,
                                               " s, so leaders and in-sync sets may be outdated; "
                                               "check the controllers and the way to them",
                                               CauseSuffix(membership.last_error)));
  }
  if (now_ms - observer.last_contact_ms > AssumedSessionMs(config) &&
      !observer.last_error.empty()) {
    return absl::UnavailableError("the metadata is outdated: " + observer.last_error);
  }
  return MemberReadiness(membership);
}

}  // namespace gyre
