#include "engine/storage/producers/producer_state.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>
#include <vector>

#include "glog/logging.h"

namespace gyre {

ProducerState::~ProducerState() {
  if (budget_ != nullptr) budget_->Update(reported_count_, 0);
}

ProducerVerdict ProducerState::Check(const RecordBatchView& header) const {
  const auto found = producers_.find(header.producer_id());
  return found == producers_.end() ? ProducerVerdict() : found->second.Check(header);
}

void ProducerState::Stage(const RecordBatchView& header, int64_t now_ms) {
  if (!header.has_producer()) return;
  const auto [entry, was_unknown] = producers_.try_emplace(header.producer_id());
  auto& [id, producer] = *entry;
  if (undo_.empty() || undo_.back().producer_id != id) undo_.push_back({id, was_unknown, producer});
  producer.Apply(header);
  producer.seen_at_ms = now_ms;
}

void ProducerState::Commit() {
  undo_.clear();
  if (std::ssize(producers_) != reported_count_) FitBudget();
}

void ProducerState::RollBack() {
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
  absl::erase_if(producers_, [&](const auto& entry) {
    const Producer& producer = entry.second;
    return producer.timestamp <= now_ms - expiration_ms && producer.seen_at_ms <= quiet_since_ms &&
           !producer.has_open_transaction();
  });
  FitBudget();
  // Gives back the memory of a past peak.
  if (producers_.size() < producers_.capacity() / 4) producers_.rehash(0);
  undo_ = std::vector<Undo>();
}

void ProducerState::Reset(ProducerMap producers, int64_t now_ms) {
  DCHECK(undo_.empty());
  producers_ = std::move(producers);
  for (auto& [id, producer] : producers_) producer.seen_at_ms = now_ms;
  FitBudget();
}

void ProducerState::CheckInvariants(int64_t log_end_offset) const {
  CHECK(undo_.empty()) << "a run was neither committed nor rolled back";
  if (budget_ != nullptr) CHECK_EQ(reported_count_, std::ssize(producers_));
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

void ProducerState::FitBudget() {
  if (budget_ == nullptr) return;
  ReportCount();
  const int64_t excess = budget_->Excess(reported_count_);
  if (excess == 0) return;
  LOG_EVERY_N(WARNING, 1000) << "a partition forgets the oldest " << excess << " of its "
                             << reported_count_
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
  for (auto old = offsets_and_ids.begin(); old != kept; ++old) producers_.erase(old->second);
}

}  // namespace gyre
