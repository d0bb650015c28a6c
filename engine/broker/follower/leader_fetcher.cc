#include "engine/broker/follower/leader_fetcher.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/base/log_every.h"
#include "engine/broker/follower/follower_rules.h"
#include "engine/storage/log/offset.h"
#include "engine/storage/parallel_for.h"
#include "engine/storage/planned_appends.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// After this time a round ends without the partitions whose disk is still writing.
constexpr int64_t kRoundTimeoutMs = 100;
// A new partition waits this long for the answer under way. A new connection is faster then.
constexpr int64_t kLongPollGraceMs = 5;
// A leader that keeps answering early without news must not keep this thread busy.
constexpr int32_t kMaxNeedlessAnswers = 20;
constexpr int64_t kPauseAfterNeedlessAnswerMs = 20;
// A NodeClient takes answers of 320 MiB, and a first batch may exceed the request's limit.
constexpr int32_t kLargestFetchLimitBytes = 200 << 20;
// From version 4 on ListOffsets checks the leader epoch.
constexpr int16_t kOldestFollowerListOffsets = 4;
constexpr int16_t kNewestFollowerListOffsets = 7;
constexpr int64_t kListLogEnd = -1;
constexpr int64_t kListLogStart = -2;

}  // namespace

LeaderFetcher::LeaderFetcher(int32_t leader_id, NodeThread& thread, FetcherContext& context)
    : leader_id_(leader_id),
      thread_(thread),
      context_(context),
      disk_wait_([this] { thread_.Post([this] { Step(); }); }) {}

void LeaderFetcher::Reassign(absl::Span<const FollowedKey> dropped,
                             absl::Span<const std::shared_ptr<FollowerDuty>> added) {
  for (const FollowedKey& key : dropped) {
    const Followed& followed = followed_.at(key);
    Unschedule(followed);
    session_.Drop(key);
    asked_.erase(followed.replica.duty().name());
    followed_.erase(key);
  }
  const int64_t now_ms = context_.clock.NowMs();
  for (const std::shared_ptr<FollowerDuty>& duty : added) {
    Followed& followed =
        followed_.try_emplace(duty->key(), duty, context_, disk_wait_).first->second;
    Schedule(followed, followed.replica.Prepare(now_ms));
  }
  if (followed_.empty()) {
    failing_since_ms_ = -1;
    CloseLink();
  }
  if (!added.empty()) {
    // A broker that is elected has come back, whatever the earlier calls found.
    next_call_at_ms_ = 0;
    if (is_long_poll_) InterruptLongPoll();
  }
  Step();
}

// --- The schedule.

void LeaderFetcher::Unschedule(const Followed& followed) {
  const FollowedKey& key = followed.replica.duty().key();
  raising_start_.erase(key);
  if (followed.next == Next::kPause) paused_.erase({followed.paused_until_ms, key});
  truncating_.erase(key);
  asking_.erase(key);
}

void LeaderFetcher::Schedule(Followed& followed, Next next) {
  Unschedule(followed);
  followed.next = next;
  const FollowedKey& key = followed.replica.duty().key();
  switch (next) {
    case Next::kFetch:
      if (followed.replica.must_raise_start()) raising_start_.insert(key);
      return session_.Want(key, followed.replica.position(), followed.served_in_call);
    case Next::kSync:
      return syncing_.push_back(key);
    case Next::kPause:
      followed.paused_until_ms = followed.replica.resume_at_ms();
      paused_.emplace(followed.paused_until_ms, key);
      break;
    case Next::kTruncate:
    case Next::kSkip:
      truncating_.insert(key);
      break;
    case Next::kRaiseStart:
      raising_start_.insert(key);
      break;
    case Next::kAskEnd:
    case Next::kAskStart:
      asking_.insert(key);
      break;
  }
  session_.Drop(key);
}

