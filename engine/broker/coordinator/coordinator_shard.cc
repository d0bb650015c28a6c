#include "engine/broker/coordinator/coordinator_shard.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/limited_log.h"
#include "engine/base/status_macros.h"
#include "engine/concurrent/blocking.h"
#include "glog/logging.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

constexpr size_t kMaxOperationsPerTurn = 256;
constexpr size_t kMaxOperationsOnProcessor = 32;
// A full disk fails every write, and every failed write costs a load.
constexpr int64_t kPauseAfterFailedWriteMs = 1'000;
constexpr int64_t kPauseAfterFailedLoadMs = 60'000;
constexpr int64_t kPauseWithoutMemoryMs = 5'000;

// Handlers take the lane before requests, so long loads could keep every client waiting. All shards
// therefore rest in the same part of each period, which leaves the lane empty.
int64_t NextSliceAtMs(int64_t now_ms) {
  constexpr int64_t kPeriodMs = 100;
  constexpr int64_t kLoadingPartMs = 60;
  const int64_t into_period_ms = now_ms % kPeriodMs;
  return into_period_ms < kLoadingPartMs ? now_ms : now_ms - into_period_ms + kPeriodMs;
}

template <typename Mail>
void MoveAllMail(std::vector<Mail>& from, std::vector<Mail>& to) {
  std::ranges::move(from, std::back_inserter(to));
  from.clear();
}

}  // namespace

CoordinatorShard::CoordinatorShard(ShardOptions options, PartitionRef partition,
                                   int32_t partition_count)
    : options_(std::move(options)),
      partition_(std::move(partition)),
      partition_count_(partition_count),
      writer_(partition_, *options_.lane, options_.write_timeout_ms, options_.writes_on_full_disk),
      transactions_(partition_->log(), writer_) {
  run = [](Continuation* self) {
    std::exchange(static_cast<CoordinatorShard*>(self)->held_by_lane_, nullptr)->TakeTurn();
  };
  drop = [](Continuation* self) {
    std::exchange(static_cast<CoordinatorShard*>(self)->held_by_lane_, nullptr)->Stop();
  };
  on_expire = [](TimerEntry* self) { static_cast<CoordinatorShard*>(self)->OnTimer(); };
}

// --- The mailbox.

bool CoordinatorShard::TryClaimTurn() { return !std::exchange(is_turn_claimed_, true); }

void CoordinatorShard::Wake() {
  news_.wants_turn = true;
  if (TryClaimTurn()) PostTurn(WaitingLane());
}

void CoordinatorShard::PostTurn(InlineLane* inline_lane) {
  held_by_lane_ = shared_from_this();
  PostPreferringInline(inline_lane, *options_.lane, this);
}

InlineLane* CoordinatorShard::WaitingLane() const {
  if (MayBlock() || !HasOnlyBriefMail()) return nullptr;
  return operations_.empty() ? writer_.inline_lane() : operations_.front().inline_lane;
}

void CoordinatorShard::Start() {
  MutexLock lock(mutex_);
  Wake();
}

void CoordinatorShard::Resign() {
  MutexLock lock(mutex_);
  news_.must_stop = true;
  Wake();
}

void CoordinatorShard::Run(ShardOperation operation) {
  {
    MutexLock lock(mutex_);
    operations_.PushBack(std::move(operation));
    if (!TryClaimTurn()) return;
  }
  TakeTurn();
}

void CoordinatorShard::Enqueue(ShardOperation operation) {
  MutexLock lock(mutex_);
  operations_.PushBack(std::move(operation));
  Wake();
}

void CoordinatorShard::RunInTransaction(ShardTransaction transaction, ShardOperation operation) {
  {
    MutexLock lock(mutex_);
    others_.transactional_operations.emplace_back(std::move(transaction), std::move(operation));
    if (!TryClaimTurn()) return;
  }
  TakeTurn();
}

void CoordinatorShard::WriteMarker(const TransactionMarker& marker, StateMachineHost::Done done) {
  MutexLock lock(mutex_);
  others_.markers.push_back(
      {marker, std::move(done), options_.clock->NowMs() + options_.write_timeout_ms});
  Wake();
}

void CoordinatorShard::PostStep(PostedStep step) {
  MutexLock lock(mutex_);
  others_.steps.push_back(std::move(step));
  Wake();
}

void CoordinatorShard::OnBatchEnded(bool committed) {
  MutexLock lock(mutex_);
  ++(committed ? news_.committed_count : news_.failed_count);
  Wake();
}

