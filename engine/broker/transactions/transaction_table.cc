#include "engine/broker/transactions/transaction_table.h"

#include <algorithm>
#include <atomic>
#include <iterator>

#include "engine/base/limited_log.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/record/transaction_marker.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Estimates, with the nodes of the map and the schedules and the allocator's overhead.
constexpr int64_t kBytesPerTransactionalId = 312;
constexpr int64_t kBytesPerOpenTransaction = 128;
// The markers on their way hold a second copy of the partitions.
constexpr int64_t kBytesPerTransactionPartition = 96;

constexpr int64_t kFirstMarkerPauseMs = 10;
constexpr int64_t kLongestMarkerPauseMs = 1'000;
// Leaves the shard to requests when many ids are due together, as after a long stop.
constexpr int kMaxDueIdsPerTurn = 1'000;

int64_t BytesOfPartitions(const std::vector<TopicPartition>& partitions) {
  int64_t bytes = 0;
  for (const TopicPartition& partition : partitions) {
    bytes += kBytesPerTransactionPartition + (2 * std::ssize(partition.topic));
  }
  return bytes;
}

// The time since `then_ms`, within [0, max_ms] even if the wall clock has jumped.
int64_t BoundedAgeMs(int64_t then_ms, int64_t wall_time_ms, int64_t max_ms) {
  return wall_time_ms - std::clamp(then_ms, wall_time_ms - max_ms, wall_time_ms);
}

// A partition that knows a later epoch of the producer has ended the transaction already. A topic
// that takes no markers takes no transactional records either.
bool NeedsMarkerAgain(ErrorCode error) {
  return error != ErrorCode::kNone && error != ErrorCode::kInvalidProducerEpoch &&
         error != ErrorCode::kInvalidTopic;
}

}  // namespace

TransactionTable::TransactionTable(TransactionContext context)
    : context_(std::move(context)),
      shard_counts_(context_.counts),
      load_start_ms_(context_.host.now_ms()) {}

TransactionTable::~TransactionTable() {
  for (const auto& [id, entry] : entries_) Untrack(entry);
}

// --- Entries.

TransactionTable::Entry* TransactionTable::FindEntry(absl::string_view transactional_id) {
  const auto found = entries_.find(transactional_id);
  return found == entries_.end() ? nullptr : &found->second;
}

const TransactionMetadata* TransactionTable::Find(absl::string_view transactional_id) const {
  const auto found = entries_.find(transactional_id);
  return found == entries_.end() ? nullptr : &found->second.metadata;
}

void TransactionTable::ForEach(
    absl::FunctionRef<void(absl::string_view id, const TransactionMetadata&)> visit) const {
  for (const auto& [id, entry] : entries_) visit(id, entry.metadata);
}

TransactionTable::Entry& TransactionTable::AddEntry(absl::string_view transactional_id) {
  auto& [id, entry] = *entries_.try_emplace(std::string(transactional_id)).first;
  entry.id = id;
  Track(entry);
  return entry;
}

void TransactionTable::RemoveEntry(Entry& entry) {
  Untrack(entry);
  PublishOldestStart();
  entries_.erase(entries_.find(entry.id));
}

int64_t TransactionTable::SizeBytes(const Entry& entry, const TransactionMetadata& metadata) {
  return kBytesPerTransactionalId + std::ssize(entry.id) +
         (metadata.is_open() ? kBytesPerOpenTransaction : 0) +
         BytesOfPartitions(metadata.partitions) + BytesOfPartitions(entry.expected);
}

int64_t TransactionTable::ScheduledMs(const Entry& entry) {
  if (entry.ending == nullptr || entry.ending->waiting.empty()) return entry.time_ms;
  return std::min(entry.time_ms, entry.ending->waiting.front().deadline_ms);
}

void TransactionTable::Track(const Entry& entry) {
  const TransactionMetadata& metadata = entry.metadata;
  (metadata.is_open() ? deadlines_ : idle_times_).emplace(ScheduledMs(entry), entry.id);
  if (metadata.is_open()) start_times_.emplace(metadata.start_time_ms, entry.id);
  if (!metadata.is_open() && !entry.expected.empty()) expecting_.emplace(entry.time_ms, entry.id);
  context_.counts.ids_in(metadata.state).Add(1);
  context_.counts.memory.Add(SizeBytes(entry, metadata));
  PublishOldestStart();
}

