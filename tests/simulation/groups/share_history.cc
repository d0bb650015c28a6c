#include "tests/simulation/groups/share_history.h"

#include "absl/strings/str_cat.h"

namespace gyre::sim {

void ShareHistory::OnDelivered(const std::string& member, int64_t offset, const Exchanged& exchange,
                               int64_t lock_end_ms) {
  if (const auto finish = finished_.find(offset);
      finish != finished_.end() && finish->second.answered_step < exchange.asked_step &&
      finish->second.highest_epoch <= exchange.lowest_epoch) {
    Report(kRedelivered, offset);
  }
  for (const auto& [other, holds] : holds_) {
    const auto hold = holds.find(offset);
    if (hold != holds.end() && hold->second.exchange.answered_step < exchange.asked_step &&
        exchange.answered_ms < hold->second.lock_end_ms &&
        hold->second.exchange.HasSameLeaderAs(exchange)) {
      contested_[other].insert(offset);
    }
  }
  holds_[member][offset] = {exchange, lock_end_ms};
}

void ShareHistory::OnGivenUp(const std::string& member, int64_t offset) {
  holds_[member].erase(offset);
}

void ShareHistory::OnSessionAsked(const std::string& member) {
  if (auto node = contested_.extract(member)) on_trial_[member].merge(node.mapped());
}

void ShareHistory::OnSessionConfirmed(const std::string& member) {
  for (const int64_t offset : on_trial_[member]) Report(kHeldTwice, offset);
  on_trial_.erase(member);
}

void ShareHistory::OnSessionEnded(const std::string& member) {
  holds_.erase(member);
  contested_.erase(member);
  on_trial_.erase(member);
}

void ShareHistory::OnFinished(int64_t offset, const Exchanged& exchange) {
  finished_.try_emplace(offset, exchange);
}

void ShareHistory::OnRecordSeen(int64_t offset, absl::string_view value) {
  if (values_.try_emplace(offset, value).first->second != value) Report("has two values", offset);
}

void ShareHistory::OnDeadLetter(int64_t offset, std::optional<absl::string_view> value) {
  if (value) OnRecordSeen(offset, *value);
  with_letters_.insert(offset);
}

std::optional<int64_t> ShareHistory::FindUnsettled(const RecordsByOffset& records) const {
  for (const auto& [offset, record] : records) {
    if (!maybe_accepted_.contains(offset) && !with_letters_.contains(offset)) return offset;
    if (values_.contains(offset) && values_.at(offset) != record.value) return offset;
  }
  return std::nullopt;
}

void ShareHistory::Report(absl::string_view what, int64_t offset) {
  absl::StrAppend(&anomalies_, what, ": offset ", offset, "\n");
}

}  // namespace gyre::sim
