#include "engine/broker/share/partition/share_partition.h"

#include <algorithm>
#include <cstddef>

#include "absl/container/inlined_vector.h"
#include "absl/hash/hash.h"
#include "engine/broker/share/partition/acquisition_plan.h"
#include "glog/logging.h"

namespace gyre {
namespace {

using RunStorage = RecordRun::Storage;
using SplitOffsets = absl::InlinedVector<int64_t, 8>;

// A run names its holder by a hash, so that runs own no memory. A collision lets one member of a
// group act as another, which any member can do by sending the other's id.
uint64_t HolderOf(absl::string_view member_id) {
  return absl::Hash<absl::string_view>()(member_id) | 1;
}

void AddSplits(int64_t first_offset, int64_t last_offset, SplitOffsets& splits) {
  if (splits.empty() || splits.back() != first_offset) splits.push_back(first_offset);
  splits.push_back(last_offset + 1);
}

int32_t SaturatedSize(int64_t size) {
  return static_cast<int32_t>(std::min<int64_t>(size, INT32_MAX));
}

void DropLock(RecordRun& run) {
  run.holder = 0;
  run.deadline_ms = 0;
  run.is_tentative = false;
  // Finished neighbours can then join.
  if (run.state != DeliveryState::kAvailable) run.first_delivery_size = 0;
}

void Archive(RecordRun& run) {
  run.state = DeliveryState::kArchived;
  run.cause = {};
  run.storage = RunStorage::kChanged;
  DropLock(run);
}

bool AwaitsLetter(const RecordRun& run) {
  return run.state == DeliveryState::kArchiving && run.storage == RunStorage::kStored;
}

// A run that was acquired again before its release was written is stored as that release.
StateRange StoredFormOf(const RecordRun& run) {
  if (run.state != DeliveryState::kAcquired) {
    return {run.first_offset, run.last_offset, run.state, run.delivery_count};
  }
  return {run.first_offset, run.last_offset, DeliveryState::kAvailable,
          static_cast<int16_t>(run.delivery_count - 1)};
}

void AddStateRange(const StateRange& range, std::vector<StateRange>& ranges) {
  if (!ranges.empty() && ranges.back().last_offset + 1 == range.first_offset &&
      ranges.back().state == range.state && ranges.back().delivery_count == range.delivery_count) {
    ranges.back().last_offset = range.last_offset;
  } else {
    ranges.push_back(range);
  }
}

// The reason why a request is invalid whatever the state; empty if the request is valid.
absl::string_view FindFlaw(absl::Span<const Acknowledgement> acknowledgements, bool may_renew) {
  const Acknowledgement* previous = nullptr;
  for (const Acknowledgement& each : acknowledgements) {
    if (each.first_offset > each.last_offset) return "A range ends before it begins.";
    if (previous != nullptr && each.first_offset < previous->last_offset) {
      return "The ranges overlap or do not ascend.";
    }
    const uint64_t distance =
        static_cast<uint64_t>(each.last_offset) - static_cast<uint64_t>(each.first_offset);
    if (each.types.empty() || (each.types.size() > 1 && each.types.size() - 1 != distance)) {
      return "A range needs one acknowledge type, or one for each offset.";
    }
    for (const int8_t type : each.types) {
      if (type < 0 || type > static_cast<int8_t>(AcknowledgeType::kRenew)) {
        return "An acknowledge type is unknown.";
      }
      if (type == static_cast<int8_t>(AcknowledgeType::kRenew) && !may_renew) {
        return "Only a request with is_renew_ack may renew locks.";
      }
    }
    previous = &each;
  }
  return {};
}

// Calls visit(first_offset, last_offset, type) for each stretch of one type from `start_offset` on.
// Precondition: the acknowledgements have no flaw, and end below INT64_MAX.
template <typename Visit>
void ForEachStretch(absl::Span<const Acknowledgement> acknowledgements, int64_t start_offset,
                    Visit visit) {
  for (const Acknowledgement& each : acknowledgements) {
    for (auto from = each.types.begin(); from != each.types.end();) {
      const auto to = std::find_if(from, each.types.end(), [&](int8_t t) { return t != *from; });
      const int64_t first_offset = each.first_offset + (from - each.types.begin());
      const int64_t last_offset = each.last_offset - (each.types.end() - to);
      if (last_offset >= start_offset) {
        visit(std::max(first_offset, start_offset), last_offset,
              static_cast<AcknowledgeType>(*from));
      }
      from = to;
    }
  }
}

}  // namespace

SharePartition::SharePartition(const ShareState& stored, const SharePartitionRules& rules)
    : state_epoch_(stored.state_epoch),
      leader_epoch_(stored.leader_epoch),
      rules_(rules),
      window_(stored.start_offset),
      stored_start_offset_(stored.start_offset),
      written_start_offset_(stored.start_offset) {
  DCHECK_GE(stored.start_offset, 0);
  for (const StateRange& range : stored.ranges) {
    RecordRun run = {.first_offset = std::max(range.first_offset, window_.end_offset()),
                     .last_offset = range.last_offset,
                     .delivery_count = std::max<int16_t>(range.delivery_count, 0),
                     .state = range.state};
    if (run.first_offset > run.last_offset || run.last_offset == INT64_MAX) continue;
    if (run.state == DeliveryState::kArchiving) {
      // The cause is not stored.
      if (run.delivery_count >= rules.delivery_count_limit) {
        run.cause = DeadLetterCause::kDeliveryLimit;
      }
    } else if (!run.is_finished()) {
      run.state = DeliveryState::kAvailable;
      run.first_delivery_size = SaturatedSize(run.size());
    }
    window_.Append(run);
  }
  FinishChange();
}

void SharePartition::SetRules(const SharePartitionRules& rules) {
  if (std::exchange(rules_, rules) != rules) FinishChange();
}

std::vector<AcquiredRange> SharePartition::Acquire(absl::string_view member_id,
                                                   const AcquireLimits& limits,
                                                   const LogExcerpt& excerpt, int64_t now_ms) {
  std::vector<AcquiredRange> acquired;
  const AcquisitionPlan plan = PlanAcquisition(window_, rules_, limits, excerpt);
  if (plan.empty()) return acquired;
  SplitOffsets splits;
  for (const AcquisitionStep& step : plan) {
    AddSplits(step.first_offset, step.last_offset, splits);
  }
  window_.ExtendTo(splits.back());
  window_.SplitAt(splits);

  const uint64_t holder = HolderOf(member_id);
  for (const AcquisitionStep& step : plan) {
    const absl::Span<RecordRun> runs = window_.Overlapping(step.first_offset, step.last_offset);
    if (step.action == AcquisitionStep::Action::kArchive) {
      std::for_each(runs.begin(), runs.end(), Archive);
      continue;
    }
    const auto count = static_cast<int16_t>(std::min(step.delivery_count + 1, INT16_MAX));
    for (RecordRun& run : runs) {
      run.state = DeliveryState::kAcquired;
      run.delivery_count = count;
      run.holder = holder;
      run.deadline_ms = now_ms + rules_.lock_duration_ms;
      if (count == 1) run.first_delivery_size = SaturatedSize(step.size());
    }
    acquired.push_back({step.first_offset, step.last_offset, count});
    counts_.acquired += step.size();
  }
  FinishChange();
  return acquired;
}

void SharePartition::OnLogStart(int64_t offset) {
  if (offset <= window_.start_offset()) return;
  window_.DropBelow(offset);
  FinishChange();
}

AcknowledgeResult SharePartition::Acknowledge(absl::string_view member_id,
                                              absl::Span<const Acknowledgement> acknowledgements,
                                              bool may_renew, int64_t now_ms) {
  if (acknowledgements.empty()) return {};
  if (const absl::string_view flaw = FindFlaw(acknowledgements, may_renew); !flaw.empty()) {
    return {ErrorCode::kInvalidRequest, flaw};
  }
  AcknowledgeResult result = CheckHolder(HolderOf(member_id), acknowledgements);
  if (result.error != ErrorCode::kNone) return result;

  SplitOffsets splits;
  bool renews = false;
  ForEachStretch(acknowledgements, start_offset(),
                 [&](int64_t first_offset, int64_t last_offset, AcknowledgeType type) {
                   AddSplits(first_offset, last_offset, splits);
                   renews |= type == AcknowledgeType::kRenew;
                 });
  if (renews && !rules_.allows_renewal) {
    return {ErrorCode::kInvalidRecordState,
            "The group's share.renew.acknowledge.enable forbids renewing locks."};
  }
  result.write_id = WriteThatFinishes(acknowledgements.front().first_offset);
  window_.SplitAt(splits);
  ForEachStretch(acknowledgements, start_offset(),
                 [&](int64_t first_offset, int64_t last_offset, AcknowledgeType type) {
                   for (RecordRun& run : window_.Overlapping(first_offset, last_offset)) {
                     Apply(type, now_ms, run);
                   }
                   if (type != AcknowledgeType::kRenew) result.write_id = last_write_id_ + 1;
                 });
  FinishChange();
  return result;
}

AcknowledgeResult SharePartition::CheckHolder(uint64_t holder,
                                              absl::Span<const Acknowledgement> acknowledgements) {
  int64_t unchecked_offset = start_offset();
  for (const Acknowledgement& each : acknowledgements) {
    if (each.last_offset < start_offset()) continue;
    if (window_.runs().empty()) {
      return {ErrorCode::kInvalidRecordState, "No record of the partition is acquired."};
    }
    if (each.last_offset >= end_offset()) {
      return {ErrorCode::kInvalidRequest, "A range reaches beyond the acquired records."};
    }
    if (std::max(each.first_offset, start_offset()) < unchecked_offset) {
      return {ErrorCode::kInvalidRecordState, "The request acknowledges a record twice."};
    }
    for (const RecordRun& run : window_.Overlapping(each.first_offset, each.last_offset)) {
      if (run.state != DeliveryState::kAcquired || run.holder != holder) {
        return {ErrorCode::kInvalidRecordState,
                "The member does not hold a record: it was acknowledged before, or its lock has "
                "ended. Acknowledge sooner, or raise share.record.lock.duration.ms."};
      }
    }
    unchecked_offset = each.last_offset + 1;
  }
  return {};
}

uint64_t SharePartition::WriteThatFinishes(int64_t first_offset) const {
  // The start passes archived offsets before they are stored. A success for such an offset must
  // wait too, or a crash would deliver a record again whose acknowledgement was answered.
  if (first_offset >= start_offset() || start_offset() <= stored_start_offset_) return 0;
  return start_offset() <= written_start_offset_ ? last_write_id_ : last_write_id_ + 1;
}

void SharePartition::Apply(AcknowledgeType type, int64_t now_ms, RecordRun& run) {
  switch (type) {
    case AcknowledgeType::kGap:
      run.state = DeliveryState::kArchived;
      break;
    case AcknowledgeType::kAccept:
      counts_.accepted += run.size();
      run.state = DeliveryState::kAcknowledged;
      break;
    case AcknowledgeType::kRelease:
      counts_.released += run.size();
      Release(run);
      break;
    case AcknowledgeType::kReject:
      counts_.rejected += run.size();
      GiveUp(run, DeadLetterCause::kRejected);
      break;
    case AcknowledgeType::kRenew:
      counts_.renewed += run.size();
      run.deadline_ms = now_ms + rules_.lock_duration_ms;
      return;
  }
  run.storage = RunStorage::kChanged;
  run.is_tentative = true;
}

void SharePartition::Release(RecordRun& run) {
  run.storage = RunStorage::kChanged;
  if (run.delivery_count < rules_.delivery_count_limit) {
    run.state = DeliveryState::kAvailable;
    return;
  }
  counts_.exhausted += run.size();
  GiveUp(run, DeadLetterCause::kDeliveryLimit);
}

void SharePartition::GiveUp(RecordRun& run, DeadLetterCause cause) const {
  run.state = rules_.has_dead_letters ? DeliveryState::kArchiving : DeliveryState::kArchived;
  if (rules_.has_dead_letters) run.cause = cause;
}

void SharePartition::ReleaseMember(absl::string_view member_id) {
  const uint64_t holder = HolderOf(member_id);
  for (RecordRun& run : window_.runs()) {
    if (run.state != DeliveryState::kAcquired || run.holder != holder) continue;
    Release(run);
    DropLock(run);
  }
  FinishChange();
}

void SharePartition::ExpireLocks(int64_t now_ms) {
  if (!next_deadline_ms_ || now_ms < *next_deadline_ms_) return;
  for (RecordRun& run : window_.runs()) {
    if (run.state != DeliveryState::kAcquired || now_ms < run.deadline_ms) continue;
    counts_.expired += run.size();
    Release(run);
    DropLock(run);
  }
  FinishChange();
}

std::optional<SharePartitionWrite> SharePartition::TakeWrite() {
  if (is_writing_ || !has_changes_) return std::nullopt;
  // The write has the start offset that holds after it, so accepting in order stores no range.
  ShareState change = {state_epoch_, leader_epoch_, start_offset(), 0, {}};
  int64_t finished_count = 0;
  for (RecordRun& run : window_.runs()) {
    const bool is_changed = run.storage == RunStorage::kChanged;
    if (is_changed) run.storage = RunStorage::kWriting;
    if (run.is_finished() && run.first_offset == change.start_offset) {
      change.start_offset = run.last_offset + 1;
      continue;
    }
    if (run.is_finished()) finished_count += run.size();
    if (is_changed) AddStateRange(StoredFormOf(run), change.ranges);
  }
  change.delivery_complete_count = SaturatedSize(finished_count);
  is_writing_ = true;
  has_changes_ = false;
  written_start_offset_ = change.start_offset;
  return SharePartitionWrite{++last_write_id_, std::move(change)};
}

void SharePartition::OnWritten(bool is_stored) {
  DCHECK(is_writing_);
  is_writing_ = false;
  if (is_stored) stored_start_offset_ = written_start_offset_;
  written_start_offset_ = stored_start_offset_;
  for (RecordRun& run : window_.runs()) {
    if (run.storage != RunStorage::kWriting) continue;
    run.storage = is_stored ? RunStorage::kStored : RunStorage::kChanged;
    if (!run.is_tentative) continue;
    if (is_stored) {
      DropLock(run);
    } else {
      run.state = DeliveryState::kAcquired;
      run.cause = {};
      run.is_tentative = false;
    }
  }
  FinishChange();
}

std::vector<DeadLetterRange> SharePartition::TakeDeadLetters() {
  if (!has_due_letters_ || !letters_under_way_.empty()) return {};
  for (const RecordRun& run : window_.runs()) {
    if (!AwaitsLetter(run)) continue;
    letters_under_way_.push_back(
        {run.first_offset, run.last_offset, run.delivery_count, run.cause});
  }
  return letters_under_way_;
}

void SharePartition::OnDeadLettersDone() {
  const std::vector<DeadLetterRange> letters = std::exchange(letters_under_way_, {});
  SplitOffsets splits;
  for (const DeadLetterRange& each : letters) {
    AddSplits(each.first_offset, each.last_offset, splits);
  }
  window_.SplitAt(splits);
  for (const DeadLetterRange& each : letters) {
    for (RecordRun& run : window_.Overlapping(each.first_offset, each.last_offset)) Archive(run);
  }
  FinishChange();
}

void SharePartition::FinishChange() {
  window_.Compact();
  next_fetch_offset_.reset();
  next_deadline_ms_.reset();
  has_changes_ = start_offset() > written_start_offset_;
  has_due_letters_ = false;
  for (const RecordRun& run : window_.runs()) {
    if (run.is_acquirable() && !next_fetch_offset_) next_fetch_offset_ = run.first_offset;
    if (run.state == DeliveryState::kAcquired) {
      next_deadline_ms_ = std::min(run.deadline_ms, next_deadline_ms_.value_or(INT64_MAX));
    }
    has_changes_ |= run.storage == RunStorage::kChanged;
    has_due_letters_ |= AwaitsLetter(run);
  }
  if (!next_fetch_offset_ && end_offset() - start_offset() < rules_.max_record_locks) {
    next_fetch_offset_ = end_offset();
  }
}

int64_t SharePartition::memory_bytes() const {
  return window_.memory_bytes() +
         static_cast<int64_t>(letters_under_way_.capacity() * sizeof(DeadLetterRange));
}

void SharePartition::CheckInvariants() const {
  window_.CheckInvariants();
  CHECK_LE(stored_start_offset_, written_start_offset_);
  CHECK_LE(stored_start_offset_, start_offset());
  CHECK(is_writing_ || stored_start_offset_ == written_start_offset_);
  for (const RecordRun& run : window_.runs()) {
    const bool is_acquired = run.state == DeliveryState::kAcquired;
    CHECK_EQ(run.holder != 0, is_acquired || run.is_tentative);
    CHECK(!is_acquired || (!run.is_tentative && run.delivery_count > 0));
    CHECK(!run.is_tentative || run.storage != RunStorage::kStored);
    CHECK(run.storage != RunStorage::kWriting || is_writing_);
    CHECK(run.storage != RunStorage::kChanged || has_changes_);
    CHECK(run.first_offset > start_offset() || !run.is_finished() || run.is_tentative);
  }
}

}  // namespace gyre
