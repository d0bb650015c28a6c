// The side of a loaded share-partition that the share coordinator sees: the load, the writes and
// the unload.
#include <algorithm>
#include <utility>

#include "engine/base/limited_log.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/share/leader/loaded_share_partition.h"
#include "engine/storage/log/partition_log.h"

namespace gyre {
namespace {

constexpr int64_t kPauseAfterStateFailureMs = 1'000;
// The entries in the leader's table and among the partition's listeners.
constexpr int64_t kLoadedEntryBytes = 128;

// The error for the consumer whose load or write has failed.
ShareError ToShareError(const ShareStateResult& result) {
  const ErrorCode code = result.error;
  if (code == ErrorCode::kCoordinatorLoadInProgress || code == ErrorCode::kNotCoordinator ||
      code == ErrorCode::kCoordinatorNotAvailable) {
    return {ErrorCode::kCoordinatorNotAvailable,
            "The share coordinator is not available; the broker's log has the reason."};
  }
  if (code == ErrorCode::kFencedLeaderEpoch || code == ErrorCode::kFencedStateEpoch) {
    return {ErrorCode::kNotLeaderOrFollower, result.message};
  }
  if (code == ErrorCode::kNone || code == ErrorCode::kUnknownTopicOrPartition) {
    return {code, result.message};
  }
  if (code == ErrorCode::kInvalidRequest) {
    return {ErrorCode::kUnknownServerError,
            "The group has no stored state of the partition; close its consumers, and reset its "
            "offsets with kafka-share-groups.sh."};
  }
  return {ErrorCode::kUnknownServerError, result.message};
}

// After these errors the state in memory is outdated, or has been deleted.
bool OutdatesLoadedState(ErrorCode code) {
  return code == ErrorCode::kFencedLeaderEpoch || code == ErrorCode::kFencedStateEpoch ||
         code == ErrorCode::kUnknownTopicOrPartition || code == ErrorCode::kInvalidRequest ||
         code == ErrorCode::kGroupIdNotFound;
}

void LogStateFailure(const char* action, absl::string_view group_id, const Partition& partition,
                     const ShareStateResult& result) {
  GYRE_LOG_EVERY(WARNING, 10) << "share group " << QuotedForLog(group_id) << " cannot " << action
                              << " its state of " << partition.topic_partition().ToString() << ": "
                              << ErrorCodeName(result.error) << ". " << result.message;
}

// An unclean election or a lost disk has shortened the log.
void WarnIfBeyondEnd(absl::string_view group_id, const Partition& partition, int64_t start_offset) {
  const int64_t end_offset = partition.log().log_end_offset();
  if (start_offset <= end_offset) return;
  GYRE_LOG_EVERY(WARNING, 10) << "share group " << QuotedForLog(group_id) << " starts at offset "
                              << start_offset << " of " << partition.topic_partition().ToString()
                              << ", which ends at " << end_offset
                              << "; the group skips new records up to that start, unless you reset "
                                 "its offsets";
}

}  // namespace

// --- The load.

void LoadedSharePartition::Load() {
  // The listener has missed a change between the caller's look and Listen.
  if (const ErrorCode error = CheckLeadership(); error != ErrorCode::kNone) return Unload({error});
  context_.channel.Call(ShareStateRequest::Read(key_, leader_epoch_),
                        [self = RefPtr(this)](ShareStateResult result) {
                          result.state.leader_epoch = self->leader_epoch_;
                          self->OnRead(result);
                        });
}

void LoadedSharePartition::OnRead(const ShareStateResult& result) {
  if (result.error != ErrorCode::kNone || result.state.start_offset >= 0) {
    return EndLoad(result, result.state);
  }
  MutexLock lock(mutex_);
  if (stage_ == Stage::kUnloaded) return;
  stage_ = Stage::kChoosingStart;
  state_epoch_ = result.state.state_epoch;
  RequestTurn();
}

// Kafka stores the start only with the first acknowledgement. An unload before that would choose
// `latest` anew, and skip the records in between.
void LoadedSharePartition::StoreStart(const ShareOffsetReset& reset) {
  const PartitionLog& log = partition_->log();
  ShareState state{.leader_epoch = leader_epoch_,
                   .start_offset = partition_->high_watermark().value(),
                   .delivery_complete_count = 0};
  if (reset.kind == ShareOffsetReset::Kind::kEarliest) {
    state.start_offset = log.log_start_offset();
  } else if (reset.kind == ShareOffsetReset::Kind::kByDuration) {
    const int64_t oldest_ms = std::max<int64_t>(context_.clock.WallTimeMs() - reset.duration_ms, 0);
    const TimestampResult found = log.OffsetForTimestamp(oldest_ms, state.start_offset);
    if (found.error != ErrorCode::kNone) return Unload({found.error});
    if (found.offset >= 0) state.start_offset = found.offset;
  }
  {
    MutexLock lock(mutex_);
    state.state_epoch = state_epoch_;
  }
  context_.channel.Call(ShareStateRequest::Write(key_, state),
                        [self = RefPtr(this), state](const ShareStateResult& result) {
                          self->EndLoad(result, state);
                        });
}

void LoadedSharePartition::EndLoad(const ShareStateResult& result, const ShareState& stored) {
  Effects effects;
  {
    MutexLock lock(mutex_);
    if (stage_ == Stage::kUnloaded) return;
    const ShareError error = ToShareError(result);
    if (error.ok()) {
      stage_ = Stage::kServing;
      records_ = std::make_unique<SharePartition>(stored, Rules());
      context_.counts.CountLoad();
      WarnIfBeyondEnd(key_.group_id, *partition_, stored.start_offset);
    } else if (error.code == ErrorCode::kCoordinatorNotAvailable) {
      // Java's consumer would give this error to the application, so its fetches stay empty.
      LogStateFailure("load", key_.group_id, *partition_, result);
      stage_ = Stage::kPausing;
      pause_end_ms_ = context_.clock.NowMs() + kPauseAfterStateFailureMs;
    } else {
      if (error.code == ErrorCode::kUnknownServerError) {
        LogStateFailure("load", key_.group_id, *partition_, {result.error, error.message});
      }
      MarkUnloaded(error, effects);
    }
    if (!error.ok()) context_.counts.CountStateFailure();
    Advance(effects);
    MaybeWakeFetch();
  }
  Apply(std::move(effects));
}

// --- Changes.

SharePartitionRules LoadedSharePartition::Rules() const {
  // Without memory a share-partition still moves on, by one batch at a time.
  const bool has_room = context_.memory.HasRoomFor(1);
  return {.lock_duration_ms = values_->record_lock_duration_ms,
          .delivery_count_limit = values_->delivery_count_limit,
          .max_record_locks = has_room ? values_->partition_max_record_locks : 1,
          .allows_renewal = values_->allows_renew,
          .has_dead_letters = !values_->dead_letters.topic.empty()};
}

void LoadedSharePartition::Advance(Effects& effects) {
  if (stage_ == Stage::kUnloaded) return;
  const bool is_pausing = pause_end_ms_ != kNever;
  int64_t deadline_ms = pause_end_ms_;
  bool is_idle = false;
  if (stage_ == Stage::kServing) {
    if (const SharePartitionRules rules = Rules(); rules != records_->rules()) {
      records_->SetRules(rules);
    }
    if (!is_pausing) effects.write = records_->TakeWrite();
    effects.dead_letters = records_->TakeDeadLetters();
    has_letters_out_ |= !effects.dead_letters.empty();
    // A queued session polls again only after a wake-up.
    effects.has_reader_at_end = !fetches_.empty() && IsAtEnd(MakeOffer());
    is_idle = !records_->has_unstored_changes();
    deadline_ms = std::min(deadline_ms, records_->next_deadline_ms().value_or(kNever));
    context_.counts.Add(records_->TakeCounts());
  }
  // Changes that the coordinator refuses are given up, unless an acknowledgement waits for them.
  is_idle |= is_pausing && acknowledgements_.empty();
  if (!is_wanted_ && is_idle && !has_letters_out_) {
    return MarkUnloaded({ErrorCode::kNotLeaderOrFollower}, effects);
  }
  SetTimer(deadline_ms);
  CountMemory();
}

void LoadedSharePartition::CountMemory() {
  int64_t bytes = 0;
  if (stage_ != Stage::kUnloaded) {
    bytes = int64_t{sizeof *this} + kLoadedEntryBytes + std::ssize(key_.group_id);
    if (records_ != nullptr) bytes += int64_t{sizeof *records_} + records_->memory_bytes();
  }
  context_.memory.Add(bytes - std::exchange(counted_bytes_, bytes));
}

void LoadedSharePartition::Apply(Effects effects) {
  if (effects.has_unloaded) {
    partition_->RemoveListener(this);
    context_.on_unloaded(*this);
  }
  if (effects.has_reader_at_end) partition_->log().OnReaderAtEnd();
  if (effects.must_load) Load();
  if (effects.reset.has_value()) StoreStart(*effects.reset);
  if (effects.write.has_value()) {
    context_.channel.Call(
        ShareStateRequest::Write(key_, std::move(effects.write->change), effects.inline_lane),
        [self = RefPtr(this), id = effects.write->id](const ShareStateResult& result) {
          self->OnWritten(id, result);
        });
  }
  if (!effects.dead_letters.empty()) {
    context_.dead_letters.Send(key_, std::move(effects.dead_letters),
                               [self = RefPtr(this)] { self->OnDeadLettersDone(); });
  }
  for (Answer& answer : effects.answers) answer.done(answer.error);
}

void LoadedSharePartition::OnWritten(uint64_t write_id, const ShareStateResult& result) {
  Effects effects;
  {
    MutexLock lock(mutex_);
    if (stage_ != Stage::kServing) return;
    const ShareError error = ToShareError(result);
    records_->OnWritten(error.ok());
    for (WaitingAcknowledgement& waiting : acknowledgements_) {
      if (waiting.write_id == write_id) effects.answers.push_back({std::move(waiting.done), error});
    }
    std::erase_if(acknowledgements_, [&](const auto& each) { return each.write_id == write_id; });
    if (!error.ok()) context_.counts.CountStateFailure();
    if (OutdatesLoadedState(result.error)) {
      MarkUnloaded(error, effects);
    } else if (!error.ok()) {
      LogStateFailure("store", key_.group_id, *partition_, result);
      pause_end_ms_ = context_.clock.NowMs() + kPauseAfterStateFailureMs;
    }
    Advance(effects);
    MaybeWakeFetch();
  }
  Apply(std::move(effects));
}

void LoadedSharePartition::OnDeadLettersDone() {
  Effects effects;
  {
    MutexLock lock(mutex_);
    if (stage_ != Stage::kServing) return;
    has_letters_out_ = false;
    records_->OnDeadLettersDone();
    Advance(effects);
    MaybeWakeFetch();
  }
  Apply(std::move(effects));
}

// --- The unload.

void LoadedSharePartition::Unload(ShareError why) {
  Effects effects;
  {
    MutexLock lock(mutex_);
    if (stage_ != Stage::kUnloaded) MarkUnloaded(why, effects);
  }
  Apply(std::move(effects));
}

void LoadedSharePartition::MarkUnloaded(ShareError why, Effects& effects) {
  stage_ = Stage::kUnloaded;
  why_unloaded_ = why;
  records_ = nullptr;
  CountMemory();
  // The caller holds another reference.
  if (context_.timer.Cancel(this)) ReleaseReference();
  while (Waiter* const waiter = fetches_.PopFront()) waiter->Wake();
  for (WaitingAcknowledgement& waiting : acknowledgements_) {
    effects.answers.push_back({std::move(waiting.done), why});
  }
  acknowledgements_.clear();
  effects.dead_letters.clear();  // The next load resumes them.
  effects.has_unloaded = true;
}

}  // namespace gyre
