// The life of a broker's registration (KIP-631): decides when a registration or a heartbeat is due,
// and what it says. One call is under way at a time. Times are milliseconds of a monotonic clock.
//
// Threads: one at a time. No clock, lock or I/O.
// Borrows: the config.
// Invariant: no heartbeat asks for the fence once the broker is ready, since that would take the
// broker out of its cluster. No call follows kStopped or kFailed, since each would write a record.
#ifndef GYRE_ENGINE_BROKER_QUORUM_MEMBERSHIP_STATE_H_
#define GYRE_ENGINE_BROKER_QUORUM_MEMBERSHIP_STATE_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/config/cluster_config.h"
#include "engine/broker/quorum/quorum_status.h"
#include "proto/broker_heartbeat.h"
#include "proto/broker_registration.h"
#include "proto/wire/error_code.h"

namespace gyre {

class MembershipState {
 public:
  static constexpr int64_t kNeverMs = INT64_MAX;

  enum class Call : uint8_t { kNone, kRegistration, kHeartbeat };

  MembershipState(const QuorumConfig& config, int32_t node_id)
      : config_(config), node_id_(node_id) {}

  // --- Events of the broker.

  void Start(std::set<Uuid> directories, int64_t previous_epoch, int64_t now_ms);
  // The registration waits until the observer has caught up, and so knows the controllers' ids. A
  // catch-up that makes progress never times out.
  void OnObserver(const ObserverStatus& observer);
  void SetReady(int64_t now_ms);
  void OnDirectoriesFailed(const std::vector<Uuid>& ids, int64_t now_ms);
  // A registration from before metadata.version 3.7 has no directories, and the controller then
  // accepts the report of a failed directory without moving a leadership.
  void SetDirectoriesKnown(bool are_known);
  // Null while the cluster knows no cordons.
  void SetCordoned(std::optional<std::set<Uuid>> ids, int64_t now_ms);
  // Makes a heartbeat due, to report a new offset.
  void Hurry(int64_t now_ms);
  void BeginShutdown(int64_t now_ms);
  void Fail(const absl::Status& error);

  // --- Calls.

  // Ends overdue waits. A result other than kNone must be followed by one of the three events
  // below.
  Call TakeDueCall(int64_t now_ms);
  // When TakeDueCall has work again, unless an event comes first.
  int64_t NextDeadlineMs() const;
  // For the call that is under way. The registration gets only its directories and previous epoch.
  void FillRegistration(proto::BrokerRegistrationRequest& request) const;
  proto::BrokerHeartbeatRequest MakeHeartbeat(int64_t metadata_offset);

  // `lacking_features` explains UNSUPPORTED_VERSION.
  void OnRegistered(const proto::BrokerRegistrationResponse& answer,
                    absl::string_view lacking_features, int64_t now_ms);
  void OnHeartbeat(const proto::BrokerHeartbeatResponse& answer, int64_t now_ms);
  void OnCallFailed(const absl::Status& error, int64_t now_ms);

  // Without is_unfenced, which needs the image.
  const MembershipStatus& status() const { return status_; }
  // -1 unless the controller is believed to know status().broker_epoch.
  int64_t registered_epoch() const { return is_registered_ ? status_.broker_epoch : -1; }
  bool is_over() const { return status_.phase >= MembershipPhase::kStopped; }

  void CheckInvariants() const;

 private:
  void FailIfDirectoriesAreLost();
  void FailIfOverdue(int64_t now_ms);
  // False when the answer no longer matters.
  bool EndCall();
  void OnRefused(ErrorCode error, int64_t now_ms);
  void OnForgotten(int64_t now_ms);
  void Enter(MembershipPhase phase);
  // Pauses for longer with each call in one phase, up to a part of the heartbeat interval.
  void RetrySoon(int64_t now_ms);
  void CallAfter(int64_t pause_ms, int64_t now_ms);

  const QuorumConfig& config_;
  const int32_t node_id_;
  MembershipStatus status_;
  bool is_registered_ = false;
  bool was_ever_registered_ = false;
  bool may_register_ = false;
  bool is_ready_ = false;
  std::string observer_error_;

  Call call_ = Call::kNone;
  bool has_news_ = false;  // that the call under way may lack
  int64_t due_at_ms_ = kNeverMs;
  int64_t retry_pause_ms_ = 0;
  int64_t registration_deadline_ms_ = kNeverMs;

  std::set<Uuid> online_directories_;
  std::set<Uuid> failed_directories_;
  std::optional<std::set<Uuid>> cordoned_directories_;
  bool are_directories_known_ = true;
  size_t sent_failure_count_ = 0;  // by the heartbeat under way
  int64_t report_deadline_ms_ = kNeverMs;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_QUORUM_MEMBERSHIP_STATE_H_