void TransactionTable::Untrack(const Entry& entry) {
  const TransactionMetadata& metadata = entry.metadata;
  (metadata.is_open() ? deadlines_ : idle_times_).erase({ScheduledMs(entry), entry.id});
  if (metadata.is_open()) start_times_.erase({metadata.start_time_ms, entry.id});
  expecting_.erase({entry.time_ms, entry.id});
  context_.counts.ids_in(metadata.state).Add(-1);
  context_.counts.memory.Add(-SizeBytes(entry, metadata));
}

void TransactionTable::PublishOldestStart() {
  shard_counts_.oldest_start_time_ms.store(
      start_times_.empty() ? TransactionCounts::OfShard::kNoStart : start_times_.begin()->first,
      std::memory_order_relaxed);
}

void TransactionTable::Apply(Entry& entry, TransactionMetadata metadata) {
  const int64_t now_ms = context_.host.now_ms();
  const int64_t wall_time_ms = context_.host.wall_time_ms();
  const bool stays_ongoing = entry.metadata.state == TransactionState::kOngoing &&
                             entry.metadata.start_time_ms == metadata.start_time_ms &&
                             entry.metadata.timeout_ms == metadata.timeout_ms;
  Untrack(entry);
  entry.ending = metadata.is_prepared() ? std::make_unique<Ending>() : nullptr;
  if (metadata.is_prepared()) {
    entry.time_ms = now_ms;
  } else if (!metadata.is_open()) {
    entry.time_ms = now_ms - BoundedAgeMs(metadata.update_time_ms, wall_time_ms,
                                          context_.config.id_expiration_ms);
  } else if (!stays_ongoing) {  // A jump of the wall clock must not move a running timeout.
    const int64_t timeout_ms = std::max(metadata.timeout_ms, 0);
    entry.time_ms =
        now_ms + timeout_ms - BoundedAgeMs(metadata.start_time_ms, wall_time_ms, timeout_ms);
  }
  entry.metadata = std::move(metadata);
  Track(entry);
}

void TransactionTable::Expect(Entry& entry, std::vector<TopicPartition> partitions) {
  if (partitions.empty() && entry.expected.empty()) return;
  const CoordinatorMemory& memory = context_.counts.memory;
  const int64_t added_bytes = BytesOfPartitions(partitions) - BytesOfPartitions(entry.expected);
  const bool has_room = memory.used_bytes() + added_bytes <= memory.share_bytes() / 4;
  Untrack(entry);
  entry.expected = has_room ? std::move(partitions) : std::vector<TopicPartition>();
  Track(entry);
}

// --- Records.

std::string TransactionTable::EncodeValue(const TransactionMetadata& metadata) const {
  return EncodeTransactionValue(metadata, context_.feature_level());
}

void TransactionTable::WriteRecord(absl::string_view transactional_id,
                                   std::optional<absl::string_view> value) {
  WriteCompletions();
  context_.host.Write(EncodeTransactionKey(transactional_id), value);
}

void TransactionTable::Store(Entry& entry, TransactionMetadata metadata) {
  WriteRecord(entry.id, EncodeValue(metadata));
  Apply(entry, std::move(metadata));
}

void TransactionTable::WriteCompletions() {
  for (const auto& [key, value] : completions_) context_.host.Write(key, value);
  completions_.clear();
  completions_due_ms_ = kNoDeadline;
}

bool TransactionTable::TryReplay(absl::string_view key, std::optional<absl::string_view> value) {
  const std::optional<absl::string_view> id = DecodeTransactionKey(key);
  if (!id.has_value()) return false;
  Entry* const entry = FindEntry(*id);
  if (!value.has_value()) {
    if (entry != nullptr) RemoveEntry(*entry);
    return true;
  }
  std::optional<TransactionMetadata> metadata = DecodeTransactionValue(*value);
  if (!metadata.has_value()) return false;
  Apply(entry != nullptr ? *entry : AddEntry(*id), std::move(*metadata));
  return true;
}

// The prepared transactions are due already, so OnDeadline sends their markers.
void TransactionTable::OnLoaded() {
  context_.counts.memory.OnLoaded();
  shard_counts_.load_duration_ms.store(context_.host.now_ms() - load_start_ms_,
                                       std::memory_order_relaxed);
}

