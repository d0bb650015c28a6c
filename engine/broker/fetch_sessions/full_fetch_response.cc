#include "engine/broker/fetch_sessions/full_fetch_response.h"

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "proto/wire/array.h"

namespace gyre {
namespace {

static_assert(proto::FetchResponse::kMaxVersion == 18, "compare Encode with the new schema");

struct FetchLayout {
  explicit FetchLayout(int16_t version)
      : has_log_start(version >= 5),
        has_session(version >= 7),
        has_read_replica(version >= 11),
        is_flexible(version >= proto::FetchResponse::kFirstFlexibleVersion),
        has_topic_ids(version >= 13),
        has_endpoints(version >= 16) {}

  // The bytes that an array's count takes beyond the count of an empty array.
  size_t ExtraCountBytes(size_t count) const {
    return wire::CountSize(count, is_flexible) - wire::CountSize(0, is_flexible);
  }

  bool has_log_start;
  bool has_session;
  bool has_read_replica;
  bool is_flexible;
  bool has_topic_ids;
  bool has_endpoints;
};

void EncodeResting(const FullFetchResponse::Partition& partition, bool lists_aborted,
                   FetchLayout layout, wire::Writer& writer) {
  writer.WriteInt32(partition.index);
  writer.WriteErrorCode(ErrorCode::kNone);
  writer.WriteInt64(partition.high_watermark);
  writer.WriteInt64(partition.high_watermark);  // the last stable offset
  if (layout.has_log_start) writer.WriteInt64(partition.log_start_offset);
  if (lists_aborted) {
    writer.WriteCount(0, layout.is_flexible);
  } else {
    writer.WriteNull(layout.is_flexible);
  }
  if (layout.has_read_replica) writer.WriteInt32(-1);
  writer.WriteCount(0, layout.is_flexible);        // no records
  if (layout.is_flexible) writer.WriteUvarint(0);  // no tagged fields
}

template <typename Visitor>
void ForEachFetchedTopic(const FullFetchResponse& response, const Visitor& visit) {
  absl::string_view names = response.names;
  absl::Span<const FullFetchResponse::Partition> partitions = response.partitions;
  for (const FullFetchResponse::Topic& topic : response.topics) {
    visit(names.substr(0, topic.name_size), topic.id, partitions.first(topic.partition_count));
    names.remove_prefix(topic.name_size);
    partitions.remove_prefix(topic.partition_count);
  }
}

}  // namespace

size_t FullFetchResponse::EncodedSize(int16_t version) const {
  const FetchLayout layout(version);
  size_t size = proto::FetchResponse{.node_endpoints = node_endpoints}.EncodedSize(version) +
                layout.ExtraCountBytes(topics.size());
  ForEachFetchedTopic(*this, [&](absl::string_view name, const Uuid&, auto of_topic) {
    size += proto::FetchResponse::Topic{.topic = name}.EncodedSize(version) +
            layout.ExtraCountBytes(of_topic.size());
  });
  for (const auto& answer : read) size += answer.EncodedSize(version);
  const size_t resting_count = partitions.size() - read.size();
  return size + resting_count * proto::FetchResponse::Partition().EncodedSize(version);
}

void FullFetchResponse::Encode(wire::Writer& writer, int16_t version) const {
  const FetchLayout layout(version);
  writer.WriteInt32(throttle_time_ms);
  if (layout.has_session) {
    writer.WriteErrorCode(error_code);
    writer.WriteInt32(0);  // no session id
  }
  writer.WriteCount(topics.size(), layout.is_flexible);
  ForEachFetchedTopic(*this, [&](absl::string_view name, const Uuid& id, auto of_topic) {
    if (layout.has_topic_ids) {
      writer.WriteUuid(id);
    } else {
      writer.WriteString(name, layout.is_flexible);
    }
    writer.WriteCount(of_topic.size(), layout.is_flexible);
    for (const Partition& each : of_topic) {
      if (each.place_in_read == kResting) {
        EncodeResting(each, lists_aborted, layout, writer);
      } else {
        read[each.place_in_read].Encode(writer, version);
      }
    }
    if (layout.is_flexible) writer.WriteUvarint(0);  // no tagged fields
  });
  if (!layout.is_flexible) return;
  const bool tells_endpoints = layout.has_endpoints && !node_endpoints.empty();
  writer.WriteUvarint(tells_endpoints ? 1 : 0);
  if (!tells_endpoints) return;
  writer.WriteTag(0, wire::StructArraySize(node_endpoints, /*flexible=*/true, version));
  wire::EncodeStructArray(writer, node_endpoints, /*flexible=*/true, version);
}

}  // namespace gyre
