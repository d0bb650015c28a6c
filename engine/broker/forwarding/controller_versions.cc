#include "engine/broker/forwarding/controller_versions.h"

#include <cstddef>
#include <utility>

#include "absl/status/statusor.h"
#include "engine/broker/metadata/features.h"
#include "proto/api_versions.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

constexpr int64_t kControllerWatchIntervalMs = 1000;
constexpr int64_t kControllerVersionsLifeMs = 60'000;

}  // namespace

void ControllerVersions::Start() {
  nodes_.Post([this] { Watch(); });
}

void ControllerVersions::Watch() {
  const std::optional<ClusterContacts::Controller> active = contacts_.controller();
  if (active && (answered_by_ != active->address || clock_.NowMs() >= stale_at_ms_)) Refresh();
  nodes_.PostAfter(kControllerWatchIntervalMs, [this] { Watch(); });
}

void ControllerVersions::Refresh() {
  if (std::exchange(is_asking_, true)) return;
  answered_by_.reset();
  const std::optional<ClusterContacts::Controller> asked = contacts_.controller();
  link_.Ask<proto::ApiVersionsRequest>(
      {.min_version = 0, .max_version = proto::ApiVersionsRequest::kFirstFlexibleVersion},
      [](int16_t version) {
        return EncodeBody(proto::ApiVersionsRequest{.client_software_name = "gyre",
                                                    .client_software_version = "unknown"},
                          version);
      },
      [this, asked](const absl::StatusOr<Answered<proto::ApiVersionsResponse>>& answer) {
        is_asking_ = false;
        if (!answer.ok() || answer->response.error_code != ErrorCode::kNone) return;
        std::array<VersionRange, kApiKeyCount> ranges;
        ranges.fill({0, -1});
        for (const auto& api : answer->response.api_keys) {
          const auto index = static_cast<size_t>(api.api_key);
          if (index < ranges.size()) ranges[index] = {api.min_version, api.max_version};
        }
        for (size_t i = 0; i < ranges.size(); ++i) {
          ranges_[i].store(ranges[i], std::memory_order_relaxed);
        }
        for (const auto& feature : answer->response.finalized_features) {
          if (feature.name != kKraftVersionFeature) continue;
          kraft_version_.store(feature.max_version_level, std::memory_order_relaxed);
        }
        if (asked) answered_by_ = asked->address;
        stale_at_ms_ = clock_.NowMs() + kControllerVersionsLifeMs;
      });
}

}  // namespace gyre
