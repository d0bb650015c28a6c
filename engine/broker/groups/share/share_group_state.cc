// The calls with which a share group initializes, replaces and deletes the state of its partitions.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/groups/share/share_group.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/share/state/share_state.h"
#include "glog/logging.h"

namespace gyre {

namespace {

using StatePurpose = ShareGroup::StateCall::Purpose;

// Adds a part to the call's last item.
void AddStatePart(const GroupPartition& partition, int64_t start_offset,
                  ShareGroup::StateCall& call) {
  call.parts.push_back({partition, call.items.size() - 1, start_offset});
}

void ListAsInitializing(const TopicImage& topic, int32_t index, ShareTopics& topics) {
  ShareTopic& listed = topics[topic.id];
  listed.name = topic.name;
  listed.is_deleting = false;
  if (!listed.initialized.contains(index)) listed.initializing.insert(index);
}

}  // namespace

std::optional<ShareGroup::StateCall> ShareGroup::MaybeBeginInitialization() {
  if (context_.host.now_ms() < next_initialization_ms_ || !may_call()) return std::nullopt;
  const Image image = context_.metadata.Current();
  StateCall call{.purpose = StatePurpose::kInitialize};
  ShareTopics next = topics();
  for (const auto& [name, count] : stored_.subscriptions().topics()) {
    const MetadataImage::TopicPtr topic = image->FindTopic(name);
    if (topic == nullptr) continue;
    // The partitions of a topic are one item, so only added partitions can lack state beside others
    // that have it. Their records must not be skipped under share.auto.offset.reset=latest.
    const ShareTopic& listed = next[topic->id];
    const int64_t start_offset = listed.initialized.empty() ? kUndecidedStartOffset : 0;
    call.items.emplace_back();
    for (int32_t index = 0; index < std::ssize(topic->partitions); ++index) {
      if (listed.initialized.contains(index)) continue;
      ListAsInitializing(*topic, index, next);
      AddStatePart({topic->id, index}, start_offset, call);
    }
  }
  next_initialization_ms_ = kNoDeadline;
  if (call.parts.empty()) return std::nullopt;
  call = Open(std::move(call), next);
  if (call.error == ErrorCode::kNone) {
    next_initialization_ms_ =
        context_.host.now_ms() + context_.config.share.initialize_retry_interval_ms;
    return call;
  }
  next_initialization_ms_ = context_.host.now_ms() + durations_.heartbeat_interval_ms;
  return std::nullopt;
}

GroupVerdict ShareGroup::CheckAdministration() const {
  if (!empty()) return {ErrorCode::kNonEmptyGroup, "The group has members. Stop them first."};
  if (may_call()) return {};
  return {ErrorCode::kCoordinatorLoadInProgress,
          "Another change of the group's offsets is under way. Try again."};
}

ShareGroup::StateCall ShareGroup::BeginAlteration(const std::vector<ShareStartOffset>& offsets) {
  if (const GroupVerdict verdict = CheckAdministration(); verdict.refuses()) return verdict;
  const Image image = context_.metadata.Current();
  StateCall call{.purpose = StatePurpose::kAlter};
  ShareTopics next = topics();
  for (const auto& [topic_id, index, start_offset] : offsets) {
    GroupVerdict& item = call.items.emplace_back();
    const MetadataImage::TopicPtr topic = image->FindTopic(topic_id);
    if (topic == nullptr || index < 0 || index >= std::ssize(topic->partitions)) {
      item = {ErrorCode::kUnknownTopicOrPartition, "There is no such partition."};
      continue;
    }
    ListAsInitializing(*topic, index, next);
    AddStatePart({topic_id, index}, start_offset, call);
  }
  call = Open(std::move(call), next);
  if (call.error == ErrorCode::kNone && !is_stored()) {
    Store(records_.GroupEpoch(stored_.epochs().group, /*metadata_hash=*/0));
  }
  return call;
}

ShareGroup::StateCall ShareGroup::BeginDeletion(const std::vector<Uuid>& topic_ids) {
  if (const GroupVerdict verdict = CheckAdministration(); verdict.refuses()) return verdict;
  const Image image = context_.metadata.Current();
  StateCall call{.purpose = StatePurpose::kDelete};
  ShareTopics next = topics();
  absl::flat_hash_set<Uuid> seen;
  for (const Uuid& topic_id : topic_ids) {
    GroupVerdict& item = call.items.emplace_back();
    const MetadataImage::TopicPtr topic = image->FindTopic(topic_id);
    if (topic == nullptr || !next.contains(topic_id)) {
      item = {ErrorCode::kUnknownTopicOrPartition, "The group has no offsets for the topic."};
    } else if (!seen.insert(topic_id).second) {
      item = {ErrorCode::kInvalidRequest, "The request names the topic twice."};
    } else {
      next[topic_id] = {.name = topic->name, .is_deleting = true};
      // The record lists no partitions for a topic whose deletion is resumed.
      for (int32_t index = 0; index < std::ssize(topic->partitions); ++index) {
        AddStatePart({topic_id, index}, /*start_offset=*/0, call);
      }
    }
  }
  return Open(std::move(call), next);
}

bool ShareGroup::RepeatsInitialization(const StateCall& call) const {
  return std::ranges::any_of(call.parts, [this](const StateCall::Part& part) {
    const auto listed = topics().find(part.partition.topic_id);
    return listed != topics().end() && listed->second.initializing.contains(part.partition.index);
  });
}

ShareGroup::StateCall ShareGroup::Open(StateCall call, const ShareTopics& topics) {
  // Each request has a copy of the group's id. A deletion must work while the memory is full.
  const bool deletes = call.purpose == StatePurpose::kDelete;
  const bool repeats = !deletes && RepeatsInitialization(call);
  CoordinatorMemory& memory = context_.counts.memory;
  const int64_t call_bytes =
      std::ssize(call.parts) * (int64_t{sizeof(ShareStateRequest)} + std::ssize(id_));
  GroupVerdict verdict;
  if (!deletes || call_bytes > memory.share_bytes())
    verdict = CheckGroupGrowth(id_, call_bytes, memory);
  if (!verdict.refuses()) verdict = StoreTopics(topics);
  if (verdict.refuses()) return verdict;
  if (repeats) {
    // In the same state epoch, a late initialization would wipe the acknowledgements since this
    // one.
    const GroupEpochs& epochs = stored_.epochs();
    Store(records_.GroupEpoch(std::min(epochs.group, INT32_MAX - 1) + 1, epochs.metadata_hash));
    context_.counts.share_rebalances.Add(1);
  }
  for (const auto& [partition, item, start_offset] : call.parts) {
    SharePartitionKey key{std::string(id_), partition.topic_id, partition.index};
    if (deletes) {
      call.requests.push_back(ShareStateRequest::Delete(std::move(key)));
    } else {
      call.requests.push_back(
          ShareStateRequest::Initialize(std::move(key), stored_.epochs().group, start_offset));
    }
  }
  open_call_ = call.purpose;
  return call;
}

GroupVerdict ShareGroup::StoreTopics(const ShareTopics& topics) {
  if (topics == stored_.topics()) return {};
  const GroupRecord record = records_.Topics(topics);
  GroupVerdict verdict =
      CheckRecordFits(id_, "The list of the group's partitions", record, context_.host);
  if (verdict.refuses()) return verdict;
  verdict = CheckGroupGrowth(id_, BytesOfShareTopics(topics) - stored_.topics_bytes(),
                             context_.counts.memory);
  if (verdict.refuses()) return verdict;
  Store(record);
  may_lack_partitions_ = true;
  return {};
}

ShareOutcome ShareGroup::Finish(StateCall call, const std::vector<ShareStateResult>& results) {
  DCHECK(open_call_ == call.purpose) << id_;
  open_call_.reset();
  std::vector<GroupVerdict>& items = call.items;
  bool has_failed = false;
  for (size_t i = 0; i < results.size(); ++i) {
    if (results[i].error == ErrorCode::kNone) continue;
    items[call.parts[i].item] = {results[i].error, std::string(results[i].message)};
    LOG_IF(WARNING, !std::exchange(has_failed, true))
        << "share group " << QuotedForLog(id_) << " cannot change the state of a partition (error "
        << static_cast<int>(results[i].error) << " " << results[i].message << "); check that all "
        << "partitions of " << kShareGroupsTopicName << " have a leader and enough replicas";
  }
  ShareTopics next = topics();
  for (const auto& [partition, item, start_offset] : call.parts) {
    const auto listed = next.find(partition.topic_id);
    if (listed == next.end() || items[item].refuses()) continue;
    if (call.purpose == StatePurpose::kDelete) {
      next.erase(listed);
    } else {
      listed->second.initializing.erase(partition.index);
      listed->second.initialized.insert(partition.index);
    }
  }
  const GroupVerdict verdict = StoreTopics(next);
  if (verdict.refuses()) return verdict;
  // The topics may have changed during the call. After a failure the retry interval holds.
  if (!has_failed) next_initialization_ms_ = 0;
  return {.of_items = std::move(items)};
}

void ShareGroup::ForgetDeletedTopics() {
  const Image image = context_.metadata.Current();
  const auto is_deleted = [&](const auto& listed) {
    return image->FindTopic(listed.first) == nullptr;
  };
  if (std::ranges::none_of(topics(), is_deleted)) return;
  ShareTopics next = topics();
  std::erase_if(next, is_deleted);
  StoreTopics(next);
}

}  // namespace gyre
