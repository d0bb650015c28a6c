#include "engine/broker/coordinator/shard_writer.h"

#include <algorithm>
#include <string>

#include "engine/base/limited_log.h"
#include "engine/concurrent/notify_batch.h"
#include "engine/record/record_batch.h"
#include "engine/storage/log/append_request.h"
#include "engine/storage/log/log_config.h"
#include "glog/logging.h"

namespace gyre {

namespace {

// A disk counts as full when it has no room for a change of this size.
constexpr int64_t kSmallChangeBytes = 1 << 10;
constexpr size_t kMaxAnswersOnProcessor = 256;

}  // namespace

void ShardWriter::Open(BatchEnded batch_ended, Poster poster) {
  DCHECK(!has_batches_in_flight());
  journal_ = std::make_shared<Journal>(partition_, lane_);
  batch_ended_ = std::make_shared<const BatchEnded>(std::move(batch_ended));
  poster_ = std::move(poster);
  is_open_ = true;
  // The log may end in uncommitted records, which the load will read. Answers wait for those too.
  ++sent_count_;
  sent_at_ms_ = now_ms_;
  journal_->AddWaiter(BatchEndedCallback());
  journal_->AppendQueued();
}

void ShardWriter::Fail() {
  is_open_ = false;
  is_backed_up_ = false;
  unsent_.Clear();
  while (!held_.empty()) ReleaseFirst(ErrorCode::kNotCoordinator);
}

void ShardWriter::Close() {
  Fail();
  journal_.reset();
}

void ShardWriter::PrepareWrites(const Clock& clock) {
  wall_time_ms_ = clock.WallTimeMs();
  const LogConfig config = partition_->log().config();
  unsent_.set_max_batch_bytes(std::min<int64_t>(config.max_message_bytes, config.segment_bytes));
}

void ShardWriter::OnBatchesEnded(int64_t committed_count, int64_t failed_count) {
  const NotifyBatch batch;  // One commit may release the answers of a whole group.
  // The journal commits no batch behind a failed batch.
  ended_count_ += committed_count;
  while (!held_.empty() && held_.front().batch_count <= ended_count_) {
    ReleaseFirst(ErrorCode::kNone);
  }
  ended_count_ += failed_count;
  if (failed_count > 0) Fail();
  const bool is_overdue = has_batches_in_flight() && now_ms_ - sent_at_ms_ >= timeout_ms_;
  is_backed_up_ = is_overdue && (is_backed_up_ || unsent_.size_bytes() > kMaxOverdueBytes);
}

void ShardWriter::TimeOutAnswers() {
  GYRE_LOG_EVERY(WARNING, 10) << partition_->topic_partition().ToString()
                              << " has not committed a change within " << timeout_ms_
                              << " ms, so its coordinator answers COORDINATOR_NOT_AVAILABLE; "
                              << "check the brokers and the disks of the partition's replicas";
  while (next_deadline_ms() <= now_ms_) ReleaseFirst(ErrorCode::kCoordinatorNotAvailable);
}

void ShardWriter::EndTurn() {
  if (next_deadline_ms() <= now_ms_) TimeOutAnswers();
  unsent_.EndAtomicWrite();
  if (unsent_.count() > 0 && !has_batches_in_flight()) SendUnsent();
}

void ShardWriter::CheckInvariants() const {
  CHECK_LE(ended_count_, sent_count_);
  CHECK(is_open_ ? journal_ != nullptr : unsent_.count() == 0 && held_.empty());
  // Only the end of a batch in flight causes the turn that sends the unsent batches.
  CHECK(unsent_.count() == 0 || has_batches_in_flight());
  CHECK_EQ(held_for_handler_count_,
           held_.CountIf([](const HeldAnswer& held) { return held.inline_lane == nullptr; }));
  int64_t least_count = ended_count_ + 1;
  for (size_t i = 0; i < held_.size(); ++i) {
    const HeldAnswer& held = held_[i];
    CHECK_GE(held.batch_count, least_count);
    CHECK_LE(held.batch_count, batch_count());
    least_count = held.batch_count;
  }
}

bool ShardWriter::is_disk_full() const {
  return !partition_->log().AdmitChange(kSmallChangeBytes).ok();
}

bool ShardWriter::lacks_replicas() const {
  if (!partition_->is_under_min_isr()) return false;
  GYRE_LOG_EVERY(WARNING, 10)
      << partition_->topic_partition().ToString()
      << " has fewer replicas in sync than min.insync.replicas demands, so "
         "its coordinator takes no changes; start the brokers that are down";
  return true;
}

void ShardWriter::Write(absl::string_view key, std::optional<absl::string_view> value) {
  Add({}, key, value);
}

void ShardWriter::WriteInTransaction(ProducerIdAndEpoch producer, absl::string_view key,
                                     std::optional<absl::string_view> value) {
  DCHECK_GE(producer.id, 0);
  ++pending_record_count_;
  Add(producer, key, value);
}

void ShardWriter::Add(ProducerIdAndEpoch producer, absl::string_view key,
                      std::optional<absl::string_view> value) {
  DCHECK(is_open_);
  const int64_t count_before = batch_count();
  if (unsent_.Add(producer, wall_time_ms_, key, value) == UnsentBatches::Earlier::kStayed) return;
  // An answer that the present operation has asked for may rest on the records that moved.
  for (size_t end = held_.size(); end > 0 && held_[end - 1].batch_count == count_before; --end) {
    ++held_[end - 1].batch_count;
  }
}

void ShardWriter::WriteMarker(const TransactionMarker& marker) {
  DCHECK(is_open_);
  unsent_.AddMarker(marker, wall_time_ms_);
}

void ShardWriter::AnswerWhenCommitted(Done done, InlineLane* inline_lane) {
  if (!is_open_) return done(ErrorCode::kNotCoordinator);
  if (batch_count() == ended_count_) return done(ErrorCode::kNone);
  held_.PushBack({batch_count(), now_ms_ + timeout_ms_, std::move(done), inline_lane});
  if (inline_lane == nullptr) ++held_for_handler_count_;
}

bool ShardWriter::has_only_brief_work() const {
  return held_for_handler_count_ == 0 && held_.size() <= kMaxAnswersOnProcessor &&
         unsent_.size_bytes() <= AppendRequest::kMaxUnblockedBytes;
}

void ShardWriter::DeleteRecordsBefore(Offset offset) {
  if (partition_->DeleteRecordsBefore(offset) != ErrorCode::kPolicyViolation) return;
  GYRE_LOG_EVERY(WARNING, 600) << partition_->topic_partition().ToString()
                               << " is compacted, which loses records that its coordinator needs; "
                                  "set the topic's cleanup.policy to delete";
}

// A copy of the function itself would allocate twice for each batch.
Journal::Done ShardWriter::BatchEndedCallback() const {
  return [batch_ended = batch_ended_](bool committed) { (*batch_ended)(committed); };
}

void ShardWriter::SendUnsent() {
  sent_at_ms_ = now_ms_;
  unsent_.TakeAll([this](std::string batch) {
    const bool must_get_through = writes_on_full_disk_ || RecordBatchView(batch).is_control();
    ++sent_count_;
    journal_->Add(
        std::move(batch), BatchEndedCallback(),
        must_get_through ? Journal::Priority::kHighWhenFull : Journal::Priority::kOrdinary);
  });
  journal_->set_inline_lane(inline_lane());
  journal_->AppendQueued();
}

void ShardWriter::ReleaseFirst(ErrorCode error) {
  HeldAnswer first = held_.PopFront();
  if (first.inline_lane == nullptr) --held_for_handler_count_;
  first.done(error);
}

}  // namespace gyre