void LeaderFetcher::StepAt(int64_t time_ms, int64_t now_ms) {
  // An earlier step asks again, so steady rounds need only one timer in each kRoundTimeoutMs.
  if (time_ms >= next_step_at_ms_) return;
  next_step_at_ms_ = time_ms;
  thread_.PostAfter(time_ms - now_ms, [this, time_ms] {
    if (next_step_at_ms_ == time_ms) next_step_at_ms_ = INT64_MAX;
    Step();
  });
}

void LeaderFetcher::Step() {
  if (has_call_) return;
  const int64_t now_ms = context_.clock.NowMs();
  if (!disk_wait_.is_over() && now_ms < round_ends_at_ms_) return StepAt(round_ends_at_ms_, now_ms);
  FinishRound(now_ms);
  while (!paused_.empty() && paused_.begin()->first <= now_ms) {
    Followed& followed = followed_.at(paused_.begin()->second);
    Schedule(followed, followed.replica.Prepare(now_ms));
  }
  ChangeSomeLogs();
  if (now_ms < next_call_at_ms_) return StepAt(next_call_at_ms_, now_ms);
  if (!asking_.empty()) return AskOffsets();
  if (!session_.empty()) return Fetch();
  if (has_logs_to_change()) return StepAt(now_ms, now_ms);
  if (!paused_.empty()) StepAt(paused_.begin()->first, now_ms);
}

// A change waits for syncs, so the partitions get a round after one change on each thread.
void LeaderFetcher::ChangeSomeLogs() {
  const std::set<FollowedKey>& keys = truncating_.empty() ? raising_start_ : truncating_;
  if (keys.empty()) return;
  std::vector<Followed*> chosen(
      std::clamp<size_t>(static_cast<size_t>(context_.log_thread_count), 1, keys.size()));
  // The replicas take turns, because a start may rise again and again.
  for (Followed*& followed : chosen) {
    const auto next = keys.upper_bound(last_changed_);
    last_changed_ = next == keys.end() ? *keys.begin() : *next;
    followed = &followed_.at(last_changed_);
  }
  std::vector<absl::Status> changed(chosen.size());
  ParallelFor(chosen.size(), context_.log_thread_count,
              [&](size_t i) { changed[i] = chosen[i]->replica.ChangeLog(chosen[i]->next); });
  for (size_t i = 0; i < chosen.size(); ++i) {
    Schedule(*chosen[i], chosen[i]->replica.OnLogChanged(changed[i], context_.clock.NowMs()));
  }
}

void LeaderFetcher::FinishRound(int64_t now_ms) {
  bool has_met_throttle = false;
  for (const FollowedKey& key : syncing_) {
    const auto found = followed_.find(key);
    if (found == followed_.end() || found->second.next != Next::kSync) continue;
    Followed& followed = found->second;
    Schedule(followed, followed.replica.Prepare(now_ms));
    has_met_throttle |= followed.next == Next::kPause && followed.replica.IsSubjectToThrottle();
  }
  syncing_.clear();
  if (!has_met_throttle) return;
  // The throttled partitions for which the answer had no room must wait too.
  for (auto& [key, followed] : followed_) {
    if (followed.next == Next::kFetch && followed.replica.IsSubjectToThrottle()) {
      Schedule(followed, followed.replica.Prepare(now_ms));
    }
  }
}

bool LeaderFetcher::IsScheduled(const FollowedKey& key, const Followed& followed) const {
  switch (followed.next) {
    case Next::kFetch:
      return session_.Wanted(key) == followed.replica.position();
    case Next::kSync:
      return session_.Wanted(key).has_value() && absl::c_linear_search(syncing_, key);
    case Next::kPause:
      return paused_.contains({followed.paused_until_ms, key});
    case Next::kTruncate:
    case Next::kSkip:
      return truncating_.contains(key);
    case Next::kRaiseStart:
      return raising_start_.contains(key);
    case Next::kAskEnd:
    case Next::kAskStart:
      break;
  }
  return asking_.contains(key);
}

