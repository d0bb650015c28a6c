#include "engine/broker/journal/journal.h"

#include <string>
#include <utility>

#include "engine/base/limited_log.h"
#include "engine/concurrent/blocking.h"
#include "engine/record/record_batch.h"
#include "glog/logging.h"

namespace gyre {

static_assert(sizeof(std::string) < batch::kHeaderBytes, "no batch may fit inside its string");

Journal::Journal(PartitionRef partition, ContinuationLane& lane)
    : partition_(std::move(partition)), lane_(lane), next_offset_(log().log_end_offset()) {
  append_.origin = AppendOrigin::kCoordinator;
  append_.on_done = &OnAppended;
  append_.context = this;
  turn_.run = &RunTurn;
  turn_.drop = &DropTurn;
  partition_->AddListener(this);
}

Journal::~Journal() { partition_->RemoveListener(this); }

Offset Journal::next_offset() const {
  MutexLock lock(mutex_);
  return next_offset_;
}

bool Journal::idle() const {
  MutexLock lock(mutex_);
  return entries_.empty();
}

bool Journal::failed() const {
  MutexLock lock(mutex_);
  return refused_ || has_ended_ || log().is_offline();
}

void Journal::Add(std::string batch, Done done, Priority priority) {
  MutexLock lock(mutex_);
  if (!batch.empty()) {
    const RecordBatchView view(batch);
    next_offset_ = next_offset_ + (view.next_offset() - view.base_offset());
    leader_epoch_ = view.leader_epoch();
  }
  const int32_t epoch = leader_epoch_.value_or(partition_->leader_epoch());
  leader_epoch_ = epoch;
  entries_.PushBack({std::move(batch), std::move(done), epoch, next_offset_, priority});
}

bool Journal::TryResume() {
  MutexLock lock(mutex_);
  if (!refused_ || has_ended_ || !entries_.empty() || log().is_offline()) return false;
  refused_ = false;
  next_offset_ = Offset(log().log_end_offset());
  return true;
}

// --- Appending.

// An unusable partition must fail the entries, however many replicas it has.
bool Journal::LacksReplicas() const {
  return partition_->is_under_min_isr() && partition_->CheckUsable() == ErrorCode::kNone;
}

bool Journal::CanAppend() const {
  DCHECK_LE(begun_count_, entries_.size());
  if (awaits_replicas_ && LacksReplicas()) return false;
  return held_by_log_ == nullptr && begun_count_ < entries_.size();
}

bool Journal::TryBeginAppend() {
  while (CanAppend()) {
    awaits_replicas_ = false;
    Entry& entry = entries_[begun_count_];
    const bool has_failed = refused_ || has_ended_;
    if (has_failed || entry.batch.empty()) {
      entry.state = has_failed ? Entry::State::kFailed : Entry::State::kWritten;
      ++begun_count_;
      continue;
    }
    append_.must_not_block = !MayBlock();
    if (append_.must_not_block && !TryClaimSpaceWithoutBlocking(entry)) return false;
    ++begun_count_;
    entry.state = Entry::State::kAppending;
    append_.records = entry.batch;
    append_.leader_epoch = entry.leader_epoch;
    append_.is_one_of_many =
        begun_count_ < entries_.size() && !entries_[begun_count_].batch.empty();
    append_priority_ = entry.priority;
    held_by_log_ = shared_from_this();
    return true;
  }
  return false;
}

bool Journal::TryClaimSpaceWithoutBlocking(const Entry& entry) const {
  const int64_t size_bytes = std::ssize(entry.batch);
  // The log would pass a large batch on too, but only after checking the batch.
  return entry.priority <= Priority::kHighWhenFull &&
         size_bytes <= AppendRequest::kMaxUnblockedBytes && log().TryAdmitChange(size_bytes);
}

bool Journal::TryClaimSpace() {
  if (append_priority_ <= Priority::kHighWhenFull) {
    const absl::Status admitted = log().AdmitChange(std::ssize(append_.records));
    if (admitted.ok()) return true;
    if (append_priority_ == Priority::kOrdinary) {
      append_.error = ErrorCode::kKafkaStorageError;
      append_.message = std::string(admitted.message());
      return false;
    }
  }
  append_permit_ = log().AllowBallast(
      append_priority_ == Priority::kEssential ? Ballast::Share::kAll : Ballast::Share::kHalf);
  return true;
}

void Journal::AppendQueued() {
  for (;;) {
    {
      MutexLock lock(mutex_);
      if (!HasWork()) return;
      if (!TryBeginAppend()) break;
    }
    if (append_.must_not_block || TryClaimSpace()) {
      partition_->AppendAsLeader(&append_);
    } else {
      OnAppended(&append_);
    }
  }
  MaybePostTurn();
}

void Journal::OnAppended(AppendRequest* append) {
  Journal& journal = *static_cast<Journal*>(append->context);
  journal.append_permit_.reset();
  const bool is_written = append->error == ErrorCode::kNone;
  const bool must_wait = append->error == ErrorCode::kNotEnoughReplicas &&
                         journal.partition_->CheckUsable() == ErrorCode::kNone;
  // The loss of the leadership is no fault.
  if (!is_written && !must_wait && journal.partition_->LeadsIn(append->leader_epoch)) {
    GYRE_LOG_EVERY(ERROR, 10) << journal.log().topic_partition().ToString()
                              << " refuses a change: " << append->message;
  }
  std::shared_ptr<Journal> keep_alive;
  bool is_refused = false;
  bool has_work = false;
  {
    MutexLock lock(journal.mutex_);
    keep_alive.swap(journal.held_by_log_);
    Entry& entry = journal.entries_[journal.begun_count_ - 1];
    DCHECK(entry.state == Entry::State::kAppending);
    if (must_wait) {
      entry.state = Entry::State::kQueued;
      --journal.begun_count_;
      journal.awaits_replicas_ = true;
    } else {
      journal.refused_ = !is_written || Offset(append->last_offset + 1) != entry.end_offset;
      entry.state = journal.refused_ ? Entry::State::kFailed : Entry::State::kWritten;
    }
    is_refused = journal.refused_;
    has_work = journal.HasWork();
  }
  // The batches before this one may have left their write to it, or to a batch that now fails.
  if (is_refused || must_wait) journal.log().StartWalWrite();
  if (has_work) journal.MaybePostTurn();
}

// --- Telling the owner.

std::optional<bool> Journal::FirstOutcome() const {
  if (runs_callback_ || entries_.empty()) return std::nullopt;
  const Entry& first = entries_.front();
  if (first.state == Entry::State::kFailed) return false;
  if (first.state != Entry::State::kWritten) return std::nullopt;
  if (has_ended_) return false;
  const std::optional<ErrorCode> answer =
      partition_->CheckCommitted(first.leader_epoch, first.end_offset);
  if (!answer.has_value()) return std::nullopt;
  if (*answer == ErrorCode::kNotEnoughReplicasAfterAppend) return std::nullopt;
  return *answer == ErrorCode::kNone;
}

void Journal::MaybePostTurn() {
  InlineLane* inline_lane = nullptr;
  {
    MutexLock lock(mutex_);
    if (!HasWork()) return;
    if (awaiting_count_ > 0) return progress_.NotifyAll();
    if (turn_.journal != nullptr) return;
    turn_.journal = weak_from_this().lock();
    if (turn_.journal == nullptr) return;  // The destructor waits to remove this listener.
    // A batch that is still queued may need a thread that can block.
    if (!CanAppend()) inline_lane = inline_lane_.load(std::memory_order_acquire);
  }
  PostPreferringInline(inline_lane, lane_, &turn_);
}

void Journal::RunTurn(Continuation* turn) {
  Journal& journal = *static_cast<Turn*>(turn)->journal;
  std::shared_ptr<Journal> keep_alive;
  {
    MutexLock lock(journal.mutex_);
    keep_alive.swap(journal.turn_.journal);
    journal.RunDueLocked();
    if (!journal.CanAppend()) return;
  }
  if (!MayBlock()) return journal.MaybePostTurn();  // No owner would notice a stall here.
  journal.AppendQueued();
}

void Journal::DropTurn(Continuation* turn) {
  Journal& journal = *static_cast<Turn*>(turn)->journal;
  std::shared_ptr<Journal> keep_alive;
  MutexLock lock(journal.mutex_);
  keep_alive.swap(journal.turn_.journal);
}

void Journal::RunDue() {
  MutexLock lock(mutex_);
  RunDueLocked();
}

void Journal::RunDueLocked() {
  while (const std::optional<bool> committed = FirstOutcome()) {
    runs_callback_ = true;
    Done done = std::move(entries_.front().done);
    has_ended_ |= !*committed && entries_.front().state == Entry::State::kWritten;
    mutex_.Unlock();
    done(*committed);
    done = nullptr;  // The destructor of a capture may call the journal.
    mutex_.Lock();
    runs_callback_ = false;
    entries_.PopFront();
    --begun_count_;
    if (awaiting_count_ > 0) progress_.NotifyAll();
  }
}

void Journal::AwaitAll() {
  {
    MutexLock lock(mutex_);
    ++awaiting_count_;
  }
  for (;;) {
    AppendQueued();
    RunDue();
    MutexLock lock(mutex_);
    if (entries_.empty()) {
      --awaiting_count_;
      return;
    }
    if (!HasWork()) progress_.Wait(mutex_);
  }
}

void Journal::CheckInvariants() const {
  MutexLock lock(mutex_);
  CHECK_LE(begun_count_, entries_.size());
  CHECK(!runs_callback_ || begun_count_ > 0);
  Offset end_offset;
  bool has_failed = false;
  for (size_t i = 0; i < entries_.size(); ++i) {
    const Entry& entry = entries_[i];
    CHECK_EQ(entry.state == Entry::State::kQueued, i >= begun_count_);
    CHECK_EQ(entry.state == Entry::State::kAppending,
             held_by_log_ != nullptr && i + 1 == begun_count_);
    CHECK(!has_failed || i >= begun_count_ || entry.state == Entry::State::kFailed)
        << "a batch was written behind a refused batch";
    has_failed |= entry.state == Entry::State::kFailed;
    CHECK_LE(end_offset, entry.end_offset);
    end_offset = entry.end_offset;
  }
  CHECK(!has_failed || refused_ || has_ended_);
  if (!entries_.empty()) CHECK_EQ(end_offset, next_offset_);
}

}  // namespace gyre
