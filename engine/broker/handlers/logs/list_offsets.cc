#include "engine/broker/handlers/logs/list_offsets.h"

#include <map>
#include <utility>
#include <vector>

#include "absl/types/span.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/handlers/logs/gathered_records.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/storage/preload.h"
#include "proto/list_offsets.h"

namespace gyre {

namespace {

using RequestPartition = proto::ListOffsetsRequest::Partition;
using ResponsePartition = proto::ListOffsetsResponse::Partition;

constexpr int8_t kListsCommitted = 1;  // the isolation level

constexpr int32_t kDebuggingReplica = -2;  // may ask a follower
constexpr int16_t kFirstVersionWithOffsetNotAvailable = 5;

// The end of the records that a request may learn of.
enum class ListedEnd : uint8_t { kLastStableOffset, kHighWatermark, kLogEnd };

constexpr int64_t kLatest = -1;
constexpr int64_t kEarliest = -2;
constexpr int64_t kMaxTimestamp = -3;
constexpr int64_t kEarliestLocal = -4;
constexpr int64_t kLatestTiered = -5;
constexpr int64_t kEarliestPendingUpload = -6;

// Versions 7, 8, 9 and 11 each added one special timestamp.
int64_t LowestTimestamp(int16_t version) {
  if (version >= 11) return kEarliestPendingUpload;
  if (version >= 9) return kLatestTiered;
  if (version == 8) return kEarliestLocal;
  return version == 7 ? kMaxTimestamp : kEarliest;
}

ListedEnd ListedEndOf(const proto::ListOffsetsRequest& request, bool is_standalone) {
  const bool is_replica = request.replica_id >= 0 || request.replica_id == kDebuggingReplica;
  if (is_replica && !is_standalone) return ListedEnd::kLogEnd;
  return request.isolation_level == kListsCommitted ? ListedEnd::kLastStableOffset
                                                    : ListedEnd::kHighWatermark;
}

int64_t LoadListedEnd(const Partition& partition, ListedEnd end) {
  if (end == ListedEnd::kLogEnd) return partition.log().log_end_offset();
  return (end == ListedEnd::kLastStableOffset ? partition.last_stable_offset()
                                              : partition.high_watermark())
      .value();
}

TimestampResult Resolve(const Partition& partition, int64_t timestamp, int64_t end) {
  const PartitionLog& log = partition.log();
  switch (timestamp) {
    case kLatest:
      return {.offset = end, .leader_epoch = partition.leader_epoch()};
    case kEarliest:
    case kEarliestLocal: {
      const int64_t start = log.log_start_offset();
      return {.offset = start, .leader_epoch = log.LeaderEpochAt(start)};
    }
    case kMaxTimestamp:
      return log.OffsetOfMaxTimestamp(end);
    case kLatestTiered:  // Every record is local, and stays so.
    case kEarliestPendingUpload:
      return {};
    default:
      return log.OffsetForTimestamp(timestamp, end);
  }
}

// Whether a higher end might give another result.
bool DependsOnEnd(int64_t timestamp, const TimestampResult& found) {
  if (found.error != ErrorCode::kNone) return false;
  return timestamp == kLatest || timestamp == kMaxTimestamp || (timestamp >= 0 && found.offset < 0);
}

void Find(const Partition& partition, const RequestPartition& asked, ListedEnd end, bool may_follow,
          int16_t version, ResponsePartition& out) {
  out.error_code = may_follow ? partition.CheckReplica(asked.current_leader_epoch)
                              : partition.CheckLeader(asked.current_leader_epoch);
  if (out.error_code != ErrorCode::kNone) return;
  const bool is_behind = end != ListedEnd::kLogEnd && partition.is_watermark_behind();
  const TimestampResult found = Resolve(partition, asked.timestamp, LoadListedEnd(partition, end));
  // The former leader may have told a later offset (KIP-207).
  if (is_behind && DependsOnEnd(asked.timestamp, found)) {
    out.error_code = version >= kFirstVersionWithOffsetNotAvailable
                         ? ErrorCode::kOffsetNotAvailable
                         : ErrorCode::kLeaderNotAvailable;
    return;
  }
  out.error_code = found.error;
  out.offset = found.offset;
  out.timestamp = found.timestamp;
  out.leader_epoch = found.leader_epoch;
}

// How often each partition is named. The two levels spare each partition the comparison of its
// topic's name, which may be long.
std::map<absl::string_view, std::map<int32_t, int>> Occurrences(
    const proto::ListOffsetsRequest& request) {
  std::map<absl::string_view, std::map<int32_t, int>> occurrences;
  for (const auto& topic : request.topics) {
    auto& counts = occurrences[topic.name];
    for (const auto& partition : topic.partitions) ++counts[partition.partition_index];
  }
  return occurrences;
}

// Keeps the preloaded batches few enough for a small page cache.
constexpr size_t kLookupsPerPreload = 128;

struct Lookup {
  PartitionRef partition;
  const RequestPartition* asked;
  ResponsePartition* out;
};

void Preload(absl::Span<const Lookup> lookups) {
  std::vector<PlannedSearch> searches;
  for (const auto& [partition, asked, out] : lookups) {
    const PartitionLog& log = partition->log();
    const int64_t timestamp =
        asked->timestamp == kMaxTimestamp ? log.max_timestamp() : asked->timestamp;
    if (timestamp < 0 || partition->CheckLeader() != ErrorCode::kNone) continue;
    searches.push_back({&log, timestamp});
  }
  PreloadSearches(searches);
}

void Answer(const BrokerServices& services, RequestContext context,
            const proto::ListOffsetsRequest& request) {
  const Rights rights(services, context);
  const ListedEnd end = ListedEndOf(request, services.replicas.is_standalone());
  const bool may_follow = end == ListedEnd::kLogEnd && request.replica_id == kDebuggingReplica;
  auto occurrences = Occurrences(request);
  proto::ListOffsetsResponse response;
  std::vector<Lookup> lookups;  // point into the reserved vectors of the response
  response.topics.reserve(request.topics.size());
  for (const auto& topic : request.topics) {
    auto& out_topic = response.topics.emplace_back();
    out_topic.name = topic.name;
    out_topic.partitions.reserve(topic.partitions.size());
    auto& counts = occurrences[topic.name];
    const bool is_allowed = rights.Allows(AclOperation::kDescribe, TopicResource(topic.name));
    for (const RequestPartition& asked : topic.partitions) {
      int& count = counts[asked.partition_index];
      if (count == 0) continue;  // refused already
      ResponsePartition& out = out_topic.partitions.emplace_back();
      out.partition_index = asked.partition_index;
      if (!is_allowed) {
        out.error_code = ErrorCode::kTopicAuthorizationFailed;
        continue;
      }
      if (count > 1) {
        out.error_code = ErrorCode::kInvalidRequest;
        count = 0;  // one entry stands for all of them
        continue;
      }
      if (asked.timestamp < LowestTimestamp(context.version())) {
        out.error_code = ErrorCode::kUnsupportedVersion;
        continue;
      }
      const PartitionRef partition = services.replicas.Find(topic.name, asked.partition_index);
      if (partition) {
        lookups.push_back({partition, &asked, &out});
      } else {
        out.error_code = services.replicas.WhyMissing(topic.name, asked.partition_index);
      }
    }
    if (out_topic.partitions.empty()) response.topics.pop_back();
  }
  for (size_t i = 0; i < lookups.size(); ++i) {
    if (i % kLookupsPerPreload == 0)
      Preload(absl::MakeSpan(lookups).subspan(i, kLookupsPerPreload));
    const auto& [partition, asked, out] = lookups[i];
    Find(*partition, *asked, end, may_follow, context.version(), *out);
  }
  context.Reply(response);
}

}  // namespace

void HandleListOffsets(const BrokerServices& services, RequestContext context) {
  GatheredRecordsWait<proto::ListOffsetsRequest>::Start(services, std::move(context),
                                                        AclOperation::kDescribe, &Answer);
}

}  // namespace gyre