void LeaderFetcher::CheckInvariants() const {
  session_.CheckInvariants();
  bool awaits_disk = false;
  size_t only_raising_count = 0;
  for (const auto& [key, followed] : followed_) {
    followed.replica.CheckInvariants(followed.next);
    CHECK(IsScheduled(key, followed)) << followed.replica.duty().name().ToString();
    CHECK_EQ(raising_start_.contains(key),
             (followed.next == Next::kFetch || followed.next == Next::kRaiseStart) &&
                 followed.replica.must_raise_start());
    if (followed.next == Next::kRaiseStart) ++only_raising_count;
    awaits_disk |= followed.replica.awaits_disk();
  }
  CHECK_EQ(
      session_.size() + paused_.size() + truncating_.size() + asking_.size() + only_raising_count,
      followed_.size());
  CHECK_EQ(awaits_disk, !disk_wait_.is_over());
  CHECK(has_call_ ? link_ != nullptr : !is_long_poll_);
  if (followed_.empty()) {
    CHECK(link_ == nullptr);
  } else {
    CHECK(has_call_ || next_step_at_ms_ != INT64_MAX) << "nothing will wake the fetcher";
  }
}

// --- Fetch.

void LeaderFetcher::Fetch() {
  const ReplicationConfig& config = context_.replication();
  BeginCall().Ask<proto::FetchRequest>(
      {.min_version = kOldestReplicaFetchVersion,
       .max_version = context_.fetch_version.load(std::memory_order_relaxed),
       .timeout_ms = int64_t{config.socket_timeout_ms} + config.fetch_wait_max_ms},
      [this](int16_t version) { return EncodeFetch(version); },
      [this](absl::StatusOr<Answered<proto::FetchResponse>> answer) {
        has_call_ = is_long_poll_ = false;
        answer.ok() ? OnFetchAnswer(answer->response) : OnCallFailed(answer.status());
        Step();
      });
}

std::string LeaderFetcher::EncodeFetch(int16_t version) {
  const ReplicationConfig& config = context_.replication();
  const int64_t share_bytes =
      context_.memory_bytes / std::max(context_.link_count.load(std::memory_order_relaxed), 1);
  proto::FetchRequest request;
  if (version < 15) {
    request.replica_id = context_.config.node_id;
  } else {
    request.replica_state.replica_id = context_.config.node_id;
    request.replica_state.replica_epoch = context_.contacts.broker_epoch();
  }
  request.min_bytes = config.fetch_min_bytes;
  request.max_bytes = static_cast<int32_t>(
      std::min<int64_t>({config.fetch_response_max_bytes, share_bytes, kLargestFetchLimitBytes}));
  session_.Fill(request, config.fetch_max_bytes);
  request.max_wait_ms = MaxWaitMs();
  is_long_poll_ = request.max_wait_ms > kLongPollGraceMs;
  request_count_.fetch_add(1, std::memory_order_relaxed);
  return EncodeBody(request, version);
}

int32_t LeaderFetcher::MaxWaitMs() {
  const int64_t now_ms = context_.clock.NowMs();
  int64_t wait_ms = context_.replication().fetch_wait_max_ms;
  if (!paused_.empty()) wait_ms = std::clamp<int64_t>(paused_.begin()->first - now_ms, 0, wait_ms);
  // A fetch that does not wait is never interrupted, so steady changes cannot stop the fetching.
  if (std::exchange(was_interrupted_, false) || session_.has_changes() || has_logs_to_change()) {
    wait_ms = 0;
  }
  poll_ends_at_ms_ = now_ms + wait_ms;
  return static_cast<int32_t>(wait_ms);
}

