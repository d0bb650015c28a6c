#include "engine/storage/producers/open_transactions.h"

#include <utility>

#include "glog/logging.h"

namespace gyre {

std::optional<OpenTransaction> OpenTransactions::Oldest(const OpenTransaction& ignored) const {
  if (first_unstable_offset() == INT64_MAX) return std::nullopt;
  MutexLock lock(mutex_);
  for (const OpenTransaction& transaction : open_) {
    if (transaction != ignored) return transaction;
  }
  return std::nullopt;
}

void OpenTransactions::Begin(const OpenTransaction& transaction) {
  MutexLock lock(mutex_);
  open_.insert(open_.end(), transaction);
  unstable_.insert(unstable_.end(), transaction);
  Publish();
}

void OpenTransactions::End(const OpenTransaction& transaction, int64_t marker_offset) {
  MutexLock lock(mutex_);
  DCHECK(open_.contains(transaction));
  open_.erase(transaction);
  ended_.push_back({transaction, marker_offset});
  Publish();
}

void OpenTransactions::DropEndedBelow(int64_t committed_offset) {
  MutexLock lock(mutex_);
  auto ended = ended_.begin();
  for (; ended != ended_.end() && ended->marker_offset < committed_offset; ++ended) {
    unstable_.erase(ended->transaction);
  }
  ended_.erase(ended_.begin(), ended);
  Publish();
}

void OpenTransactions::Reset(std::set<OpenTransaction> open, int64_t end_offset) {
  MutexLock lock(mutex_);
  // Damage may have hidden a marker from the caller.
  std::erase_if(ended_, [&](const Ended& ended) {
    return ended.marker_offset >= end_offset || open.contains(ended.transaction);
  });
  unstable_ = open;
  for (const Ended& ended : ended_) unstable_.insert(ended.transaction);
  open_ = std::move(open);
  Publish();
}

void OpenTransactions::Publish() {
  // A thread that finds no committed marker left must also find the offset that follows from that.
  first_unstable_offset_.store(unstable_.empty() ? INT64_MAX : unstable_.begin()->first_offset,
                               std::memory_order_release);
  first_marker_offset_.store(ended_.empty() ? INT64_MAX : ended_.front().marker_offset,
                             std::memory_order_release);
}

void OpenTransactions::CheckInvariants(const std::set<OpenTransaction>& open) const {
  MutexLock lock(mutex_);
  CHECK(open_ == open) << "the producers have other open transactions";
  std::set<OpenTransaction> unstable = open_;
  for (const Ended& ended : ended_) unstable.insert(ended.transaction);
  CHECK(unstable_ == unstable);
  CHECK_EQ(first_unstable_offset(), unstable.empty() ? INT64_MAX : unstable.begin()->first_offset);
}

}  // namespace gyre
