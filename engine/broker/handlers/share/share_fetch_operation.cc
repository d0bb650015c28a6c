#include "engine/broker/handlers/share/share_fetch_operation.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "absl/types/span.h"
#include "engine/base/clock.h"
#include "engine/broker/handlers/records/cold_read_limit.h"
#include "engine/broker/metrics/broker_metrics.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/concurrent/blocking.h"
#include "engine/concurrent/counted_continuation.h"
#include "engine/purgatory/delayed_operation_purgatory.h"
#include "engine/storage/preload.h"

namespace gyre {
namespace {

// A long run of aborted batches is passed in steps, between which the deadline is checked.
constexpr int kMaxAcquireRoundsPerTurn = 16;
// Bounds for a processor. A request that changes its session visits all partitions.
constexpr size_t kMaxInlineSourceCount = 256;
constexpr size_t kMaxInlineSessionSize = 4096;
// Each look for a batch that fits into a nearly full answer may read from the disk.
constexpr int kMaxTooLargeBatchCount = 8;
// An answer may need only one or two partitions, so a preload also serves the next fetches.
constexpr size_t kPreloadedSourceCount = 64;

}  // namespace

// Takes a fetch that has not begun to wait from its processor to a handler.
class ShareFetchOperation::Handover final : public CountedContinuation {
 public:
  explicit Handover(ShareFetchOperation& fetch) : fetch_(&fetch) {}
  using CountedContinuation::PostOn;

 private:
  ~Handover() override {
    if (fetch_) fetch_->OnDrop();
  }
  void Run() override { std::exchange(fetch_, nullptr)->AnswerOrWait(); }

  RefPtr<ShareFetchOperation> fetch_;
};

// The sources and the backlog, merged in the order of their turns.
class ShareFetchOperation::SourceOrder {
 public:
  explicit SourceOrder(ShareFetchOperation& fetch)
      : fetch_(fetch), sources_(fetch.sources_), polled_count_(sources_.size()) {
    fetch_.SortSources();
    const auto first =
        std::ranges::upper_bound(sources_, fetch_.visit_.watches->first_served(), {}, &Source::id);
    next_polled_ = static_cast<size_t>(first - sources_.begin());
    polled_end_ = next_polled_ + polled_count_;
  }

  // Whether a source has that turn. May add sources from the backlog, which moves all sources.
  bool TryReach(size_t turn) {
    while (indexes_.size() <= turn) {
      const ShareWatches::Watch* const rival =
          next_polled_ < polled_end_ ? sources_[next_polled_ % polled_count_].watch : nullptr;
      const bool is_added = fetch_.TryAddFromBacklog(rival);
      if (!is_added && rival == nullptr) return false;
      indexes_.push_back(is_added ? sources_.size() - 1 : next_polled_++ % polled_count_);
    }
    return true;
  }
  // Precondition: the turn is reached.
  Source& operator[](size_t turn) { return sources_[indexes_[turn]]; }

