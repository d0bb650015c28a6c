#include "engine/storage/producers/producer_state.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/limited_log.h"
#include "glog/logging.h"

namespace gyre {

ProducerState::~ProducerState() {
  SetOpenCount(0);
  if (budget_ != nullptr) budget_->Update(reported_count_, 0);
}

const Producer* ProducerState::Find(int64_t producer_id) const {
  if (WasStagedLast(producer_id)) return last_staged_;
  const auto found = producers_.find(producer_id);
  return found == producers_.end() ? nullptr : &found->second;
}

ProducerVerdict ProducerState::Check(const RecordBatchView& header, TransactionVersion version,
                                     VerificationGuard guard) const {
  const Producer* const known = Find(header.producer_id());
  ProducerVerdict verdict = known == nullptr ? CheckUnknown(header) : known->Check(header);
  if (!header.is_transactional() || verdict.original != nullptr ||
      verdict.error == ErrorCode::kInvalidProducerEpoch) {
    return verdict;
  }
  if (known != nullptr && known->has_open_transaction() &&
      known->epoch == header.producer_epoch()) {
    return verdict;
  }
  ProducerVerdict opening = CheckOpening(header, known, version, guard);
  return opening.is_new_batch() ? std::move(verdict) : std::move(opening);
}

ProducerVerdict ProducerState::CheckUnknown(const RecordBatchView& header) const {
  const std::optional<int32_t> waiting =
      guards_.LowestSequence({header.producer_id(), header.producer_epoch()});
  if (!waiting.has_value() || header.base_sequence() <= *waiting) return {};
  return ProducerVerdict::Refusal(ErrorCode::kOutOfOrderSequenceNumber, header,
                                  absl::StrCat("its sequence ", *waiting, " is not stored yet"));
}

ProducerVerdict ProducerState::CheckOpening(const RecordBatchView& header, const Producer* known,
                                            TransactionVersion version,
                                            VerificationGuard guard) const {
  if (budget_ != nullptr && !budget_->HasRoomForTransaction(open_count_)) {
    ProducerVerdict refusal = ProducerVerdict::Refusal(
        ErrorCode::kPolicyViolation, header,
        absl::StrCat(
            "the broker's partitions have reached their limit of ",
            budget_->max_open_transactions(),
            " open transactions. End transactions sooner, or raise --max_producer_states"));
    GYRE_LOG_EVERY(WARNING, 10) << refusal.message;
    return refusal;
  }
  if (guard == VerificationGuard::kNone) {
    return {.error = ErrorCode::kInvalidTxnState,
            .message = "The transaction was not verified with its coordinator",
            .needs_verification = true};
  }
  const std::optional<int32_t> lowest_sequence =
      guards_.LowestSequence({header.producer_id(), header.producer_epoch()}, guard);
  if (!lowest_sequence.has_value()) {
    return ProducerVerdict::Refusal(ErrorCode::kInvalidTxnState, header,
                                    "its transaction has ended, or was verified too long ago");
  }
  // An unknown producer has no sequence to go by, but must not overtake its own waiting batch.
  const int32_t expected = version == TransactionVersion::k2 ? 0 : *lowest_sequence;
  if (known == nullptr && header.base_sequence() > expected) {
    return ProducerVerdict::Refusal(
        ErrorCode::kOutOfOrderSequenceNumber, header,
        absl::StrCat("its transaction begins with sequence ", expected));
  }
  return {};
}

ProducerVerdict ProducerState::CheckMarker(const TransactionMarker& marker) const {
  const Producer* const known = Find(marker.producer.id);
  return known == nullptr ? ProducerVerdict() : known->CheckMarker(marker);
}

VerificationGuard ProducerState::IssueGuard(const RecordBatchView& header, int64_t now_ms) {
  return guards_.Issue({header.producer_id(), header.producer_epoch()}, header.base_sequence(),
                       now_ms);
}

void ProducerState::AwaitRetry(const RecordBatchView& header, int64_t now_ms) {
  if (Find(header.producer_id()) == nullptr) IssueGuard(header, now_ms);
}

Producer& ProducerState::StageProducer(const RecordBatchView& header, int64_t now_ms) {
  const int64_t id = header.producer_id();
  bool was_unknown = false;
  if (!WasStagedLast(id)) {
    const auto [entry, is_new] = producers_.try_emplace(id);
    last_staged_ = &entry->second;
    last_staged_id_ = id;
    was_unknown = is_new;
    // The guard of AwaitRetry would refuse this producer once its state is forgotten.
    if (is_new && !header.is_transactional()) guards_.Withdraw({id, header.producer_epoch()});
  }
  Producer& producer = *last_staged_;
  if (undo_.empty() || undo_.back().producer_id != id) undo_.push_back({id, was_unknown, producer});
  producer.seen_at_ms = now_ms;
  return producer;
}

void ProducerState::Stage(const RecordBatchView& header, int64_t now_ms) {
  if (!header.has_producer() || (header.is_control() && header.record_count() > 0)) return;
  Producer& producer = StageProducer(header, now_ms);
  if (header.is_control()) {
    // A marker is emptied only after the records of its transaction. A follower that was away for
    // delete.retention.ms may still have them. An abort would hide the producer's later records
    // too, because a consumer ends an abort only at a marker that says so.
    return StageMarker(header,
                       {.producer = {header.producer_id(), header.producer_epoch()},
                        .coordinator_epoch = producer.coordinator_epoch,
                        .commits = true},
                       now_ms);
  }
  if (header.is_transactional() && !producer.has_open_transaction()) {
    steps_.push_back({TransactionStep::Kind::kBegin,
                      {header.base_offset(), header.producer_id()},
                      header.base_offset()});
  }
  producer.Apply(header);
}

void ProducerState::StageMarker(const RecordBatchView& header, const TransactionMarker& marker,
                                int64_t now_ms) {
  Producer& producer = StageProducer(header, now_ms);
  if (producer.has_open_transaction()) {
    steps_.push_back(
        {marker.commits ? TransactionStep::Kind::kCommit : TransactionStep::Kind::kAbort,
         {producer.transaction_first_offset, marker.producer.id},
         header.base_offset()});
  }
  producer.ApplyMarker(marker, header.max_timestamp());
  guards_.OnMarker(marker);
}

void ProducerState::Commit() {
  undo_.clear();
  for (const TransactionStep& step : steps_) {
    const bool begins = step.kind == TransactionStep::Kind::kBegin;
    SetOpenCount(open_count_ + (begins ? 1 : -1));
    // The guard of a transaction that is still open has done its work.
    const Producer& producer = producers_.at(step.transaction.producer_id);
    if (begins && producer.has_open_transaction()) {
      guards_.Withdraw({step.transaction.producer_id, producer.epoch});
    }
  }
  steps_.clear();
  if (std::ssize(producers_) != reported_count_) FitBudget();
}

void ProducerState::RollBack() {
  last_staged_ = nullptr;
  steps_.clear();
  for (; !undo_.empty(); undo_.pop_back()) {
    const Undo& undo = undo_.back();
    if (undo.was_unknown) {
      producers_.erase(undo.producer_id);
    } else {
      producers_[undo.producer_id] = undo.before;
    }
  }
}

void ProducerState::Expire(int64_t now_ms, int64_t expiration_ms) {
  DCHECK(undo_.empty());
  const int64_t quiet_since_ms = now_ms - std::min(expiration_ms, kRetryWindowMs);
  last_staged_ = nullptr;
  absl::erase_if(producers_, [&](const auto& entry) {
    const Producer& producer = entry.second;
    return producer.timestamp <= now_ms - expiration_ms && producer.seen_at_ms <= quiet_since_ms &&
           !producer.has_open_transaction();
  });
  guards_.Expire(now_ms);
  FitBudget();
  // Gives back the memory of a past peak.
  if (producers_.size() < producers_.capacity() / 4) producers_.rehash(0);
  undo_ = std::vector<Undo>();
}

void ProducerState::Reset(ProducerMap producers, int64_t now_ms) {
  DCHECK(undo_.empty());
  last_staged_ = nullptr;
  producers_ = std::move(producers);
  for (auto& [id, producer] : producers_) producer.seen_at_ms = now_ms;
  guards_.Clear();
  SetOpenCount(std::ssize(OpenTransactionSet()));
  FitBudget();
}

std::set<OpenTransaction> ProducerState::OpenTransactionSet() const {
  std::set<OpenTransaction> open;
  for (const auto& [id, producer] : producers_) {
    if (producer.has_open_transaction()) open.insert({producer.transaction_first_offset, id});
  }
  return open;
}

void ProducerState::AddToWorkingSet(WorkingSet::Recorder& set) const {
  set.Add(last_staged_);
  set.Add(undo_.data());
}

void ProducerState::CheckInvariants(int64_t log_end_offset) const {
  CHECK(undo_.empty()) << "a run was neither committed nor rolled back";
  CHECK(last_staged_ == nullptr || last_staged_ == &producers_.at(last_staged_id_));
  if (budget_ != nullptr) CHECK_EQ(reported_count_, std::ssize(producers_));
  CHECK_EQ(open_count_, std::ssize(OpenTransactionSet()));
  for (const auto& [id, producer] : producers_) {
    CHECK_LE(size_t{producer.batch_count}, Producer::kMaxBatches) << "producer " << id;
    CHECK_LT(producer.transaction_first_offset, log_end_offset) << "producer " << id;
    int64_t last_offset = -1;
    for (const ProducerBatch& batch : producer.batches()) {
      CHECK_LT(last_offset, batch.base_offset()) << "producer " << id;
      last_offset = batch.last_offset;
    }
    CHECK_LT(last_offset, log_end_offset) << "producer " << id;
  }
}

void ProducerState::SetOpenCount(int64_t count) {
  const int64_t added = count - std::exchange(open_count_, count);
  if (budget_ != nullptr) budget_->AddOpenTransactions(added);
}

void ProducerState::FitBudget() {
  if (budget_ == nullptr) return;
  ReportCount();
  const int64_t excess = std::min(budget_->Excess(reported_count_),
                                  reported_count_ - open_count_ - ProducerBudget::kMinShare);
  // The search passes the open transactions too, so it has to be worth their number.
  if (excess <= open_count_ / 8) return;
  GYRE_LOG_EVERY(WARNING, 600)
      << "a partition forgets the oldest " << excess << " of its " << reported_count_
      << " idempotent producers, whose retries would now be stored twice; "
         "let clients reuse their producers, or raise --max_producer_states";
  ForgetOldest(excess);
  ReportCount();
}

void ProducerState::ReportCount() {
  const int64_t count = std::ssize(producers_);
  budget_->Update(std::exchange(reported_count_, count), count);
}

void ProducerState::ForgetOldest(int64_t count) {
  // Age is measured in offsets, because clients choose their timestamps.
  std::vector<std::pair<int64_t, int64_t>> offsets_and_ids;
  offsets_and_ids.reserve(producers_.size());
  for (const auto& [id, producer] : producers_) {
    if (producer.has_open_transaction()) continue;
    offsets_and_ids.emplace_back(
        producer.batches().empty() ? -1 : producer.batches().back().last_offset, id);
  }
  const auto kept = offsets_and_ids.begin() + std::min(count, std::ssize(offsets_and_ids));
  std::nth_element(offsets_and_ids.begin(), kept, offsets_and_ids.end());
  last_staged_ = nullptr;
  for (auto old = offsets_and_ids.begin(); old != kept; ++old) producers_.erase(old->second);
}

}  // namespace gyre
