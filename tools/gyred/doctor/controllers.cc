#include "tools/gyred/doctor/controllers.h"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/base/version.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/broker/quorum/lacking_features.h"
#include "engine/client/host_names.h"
#include "engine/storage/directory/data_directory.h"
#include "engine/storage/directory/directory_set.h"
#include "proto/api_versions.h"
#include "proto/describe_cluster.h"
#include "proto/wire/endpoint_type.h"

namespace gyre::doctor {
namespace {

// The cluster as one controller describes it.
struct QuorumFacts {
  std::string address;
  std::map<std::string, int16_t, std::less<>> feature_levels;
  // Empty if the controller is too old to tell these, or tells them only to administrators.
  std::string cluster_id;
  size_t controller_count = 0;  // with the nodes that were controllers once
  int32_t active_id = -1;
};

void AddDescription(SyncClient& client, QuorumFacts& facts) {
  const auto described =
      client.Call(proto::DescribeClusterRequest{.endpoint_type = kControllerEndpoints}, 1);
  if (!described.ok() || described->error_code != ErrorCode::kNone) return;
  facts.cluster_id = absl::CEscape(described->cluster_id);
  facts.active_id = described->controller_id;
  facts.controller_count = described->brokers.size();
}

absl::StatusOr<QuorumFacts> VisitController(const NodeAddress& address, SyncClient& client) {
  const std::atomic<bool> interrupted{false};
  GYRE_ASSIGN_OR_RETURN(
      const NamedAddress peer,
      HostNames().Await(address.host, address.port, client.options().timeout_ns, interrupted));
  GYRE_RETURN_IF_ERROR(client.ConnectTo(peer));
  const proto::ApiVersionsRequest request{.client_software_name = "gyred",
                                          .client_software_version = kGyreVersion};
  GYRE_ASSIGN_OR_RETURN(const auto versions, client.Call(request, 3));
  if (std::ranges::none_of(versions.api_keys, [](const auto& api) {
        return api.api_key == static_cast<int16_t>(ApiKey::kBrokerRegistration);
      })) {
    return absl::FailedPreconditionError("the port belongs to a broker, not to a controller");
  }
  QuorumFacts facts{.address = address.ToString()};
  for (const auto& feature : versions.finalized_features) {
    facts.feature_levels[absl::CEscape(feature.name)] = feature.max_version_level;
  }
  AddDescription(client, facts);
  return facts;
}

absl::Status CheckDirectoriesBelongTo(const BrokerOptions& broker, const std::string& cluster_id) {
  const DataDirectoryOptions directory{.node_id = broker.config.node_id, .cluster_id = cluster_id};
  for (const std::string& path : DirectorySet::SplitPaths(broker.log_dir)) {
    absl::Status checked = DataDirectory::Check(FileSystem::Real(), path, directory);
    if (absl::IsFailedPrecondition(checked)) return checked;
  }
  return absl::OkStatus();
}

Findings JudgeQuorum(const BrokerOptions& broker, const QuorumFacts& quorum) {
  constexpr char kCannotJoin[] = "gyred cannot join";
  Findings findings;
  const auto add = [&findings](Severity severity, std::string fact, const char* why,
                               const char* fix) {
    findings.push_back({severity, "cluster", std::move(fact), why, fix});
  };
  const std::string lacks = DescribeLackingLevels(quorum.feature_levels, quorum.address);
  if (!lacks.empty()) add(Severity::kProblem, lacks, kCannotJoin, "");
  if (quorum.cluster_id.empty()) {
    add(Severity::kOk, "the controller does not describe its cluster to this broker", "", "");
    return findings;
  }
  if (const absl::Status own = CheckDirectoriesBelongTo(broker, quorum.cluster_id); !own.ok()) {
    add(Severity::kProblem, std::string(own.message()), kCannotJoin, "");
  }
  if (quorum.active_id == broker.config.node_id) {
    add(Severity::kProblem, absl::StrCat("a controller has the id ", broker.config.node_id),
        kCannotJoin, "choose a --node_id that no other node has");
  }
  if (quorum.active_id < 0) {
    add(Severity::kProblem, "no controller is active",
        "no broker can join, and no leader is replaced", "start a majority of the controllers");
  } else if (quorum.controller_count < 3) {
    add(Severity::kWarning, "the cluster has fewer than three controllers",
        "while one of them is down, no broker can join, and no leader is replaced",
        "run three controllers on three machines");
  }
  if (findings.empty()) {
    add(Severity::kOk,
        absl::StrCat("controller ", quorum.active_id, " is active in cluster ", quorum.cluster_id),
        "", "");
  }
  return findings;
}

}  // namespace

Findings ExamineControllers(const BrokerOptions& broker, SyncClient& client) {
  Findings findings;
  std::optional<QuorumFacts> quorum;
  for (const ControllerEndpoint& controller : broker.config.cluster.quorum.controllers) {
    const NodeAddress address{controller.host, controller.port};
    absl::StatusOr<QuorumFacts> visited = VisitController(address, client);
    Finding& finding = findings.emplace_back();
    finding.subject = "controller " + address.ToString();
    if (visited.ok()) {
      finding.fact = "the controller answers";
      if (!quorum.has_value() || quorum->active_id < 0) quorum = *std::move(visited);
      continue;
    }
    finding.severity = Severity::kWarning;
    finding.fact = std::string(visited.status().message());
    finding.why = "gyred needs whichever controller is active";
    finding.fix =
        "start the controller, or correct its address and its listener's security settings";
  }
  if (!quorum.has_value()) {
    findings.push_back(
        {Severity::kProblem, "cluster", "no controller answers", "gyred cannot join", ""});
    return findings;
  }
  for (Finding& finding : JudgeQuorum(broker, *quorum)) findings.push_back(std::move(finding));
  return findings;
}

}  // namespace gyre::doctor
