#include "engine/broker/quorum/membership_state.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "glog/logging.h"

namespace gyre {

// --- Events of the broker.

void MembershipState::Start(std::set<Uuid> directories, int64_t previous_epoch, int64_t now_ms) {
  status_.broker_epoch = previous_epoch;
  if (status_.phase != MembershipPhase::kNew) return;
  online_directories_ = std::move(directories);
  registration_deadline_ms_ = now_ms + config_.initial_registration_timeout_ms;
  due_at_ms_ = now_ms;
  Enter(MembershipPhase::kRegistering);
}

void MembershipState::OnObserver(const ObserverStatus& observer) {
  if (!observer.fatal.ok()) return Fail(observer.fatal);
  if (may_register_ || status_.phase != MembershipPhase::kRegistering) return;
  observer_error_ = observer.last_error;
  may_register_ = observer.has_caught_up;
  if (observer.last_contact_ms < 0) return;
  registration_deadline_ms_ =
      std::max(registration_deadline_ms_,
               observer.last_contact_ms + config_.initial_registration_timeout_ms);
}

void MembershipState::SetReady(int64_t now_ms) {
  if (std::exchange(is_ready_, true)) return;
  if (status_.phase == MembershipPhase::kRecovering) Enter(MembershipPhase::kUnfencing);
  Hurry(now_ms);
}

void MembershipState::OnDirectoriesFailed(const std::vector<Uuid>& ids, int64_t now_ms) {
  if (is_over()) return;
  for (const Uuid& id : ids) {
    if (online_directories_.erase(id) == 0) continue;
    failed_directories_.insert(id);
    report_deadline_ms_ =
        std::min(report_deadline_ms_, now_ms + config_.log_dir_failure_timeout_ms);
    Hurry(now_ms);
  }
  FailIfDirectoriesAreLost();
}

void MembershipState::SetDirectoriesKnown(bool are_known) {
  are_directories_known_ = are_known;
  FailIfDirectoriesAreLost();
}

void MembershipState::FailIfDirectoriesAreLost() {
  if (failed_directories_.empty()) return;
  if (online_directories_.empty()) {
    Fail(absl::DataLossError("all data directories have failed; mend or replace the disks"));
  } else if (!are_directories_known_) {
    Fail(absl::DataLossError(
        "a data directory has failed, and the controller knows no directories of a broker that "
        "registered before metadata.version 3.7, so the broker stops to give up the directory's "
        "partitions; mend or replace the disk"));
  }
}

void MembershipState::SetCordoned(std::optional<std::set<Uuid>> ids, int64_t now_ms) {
  if (ids == cordoned_directories_) return;
  cordoned_directories_ = std::move(ids);
  Hurry(now_ms);
}

void MembershipState::Hurry(int64_t now_ms) {
  if (!is_registered_) return;
  has_news_ = true;
  due_at_ms_ = std::min(due_at_ms_, now_ms);
}

void MembershipState::BeginShutdown(int64_t now_ms) {
  if (status_.phase >= MembershipPhase::kShuttingDown) return;
  if (!is_registered_ || !config_.controlled_shutdown_enable) {
    return Enter(MembershipPhase::kStopped);
  }
  Enter(MembershipPhase::kShuttingDown);
  Hurry(now_ms);
}

void MembershipState::Fail(const absl::Status& error) {
  if (is_over()) return;
  status_.fatal = error;
  status_.last_error = std::string(error.message());
  Enter(MembershipPhase::kFailed);
}

// --- Calls.

void MembershipState::FailIfOverdue(int64_t now_ms) {
  if (now_ms >= registration_deadline_ms_) {
    const std::string& why = may_register_ ? status_.last_error : observer_error_;
    Fail(absl::DeadlineExceededError(absl::StrCat(
        "the broker was not registered within ", config_.initial_registration_timeout_ms,
        " ms (--initial_broker_registration_timeout_ms): ",
        why.empty() ? "no controller has answered; check that the controllers run" : why)));
  }
  if (now_ms >= report_deadline_ms_) {
    Fail(absl::DeadlineExceededError(absl::StrCat(
        "no controller has heard of a failed data directory within ",
        config_.log_dir_failure_timeout_ms,
        " ms (--log_dir_failure_timeout_ms), so the broker stops to give up the directory's "
        "partitions; mend the disk and check the controllers")));
  }
}

MembershipState::Call MembershipState::TakeDueCall(int64_t now_ms) {
  FailIfOverdue(now_ms);
  if (is_over() || call_ != Call::kNone || !may_register_ || now_ms < due_at_ms_)
    return Call::kNone;
  has_news_ = false;
  sent_failure_count_ = 0;
  call_ = is_registered_ ? Call::kHeartbeat : Call::kRegistration;
  return call_;
}

int64_t MembershipState::NextDeadlineMs() const {
  if (is_over()) return kNeverMs;
  const bool may_call = call_ == Call::kNone && may_register_;
  return std::min(
      {may_call ? due_at_ms_ : kNeverMs, registration_deadline_ms_, report_deadline_ms_});
}

void MembershipState::FillRegistration(proto::BrokerRegistrationRequest& request) const {
  request.broker_id = node_id_;
  request.log_dirs.assign(online_directories_.begin(), online_directories_.end());
  request.previous_broker_epoch = status_.broker_epoch;
}

proto::BrokerHeartbeatRequest MembershipState::MakeHeartbeat(int64_t metadata_offset) {
  proto::BrokerHeartbeatRequest request;
  request.broker_id = node_id_;
  request.broker_epoch = status_.broker_epoch;
  request.current_metadata_offset = metadata_offset;
  request.want_fence = !is_ready_;
  request.want_shut_down = status_.phase == MembershipPhase::kShuttingDown;
  request.offline_log_dirs.assign(failed_directories_.begin(), failed_directories_.end());
  sent_failure_count_ = failed_directories_.size();
  if (cordoned_directories_.has_value()) {
    std::vector<Uuid>& cordoned = request.cordoned_log_dirs.emplace();
    std::ranges::set_intersection(*cordoned_directories_, online_directories_,
                                  std::back_inserter(cordoned));
  }
  return request;
}

bool MembershipState::EndCall() {
  DCHECK(call_ != Call::kNone);
  call_ = Call::kNone;
  return !is_over();
}

void MembershipState::OnRegistered(const proto::BrokerRegistrationResponse& answer,
                                   absl::string_view lacking_features, int64_t now_ms) {
  const bool is_accepted = answer.error_code == ErrorCode::kNone && answer.broker_epoch >= 0;
  // Also during a stop, whose marker must have the controller's epoch.
  if (is_accepted) status_.broker_epoch = answer.broker_epoch;
  if (!EndCall()) return;
  const auto fail = [this](absl::string_view why) {
    Fail(absl::FailedPreconditionError(absl::StrCat("the controller refuses this broker: ", why)));
  };
  if (is_accepted) {
    is_registered_ = was_ever_registered_ = true;
    registration_deadline_ms_ = kNeverMs;
    status_.last_error.clear();
    Enter(MembershipPhase::kCatchingUp);
    RetrySoon(now_ms);
  } else if (answer.error_code == ErrorCode::kUnsupportedVersion) {
    fail(lacking_features.empty()
             ? "the broker lacks a feature level of the cluster; lower the levels that "
               "kafka-features.sh describe shows to those of Kafka 4.4, or run a newer Gyre"
             : lacking_features);
  } else if (answer.error_code == ErrorCode::kInconsistentClusterId) {
    fail(
        "its data belongs to another cluster; correct the controllers' addresses, or give the "
        "broker empty --log_dirs");
  } else if (answer.error_code == ErrorCode::kInvalidRegistration) {
    fail(
        "the registration is invalid, as the controller's log explains; usually a data directory "
        "was copied from another broker, so remove directory.id from its meta.properties");
  } else if (answer.error_code != ErrorCode::kDuplicateBrokerRegistration) {
    OnRefused(answer.error_code, now_ms);
  } else if (was_ever_registered_) {
    // The roles in the image are now those of the other process.
    fail(absl::StrCat("another process has registered as broker ", node_id_,
                      "; give each broker a --node_id of its own"));
  } else {
    status_.last_error = absl::StrCat(
        "the controller still counts an earlier process as broker ", node_id_,
        "; that session ends 9 s (the controller's broker.session.timeout.ms) after its last "
        "heartbeat, unless another running broker has this --node_id");
    RetrySoon(now_ms);
  }
}

void MembershipState::OnHeartbeat(const proto::BrokerHeartbeatResponse& answer, int64_t now_ms) {
  using enum MembershipPhase;
  if (!EndCall()) return;
  if (answer.error_code == ErrorCode::kStaleBrokerEpoch ||
      answer.error_code == ErrorCode::kBrokerIdNotRegistered) {
    return OnForgotten(now_ms);
  }
  if (answer.error_code != ErrorCode::kNone) return OnRefused(answer.error_code, now_ms);
  status_.last_heartbeat_ms = now_ms;
  status_.last_error.clear();
  if (sent_failure_count_ == failed_directories_.size()) report_deadline_ms_ = kNeverMs;
  if (status_.phase == kShuttingDown) {
    if (answer.should_shut_down) return Enter(kStopped);
  } else if (answer.should_shut_down) {
    return Fail(absl::FailedPreconditionError(
        "the controller has shut this broker down unasked; read the controller's log, and start "
        "the broker again"));
  } else if (status_.phase != kCatchingUp || answer.is_caught_up) {
    Enter(!is_ready_ ? kRecovering : answer.is_fenced ? kUnfencing : kRunning);
  }
  if (status_.phase == kRunning || status_.phase == kRecovering) {
    return CallAfter(config_.heartbeat_interval_ms, now_ms);
  }
  RetrySoon(now_ms);
}

void MembershipState::OnForgotten(int64_t now_ms) {
  is_registered_ = false;
  // A broker without a registration leads nothing that it could hand over.
  if (status_.phase == MembershipPhase::kShuttingDown) return Enter(MembershipPhase::kStopped);
  status_.last_error = absl::StrCat(
      "the controller no longer knows this broker under epoch ", status_.broker_epoch,
      ", so the broker registers again; stop a broker before kafka-cluster.sh unregisters it");
  // A controller that forgets each registration at once must not get a flood of them.
  const bool has_lasted = status_.phase != MembershipPhase::kCatchingUp;
  Enter(MembershipPhase::kRegistering);
  due_at_ms_ = has_lasted ? now_ms : now_ms + config_.heartbeat_interval_ms;
}

void MembershipState::OnRefused(ErrorCode error, int64_t now_ms) {
  if (error == ErrorCode::kNotController) {
    status_.last_error =
        "the active controller is changing; a majority of the controllers must run";
    return RetrySoon(now_ms);
  }
  status_.last_error =
      error == ErrorCode::kClusterAuthorizationFailed
          ? "the controller denies this broker its calls; give the broker's principal "
            "ClusterAction on the cluster, or add it to the controllers' super.users"
          : absl::StrCat("the controller has answered ",
                         error == ErrorCode::kNone ? "a negative epoch" : ErrorCodeName(error),
                         "; read the controller's log");
  // The request may have harmed the controller, so news does not shorten this pause.
  due_at_ms_ = now_ms + config_.heartbeat_interval_ms;
}

void MembershipState::OnCallFailed(const absl::Status& error, int64_t now_ms) {
  if (!EndCall()) return;
  status_.last_error = absl::StrCat(
      error.message(), "; check the controllers, which fence a broker whose heartbeats they miss");
  RetrySoon(now_ms);
}

void MembershipState::Enter(MembershipPhase phase) {
  if (std::exchange(status_.phase, phase) != phase) retry_pause_ms_ = 0;
  if (phase == MembershipPhase::kRunning) retry_pause_ms_ = 0;
}

void MembershipState::RetrySoon(int64_t now_ms) {
  constexpr int64_t kFirstPauseMs = 10;
  const int64_t longest_ms = std::max(config_.heartbeat_interval_ms / 8, 1);
  retry_pause_ms_ = std::min(std::max(2 * retry_pause_ms_, kFirstPauseMs), longest_ms);
  CallAfter(retry_pause_ms_, now_ms);
}

void MembershipState::CallAfter(int64_t pause_ms, int64_t now_ms) {
  due_at_ms_ = has_news_ ? now_ms : now_ms + pause_ms;
}

void MembershipState::CheckInvariants() const {
  using enum MembershipPhase;
  const MembershipPhase phase = status_.phase;
  CHECK_EQ(phase == kFailed, !status_.fatal.ok());
  if (is_over()) return;
  CHECK_EQ(is_registered_, phase >= kCatchingUp);
  if (is_registered_) CHECK(status_.broker_epoch >= 0 && may_register_);
  if (phase == kUnfencing || phase == kRunning) CHECK(is_ready_);
  if (phase == kRecovering) CHECK(!is_ready_);
  CHECK_EQ(registration_deadline_ms_ != kNeverMs, phase != kNew && !was_ever_registered_);
  if (call_ != Call::kNone) CHECK_EQ(call_ == Call::kHeartbeat, is_registered_);
  // A member never falls silent.
  if (phase != kNew) CHECK(call_ != Call::kNone || NextDeadlineMs() != kNeverMs);
  for (const Uuid& id : failed_directories_) CHECK(!online_directories_.contains(id));
}

}  // namespace gyre