void LeaderFetcher::OnFetchAnswer(const proto::FetchResponse& response) {
  if (response.error_code != ErrorCode::kNone) {
    // The leader may have evicted the session. The pause after a single failure is short.
    return OnCallFailed(absl::UnavailableError(absl::StrCat(
        "the leader answers Fetch with ", ErrorCodeName(response.error_code), "; see its log")));
  }
  OnCallAnswered();
  session_.OnAnswer(response.session_id);
  PrepareLogs(response);
  const int64_t now_ms = context_.clock.NowMs();
  // This count keeps an append that is durable at once from ending the wait.
  disk_wait_.Begin();
  const bool has_news = TakePartitions(response, now_ms);
  for (const FollowedKey& key : syncing_) followed_.at(key).replica.StartSync();
  disk_wait_.Cancel();
  round_ends_at_ms_ = context_.clock.NowMs() + kRoundTimeoutMs;

  if (has_news || now_ms >= poll_ends_at_ms_) {
    needless_answer_count_ = 0;
  } else if (needless_answer_count_ < kMaxNeedlessAnswers) {
    ++needless_answer_count_;
  } else {
    next_call_at_ms_ = now_ms + kPauseAfterNeedlessAnswerMs;
  }
}

LeaderFetcher::Followed* LeaderFetcher::FindFetching(const FollowedKey& key) {
  if (!session_.IsCurrent(key)) return nullptr;
  Followed& followed = followed_.at(key);
  return followed.next == Next::kFetch ? &followed : nullptr;
}

void LeaderFetcher::PrepareLogs(const proto::FetchResponse& response) {
  PlannedAppends appends;
  for (const proto::FetchResponse::Topic& topic : response.responses) {
    for (const proto::FetchResponse::Partition& answer : topic.partitions) {
      if (answer.records.bytes().empty()) continue;
      const Followed* const followed = FindFetching({topic.topic_id, answer.partition_index});
      if (followed == nullptr) continue;
      appends.push_back(
          {&followed->replica.log(), {.bytes = answer.records.bytes(), .are_replicated = true}});
    }
  }
  PrepareLogsFor(appends, context_.clock.WallTimeMs(), context_.roll_threads());
}

bool LeaderFetcher::TakePartitions(const proto::FetchResponse& response, int64_t now_ms) {
  bool has_news = false;
  int64_t size_bytes = 0;
  for (const proto::FetchResponse::Topic& topic : response.responses) {
    for (const proto::FetchResponse::Partition& answer : topic.partitions) {
      const bool has_first_records = size_bytes == 0;
      size_bytes += std::ssize(answer.records.bytes());
      Followed* const followed = FindFetching({topic.topic_id, answer.partition_index});
      if (followed == nullptr) continue;
      const Offset old_watermark = followed->replica.leader_high_watermark();
      const Next next = followed->replica.OnFetched(answer, has_first_records, now_ms);
      has_news |= next != Next::kFetch || followed->replica.leader_high_watermark() > old_watermark;
      if (next == Next::kSync) followed->served_in_call = call_number_;
      Schedule(*followed, next);
    }
  }
  fetched_bytes_.fetch_add(size_bytes, std::memory_order_relaxed);
  return has_news;
}

// --- ListOffsets, for the partitions whose log and the leader's share no record.

void LeaderFetcher::AskOffsets() {
  const auto encode = [this](int16_t version) {
    proto::ListOffsetsRequest request;
    request.replica_id = context_.config.node_id;
    asked_.clear();
    for (const FollowedKey& key : asking_) {
      const Followed& followed = followed_.at(key);
      const FollowerDuty& duty = followed.replica.duty();
      if (request.topics.empty() || request.topics.back().name != duty.name().topic) {
        request.topics.emplace_back().name = duty.name().topic;
      }
      request.topics.back().partitions.push_back(
          {.partition_index = key.partition,
           .current_leader_epoch = duty.leader_epoch(),
           .timestamp = followed.next == Next::kAskEnd ? kListLogEnd : kListLogStart});
      asked_[duty.name()] = key;
    }
    return EncodeBody(request, version);
  };
  BeginCall().Ask<proto::ListOffsetsRequest>(
      {.min_version = kOldestFollowerListOffsets,
       .max_version = kNewestFollowerListOffsets,
       .timeout_ms = context_.replication().socket_timeout_ms},
      encode, [this](absl::StatusOr<Answered<proto::ListOffsetsResponse>> answer) {
        has_call_ = false;
        // The partitions pause after a failure, so the next call is a Fetch for the others.
        OnOffsets(answer.ok() ? answer->response : proto::ListOffsetsResponse());
        Step();
      });
}

