#include "engine/storage/producers/verification_guards.h"

#include <algorithm>
#include <vector>

#include "engine/base/limited_log.h"

namespace gyre {

VerificationGuard VerificationGuards::Issue(ProducerIdAndEpoch producer, int32_t sequence,
                                            int64_t now_ms) {
  auto found = guards_.find({producer.id, producer.epoch});
  if (found == guards_.end()) {
    if (budget_ != nullptr && !budget_->HasRoomForGuard(count())) ForgetOlderHalf();
    // The time keeps a log that was opened again from repeating the numbers of its predecessor.
    last_number_ = std::max(last_number_ + 1, static_cast<uint64_t>(now_ms) << 20);
    found =
        guards_.try_emplace({producer.id, producer.epoch}, Entry{last_number_, now_ms, sequence})
            .first;
    ReportCount();
  }
  Entry& entry = found->second;
  entry.asked_at_ms = now_ms;
  entry.lowest_sequence = std::min(entry.lowest_sequence, sequence);
  return VerificationGuard{entry.number};
}

std::optional<int32_t> VerificationGuards::LowestSequence(ProducerIdAndEpoch producer,
                                                          VerificationGuard guard) const {
  const auto found = guards_.find({producer.id, producer.epoch});
  if (found == guards_.end() || VerificationGuard{found->second.number} != guard) {
    return std::nullopt;
  }
  return found->second.lowest_sequence;
}

std::optional<int32_t> VerificationGuards::LowestSequence(ProducerIdAndEpoch producer) const {
  const auto found = guards_.find({producer.id, producer.epoch});
  if (found == guards_.end()) return std::nullopt;
  return found->second.lowest_sequence;
}

void VerificationGuards::OnMarker(const TransactionMarker& marker) {
  ProducerIdAndEpoch ended = marker.producer;
  // A marker of version 2 carries the epoch of the next transaction, which may be waiting already.
  if (marker.version == TransactionVersion::k2) --ended.epoch;
  Withdraw(ended);
}

void VerificationGuards::Withdraw(ProducerIdAndEpoch producer) {
  guards_.erase(guards_.lower_bound({producer.id, INT32_MIN}),
                guards_.upper_bound({producer.id, producer.epoch}));
  ReportCount();
}

void VerificationGuards::Expire(int64_t now_ms) {
  std::erase_if(guards_,
                [&](const auto& each) { return each.second.asked_at_ms <= now_ms - kLifetimeMs; });
  ReportCount();
}

void VerificationGuards::Clear() {
  guards_.clear();
  ReportCount();
}

void VerificationGuards::ForgetOlderHalf() {
  GYRE_LOG_EVERY(WARNING, 10)
      << "a partition forgets half of its " << count()
      << " unverified transactions and refused new producers; a client may be inventing "
         "producer ids, or else raise --max_producer_states";
  std::vector<uint64_t> numbers;
  numbers.reserve(guards_.size());
  for (const auto& [producer, entry] : guards_) numbers.push_back(entry.number);
  const auto median = numbers.begin() + std::ssize(numbers) / 2;
  std::ranges::nth_element(numbers, median);
  std::erase_if(guards_, [&](const auto& each) { return each.second.number < *median; });
}

void VerificationGuards::ReportCount() {
  if (budget_ == nullptr || count() == reported_count_) return;
  budget_->AddGuards(count() - std::exchange(reported_count_, count()));
}

}  // namespace gyre