 private:
  ShareFetchOperation& fetch_;
  std::vector<Source>& sources_;
  const size_t polled_count_;  // the sources at the start
  size_t next_polled_ = 0;     // modulo polled_count_, like polled_end_
  size_t polled_end_ = 0;
  absl::InlinedVector<size_t, 256> indexes_;  // by turn
};

ShareFetchOperation::ShareFetchOperation(RefPtr<ShareCall> call, const Wish& wish,
                                         ShareLeader::Visit visit)
    : DelayedOperation(std::max<int64_t>(wish.deadline_ms - call->services().clock.NowMs(), 0)),
      call_(std::move(call)),
      wish_(wish),
      visit_(std::move(visit)) {}

int64_t ShareFetchOperation::NowMs() const { return call_->services().clock.NowMs(); }

void ShareFetchOperation::Start() {
  ShareWatches& watches = *visit_.watches;
  // No share-partition reports a lost right.
  if (call_->services().authorizer != nullptr) {
    watches.WakeTopicsIf([this](const Uuid& topic_id) { return call_->WouldRefuse(topic_id); });
  }
  if (wish_.wants_records()) watches.Attach(*this, /*may_decline=*/wish_.min_bytes > 1);
  AnswerOrWait();
}

void ShareFetchOperation::AnswerOrWait() {
  RequestContext& context = call_->context();
  if (context.abandoned() || TryAcquire(wish_.min_bytes)) return Answer();
  if (awaits_handler_)
    return MakeRef<Handover>(*this)->PostOn(call_->services().share_leader->lane());
  const int64_t wait_ms = wish_.deadline_ms - NowMs();
  if (wait_ms <= 0 || !context.TryWait(visit_.watches->size(), wait_ms)) return AnswerWithLess();
  CheckInline(context.inline_lane());
  // A client that has closed would keep its connection, and so its records, until max_wait_ms.
  context.request()->WatchPeer(RefPtr<RefCounted>(this), [](RefCounted& self) {
    static_cast<ShareFetchOperation&>(self).RequestComplete();
  });
  DelayedOperationPurgatory& purgatory = call_->services().replicas.fetch_purgatory();
  purgatory.TryCompleteElseWatch(RefPtr<DelayedOperation>(this), {});
}

bool ShareFetchOperation::TryComplete() {
  if (call_->context().abandoned() || TryAcquire(wish_.min_bytes)) return ForceComplete();
  return awaits_handler_ && RetryOnHandler();
}

void ShareFetchOperation::OnComplete() {
  // A wait that a close or a drain has cut short acquires nothing.
  const bool has_expired = NowMs() >= wish_.deadline_ms && !call_->context().abandoned();
  if (has_expired && !has_records_) return AnswerWithLess();
  Answer();
}

void ShareFetchOperation::OnDrop() {
  GiveWatchesBack();
  call_->context().Close("the broker stops");
}

// --- Acquiring.

bool ShareFetchOperation::TryAcquire(int64_t min_bytes) {
  for (int round = 0; round < kMaxAcquireRoundsPerTurn; ++round) {
    awaits_handler_ =
        !MayBlock() && (awaits_handler_ || !IsBrief(sources_.size() + visit_.watches->due_count()));
    if (awaits_handler_) return false;
    const bool may_acquire = CollectOffers() && (TryFindBytes(min_bytes) || HasUrgentError());
    if (!may_acquire) return HasUrgentError();
    // Only the end of its lock would release a record of a closed session. That still
    // happens if the session closes during AcquireOffered.
    if (!call_->services().share_leader->HasSession(call_->key())) return true;
    AcquireOffered();
    if (has_records_) return true;
  }
  RequestCheck();
  return false;
}

bool ShareFetchOperation::IsBrief(size_t source_count) const {
  return wish_.min_bytes <= 1 && source_count <= kMaxInlineSourceCount &&
         visit_.watches->size() <= kMaxInlineSessionSize && !visit_.watches->has_backlog();
}

bool ShareFetchOperation::CollectOffers() {
  ShareWatches& watches = *visit_.watches;
  for (Source& source : sources_) Poll(source);
  std::vector<ShareWatches::Due> due = watches.TakeDue();
  if (sources_.empty()) sources_.reserve(due.size());
  for (ShareWatches::Due& each : due) AddSource(std::move(each));
  return std::ranges::any_of(sources_, &Source::has_offer) ||
         (wish_.wants_records() && watches.has_backlog());
}

void ShareFetchOperation::AddSource(ShareWatches::Due due) {
  Source& source =
      sources_.emplace_back(Source{.watch = due.watch, .loaded = std::move(due.woken_by)});
  ShareError error = {call_->FindLedPartition(source.id(), source.partition)};
  if (error.ok() && wish_.wants_records() && !source.loaded) {
    error = call_->services().share_leader->FindOrLoad(call_->key().group_id, source.partition,
                                                       source.loaded);
  }
  if (!error.ok()) Fail(source, error);
  Poll(source);
}

bool ShareFetchOperation::TryAddFromBacklog(const ShareWatches::Watch* rival) {
  ShareWatches::Watch* const watch = visit_.watches->TryTakeFromBacklog(rival);
  if (watch != nullptr) AddSource({watch});
  return watch != nullptr;
}

void ShareFetchOperation::SortSources() {
  // The sources are mostly in order, and a sort would move each of them even then.
  if (std::ranges::is_sorted(sources_, {}, &Source::watch)) return;
  std::ranges::sort(sources_, {}, &Source::watch);
}

void ShareFetchOperation::Poll(Source& source) {
  source.offer = {};
  if (!source.loaded || !source.error.ok()) return;
  source.offer = source.loaded->Poll(*source.watch);
  if (!source.offer.error.ok()) Fail(source, source.offer.error);
}

void ShareFetchOperation::Fail(Source& source, const ShareError& error) {
  source.error = error;
  if (source.loaded) source.loaded->Leave(*source.watch);
}

bool ShareFetchOperation::HasUrgentError() const {
  // Other errors last, and the client would ask again at once. They wait for the other partitions.
  bool can_get_records = wish_.wants_records() && sources_.size() < visit_.watches->size();
  for (const Source& source : sources_) {
    if (source.error.code == ErrorCode::kNotLeaderOrFollower) return true;
    can_get_records |= source.loaded && source.error.ok();
  }
  return !can_get_records;
}

bool ShareFetchOperation::TryFindBytes(int64_t min_bytes) {
  if (min_bytes <= 1) return true;
  for (size_t i = 0; i < sources_.size() || TryAddFromBacklog(); ++i) {
    const Source& source = sources_[i];
    if (!source.has_offer()) continue;
    min_bytes -= source.loaded->CountReadyBytes(source.offer, min_bytes);
    if (min_bytes <= 0) return true;
  }
  return false;
}

// Each partition in an answer costs a read now and a write later. So one partition may fill the
// answer, and the partitions take turns to be first.
void ShareFetchOperation::AcquireOffered() {
  AcquireLimits limits = wish_.limits;
  int64_t bytes_left = wish_.max_bytes;
  int too_large_count = 0;
  SourceOrder order(*this);
  for (size_t turn = 0; limits.max_records > 0 && bytes_left > 0 && order.TryReach(turn); ++turn) {
    if (!order[turn].has_offer()) continue;
    MaybePreload(order, turn);
    Source& source = order[turn];
    // The answer's first batch is given whole, so that a small limit cannot stop the client.
    std::optional<LoadedSharePartition::Delivery> delivery = source.loaded->TryAcquire(
        source.offer, call_->key().member_id, limits, bytes_left, /*min_one_batch=*/!has_records_);
    if (!delivery.has_value()) {
      awaits_handler_ = true;
      return;
    }
    if (delivery->error != ErrorCode::kNone) Fail(source, {delivery->error});
    if (delivery->is_too_large && ++too_large_count == kMaxTooLargeBatchCount) return;
    if (delivery->ranges.empty()) continue;
    // The partitions up to this one are visited, so the others keep their order.
    if (!std::exchange(has_records_, true)) visit_.watches->set_first_served(source.id());
    bytes_left -= delivery->slice.size_bytes;
    for (const AcquiredRange& range : delivery->ranges) {
      limits.max_records -= static_cast<int32_t>(range.last_offset - range.first_offset + 1);
    }
    source.acquired = std::move(delivery->ranges);
    source.records = {.slice = std::move(delivery->slice), .recent = delivery->recent};
  }
}

void ShareFetchOperation::MaybePreload(SourceOrder& order, size_t first_turn) {
  const int64_t disk_bytes_left = ColdReadLimit::kMaxDiskBytes - preloaded_bytes_;
  if (!MayBlock() || disk_bytes_left <= 0) return;
  const int64_t now_ms = call_->services().replicas.logs().clock().WallTimeMs();
  const auto needs_preload = [now_ms](const Source& source) {
    return source.has_offer() && source.offer.from_offset >= source.watch->next_preload_offset() &&
           source.partition->log().ages().IsOld(source.offer.from_offset, now_ms);
  };
  if (!needs_preload(order[first_turn])) return;
  std::array<PreloadResult, kPreloadedSourceCount> results = {};
  std::vector<PlannedRead> reads;
  std::vector<size_t> turns;
  for (size_t turn = first_turn; turn < first_turn + results.size() && order.TryReach(turn);
       ++turn) {
    const Source& source = order[turn];
    if (!needs_preload(source)) continue;
    reads.push_back(
        {&source.partition->log(), source.offer.from_offset, INT32_MAX, &results[turns.size()]});
    turns.push_back(turn);
  }
  preloaded_bytes_ += PreloadReads(reads, INT64_MAX, disk_bytes_left);
  // A range that was too long is marked too, or each fetch of a long backlog would look ahead.
  for (size_t i = 0; i < turns.size() && results[i] != PreloadResult::kPutOff; ++i) {
    const Source& source = order[turns[i]];
    source.watch->set_next_preload_offset(source.offer.bound_offset);
  }
}

void ShareFetchOperation::GiveWatchesBack() {
  const std::shared_ptr<ShareWatches> watches = std::move(visit_.watches);
  watches->Detach();
  for (const Source& source : sources_) {
    if (!source.loaded || !source.error.ok()) {
      watches->MakeDue(*source.watch, source.loaded.get());
    } else if (source.has_records_left()) {
      watches->AddToBacklog(*source.watch, *source.loaded);
    } else {
      watches->Rest(*source.watch, source.loaded);
    }
  }
  watches->GiveBack();
}

// --- Answering.

void ShareFetchOperation::AnswerWithLess() {
  if (wish_.min_bytes > 1 || awaits_handler_) TryAcquire(/*min_bytes=*/0);
  Answer();
}

void ShareFetchOperation::Answer() {
  // Records that this fetch leaves behind may have to come from the disk. They are not yet in the
  // backlog that IsBrief sees.
  call_->context().session().marks.Set(
      SessionMarks::kExpectsBriefRequest,
      IsBrief(sources_.size()) && std::ranges::none_of(sources_, &Source::has_records_left));
  proto::ShareFetchResponse response{.acquisition_lock_timeout_ms = visit_.lock_duration_ms};
  std::vector<NetworkSend::Part> parts;
  std::vector<TopicIdPartition> failed;
  int64_t recent_left_bytes = OutgoingRecords::kRecentBytesPerAnswer;
  SortSources();
  // An acknowledged partition is no source if it has no news, or has left the session.
  auto result = call_->results().begin();
  const auto results_end = call_->results().end();
  for (Source& source : sources_) {
    for (; result != results_end && result->id < source.id(); ++result) {
      AddAcknowledged(*result, response);
    }
    if (!source.acquired.empty() && !source.records.TryPinOrCopy(recent_left_bytes)) {
      source.error = {ErrorCode::kKafkaStorageError};
      source.acquired.clear();
    }
    if (result != results_end && result->id == source.id()) {
      Describe(source, AddAcknowledged(*result++, response), parts);
    } else if (!source.error.ok() || !source.acquired.empty() ||
               std::ranges::binary_search(visit_.must_answer, source.id())) {
      Describe(source, AddSharePartition(source.id(), response), parts);
    }
    if (source.error.ok()) continue;
    failed.push_back(source.id());
    call_->MaybeTellLeader(source.error.code, response);
  }
  for (; result != results_end; ++result) AddAcknowledged(*result, response);
  if (!failed.empty()) call_->services().share_leader->NoteErrors(call_->key(), failed);
  GiveWatchesBack();
  call_->context().Reply(response, absl::MakeSpan(parts));
}

proto::ShareFetchResponse::Partition& ShareFetchOperation::AddAcknowledged(
    const ShareCall::Result& result, proto::ShareFetchResponse& response) {
  proto::ShareFetchResponse::Partition& partition = AddSharePartition(result.id, response);
  partition.acknowledge_error_code = result.error.code;
  partition.acknowledge_error_message = MessageOf(result.error);
  call_->MaybeTellLeader(result.error.code, response);
  return partition;
}

void ShareFetchOperation::Describe(Source& source, proto::ShareFetchResponse::Partition& partition,
                                   std::vector<NetworkSend::Part>& parts) const {
  partition.error_code = source.error.code;
  partition.error_message = MessageOf(source.error);
  call_->services().metrics.topics.CountFetch(
      source.partition ? &source.partition->counts() : nullptr, source.error.code,
      source.records.slice.size_bytes);
  if (source.acquired.empty()) return;
  partition.acquired_records.reserve(source.acquired.size());
  for (const AcquiredRange& range : source.acquired) {
    partition.acquired_records.push_back({.first_offset = range.first_offset,
                                          .last_offset = range.last_offset,
                                          .delivery_count = range.delivery_count});
  }
  partition.records = source.records.view();
  source.records.MoveTo(parts);
}

}  // namespace gyre
