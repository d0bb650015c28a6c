#include "engine/broker/journal/journal.h"

#include <utility>

#include "engine/record/record_batch.h"
#include "glog/logging.h"

namespace gyre {

Journal::Journal(std::shared_ptr<PartitionLog> log, ContinuationLane& lane)
    : log_(std::move(log)), lane_(lane), next_offset_(log_->log_end_offset()) {
  append_.origin = AppendOrigin::kCoordinator;
  append_.on_done = &OnAppended;
  append_.context = this;
  turn_.run = [](Continuation* turn) {
    const std::shared_ptr<Journal> journal = TakeTurn(turn);
    journal->RunDue();
    journal->AppendQueued();
  };
  turn_.drop = [](Continuation* turn) { TakeTurn(turn); };
  log_->AddListener(this);
}

Journal::~Journal() { log_->RemoveListener(this); }

int64_t Journal::next_offset() const {
  MutexLock lock(mutex_);
  return next_offset_;
}

bool Journal::idle() const {
  MutexLock lock(mutex_);
  return entries_.empty();
}

bool Journal::failed() const {
  MutexLock lock(mutex_);
  return refused_ || log_->is_offline();
}

void Journal::Add(std::string batch, Done done, Priority priority) {
  MutexLock lock(mutex_);
  if (!batch.empty()) {
    const RecordBatchView view(batch);
    next_offset_ += view.next_offset() - view.base_offset();
  }
  entries_.push_back({std::move(batch), std::move(done), next_offset_, priority});
}

bool Journal::TryResume() {
  MutexLock lock(mutex_);
  if (!refused_ || !entries_.empty() || log_->is_offline()) return false;
  refused_ = false;
  next_offset_ = log_->log_end_offset();
  return true;
}

// --- Appending.

bool Journal::CanAppend() const {
  DCHECK_LE(begun_count_, entries_.size());
  return held_by_log_ == nullptr && begun_count_ < entries_.size();
}

bool Journal::TryBeginAppend() {
  MutexLock lock(mutex_);
  while (CanAppend()) {
    Entry& entry = entries_[begun_count_++];
    if (refused_ || entry.batch.empty()) {
      entry.state = refused_ ? Entry::State::kFailed : Entry::State::kWritten;
      continue;
    }
    entry.state = Entry::State::kAppending;
    append_.records = entry.batch;
    append_.leader_epoch = RecordBatchView(entry.batch).leader_epoch();
    append_priority_ = entry.priority;
    held_by_log_ = shared_from_this();
    return true;
  }
  return false;
}

bool Journal::TryClaimSpace() {
  if (append_priority_ != Priority::kOrdinary) {
    append_permit_ = log_->AllowBallast(
        append_priority_ == Priority::kEssential ? Ballast::Share::kAll : Ballast::Share::kHalf);
    return true;
  }
  const absl::Status admitted = log_->AdmitChange(std::ssize(append_.records));
  if (admitted.ok()) return true;
  append_.error = ErrorCode::kKafkaStorageError;
  append_.message = std::string(admitted.message());
  return false;
}

void Journal::AppendQueued() {
  while (TryBeginAppend()) {
    if (TryClaimSpace()) {
      log_->Append(&append_);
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
  if (!is_written) {
    LOG_EVERY_N(ERROR, 100) << journal.log_->topic_partition().ToString()
                            << " refuses a change: " << append->message;
  }
  std::shared_ptr<Journal> keep_alive;
  {
    MutexLock lock(journal.mutex_);
    keep_alive.swap(journal.held_by_log_);
    Entry& entry = journal.entries_[journal.begun_count_ - 1];
    DCHECK(entry.state == Entry::State::kAppending);
    journal.refused_ = !is_written || append->last_offset + 1 != entry.end_offset;
    entry.state = journal.refused_ ? Entry::State::kFailed : Entry::State::kWritten;
  }
  journal.MaybePostTurn();
}

// --- Telling the owner.

bool Journal::IsSettled(const Entry& entry) const {
  return entry.state == Entry::State::kWritten && entry.end_offset <= log_->settled_offset();
}

bool Journal::CanRunFirst() const {
  if (runs_callback_ || entries_.empty()) return false;
  const Entry& first = entries_.front();
  return first.state == Entry::State::kFailed || IsSettled(first) ||
         (first.state == Entry::State::kWritten && log_->is_offline());
}

void Journal::MaybePostTurn() {
  {
    MutexLock lock(mutex_);
    if (!CanRunFirst() && !CanAppend()) return;
    if (awaiting_count_ > 0) return progress_.NotifyAll();
    if (turn_.journal != nullptr) return;
    turn_.journal = weak_from_this().lock();
    if (turn_.journal == nullptr) return;  // The destructor waits to remove this listener.
  }
  lane_.Post(&turn_);
}

std::shared_ptr<Journal> Journal::TakeTurn(Continuation* turn) {
  std::shared_ptr<Journal>& journal = static_cast<Turn*>(turn)->journal;
  MutexLock lock(journal->mutex_);
  return std::exchange(journal, nullptr);
}

void Journal::RunDue() {
  for (;;) {
    Done done;
    bool settled = false;
    {
      MutexLock lock(mutex_);
      if (!CanRunFirst()) return;
      runs_callback_ = true;
      done = std::move(entries_.front().done);
      settled = IsSettled(entries_.front());
    }
    done(settled);
    MutexLock lock(mutex_);
    runs_callback_ = false;
    entries_.pop_front();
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
    if (!CanRunFirst() && !CanAppend()) progress_.Wait(mutex_);
  }
}

}  // namespace gyre
