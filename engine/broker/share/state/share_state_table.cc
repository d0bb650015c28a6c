#include "engine/broker/share/state/share_state_table.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "engine/base/limited_log.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/share/state/share_records.h"
#include "engine/broker/share/state/state_merge.h"
#include "glog/logging.h"
#include "proto/wire/error_code.h"

namespace gyre {
namespace {

// Requests wait while the table writes a slice of snapshots.
constexpr size_t kSnapshotSliceBytes = 256 << 10;

ShareStateResult NoRoomForShareState() {
  return {ErrorCode::kCoordinatorNotAvailable,
          "The coordinator's memory for groups is full; delete unused groups, or raise "
          "memory_limit_bytes."};
}

// A share-partition is charged for a few ranges from the beginning, so that consumers that keep
// their order never meet the memory limit.
int64_t ChargeOfRanges(const std::vector<StateRange>& ranges) {
  return static_cast<int64_t>(std::max<size_t>(ranges.capacity(), 8) * sizeof(StateRange));
}

int64_t ChargeOfShareKey(const SharePartitionKey& key) {
  constexpr int64_t kNodeBytes = 208;  // with the allocator's overhead
  return kNodeBytes + std::ssize(key.group_id);
}

// Wraps around as Java's int does.
int32_t NextSnapshotEpoch(int32_t epoch) {
  return static_cast<int32_t>(static_cast<uint32_t>(epoch) + 1);
}

}  // namespace

ShareStateTable::ShareStateTable(ShareStateContext context)
    : context_(std::move(context)), host_(context_.host) {}

ShareStateTable::~ShareStateTable() {
  context_.memory.Add(-charged_bytes_);
  context_.counts.share_partitions.fetch_sub(std::ssize(entries_), std::memory_order_relaxed);
}

// --- Requests.

ShareStateResult ShareStateTable::Handle(const ShareStateRequest& request) {
  using enum ShareStateRequest::Kind;
  const auto found = entries_.find(request.key);
  Entry* const entry = found == entries_.end() ? nullptr : &*found;
  ShareStateResult result = Judge(request, entry);
  if (result.error != ErrorCode::kNone) return result;
  if (entry == nullptr) return request.kind == kInitialize ? Initialize(request, nullptr) : result;
  const ShareState& state = entry->second.state;
  switch (request.kind) {
    case kInitialize:
      return Initialize(request, entry);
    case kRead:
      return Read(request.state.leader_epoch, *entry);
    case kWrite:
      return Write(request.state, state.leader_epoch, *entry);
    case kDelete:
      Delete(found);
      break;
    case kSummarize:
      result.state = {state.state_epoch, state.leader_epoch, state.start_offset,
                      state.delivery_complete_count};
      break;
  }
  return result;
}

ShareStateResult ShareStateTable::Judge(const ShareStateRequest& request,
                                        const Entry* entry) const {
  using enum ShareStateRequest::Kind;
  const auto& [kind, key, asked, inline_lane] = request;
  const bool is_leaders = kind == kRead || kind == kWrite;
  const bool has_state_epoch = kind == kInitialize || kind == kWrite;
  if (key.partition < 0) return {ErrorCode::kInvalidRequest, "The partition is negative."};
  if (is_leaders && asked.leader_epoch < 0) {
    return {ErrorCode::kInvalidRequest, "The leader epoch is negative."};
  }
  if (has_state_epoch && asked.state_epoch < 0) {
    return {ErrorCode::kInvalidRequest, "The state epoch is negative."};
  }
  if (key.group_id.size() > INT16_MAX) {
    return {ErrorCode::kInvalidRequest, "The group id is longer than 32,767 bytes."};
  }
  if (entry == nullptr) {
    if (is_leaders) return {ErrorCode::kInvalidRequest, "The share-partition is not initialized."};
  } else if (is_leaders && asked.leader_epoch < entry->second.state.leader_epoch) {
    return {ErrorCode::kFencedLeaderEpoch, "A later leader has read the state."};
  } else if (has_state_epoch && asked.state_epoch < entry->second.state.state_epoch) {
    return {ErrorCode::kFencedStateEpoch, "The state was initialized in a later epoch."};
  }
  if (!context_.has_partition(key.topic_id, key.partition)) {
    return {ErrorCode::kUnknownTopicOrPartition, "The topic or the partition does not exist."};
  }
  const bool writes =
      has_state_epoch || (entry != nullptr && kind == kDelete) ||
      (entry != nullptr && kind == kRead && asked.leader_epoch != entry->second.state.leader_epoch);
  if (writes && host_.lacks_replicas()) {
    return {ErrorCode::kCoordinatorNotAvailable,
            "Too few replicas of __share_group_state are in sync."};
  }
  return {};
}

ShareStateResult ShareStateTable::Initialize(const ShareStateRequest& request, Entry* entry) {
  if (entry == nullptr) {
    if (!FitsRecord(request.key, 0)) {
      return {ErrorCode::kMessageTooLarge, "The group id does not fit into a record."};
    }
    const absl::string_view group_id = request.key.group_id;
    if (!context_.memory.AdmitsGrowth(group_id,
                                      ChargeOfShareKey(request.key) + ChargeOfRanges({}))) {
      return NoRoomForShareState();
    }
    entry = &FindOrAdd(request.key);
  }
  const int64_t start_offset = std::max(request.state.start_offset, kUndecidedStartOffset);
  // The leader epoch stays, so that a deposed leader stays fenced.
  SetState({.state_epoch = request.state.state_epoch,
            .leader_epoch = entry->second.state.leader_epoch,
            .start_offset = start_offset,
            .delivery_complete_count = start_offset == kUndecidedStartOffset ? -1 : 0},
           *entry);
  entry->second.create_time_ms = host_.wall_time_ms();
  AppendSnapshot(*entry);
  return {};
}

ShareStateResult ShareStateTable::Read(int32_t leader_epoch, Entry& entry) {
  const ShareState& state = entry.second.state;
  if (leader_epoch != state.leader_epoch) {
    ShareStateResult written = Write({.start_offset = state.start_offset}, leader_epoch, entry);
    if (written.error != ErrorCode::kNone) return written;
  }
  return {.state = state};
}

ShareStateResult ShareStateTable::Write(const ShareState& change, int32_t leader_epoch,
                                        Entry& entry) {
  auto& [key, stored] = entry;
  ShareState update{stored.state.state_epoch, leader_epoch, stored.state.start_offset,
                    stored.state.delivery_complete_count};
  AdvanceStart(change, update);
  ShareState next = update;
  update.ranges = NormalizeRanges(change.ranges, update.start_offset);
  next.ranges = MergeRanges(stored.state.ranges, update.ranges, update.start_offset);

  // A state that was loaded with too many ranges may still shrink.
  const bool fits_snapshot = FitsRecord(key, next.ranges.size());
  if (!FitsRecord(key, update.ranges.size()) ||
      (!fits_snapshot && next.ranges.size() > stored.state.ranges.size())) {
    return {
        ErrorCode::kMessageTooLarge,
        "The state does not fit into a record; raise max.message.bytes of __share_group_state."};
  }
  if (!context_.memory.AdmitsGrowth(
          key.group_id, ChargeOfRanges(next.ranges) - ChargeOfRanges(stored.state.ranges))) {
    return NoRoomForShareState();
  }
  SetState(std::move(next), entry);
  context_.counts.writes.fetch_add(1, std::memory_order_relaxed);
  if (fits_snapshot && stored.update_count >= context_.config.updates_per_snapshot) {
    stored.create_time_ms = host_.wall_time_ms();
    AppendSnapshot(entry);
  } else {
    ++stored.update_count;
    Append(EncodeShareUpdateKey(key), EncodeShareUpdate(update, stored.snapshot_epoch));
  }
  return {};
}

void ShareStateTable::DeleteStateOfDeletedTopics() {
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    if (context_.has_partition(entry->first.topic_id, 0)) {
      ++entry;
    } else {
      entry = Delete(entry);
      host_.EndAtomicWrite();
    }
  }
}