void CoordinatorShard::OnTimer() {
  std::shared_ptr<CoordinatorShard> keep_alive;
  MutexLock lock(mutex_);
  keep_alive.swap(held_by_timer_);
  timer_deadline_ms_ = kNoDeadline;
  Wake();
}

bool CoordinatorShard::HasOnlyBriefMail() const {
  return news_.failed_count == 0 && !news_.must_stop && others_.empty() &&
         operations_.size() <= kMaxOperationsOnProcessor &&
         operations_.CountIf([](const auto& each) { return each.inline_lane == nullptr; }) == 0;
}

void CoordinatorShard::TakeOperations(size_t max_count) {
  while (!operations_.empty() && taken_.size() < max_count) {
    taken_.push_back(operations_.PopFront());
  }
}

CoordinatorShard::News CoordinatorShard::TakeMail(size_t max_count) {
  MutexLock lock(mutex_);
  TakeOperations(max_count);
  MoveAllMail(others_.markers, taken_others_.markers);
  MoveAllMail(others_.steps, taken_others_.steps);
  MoveAllMail(others_.transactional_operations, taken_others_.transactional_operations);
  return std::exchange(news_, {});
}

// --- A turn.

void CoordinatorShard::TakeTurn() {
  if (!MayBlock()) {
    if (!TryTakeBriefTurn()) PostTurn();
    return;
  }
  const News news = TakeMail(kMaxOperationsPerTurn);
  const int64_t now_ms = options_.clock->NowMs();
  writer_.BeginTurn(now_ms);
  writer_.PrepareWrites(*options_.clock);
  // The log may no longer hold the records of a deposed shard, so the shard confirms nothing more.
  if (writer_.is_deposed()) Stop();
  writer_.OnBatchesEnded(news.committed_count, news.failed_count);
  transactions_.ForgetWritten();
  if (news.must_stop) Stop();
  if (news.failed_count > 0 && machine_ != nullptr) {
    GYRE_LOG_EVERY(WARNING, 10)
        << name() << ": a write failed; the coordinator goes back to the state in its log";
    Unload(Phase::kWaiting, now_ms + kPauseAfterFailedWriteMs);
  }
  if (load_at_ms_ <= now_ms && !writer_.has_batches_in_flight()) {
    BeginLoad();
    ContinueLoad();
  } else if (phase() == Phase::kLoading && NextSliceAtMs(now_ms) == now_ms) {
    ContinueLoad();
  }
  // Operations go first, since one of them may be the heartbeat that puts a deadline off.
  RunTaken();
  if (phase() == Phase::kActive && machine_->next_deadline_ms() <= now_ms) machine_->OnDeadline();
  writer_.EndTurn();
  EndTurn();
}

bool CoordinatorShard::TryTakeBriefTurn() {
  const int64_t start_ns = options_.clock->NowNs();
  writer_.BeginTurn(start_ns / 1'000'000);
  if (!Serves() || !writer_.has_only_brief_work() || NextDeadlineMs() <= writer_.now_ms() ||
      options_.stall_guard->IsPaused(start_ns)) {
    return false;
  }
  News news;
  {
    MutexLock lock(mutex_);
    if (!HasOnlyBriefMail() || writer_.is_deposed()) return false;
    TakeOperations(kMaxOperationsOnProcessor);
    std::swap(news, news_);
  }
  writer_.OnBatchesEnded(news.committed_count, /*failed_count=*/0);
  transactions_.ForgetWritten();
  if (!taken_.empty()) writer_.PrepareWrites(*options_.clock);
  RunTaken();
  writer_.EndTurn();
  options_.stall_guard->OnWorkDone(start_ns, options_.clock->NowNs());
  EndTurn();
  return true;
}

void CoordinatorShard::RunTaken() {
  if (!taken_others_.empty()) RunTakenOthers();
  for (ShardOperation& taken : taken_) {
    ShardOperation operation = std::move(taken);
    if (operation.is_upkeep ? phase() != Phase::kActive : !Serves()) {
      operation.done(Refusal());
      continue;
    }
    operation.run(*machine_);
    writer_.EndAtomicWrite();
    writer_.AnswerWhenCommitted(std::move(operation.done), operation.inline_lane);
  }
  taken_.clear();
}