// --- Markers.

void TransactionTable::SendMarkers(Entry& entry) {
  const TransactionMetadata& metadata = entry.metadata;
  if (metadata.partitions.empty()) return Complete(entry);
  Untrack(entry);
  entry.time_ms = kNoDeadline;
  Track(entry);
  const TransactionMarker marker{
      .producer = metadata.producer,
      .coordinator_epoch = context_.host.leader_epoch(),
      .commits = metadata.commits(),
      .version = metadata.client_version == 2 ? TransactionVersion::k2 : TransactionVersion::k1};
  // The entry stays, and stays prepared, until this answer.
  auto done = [this, &entry, post = context_.host.poster()](std::vector<ErrorCode> errors) {
    post([this, &entry, errors = std::move(errors)] { OnMarkersAnswered(entry, errors); });
  };
  // No partition may hear of an outcome that a crash can take back.
  context_.host.WhenCommitted([&channel = context_.channel, marker,
                               partitions = metadata.partitions,
                               done = std::move(done)](ErrorCode error) mutable {
    if (error != ErrorCode::kNone) return done(std::vector(partitions.size(), error));
    channel.WriteMarkers(marker, std::move(partitions), std::move(done));
  });
}

void TransactionTable::OnMarkersAnswered(Entry& entry, const std::vector<ErrorCode>& errors) {
  CHECK_EQ(errors.size(), entry.metadata.partitions.size());
  std::vector<TopicPartition> unmarked;
  for (size_t i = 0; i < errors.size(); ++i) {
    const TopicPartition& partition = entry.metadata.partitions[i];
    if (!NeedsMarkerAgain(errors[i]) || !context_.has_partition(partition)) continue;
    unmarked.push_back(partition);
    if (entry.ending->retry_pause_ms < kLongestMarkerPauseMs) continue;
    GYRE_LOG_EVERY(WARNING, 10) << "the transaction of " << QuotedForLog(entry.id)
                                << " cannot end, because " << partition.ToString()
                                << " answers its marker with " << ErrorCodeName(errors[i])
                                << "; the coordinator keeps trying, and /health of the partition's "
                                   "leader names its trouble";
  }
  if (unmarked.empty()) return Complete(entry);
  context_.counts.marker_retries.Add(std::ssize(unmarked));
  int64_t& pause_ms = entry.ending->retry_pause_ms;
  pause_ms = std::clamp(2 * pause_ms, kFirstMarkerPauseMs, kLongestMarkerPauseMs);
  Untrack(entry);
  entry.metadata.partitions = std::move(unmarked);
  entry.time_ms = context_.host.now_ms() + pause_ms;
  Track(entry);
}

void TransactionTable::Complete(Entry& entry) {
  std::vector<WaitingRequest> waiting = TakeWaiting(entry, kNoDeadline);
  Apply(entry, AfterMarkers(entry.metadata, context_.host.wall_time_ms()));
  completions_.emplace_back(EncodeTransactionKey(entry.id), EncodeValue(entry.metadata));
  completions_due_ms_ =
      std::min(completions_due_ms_, context_.host.now_ms() + kMaxCompletionDelayMs);
  for (WaitingRequest& request : waiting) request.resume(ErrorCode::kNone);
}

std::vector<TransactionTable::WaitingRequest> TransactionTable::TakeWaiting(Entry& entry,
                                                                            int64_t until_ms) {
  std::vector<WaitingRequest>& waiting = entry.ending->waiting;
  const auto end = std::ranges::upper_bound(waiting, until_ms, {}, &WaitingRequest::deadline_ms);
  if (end == waiting.begin()) return {};
  Untrack(entry);
  std::vector<WaitingRequest> taken(std::make_move_iterator(waiting.begin()),
                                    std::make_move_iterator(end));
  waiting.erase(waiting.begin(), end);
  Track(entry);
  return taken;
}

void TransactionTable::DismissWaiting() {
  for (auto& [id, entry] : entries_) {
    if (entry.ending == nullptr) continue;
    for (WaitingRequest& request : TakeWaiting(entry, kNoDeadline)) {
      request.resume(ErrorCode::kNotCoordinator);
    }
  }
}

// --- Time.

