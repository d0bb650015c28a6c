#include "engine/client/admin_calls.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/status_macros.h"
#include "proto/api_versions.h"
#include "proto/create_topics.h"
#include "proto/delete_topics.h"
#include "proto/sasl_handshake.h"
#include "proto/wire/error_code.h"

namespace gyre {
namespace {

constexpr int16_t kFirstVersionWithDefaults = 4;  // of CreateTopics
constexpr int16_t kFirstVersionWithIds = 6;       // of DeleteTopics

int32_t TimeoutMs(const SyncClient& client) {
  return static_cast<int32_t>(
      std::min<int64_t>(client.options().timeout_ns / 1'000'000, INT32_MAX));
}

absl::Status Refusal(ErrorCode code, std::optional<absl::string_view> message) {
  const absl::string_view detail = message.value_or("");
  const std::string text = absl::StrCat(ErrorCodeName(code), detail.empty() ? "" : ": ", detail);
  if (code == ErrorCode::kTopicAlreadyExists) return absl::AlreadyExistsError(text);
  if (code == ErrorCode::kTopicAuthorizationFailed) return absl::PermissionDeniedError(text);
  return absl::FailedPreconditionError(text);
}

// Empty if the port does not use SASL. A broker lists its mechanisms when asked for an unknown one.
std::string AskForMechanisms(SyncClient& client) {
  if (!client.ConnectTo(client.peer()).ok()) return "";
  const auto answer = client.Call(proto::SaslHandshakeRequest(), 1);
  if (!answer.ok() || answer->error_code != ErrorCode::kUnsupportedSaslMechanism) return "";
  return absl::CEscape(absl::StrJoin(answer->mechanisms, ", "));
}

}  // namespace

absl::Status AgreeOnVersions(SyncClient& client, absl::Span<const SpokenApi> further_apis,
                             Cluster* cluster) {
  std::vector<SpokenApi> apis(further_apis.begin(), further_apis.end());
  apis.push_back({ApiKey::kMetadata, 4, 12, true});
  apis.push_back({ApiKey::kCreateTopics, 2, 7, false});
  apis.push_back({ApiKey::kDeleteTopics, 1, 6, false});
  // Every broker answers version 0.
  GYRE_ASSIGN_OR_RETURN(const auto response, client.Call(proto::ApiVersionsRequest(), 0));
  if (response.error_code != ErrorCode::kNone) {
    return absl::FailedPreconditionError(absl::StrCat(
        client.peer().ToString(), ": ApiVersions: ", ErrorCodeName(response.error_code)));
  }
  return Annotate(ChooseVersions(response, apis, cluster), client.peer().ToString());
}

absl::StatusOr<proto::MetadataResponse> AskForMetadata(SyncClient& client, const Cluster& cluster,
                                                       absl::string_view topic) {
  auto response = client.Call(MakeMetadataRequest(topic), cluster.VersionOf(ApiKey::kMetadata));
  const LayerFactory* const security = client.options().security.get();
  if (!absl::IsUnavailable(response.status()) || (security != nullptr && security->logs_in())) {
    return response;
  }
  const std::string mechanisms = AskForMechanisms(client);
  if (mechanisms.empty()) return response;
  return absl::UnauthenticatedError(absl::StrCat(client.peer().ToString(),
                                                 ": the port wants SASL (", mechanisms,
                                                 "); set security.protocol, sasl.mechanism and the "
                                                 "credentials in a file for --client_config"));
}

absl::StatusOr<CreatedTopic> CreateTopic(SyncClient& client, const Cluster& cluster,
                                         const std::string& name, int32_t partition_count,
                                         int16_t replication_factor) {
  if (!cluster.Offers(ApiKey::kCreateTopics)) {
    return absl::UnimplementedError(
        absl::StrCat("topic ", name, " is not there, and the broker makes none"));
  }
  const int16_t version = cluster.VersionOf(ApiKey::kCreateTopics);
  if (replication_factor < 0 && version < kFirstVersionWithDefaults) replication_factor = 1;
  const proto::CreateTopicsRequest request{.topics = {{.name = name,
                                                       .num_partitions = partition_count,
                                                       .replication_factor = replication_factor}},
                                           .timeout_ms = TimeoutMs(client)};
  client.set_interruptible(false);
  const absl::Cleanup restore = [&client] { client.set_interruptible(true); };
  GYRE_ASSIGN_OR_RETURN(const auto response, client.Call(request, version));
  if (response.topics.size() != 1) {
    return absl::DataLossError("CreateTopics was answered for other topics");
  }
  const auto& answer = response.topics[0];
  if (answer.error_code == ErrorCode::kNone) return CreatedTopic{name, answer.topic_id};
  return Annotate(Refusal(answer.error_code, answer.error_message),
                  absl::StrCat("topic ", name, " cannot be created"));
}

absl::Status RemoveTopic(SyncClient& client, const NamedAddress& broker,
                         const CreatedTopic& topic) {
  client.set_interruptible(false);
  const absl::Cleanup restore = [&client] { client.set_interruptible(true); };
  Cluster cluster;
  GYRE_RETURN_IF_ERROR(client.ConnectTo(broker));
  GYRE_RETURN_IF_ERROR(AgreeOnVersions(client, {}, &cluster));
  if (!cluster.Offers(ApiKey::kDeleteTopics)) {
    return absl::UnimplementedError("the broker offers no DeleteTopics");
  }
  const int16_t version = cluster.VersionOf(ApiKey::kDeleteTopics);
  proto::DeleteTopicsRequest request{.timeout_ms = TimeoutMs(client)};
  if (version < kFirstVersionWithIds) {
    request.topic_names = {topic.name};
  } else if (topic.id.is_zero()) {
    request.topics = {{.name = topic.name}};
  } else {
    request.topics = {{.topic_id = topic.id}};
  }
  GYRE_ASSIGN_OR_RETURN(const auto response, client.Call(request, version));
  if (response.responses.size() != 1) {
    return absl::DataLossError("DeleteTopics was answered for other topics");
  }
  const ErrorCode error = response.responses[0].error_code;
  const bool is_gone = error == ErrorCode::kNone || error == ErrorCode::kUnknownTopicId ||
                       error == ErrorCode::kUnknownTopicOrPartition;
  return is_gone ? absl::OkStatus() : Refusal(error, response.responses[0].error_message);
}

}  // namespace gyre
