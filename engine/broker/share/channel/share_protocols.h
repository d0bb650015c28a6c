// The requests that a broker sends to other brokers for share groups, as PeerSender needs them.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_SHARE_CHANNEL_SHARE_PROTOCOLS_H_
#define GYRE_ENGINE_BROKER_SHARE_CHANNEL_SHARE_PROTOCOLS_H_

#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/broker/share/channel/share_state_channel.h"
#include "engine/broker/share/state/share_state.h"
#include "engine/broker/share/state/share_state_messages.h"
#include "engine/storage/directory/topic_partition.h"
#include "proto/delete_share_group_state.h"
#include "proto/initialize_share_group_state.h"
#include "proto/list_offsets.h"
#include "proto/read_share_group_state.h"
#include "proto/read_share_group_state_summary.h"
#include "proto/wire/api_key.h"
#include "proto/wire/error_code.h"
#include "proto/write_share_group_state.h"

namespace gyre {

inline constexpr absl::string_view kShareChannelMetricPrefix = "gyre_share_channel_";

// One call to a share coordinator. Calls with equal subjects become one entry of a request, so the
// acknowledgements that pile up behind a write leave together.
struct ShareStateMessage {
  struct Subject {
    SharePartitionKey key;
    int32_t state_epoch = 0;
    int32_t leader_epoch = 0;
    int64_t initial_offset = 0;  // of Initialize

    bool operator==(const Subject&) const = default;
  };

  static ShareStateMessage Of(const ShareStateRequest& request, ShareStateDone done);

  int64_t size_bytes() const {
    return int64_t{sizeof(*this)} + std::ssize(subject.key.group_id) +
           (std::ssize(state.ranges) * int64_t{sizeof(StateRange)});
  }

  Subject subject;
  ShareState state;
  ShareStateDone done;
};

constexpr absl::string_view SharePurposeOf(ApiKey api) {
  if (api == ApiKey::kInitializeShareGroupState) return "share-initialize";
  if (api == ApiKey::kReadShareGroupState) return "share-read";
  if (api == ApiKey::kWriteShareGroupState) return "share-write";
  return api == ApiKey::kDeleteShareGroupState ? "share-delete" : "share-summary";
}

// `Api` is one of the five requests of the share coordinator.
template <typename Api>
struct ShareStateProtocol {
  using Request = Api;
  using Message = ShareStateMessage;
  using Key = SharePartitionKey;
  using Result = ShareStateResult;

  static constexpr absl::string_view kPurpose = SharePurposeOf(Api::kApiKey);
  static constexpr absl::string_view kDescription = "calls for the state of share groups";
  static constexpr absl::string_view kMetricPrefix = kShareChannelMetricPrefix;
  static constexpr CallOptions kCall = {Api::kMinVersion, Api::kMaxVersion,
                                        ShareStateChannel::kAttemptTimeoutMs};

  static const Key& KeyOf(const Message::Subject& subject) { return subject.key; }
  static bool MayShareRequest(const Message::Subject& one, const Message::Subject& other) {
    return one.key.group_id == other.key.group_id;
  }
  static std::string Encode(const std::vector<Message>& batch, int16_t version);
  static std::optional<std::vector<Result>> Read(const std::vector<Message>& batch,
                                                 const Api::Response& answer);
  static Result Unanswered(const Message&) { return {ErrorCode::kNetworkException}; }
  static bool IsRefusal(const Result& result) {
    return result.error == ErrorCode::kClusterAuthorizationFailed;
  }
};

// Asks a partition's leader for the high watermark, from which a share group's lag is counted.
struct LatestOffsetProtocol {
  using Request = proto::ListOffsetsRequest;
  using Key = TopicPartition;
  struct Result {
    ErrorCode error = ErrorCode::kNone;
    int64_t offset = -1;
  };
  using Done = absl::AnyInvocable<void(Result result)>;
  struct Message {
    int64_t size_bytes() const { return int64_t{sizeof(*this)} + std::ssize(subject.topic); }

    TopicPartition subject;
    Done done;
  };

  static constexpr absl::string_view kPurpose = "share-lag";
  static constexpr absl::string_view kDescription = "questions for the lag of share groups";
  static constexpr absl::string_view kMetricPrefix = kShareChannelMetricPrefix;
  static constexpr CallOptions kCall = {.min_version = 5, .max_version = 9, .timeout_ms = 10'000};

  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the subject lies in a message.
  static const Key& KeyOf(const TopicPartition& subject) { return subject; }
  static bool MayShareRequest(const TopicPartition&, const TopicPartition&) { return true; }
  static std::string Encode(const std::vector<Message>& batch, int16_t version);
  static std::optional<std::vector<Result>> Read(const std::vector<Message>& batch,
                                                 const Request::Response& answer);
  static Result Unanswered(const Message&) { return {ErrorCode::kNetworkException}; }
  // The question needs DESCRIBE on the topic, and the client hears of a refusal.
  static bool IsRefusal(const Result&) { return false; }
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_CHANNEL_SHARE_PROTOCOLS_H_
