#include "engine/broker/handlers/controller/describe_configs.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_set>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/config/config_resource.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/handlers/controller/config_rights.h"
#include "engine/broker/metadata/config_describer.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/stored_configs.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/describe_configs.h"

namespace gyre {

namespace {

using DescribeRequest = proto::DescribeConfigsRequest;
using DescribeResponse = proto::DescribeConfigsResponse;

// A few bytes of a request yield kilobytes of answer. Distinct resources are bounded by the image.
constexpr int kMaxRepeatedResources = 100;

// Makes the results of one request, and owns the texts to which the results point.
class ResponseBuilder {
 public:
  ResponseBuilder(const DescribeRequest& request, const Rights& rights, const BrokerConfig& config,
                  const MetadataImage& image)
      : request_(request),
        rights_(rights),
        config_(config),
        image_(image),
        describer_(config, image) {}

  DescribeResponse::Result Describe(const DescribeRequest::Resource& asked) {
    DescribeResponse::Result result;
    result.resource_type = asked.resource_type;
    result.resource_name = asked.resource_name;
    const ConfigResource resource{static_cast<ConfigResourceType>(asked.resource_type),
                                  std::string(asked.resource_name)};
    if (const std::optional<ConfigRefusal> refusal = Admit(resource)) {
      result.error_code = refusal->error;
      result.error_message = Keep(refusal->message);
      return result;
    }
    std::set<absl::string_view> keys;
    if (const auto& named = asked.configuration_keys) keys.insert(named->begin(), named->end());
    for (const DescribedConfig& config : describer_.Describe(resource)) {
      if (keys.empty() || keys.contains(config.name)) result.configs.push_back(ToEntry(config));
    }
    return result;
  }

 private:
  std::optional<ConfigRefusal> Admit(const ConfigResource& resource) {
    if (auto refusal = CheckConfigRight(rights_, AclOperation::kDescribeConfigs, resource)) {
      return refusal;
    }
    if (auto refusal = CheckConfigResource(resource, config_, image_)) return refusal;
    if (seen_.insert(resource).second || ++repeat_count_ <= kMaxRepeatedResources) {
      return std::nullopt;
    }
    return ConfigRefusal{ErrorCode::kInvalidRequest,
                         "The request repeats too many resources. Name each resource once."};
  }

  DescribeResponse::Config ToEntry(const DescribedConfig& config) {
    const auto shown = [&](const ConfigValue& value) -> std::optional<absl::string_view> {
      if (config.is_sensitive) return std::nullopt;
      return Keep(value.value);
    };
    DescribeResponse::Config entry;
    entry.name = Keep(config.name);
    entry.value = shown(config.values.front());
    entry.config_source = config.values.front().source;
    entry.read_only = config.read_only;
    entry.is_sensitive = config.is_sensitive;
    entry.documentation.reset();
    if (config.row != nullptr) {
      entry.config_type = static_cast<int8_t>(config.row->type);
      if (request_.include_documentation) entry.documentation = Keep(config.row->Documentation());
    }
    if (!request_.include_synonyms) return entry;
    for (const ConfigValue& value : config.values) {
      if (value.source == ConfigValue::kDefault && !config.default_is_synonym) continue;
      entry.synonyms.push_back(
          {.name = Keep(value.name), .value = shown(value), .source = value.source});
    }
    return entry;
  }

  // Topics share nearly all their texts, so each text is kept once.
  absl::string_view Keep(const std::string& text) { return *texts_.insert(text).first; }

  const DescribeRequest& request_;
  const Rights rights_;
  const BrokerConfig& config_;
  const MetadataImage& image_;
  const ConfigDescriber describer_;
  std::unordered_set<std::string> texts_;
  std::set<ConfigResource> seen_;
  int repeat_count_ = 0;
};

}  // namespace

void HandleDescribeConfigs(const BrokerServices& services, RequestContext context) {
  DescribeRequest request;
  if (!context.Decode(request)) return;
  const std::shared_ptr<const MetadataImage> image = services.metadata.Current();
  ResponseBuilder answer(request, Rights(services, context), services.config, *image);
  DescribeResponse response;
  response.results.reserve(request.resources.size());
  for (const auto& asked : request.resources) response.results.push_back(answer.Describe(asked));
  context.Reply(response);
}

}  // namespace gyre
