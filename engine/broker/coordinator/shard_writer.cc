#include "engine/broker/coordinator/shard_writer.h"

#include <algorithm>

#include "engine/record/record_batch.h"
#include "engine/storage/log/log_config.h"
#include "glog/logging.h"

namespace gyre {

namespace {

// The most that the lengths, deltas and attributes of a record take.
constexpr int64_t kRecordOverheadBytes = 32;

}  // namespace

void ShardWriter::Open(BatchEnded batch_ended) {
  DCHECK(!has_batches_in_flight());
  journal_ = std::make_shared<Journal>(partition_, lane_);
  batch_ended_ = std::move(batch_ended);
  is_open_ = true;
  // The log may end in uncommitted records, which the load will read. Answers wait for those too.
  Send("");
}

void ShardWriter::Fail() {
  is_open_ = false;
  open_batch_.reset();
  while (!held_.empty()) ReleaseFirst(ErrorCode::kNotCoordinator);
}

void ShardWriter::Close() {
  Fail();
  journal_.reset();
}

void ShardWriter::BeginTurn(const Clock& clock) {
  now_ms_ = clock.NowMs();
  wall_time_ms_ = clock.WallTimeMs();
  const LogConfig config = partition_->log().config();
  max_batch_bytes_ = std::min<int64_t>(config.max_message_bytes, config.segment_bytes);
}

void ShardWriter::OnBatchesEnded(int64_t committed_count, int64_t failed_count) {
  // The journal commits no batch behind a failed batch.
  ended_count_ += committed_count;
  while (!held_.empty() && held_.front().batch_count <= ended_count_) {
    ReleaseFirst(ErrorCode::kNone);
  }
  ended_count_ += failed_count;
  if (failed_count > 0) Fail();
}

void ShardWriter::EndTurn() {
  while (next_deadline_ms() <= now_ms_) ReleaseFirst(ErrorCode::kCoordinatorNotAvailable);
  if (open_batch_ != nullptr && !has_batches_in_flight()) SendOpenBatch();
}

void ShardWriter::CheckInvariants() const {
  CHECK_LE(ended_count_, sent_count_);
  CHECK(is_open_ ? journal_ != nullptr : open_batch_ == nullptr && held_.empty());
  // Only the end of a batch in flight causes the turn that sends the open batch.
  CHECK(open_batch_ == nullptr || (open_batch_->record_count() > 0 && has_batches_in_flight()));
  int64_t least_count = ended_count_ + 1;
  for (const HeldAnswer& held : held_) {
    CHECK_GE(held.batch_count, least_count);
    CHECK_LE(held.batch_count, sent_count_ + (open_batch_ != nullptr ? 1 : 0));
    least_count = held.batch_count;
  }
}

size_t ShardWriter::max_record_bytes() const {
  constexpr int64_t kOverheadBytes = int64_t{batch::kHeaderBytes} + kRecordOverheadBytes;
  return static_cast<size_t>(std::max<int64_t>(max_batch_bytes_ - kOverheadBytes, 0));
}

void ShardWriter::Write(absl::string_view key, std::optional<absl::string_view> value) {
  DCHECK(is_open_);
  const int64_t size_bytes =
      static_cast<int64_t>(key.size() + value.value_or("").size()) + kRecordOverheadBytes;
  if (open_batch_ != nullptr && open_batch_->size_bytes() + size_bytes > max_batch_bytes_) {
    SendOpenBatch();
  }
  if (open_batch_ == nullptr) {
    open_batch_ = std::make_unique<BatchBuilder>(BatchOptions{.leader_epoch = leader_epoch_});
  }
  open_batch_->Add(wall_time_ms_, key, value);
}

void ShardWriter::WhenCommitted(Done done) {
  if (!is_open_) return done(ErrorCode::kNotCoordinator);
  const int64_t batch_count = sent_count_ + (open_batch_ != nullptr ? 1 : 0);
  if (batch_count == ended_count_) return done(ErrorCode::kNone);
  held_.push_back({batch_count, now_ms_ + timeout_ms_, std::move(done)});
}

void ShardWriter::Send(std::string batch) {
  ++sent_count_;
  journal_->Add(std::move(batch), batch_ended_);
  journal_->AppendQueued();
}

void ShardWriter::SendOpenBatch() {
  Send(open_batch_->Build());
  open_batch_.reset();
}

void ShardWriter::ReleaseFirst(ErrorCode error) {
  Done done = std::move(held_.front().done);
  held_.pop_front();
  done(error);
}

}  // namespace gyre
