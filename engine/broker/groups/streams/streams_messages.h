// The answers of a streams group (KIP-1071). They outlive the shard's turn, so each keeps the
// strings that its message borrows.
//
// Threads: values.
#ifndef GYRE_ENGINE_BROKER_GROUPS_STREAMS_STREAMS_MESSAGES_H_
#define GYRE_ENGINE_BROKER_GROUPS_STREAMS_STREAMS_MESSAGES_H_

#include <cstdint>
#include <forward_list>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/controller/provisioner.h"
#include "engine/broker/groups/streams/task_set.h"
#include "proto/streams_group_describe.h"
#include "proto/streams_group_heartbeat.h"
#include "proto/wire/error_code.h"

namespace gyre {

// Copies of strings. They keep their addresses when the object moves.
class KeptStrings {
 public:
  KeptStrings() = default;
  KeptStrings(KeptStrings&&) = default;
  KeptStrings& operator=(KeptStrings&&) = default;

  absl::string_view Keep(absl::string_view text) { return strings_.emplace_front(text); }
  void Adopt(KeptStrings other) { strings_.splice_after(strings_.before_begin(), other.strings_); }

 private:
  std::forward_list<std::string> strings_;
};

// See TaskSet::ToLists.
template <typename TaskIds>
std::vector<TaskIds> KeepTaskLists(const TaskSet& tasks, KeptStrings& strings) {
  std::vector<TaskIds> lists = tasks.ToLists<TaskIds>();
  for (TaskIds& list : lists) list.subtopology_id = strings.Keep(list.subtopology_id);
  return lists;
}

// The client that has sent a heartbeat. Borrows its strings.
struct StreamsSender {
  absl::string_view client_id;
  absl::string_view client_host;
  int16_t version = proto::StreamsGroupHeartbeatRequest::kMaxVersion;
};

// A condition that a heartbeat reports without failing. The numbers are those of the protocol.
enum class StreamsStatus : int8_t {
  kStaleTopology = 0,
  kMissingSourceTopics = 1,
  kWrongPartitionCounts = 2,
  kMissingInternalTopics = 3,
  kShutdownApplication = 4,
  kAssignmentDelayed = 5,
  kMissingClientTags = 6,  // from version 1 on
};

struct StreamsHeartbeatResult {
  void AddStatus(StreamsStatus code, absl::string_view detail) {
    if (!response.status.has_value()) response.status.emplace();
    response.status->push_back({static_cast<int8_t>(code), strings.Keep(detail)});
  }

  ErrorCode error = ErrorCode::kNone;
  std::string message;  // only with an error

  // Only without an error.
  proto::StreamsGroupHeartbeatResponse response;
  KeptStrings strings;
  std::vector<NewTopic> missing_topics;  // for the handler to create
};

struct StreamsDescription {
  ErrorCode error = ErrorCode::kNone;
  std::string message;  // only with an error

  // Only without an error. The handler adds the group's id and the client's rights.
  proto::StreamsGroupDescribeResponse::Group group;
  KeptStrings strings;
  std::vector<absl::string_view> topics;  // of the topology, each once
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_STREAMS_STREAMS_MESSAGES_H_
