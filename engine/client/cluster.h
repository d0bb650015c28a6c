// A client's knowledge of a Kafka cluster: the versions to speak, the brokers, and the leaders of
// one topic's partitions.
//
// Threads: a value; each thread keeps its own.
#ifndef GYRE_ENGINE_CLIENT_CLUSTER_H_
#define GYRE_ENGINE_CLIENT_CLUSTER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/client/host_names.h"
#include "engine/network/endpoint.h"
#include "proto/api_versions.h"
#include "proto/metadata.h"
#include "proto/wire/api_key.h"

namespace gyre {

// The versions of one API that a client can speak.
struct SpokenApi {
  ApiKey key;
  int16_t min_version;
  int16_t max_version;
  bool required;  // the client cannot work without this API
};

struct Cluster {
  std::map<ApiKey, int16_t> versions;  // of the APIs that client and broker share
  std::map<int32_t, NamedAddress> nodes;
  std::vector<int32_t> leaders;  // by partition; -1: no leader

  int16_t VersionOf(ApiKey key) const { return versions.at(key); }
  bool Offers(ApiKey key) const { return versions.contains(key); }
  // Null when the partition has no leader, or Metadata did not list the leader.
  const NamedAddress* LeaderOf(int32_t partition) const;
};

// The highest version of `spoken` that a peer with these APIs serves; none if they share none.
std::optional<int16_t> ChooseVersion(
    absl::Span<const proto::ApiVersionsResponse::ApiVersion> offered, const SpokenApi& spoken);

// Picks the highest version of each API that client and broker share. UNIMPLEMENTED names a
// required API that the broker lacks.
absl::Status ChooseVersions(const proto::ApiVersionsResponse& response,
                            absl::Span<const SpokenApi> apis, Cluster* cluster);

// Stores the brokers' addresses, resolved by `hosts`, and the leaders of `topic`. Never waits.
// UNAVAILABLE means that the caller should ask again, NOT_FOUND that the topic does not exist; any
// other error is final.
absl::Status ApplyMetadata(const proto::MetadataResponse& response, absl::string_view topic,
                           HostNames& hosts, Cluster* cluster);

proto::MetadataRequest MakeMetadataRequest(absl::string_view topic);

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_CLUSTER_H_