void CoordinatorShard::RunTakenOthers() {
  WriteTakenMarkers();
  for (PostedStep& posted : taken_others_.steps) {
    if (phase() != Phase::kActive || posted.load_count != load_count_) continue;
    posted.step();
    writer_.EndAtomicWrite();
  }
  taken_others_.steps.clear();
  for (auto& [transaction, operation] : taken_others_.transactional_operations) {
    if (Serves() && !writer_.lacks_replicas()) {
      transactions_.Run(std::move(transaction), std::move(operation), *machine_);
    } else {
      operation.done(Refusal());
    }
  }
  taken_others_.transactional_operations.clear();
}

void CoordinatorShard::WriteTakenMarkers() {
  std::vector<PostedMarker>& markers = taken_others_.markers;
  const bool is_load_due = phase() == Phase::kWaiting || phase() == Phase::kLoading;
  auto posted = markers.begin();
  for (; posted != markers.end(); ++posted) {
    if (Serves() && !writer_.lacks_replicas()) {
      transactions_.WriteMarker(posted->marker, std::move(posted->done), *machine_);
    } else if (is_load_due && posted->deadline_ms > writer_.now_ms()) {
      break;
    } else {
      posted->done(Refusal());
    }
  }
  markers.erase(markers.begin(), posted);
}

ErrorCode CoordinatorShard::Refusal() const {
  if (phase() == Phase::kActive) return ErrorCode::kCoordinatorNotAvailable;
  // Loads that lack memory repeat, and must not keep clients from listing the other shards.
  const bool will_serve = (phase() == Phase::kWaiting || phase() == Phase::kLoading) &&
                          !absl::IsResourceExhausted(Health());
  return will_serve ? ErrorCode::kCoordinatorLoadInProgress : ErrorCode::kNotCoordinator;
}

void CoordinatorShard::EndTurn() {
  const int64_t deadline_ms = NextDeadlineMs();
  MutexLock lock(mutex_);
  is_turn_claimed_ = news_.wants_turn || !operations_.empty() || !others_.empty() ||
                     deadline_ms <= writer_.now_ms();
  if (is_turn_claimed_) return PostTurn(WaitingLane());
  SetTimer(deadline_ms);
}

int64_t CoordinatorShard::NextDeadlineMs() const {
  if (phase() == Phase::kActive) {
    return std::min(machine_->next_deadline_ms(), writer_.next_deadline_ms());
  }
  const std::vector<PostedMarker>& markers = taken_others_.markers;
  const int64_t marker_ms = markers.empty() ? kNoDeadline : markers.front().deadline_ms;
  if (phase() == Phase::kLoading) return std::min(marker_ms, NextSliceAtMs(writer_.now_ms()));
  return writer_.has_batches_in_flight() ? marker_ms : std::min(marker_ms, load_at_ms_);
}

// The timer never moves to a later time: an early turn costs less than a move for each request.
void CoordinatorShard::SetTimer(int64_t deadline_ms) {
  if (deadline_ms >= timer_deadline_ms_) return;
  // A timer that cannot be cancelled is about to cause a turn, which sets the timer again.
  if (held_by_timer_ != nullptr && !options_.timer->Cancel(this)) return;
  held_by_timer_ = shared_from_this();
  timer_deadline_ms_ = deadline_ms;
  options_.timer->Add(this, deadline_ms * 1'000'000);
}

// --- Loading and unloading.

void CoordinatorShard::BeginLoad() {
  writer_.Open(
      [weak = weak_from_this()](bool committed) {
        if (const auto shard = weak.lock()) shard->OnBatchEnded(committed);
      },
      [weak = weak_from_this(), load_count = ++load_count_](StateMachineHost::Step step) {
        if (const auto shard = weak.lock()) shard->PostStep({load_count, std::move(step)});
      });
  const PartitionLog& log = partition_->log();
  const Offset start_offset(log.log_start_offset());
  machine_ =
      options_.make_state_machine(writer_, log.topic_partition().partition, partition_count_);
  load_ = std::make_unique<Load>(Load{{log, start_offset}, {*machine_, start_offset}});
  load_at_ms_ = kNoDeadline;
  phase_.store(Phase::kLoading, std::memory_order_relaxed);
}

absl::Status CoordinatorShard::LoadSlice() {
  if (partition_->log().is_offline()) return absl::UnavailableError("is offline");
  if (load_->reader.done()) return absl::OkStatus();
  GYRE_ASSIGN_OR_RETURN(const absl::string_view batches, load_->reader.NextSlice());
  absl::Status replayed = load_->replayer.Replay(batches, options_.has_room_to_load);
  load_->reader.ReleaseSlice();  // All shards load at the same time.
  return replayed;
}