int64_t TransactionTable::next_deadline_ms() const {
  int64_t deadline_ms = completions_due_ms_;
  if (!deadlines_.empty()) deadline_ms = std::min(deadline_ms, deadlines_.begin()->first);
  if (!expecting_.empty()) {
    deadline_ms = std::min(deadline_ms, expecting_.begin()->first + kExpectationMs);
  }
  if (idle_times_.empty()) return deadline_ms;
  return std::min(deadline_ms, idle_times_.begin()->first + context_.config.id_expiration_ms);
}

void TransactionTable::OnDeadline() {
  const int64_t now_ms = context_.host.now_ms();
  for (int count = 0; count < kMaxDueIdsPerTurn; ++count) {
    if (!deadlines_.empty() && deadlines_.begin()->first <= now_ms) {
      OnEntryDue(*FindEntry(deadlines_.begin()->second));
    } else if (!expecting_.empty() && expecting_.begin()->first + kExpectationMs <= now_ms) {
      Expect(*FindEntry(expecting_.begin()->second), {});
    } else if (TryExpireOne(context_.config.id_expiration_ms)) {
      context_.counts.expirations.Add(1);
    } else {
      break;
    }
    context_.host.EndAtomicWrite();
  }
  if (completions_due_ms_ <= now_ms) WriteCompletions();
}

void TransactionTable::OnEntryDue(Entry& entry) {
  const int64_t now_ms = context_.host.now_ms();
  if (entry.metadata.state == TransactionState::kOngoing) {
    context_.counts.timeouts.Add(1);
    GYRE_LOG_EVERY(WARNING, 1) << "the transaction of " << QuotedForLog(entry.id)
                               << " is aborted, because it has been open for "
                               << entry.metadata.timeout_ms
                               << " ms; if the producer still runs, let it commit sooner or raise "
                                  "its transaction.timeout.ms";
    Store(entry,
          AfterFence(entry.metadata, context_.feature_level(), context_.host.wall_time_ms()));
  }
  for (WaitingRequest& request : TakeWaiting(entry, now_ms)) {
    request.resume(ErrorCode::kConcurrentTransactions);
  }
  if (entry.time_ms <= now_ms) SendMarkers(entry);
}

bool TransactionTable::TryExpireOne(int64_t idle_ms) {
  if (idle_times_.empty() || idle_times_.begin()->first + idle_ms > context_.host.now_ms()) {
    return false;
  }
  Entry& entry = *FindEntry(idle_times_.begin()->second);
  WriteRecord(entry.id, std::nullopt);
  RemoveEntry(entry);
  return true;
}

void TransactionTable::CheckInvariants() const {
  CHECK_EQ(deadlines_.size() + idle_times_.size(), entries_.size());
  CHECK_EQ(deadlines_.size(), start_times_.size());
  CHECK_EQ(completions_.empty(), completions_due_ms_ == kNoDeadline);
  for (const auto& [id, entry] : entries_) {
    const TransactionMetadata& metadata = entry.metadata;
    CHECK(entry.id.data() == id.data()) << id;
    CHECK(metadata.producer.id >= 0 && metadata.producer.epoch >= 0) << id;
    CHECK((metadata.is_open() ? deadlines_ : idle_times_).contains({ScheduledMs(entry), id})) << id;
    CHECK_EQ(start_times_.contains({metadata.start_time_ms, id}), metadata.is_open()) << id;
    CHECK_EQ(expecting_.contains({entry.time_ms, id}),
             !metadata.is_open() && !entry.expected.empty())
        << id;
    CHECK(metadata.is_open() || metadata.partitions.empty()) << id;
    CHECK(std::ranges::adjacent_find(metadata.partitions, std::greater_equal<>()) ==
          metadata.partitions.end())
        << id;
    CHECK(metadata.is_prepared() || metadata.next_producer_id == -1) << id;
    CHECK(metadata.is_prepared() || entry.time_ms != kNoDeadline) << id;
    CHECK_EQ(entry.ending != nullptr, metadata.is_prepared()) << id;
    if (entry.ending == nullptr) continue;
    CHECK_LE(entry.ending->waiting.size(), kMaxWaitingRequests) << id;
    CHECK(std::ranges::is_sorted(entry.ending->waiting, {}, &WaitingRequest::deadline_ms)) << id;
  }
}

}  // namespace gyre
