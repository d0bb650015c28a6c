#include "engine/client/cluster.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "proto/wire/error_code.h"

namespace gyre {
namespace {

// A partition number beyond this is a broker's mistake, not a topic.
constexpr int32_t kMaxPartitions = 1'000'000;

}  // namespace

const NamedAddress* Cluster::LeaderOf(int32_t partition) const {
  if (static_cast<size_t>(partition) >= leaders.size()) return nullptr;
  const auto node = nodes.find(leaders[static_cast<size_t>(partition)]);
  return node == nodes.end() ? nullptr : &node->second;
}

std::optional<int16_t> ChooseVersion(
    absl::Span<const proto::ApiVersionsResponse::ApiVersion> offered, const SpokenApi& spoken) {
  for (const auto& api : offered) {
    if (api.api_key != static_cast<int16_t>(spoken.key)) continue;
    const int16_t version = std::min(api.max_version, spoken.max_version);
    if (version >= std::max(api.min_version, spoken.min_version)) return version;
  }
  return std::nullopt;
}

absl::Status ChooseVersions(const proto::ApiVersionsResponse& response,
                            absl::Span<const SpokenApi> apis, Cluster* cluster) {
  cluster->versions.clear();
  for (const SpokenApi& spoken : apis) {
    if (const std::optional<int16_t> version = ChooseVersion(response.api_keys, spoken)) {
      cluster->versions[spoken.key] = *version;
    } else if (spoken.required) {
      return absl::UnimplementedError(absl::StrCat("the broker offers no ", ApiKeyName(spoken.key),
                                                   " version within ", spoken.min_version, "-",
                                                   spoken.max_version));
    }
  }
  return absl::OkStatus();
}

proto::MetadataRequest MakeMetadataRequest(absl::string_view topic) {
  proto::MetadataRequest request;
  request.topics->emplace_back().name = topic;
  request.allow_auto_topic_creation = false;
  return request;
}

absl::Status ApplyMetadata(const proto::MetadataResponse& response, absl::string_view topic,
                           HostNames& hosts, Cluster* cluster) {
  absl::Status unknown;
  for (const auto& broker : response.brokers) {
    if (broker.port < 1 || broker.port > 65535) continue;
    const absl::StatusOr<NamedAddress> address =
        hosts.Find(std::string(broker.host), static_cast<uint16_t>(broker.port));
    if (address.ok()) {
      cluster->nodes[broker.node_id] = *address;
    } else if (unknown.ok()) {
      unknown = Annotate(address.status(), absl::StrCat("the broker sends clients to ", broker.host,
                                                        ":", broker.port));
    }
  }
  GYRE_RETURN_IF_ERROR(unknown);
  for (const auto& found : response.topics) {
    if (found.name != topic) continue;
    if (found.error_code == ErrorCode::kUnknownTopicOrPartition) {
      return absl::NotFoundError(absl::StrCat("topic ", topic, " is not there"));
    }
    if (found.error_code != ErrorCode::kNone) {
      const std::string message =
          absl::StrCat("topic ", topic, ": ", ErrorCodeName(found.error_code));
      return IsRetriable(found.error_code) ? absl::UnavailableError(message)
                                           : absl::FailedPreconditionError(message);
    }
    std::vector<int32_t> leaders(found.partitions.size(), -1);
    for (const auto& partition : found.partitions) {
      const int32_t index = partition.partition_index;
      if (index < 0 || static_cast<size_t>(index) >= leaders.size() || index >= kMaxPartitions) {
        return absl::DataLossError(absl::StrCat("topic ", topic, ": partition ", index, " of ",
                                                leaders.size(), " in the broker's answer"));
      }
      leaders[static_cast<size_t>(index)] = partition.leader_id;
    }
    cluster->leaders = std::move(leaders);
    for (size_t i = 0; i < cluster->leaders.size(); ++i) {
      if (cluster->LeaderOf(static_cast<int32_t>(i)) == nullptr) {
        return absl::UnavailableError(
            absl::StrCat("topic ", topic, ": no leader for partition ", i));
      }
    }
    if (cluster->leaders.empty()) {
      return absl::UnavailableError(absl::StrCat("topic ", topic, " has no partitions"));
    }
    return absl::OkStatus();
  }
  return absl::NotFoundError(absl::StrCat("topic ", topic, " is not in the broker's answer"));
}

}  // namespace gyre
