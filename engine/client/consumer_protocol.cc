#include "engine/client/consumer_protocol.h"

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "proto/consumer_protocol_assignment.h"
#include "proto/consumer_protocol_subscription.h"
#include "proto/wire/reader.h"
#include "proto/wire/writer.h"

namespace gyre {
namespace {

// Later versions only append fields, so every version can be read as this one.
constexpr int16_t kProtocolVersion = 0;

template <typename Message>
std::string EncodeWithVersion(const Message& message) {
  std::string bytes(sizeof(kProtocolVersion) + message.EncodedSize(kProtocolVersion), '\0');
  wire::Writer writer(bytes.data(), bytes.size());
  writer.WriteInt16(kProtocolVersion);
  message.Encode(writer, kProtocolVersion);
  return bytes;
}

}  // namespace

std::string EncodeSubscription(absl::string_view topic) {
  return EncodeWithVersion(proto::ConsumerProtocolSubscription{.topics = {topic}});
}

std::string EncodeAssignment(absl::string_view topic, const std::vector<int32_t>& partitions) {
  return EncodeWithVersion(proto::ConsumerProtocolAssignment{
      .assigned_partitions = {{.topic = topic, .partitions = partitions}}});
}

absl::StatusOr<std::vector<int32_t>> DecodeAssignment(absl::string_view bytes,
                                                      absl::string_view topic,
                                                      int32_t partition_count) {
  std::vector<int32_t> partitions;
  if (bytes.empty()) return partitions;
  wire::Reader reader(bytes);
  proto::ConsumerProtocolAssignment assignment;
  if (reader.ReadInt16() < 0 || !assignment.Decode(reader, kProtocolVersion)) {
    return absl::DataLossError("the assignment is malformed");
  }
  for (const auto& assigned : assignment.assigned_partitions) {
    for (const int32_t partition : assigned.partitions) {
      if (assigned.topic != topic || partition < 0 || partition >= partition_count) {
        return absl::DataLossError(absl::StrCat("the assignment has ", assigned.topic, "-",
                                                partition, ", which is not a partition of topic ",
                                                topic));
      }
      partitions.push_back(partition);
    }
  }
  return partitions;
}

}  // namespace gyre