void LeaderFetcher::OnOffsets(const proto::ListOffsetsResponse& response) {
  const int64_t now_ms = context_.clock.NowMs();
  const auto take = [&](const FollowedKey& key, ErrorCode error, Offset offset) {
    Followed& followed = followed_.at(key);
    Schedule(followed, followed.replica.OnListedOffset(followed.next, error, offset, now_ms));
  };
  // A call that failed before its request was made has asked for all.
  const std::vector<FollowedKey> all(asking_.begin(), asking_.end());
  std::set<FollowedKey> answered;
  for (const proto::ListOffsetsResponse::Topic& topic : response.topics) {
    for (const proto::ListOffsetsResponse::Partition& answer : topic.partitions) {
      const auto asked = asked_.extract({std::string(topic.name), answer.partition_index});
      if (asked.empty()) continue;
      answered.insert(asked.mapped());
      take(asked.mapped(), answer.error_code, Offset(answer.offset));
    }
  }
  for (const FollowedKey& key : all) {
    if (!answered.contains(key)) take(key, ErrorCode::kNetworkException, Offset(-1));
  }
}

// --- The link.

NodeLink& LeaderFetcher::BeginCall() {
  if (link_ == nullptr) {
    LinkOptions options = context_.contacts.ToBroker("replica-fetcher", leader_id_);
    // The default leaves room for a first batch that exceeds the request's limit.
    options.max_answer_bytes += context_.replication().fetch_response_max_bytes;
    link_ = thread_.Open(std::move(options));
    context_.link_count.fetch_add(1, std::memory_order_relaxed);
  }
  has_call_ = true;
  ++call_number_;
  return *link_;
}

void LeaderFetcher::OnCallAnswered() {
  if (std::exchange(failing_since_ms_, -1) < 0) return;
  for (auto& [key, followed] : followed_) followed.replica.ShowLinkProblem("");
}

void LeaderFetcher::OnCallFailed(const absl::Status& status) {
  session_.Restart();
  if (absl::IsDataLoss(status)) context_.bad_answer_count.fetch_add(1, std::memory_order_relaxed);
  const int64_t now_ms = context_.clock.NowMs();
  if (failing_since_ms_ < 0) failing_since_ms_ = now_ms;
  const int64_t failing_for_ms = now_ms - failing_since_ms_;
  next_call_at_ms_ = now_ms + FetchPauseMs(failing_for_ms, context_.replication().fetch_backoff_ms);
  const std::string problem(status.message());
  for (auto& [key, followed] : followed_) followed.replica.ShowLinkProblem(problem);
  if (uint64_t held_back = 0; failing_for_ms >= kQuietFetchFaultMs &&
                              context_.problem_log.TryTake(context_.clock.NowNs(), &held_back)) {
    LOG(WARNING) << followed_.size() << " partitions have not been copied from broker "
                 << leader_id_ << " for " << failing_for_ms / 1000 << " s: " << problem
                 << HeldBackSuffix(held_back);
  }
}

void LeaderFetcher::InterruptLongPoll() {
  is_long_poll_ = false;
  thread_.PostAfter(kLongPollGraceMs, [this, number = call_number_] {
    if (!has_call_ || call_number_ != number) return;
    CloseLink();
    was_interrupted_ = true;
    Step();
  });
}

void LeaderFetcher::CloseLink() {
  if (link_ == nullptr) return;
  std::exchange(link_, nullptr)->Close();
  context_.link_count.fetch_sub(1, std::memory_order_relaxed);
  has_call_ = is_long_poll_ = false;
  session_.Restart();
}

}  // namespace gyre