// --- Changes.

ShareStateTable::Entry& ShareStateTable::FindOrAdd(const SharePartitionKey& key) {
  const auto [entry, is_new] = entries_.try_emplace(key);
  if (is_new) {
    Charge(ChargeOfShareKey(key) + ChargeOfRanges({}));
    context_.counts.share_partitions.fetch_add(1, std::memory_order_relaxed);
  }
  return *entry;
}

void ShareStateTable::SetState(ShareState state, Entry& entry) {
  Charge(ChargeOfRanges(state.ranges) - ChargeOfRanges(entry.second.state.ranges));
  entry.second.state = std::move(state);
}

ShareStateTable::Entries::iterator ShareStateTable::Erase(Entries::iterator entry) {
  Charge(-ChargeOfShareKey(entry->first) - ChargeOfRanges(entry->second.state.ranges));
  context_.counts.share_partitions.fetch_sub(1, std::memory_order_relaxed);
  return entries_.erase(entry);
}

ShareStateTable::Entries::iterator ShareStateTable::Delete(Entries::iterator entry) {
  Append(EncodeShareSnapshotKey(entry->first), std::nullopt);
  return Erase(entry);
}

void ShareStateTable::Charge(int64_t bytes) {
  charged_bytes_ += bytes;
  context_.memory.Add(bytes);
}

void ShareStateTable::Append(absl::string_view key, std::optional<absl::string_view> value) {
  ++record_count_;
  host_.Write(key, value);
}

void ShareStateTable::AppendSnapshot(Entry& entry) {
  auto& [key, stored] = entry;
  stored.snapshot_epoch = NextSnapshotEpoch(stored.snapshot_epoch);
  stored.update_count = 0;
  context_.counts.snapshots.fetch_add(1, std::memory_order_relaxed);
  Append(EncodeShareSnapshotKey(key),
         EncodeShareSnapshot(stored.state, stored.snapshot_epoch, stored.create_time_ms,
                             host_.wall_time_ms()));
}

