// The side of a loaded share-partition that requests and threads see.
#include "engine/broker/share/leader/loaded_share_partition.h"

#include <algorithm>
#include <utility>

#include "engine/broker/share/leader/batch_run.h"
#include "engine/storage/log/partition_log.h"
#include "glog/logging.h"

namespace gyre {

LoadedSharePartition::LoadedSharePartition(const SharePartitionContext& context,
                                           SharePartitionKey key, PartitionRef partition,
                                           GroupValues values)
    : context_(context),
      key_(std::move(key)),
      partition_(std::move(partition)),
      leader_epoch_(partition_->leader_epoch()),
      values_(std::move(values)) {
  on_expire = [](TimerEntry* self) {
    RefPtr<LoadedSharePartition>::Adopt(static_cast<LoadedSharePartition*>(self))->OnTimer();
  };
}

void LoadedSharePartition::Listen() {
  partition_->AddListener(this);
  MutexLock lock(mutex_);
  CountMemory();
}

void LoadedSharePartition::UnloadWhenIdle() {
  MutexLock lock(mutex_);
  is_wanted_ = false;
  RequestTurn();
}

bool LoadedSharePartition::TryKeep() {
  MutexLock lock(mutex_);
  is_wanted_ = true;
  return stage_ != Stage::kUnloaded;
}

void LoadedSharePartition::SetValues(GroupValues values) {
  MutexLock lock(mutex_);
  values_ = std::move(values);
  RequestTurn();
}

// --- Fetches.

ErrorCode LoadedSharePartition::CheckLeadership() const {
  if (const ErrorCode error = partition_->CheckUsable(); error != ErrorCode::kNone) return error;
  // In a later epoch of this broker, another leader may have changed the state meanwhile.
  return partition_->LeadsIn(leader_epoch_) ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower;
}

LoadedSharePartition::Offer LoadedSharePartition::MakeOffer() const {
  if (stage_ == Stage::kUnloaded) return {.error = why_unloaded_};
  if (stage_ != Stage::kServing) return {};
  const std::optional<int64_t> next_offset = records_->next_fetch_offset();
  if (!next_offset.has_value()) return {};
  const Offset bound =
      values_->reads_committed ? partition_->last_stable_offset() : partition_->high_watermark();
  const bool is_new = *next_offset >= records_->end_offset();
  const int64_t used = is_new ? *next_offset - records_->start_offset() : 0;
  return {.from_offset = *next_offset,
          .bound_offset = bound.value(),
          .room = records_->rules().max_record_locks - used,
          .is_new = is_new,
          .reads_committed = values_->reads_committed};
}

bool LoadedSharePartition::IsAtEnd(const Offer& offer) const {
  return offer.is_new && Offset(offer.from_offset) >= partition_->high_watermark();
}

LoadedSharePartition::Offer LoadedSharePartition::Poll(Waiter& waiter) {
  Offer offer;
  {
    MutexLock lock(mutex_);
    if (!waiter.linked()) fetches_.PushBack(&waiter);
    offer = MakeOffer();
  }
  if (IsAtEnd(offer)) partition_->log().OnReaderAtEnd();
  return offer;
}

void LoadedSharePartition::Leave(Waiter& waiter) {
  MutexLock lock(mutex_);
  waiter.Unlink();
  MaybeWakeFetch();
}

bool LoadedSharePartition::IsWaiting(const Waiter& waiter) const {
  MutexLock lock(mutex_);
  return waiter.linked() && !MakeOffer().has_records();
}

void LoadedSharePartition::MaybeWakeFetch() {
  if (fetches_.empty() || !MakeOffer().has_records()) return;
  while (Waiter* const waiter = fetches_.PopFront()) {
    if (waiter->Wake()) return;
  }
}

int64_t LoadedSharePartition::CountReadyBytes(const Offer& offer, int64_t enough_bytes) const {
  const ReadResult read = partition_->log().Read(offer.from_offset, enough_bytes,
                                                 offer.bound_offset, /*min_one_batch=*/true);
  return read.next_offset < offer.bound_offset ? enough_bytes : read.slice.size_bytes;
}

std::optional<LoadedSharePartition::Delivery> LoadedSharePartition::TryAcquire(
    const Offer& offer, absl::string_view member_id, const AcquireLimits& limits, int64_t max_bytes,
    bool min_one_batch) {
  const PartitionLog& log = partition_->log();
  const int64_t offset_count = std::min<int64_t>(limits.max_records, offer.room);
  const std::optional<BatchRun> read = TryReadBatchRun(
      log, {.from_offset = offer.from_offset,
            .bound_offset = offer.bound_offset,
            .offset_count = offset_count,
            .max_bytes = max_bytes,
            .min_one_batch = min_one_batch,
            .marks_aborted = offer.reads_committed,
            .may_join = offer.is_new && (limits.is_exact || limits.batch_size >= offset_count)});
  if (!read.has_value()) return std::nullopt;
  const BatchRun& run = *read;
  const bool is_deleted = run.error == ErrorCode::kOffsetOutOfRange;
  if (run.error != ErrorCode::kNone && !is_deleted) return Delivery{run.error};
  // The log of a former leader may have been truncated during the read.
  if (const ErrorCode error = CheckLeadership(); error != ErrorCode::kNone) return Delivery{error};
  Delivery delivery{.is_too_large = run.file && run.batches.empty()};
  Effects effects;
  {
    MutexLock lock(mutex_);
    if (stage_ != Stage::kServing) return delivery;
    if (is_deleted) {
      records_->OnLogStart(log.log_start_offset());
    } else {
      delivery.ranges = records_->Acquire(member_id, limits, run.excerpt(), context_.clock.NowMs());
    }
    Advance(effects);
  }
  Apply(std::move(effects));
  if (delivery.ranges.empty()) return delivery;
  delivery.slice =
      run.SliceOf(delivery.ranges.front().first_offset, delivery.ranges.back().last_offset);
  delivery.recent = run.recent;
  return delivery;
}

// --- Acknowledgements.

void LoadedSharePartition::Acknowledge(absl::string_view member_id,
                                       absl::Span<const Acknowledgement> acknowledgements,
                                       bool may_renew, InlineLane* inline_lane, Acknowledged done) {
  Effects effects{.inline_lane = inline_lane};
  AcknowledgeResult result{kShareStateNotLoaded.code, kShareStateNotLoaded.message};
  {
    MutexLock lock(mutex_);
    if (stage_ == Stage::kServing) {
      result =
          records_->Acknowledge(member_id, acknowledgements, may_renew, context_.clock.NowMs());
      if (result.write_id != 0) {
        acknowledgements_.push_back({result.write_id, std::exchange(done, nullptr)});
      }
      Advance(effects);
      // Advance may have widened the window. Otherwise the write's end wakes.
      if (result.write_id == 0) MaybeWakeFetch();
    }
  }
  Apply(std::move(effects));
  if (done != nullptr) done({result.error, result.message});
}

void LoadedSharePartition::ReleaseMember(absl::string_view member_id) {
  Effects effects;
  {
    MutexLock lock(mutex_);
    if (stage_ != Stage::kServing) return;
    records_->ReleaseMember(member_id);
    Advance(effects);
    MaybeWakeFetch();
  }
  Apply(std::move(effects));
}

// --- Events of other threads.

void LoadedSharePartition::OnPartitionChanged(const Partition& /*partition*/) {
  MutexLock lock(mutex_);
  if (CheckLeadership() != ErrorCode::kNone) return RequestTurn();
  MaybeWakeFetch();
}

void LoadedSharePartition::SetTimer(int64_t deadline_ms) {
  // Acknowledgements move the first deadline all the time. One early turn costs less than moving
  // the timer along.
  if (deadline_ms >= timer_deadline_ms_) return;
  if (timer_deadline_ms_ == kNever) {
    AddReference();
  } else if (!context_.timer.Cancel(this)) {
    return;  // The timer is firing, and the turn sets it anew.
  }
  timer_deadline_ms_ = deadline_ms;
  context_.timer.Add(this, deadline_ms * 1'000'000);
}

void LoadedSharePartition::OnTimer() {
  MutexLock lock(mutex_);
  timer_deadline_ms_ = kNever;
  RequestTurn();
}

void LoadedSharePartition::RequestTurn() {
  if (stage_ == Stage::kUnloaded || std::exchange(is_turn_posted_, true)) return;
  PostOn(context_.lane);
}

void LoadedSharePartition::Run() {
  Effects effects;
  {
    MutexLock lock(mutex_);
    is_turn_posted_ = false;
    if (stage_ == Stage::kUnloaded) return;
    const int64_t now_ms = context_.clock.NowMs();
    const bool has_paused = pause_end_ms_ <= now_ms;
    if (has_paused) pause_end_ms_ = kNever;
    if (const ErrorCode error = CheckLeadership(); error != ErrorCode::kNone) {
      MarkUnloaded({error}, effects);
    } else if (stage_ == Stage::kServing) {
      records_->ExpireLocks(now_ms);
    } else if (stage_ == Stage::kChoosingStart) {
      stage_ = Stage::kStoringStart;
      effects.reset = values_->offset_reset;
    } else if (stage_ == Stage::kPausing && has_paused) {
      stage_ = Stage::kReading;
      effects.must_load = true;
    }
    Advance(effects);
    MaybeWakeFetch();
  }
  Apply(std::move(effects));
}

void LoadedSharePartition::CheckInvariants() const {
  MutexLock lock(mutex_);
  CHECK_EQ(records_ != nullptr, stage_ == Stage::kServing);
  if (records_ == nullptr) {
    CHECK(acknowledgements_.empty());
    return;
  }
  records_->CheckInvariants();
  CHECK(acknowledgements_.empty() || records_->has_unstored_changes())
      << key_.ToString() << ": an acknowledgement waits for no write";
  CHECK(is_turn_posted_ || timer_deadline_ms_ <= records_->next_deadline_ms().value_or(kNever))
      << key_.ToString() << ": a lock has no timer";
}

}  // namespace gyre