void CoordinatorShard::ContinueLoad() {
  const absl::Status loaded = LoadSlice();
  if (writer_.is_deposed()) {
    Stop();  // The replica follows by now, and may have cut its log during the read.
  } else if (absl::IsResourceExhausted(loaded)) {
    SetHealth(absl::ResourceExhaustedError(absl::StrCat(
        name(), " has no coordinator, because ", loaded.message(),
        "; give the broker more memory, or free some of the other partitions' state")));
    Unload(Phase::kBroken, writer_.now_ms() + kPauseWithoutMemoryMs);
  } else if (!loaded.ok()) {
    SetHealth(absl::UnavailableError(absl::StrCat(name(), " has no coordinator, because its log ",
                                                  loaded.message(),
                                                  "; repair or restore the partition and restart, "
                                                  "or delete the topic to give up its state")));
    Unload(Phase::kBroken, writer_.now_ms() + kPauseAfterFailedLoadMs);
  } else if (load_->reader.done()) {
    FinishLoad();
  }
}

void CoordinatorShard::FinishLoad() {
  absl::Status health;
  if (const int64_t count = load_->replayer.unreadable_count(); count > 0) {
    health = absl::DataLossError(absl::StrCat(
        name(), " holds ", count, " records that its coordinator cannot read and has skipped; ",
        "if clients wrote them, save what you need and delete the topic, which the broker then ",
        "makes anew and empty"));
  }
  SetHealth(std::move(health));
  load_.reset();
  phase_.store(Phase::kActive, std::memory_order_relaxed);
  // A full disk refuses the writes of OnLoaded after every load, and with them all later batches.
  WriteTakenMarkers();
  machine_->OnLoaded();
  writer_.EndAtomicWrite();
}

void CoordinatorShard::Unload(Phase next, int64_t reload_at_ms) {
  writer_.Fail();
  transactions_.Reset();
  if (machine_ != nullptr) machine_->DismissWaiting();
  load_.reset();
  machine_.reset();
  load_at_ms_ = reload_at_ms;
  phase_.store(next, std::memory_order_relaxed);
}

void CoordinatorShard::Stop() {
  Unload(Phase::kStopped, kNoDeadline);
  writer_.Close();
  TakeMail(SIZE_MAX);
  RunTaken();
  MutexLock lock(mutex_);
  if (held_by_timer_ != nullptr && options_.timer->Cancel(this)) held_by_timer_.reset();
}

void CoordinatorShard::SetHealth(absl::Status health) {
  LOG_IF(ERROR, !health.ok() && health != Health()) << health.message();
  MutexLock lock(mutex_);
  health_ = std::move(health);
}

absl::Status CoordinatorShard::Health() const {
  MutexLock lock(mutex_);
  return health_;
}

void CoordinatorShard::CheckInvariants() const {
  const bool has_state = phase() == Phase::kLoading || phase() == Phase::kActive;
  CHECK_EQ(machine_ != nullptr, has_state) << name();
  CHECK_EQ(writer_.is_open(), has_state) << name();
  CHECK_EQ(load_ != nullptr, phase() == Phase::kLoading) << name();
  CHECK_EQ(load_at_ms_ == kNoDeadline, has_state || phase() == Phase::kStopped) << name();
  CHECK(taken_.empty()) << name();
  CHECK(taken_others_.empty() || phase() == Phase::kWaiting || phase() == Phase::kLoading)
      << name();
  writer_.CheckInvariants();
  transactions_.CheckInvariants();
  if (machine_ != nullptr) machine_->CheckInvariants();
  if (phase() == Phase::kStopped) return;
  MutexLock lock(mutex_);
  CHECK_EQ(is_turn_claimed_, held_by_lane_ != nullptr) << name();
  CHECK_EQ(held_by_timer_ != nullptr, timer_deadline_ms_ != kNoDeadline) << name();
  if (is_turn_claimed_) return;
  CHECK(operations_.empty() && others_.empty() && !news_.wants_turn)
      << name() << " has mail and no turn";
  // Before Start no timer is set.
  if (load_at_ms_ == INT64_MIN) return;
  CHECK_LE(timer_deadline_ms_, NextDeadlineMs()) << name() << " would miss its deadline";
}

}  // namespace gyre