bool ShareStateTable::FitsRecord(const SharePartitionKey& key, size_t range_count) const {
  return MaxShareRecordBytes(key, range_count) <= host_.max_record_bytes();
}

// --- Loading.

bool ShareStateTable::TryReplay(absl::string_view key, std::optional<absl::string_view> value) {
  std::optional<ShareRecord> record = DecodeShareRecord(key, value);
  if (!record.has_value()) return false;
  ++record_count_;
  if (record->kind == ShareRecord::Kind::kTombstone) {
    if (const auto found = entries_.find(record->key); found != entries_.end()) Erase(found);
    return true;
  }
  // An update may come first, if pruning took its snapshot. A later snapshot then follows.
  Entry& entry = FindOrAdd(record->key);
  Stored& stored = entry.second;
  ShareState& state = record->state;
  state.leader_epoch = std::max(state.leader_epoch, stored.state.leader_epoch);
  stored.snapshot_epoch = record->snapshot_epoch;
  if (record->kind == ShareRecord::Kind::kSnapshot) {
    state.ranges = NormalizeRanges(state.ranges, state.start_offset);
    stored.update_count = 0;
    stored.create_time_ms = record->create_time_ms;
  } else {
    state.state_epoch = stored.state.state_epoch;
    state.start_offset = std::max(state.start_offset, stored.state.start_offset);
    state.ranges = MergeRanges(
        stored.state.ranges, NormalizeRanges(state.ranges, state.start_offset), state.start_offset);
    ++stored.update_count;
  }
  SetState(std::move(state), entry);
  return true;
}

void ShareStateTable::OnLoaded() {
  context_.memory.OnLoaded();
  snapshots_at_ms_ = host_.now_ms() + context_.config.cold_snapshot_interval_ms;
  // On a full disk the tombstones would fail, and with them every load.
  if (!host_.is_disk_full()) DeleteStateOfDeletedTopics();
}

// --- Pruning.

// The snapshots thus never outnumber the other records, and an idle table writes nothing.
int64_t ShareStateTable::NextSnapshotsMs() const {
  return record_count_ > 2 * std::ssize(entries_) ? snapshots_at_ms_ : kNoDeadline;
}

int64_t ShareStateTable::next_deadline_ms() const {
  return std::min(NextSnapshotsMs(), prunings_.empty() ? kNoDeadline : prunings_.front().at_ms);
}

void ShareStateTable::OnDeadline() {
  const int64_t now_ms = host_.now_ms();
  for (; !prunings_.empty() && prunings_.front().at_ms <= now_ms; prunings_.pop_front()) {
    host_.DeleteRecordsBefore(prunings_.front().start_offset);
    context_.counts.prunings.fetch_add(1, std::memory_order_relaxed);
  }
  if (NextSnapshotsMs() > now_ms) return;
  snapshots_at_ms_ = now_ms + std::max(context_.config.cold_snapshot_interval_ms, 1);
  if (host_.is_disk_full() || host_.lacks_replicas()) return;
  record_count_ = 0;
  SnapshotFrom({.partition = INT32_MIN}, host_.log_end_offset());
}

void ShareStateTable::SnapshotFrom(const SharePartitionKey& first, Offset start_offset) {
  auto entry = entries_.lower_bound(first);
  for (size_t bytes = 0; entry != entries_.end() && bytes < kSnapshotSliceBytes; ++entry) {
    const size_t range_count = entry->second.state.ranges.size();
    if (!FitsRecord(entry->first, range_count)) {
      GYRE_LOG_EVERY(WARNING, 600) << "the state of " << QuotedForLog(entry->first.ToString())
                                   << " does not fit into a record, so __share_group_state keeps "
                                      "growing; raise that topic's max.message.bytes";
      return;
    }
    bytes += MaxShareRecordBytes(entry->first, range_count);
    AppendSnapshot(*entry);
    host_.EndAtomicWrite();
  }
  StateMachineHost::Step next;
  if (entry != entries_.end()) {
    next = [this, key = entry->first, start_offset] { SnapshotFrom(key, start_offset); };
  } else {
    // The pause lets the snapshots reach the disks of brokers that commit without a sync.
    next = [this, start_offset] {
      prunings_.push_back({host_.now_ms() + context_.config.prune_interval_ms, start_offset});
    };
  }
  host_.WhenCommitted([post = host_.poster(), next = std::move(next)](ErrorCode error) mutable {
    if (error == ErrorCode::kNone) post(std::move(next));
  });
}

void ShareStateTable::CheckInvariants() const {
  int64_t bytes = 0;
  for (const auto& [key, stored] : entries_) {
    const ShareState& state = stored.state;
    CHECK(state.ranges == NormalizeRanges(state.ranges, state.start_offset)) << key.ToString();
    CHECK_GE(state.leader_epoch, 0) << key.ToString();
    bytes += ChargeOfShareKey(key) + ChargeOfRanges(state.ranges);
  }
  CHECK_EQ(bytes, charged_bytes_);
  CHECK(std::ranges::is_sorted(prunings_, {}, &Pruning::at_ms));
}

}  // namespace gyre
