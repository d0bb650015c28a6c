#include "engine/broker/handlers/cluster/api_versions.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/types/span.h"
#include "engine/broker/api/served_api.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/forwarding/forwarder.h"
#include "engine/broker/metadata/features.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/metadata_image.h"
#include "proto/api_versions.h"

namespace gyre {

namespace {

void AddApi(const ServedApi& api, proto::ApiVersionsResponse& response) {
  response.api_keys.push_back({.api_key = static_cast<int16_t>(api.key),
                               .min_version = api.advertised_min,
                               .max_version = api.max_version});
}

// A forwarded API has only the versions that the controller serves too.
void AddForwardedApi(ServedApi api, const Forwarder& forwarder,
                     proto::ApiVersionsResponse& response) {
  const VersionRange of_controller = forwarder.controller_versions().Find(api.key);
  api.advertised_min = std::max(api.advertised_min, of_controller.min);
  api.max_version = std::min(api.max_version, of_controller.max);
  if (api.advertised_min <= api.max_version) AddApi(api, response);
}

// A log that Kafka wrote may have finalized features that this broker lacks. They are left out,
// because clients would rely on them.
void AddFeatures(absl::Span<const SupportedFeature> supported, const MetadataImage& image,
                 int16_t version, proto::ApiVersionsResponse& response) {
  // Java clients before 3.9 fail on a range that starts at 0.
  constexpr int16_t kFirstVersionWithLevelZero = 4;
  response.finalized_features_epoch = image.offset();
  for (const SupportedFeature& feature : supported) {
    if (feature.min_level > 0 || version >= kFirstVersionWithLevelZero) {
      response.supported_features.push_back({.name = feature.name,
                                             .min_version = feature.min_level,
                                             .max_version = feature.max_level});
    }
    const int16_t level = image.FeatureLevel(feature.name);
    if (level == 0) continue;
    response.finalized_features.push_back(
        {.name = feature.name, .max_version_level = level, .min_version_level = level});
  }
}

void AddKraftVersion(const Forwarder& forwarder, proto::ApiVersionsResponse& response) {
  const int16_t level = forwarder.controller_versions().kraft_version();
  if (level <= 0) return;
  response.finalized_features.push_back(
      {.name = kKraftVersionFeature, .max_version_level = level, .min_version_level = level});
}

// A connection keeps both texts as long as it lives, and a client may send any length.
constexpr size_t kKeptSoftwareBytes = 64;

bool IsWordCharacter(char c) { return absl::ascii_isalnum(static_cast<unsigned char>(c)); }

}  // namespace

bool IsValidClientSoftware(absl::string_view text) {
  if (text.empty() || !IsWordCharacter(text.front()) || !IsWordCharacter(text.back())) return false;
  return std::all_of(text.begin(), text.end(),
                     [](char c) { return IsWordCharacter(c) || c == '.' || c == '-'; });
}

ErrorCode CheckApiVersionsRequest(const proto::ApiVersionsRequest& request, int16_t version,
                                  const BrokerConfig& config) {
  if (version < proto::ApiVersionsRequest::kFirstFlexibleVersion) return ErrorCode::kNone;
  const bool names_node = request.node_id != -1;
  if (!IsValidClientSoftware(request.client_software_name) ||
      !IsValidClientSoftware(request.client_software_version) ||
      request.cluster_id.has_value() != names_node) {
    return ErrorCode::kInvalidRequest;
  }
  const bool is_misrouted =
      names_node && (request.cluster_id != config.cluster_id || request.node_id != config.node_id);
  return is_misrouted ? ErrorCode::kRebootstrapRequired : ErrorCode::kNone;
}

void ReplyUnsupportedApiVersions(const ServedApi& api_versions, RequestContext context) {
  proto::ApiVersionsResponse response;
  response.error_code = ErrorCode::kUnsupportedVersion;
  AddApi(api_versions, response);
  context.ReplyAs(response, 0);
}

void HandleApiVersions(const BrokerServices& services, RequestContext context) {
  proto::ApiVersionsRequest request;
  if (!context.Decode(request)) return;
  proto::ApiVersionsResponse response;
  response.error_code = CheckApiVersionsRequest(request, context.version(), services.config);
  if (response.error_code != ErrorCode::kNone) return context.Reply(response);
  if (context.version() >= proto::ApiVersionsRequest::kFirstFlexibleVersion) {
    context.request()->SetClientSoftware(
        {std::string(request.client_software_name.substr(0, kKeptSoftwareBytes)),
         std::string(request.client_software_version.substr(0, kKeptSoftwareBytes))});
  }
  for (const ServedApi& api : services.apis) {
    if (api.forwarded) {
      AddForwardedApi(api, *services.forwarder, response);
    } else {
      AddApi(api, response);
    }
  }
  const ClusterConfig& cluster = services.config.cluster;
  std::vector<SupportedFeature> of_member;
  if (cluster.is_member()) of_member = FeaturesOfMember();
  AddFeatures(cluster.is_member() ? absl::MakeConstSpan(of_member) : kSupportedFeatures,
              *services.metadata.Current(), context.version(), response);
  if (services.forwarder != nullptr) AddKraftVersion(*services.forwarder, response);
  context.Reply(response);
}

}  // namespace gyre
