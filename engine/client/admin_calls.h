// The calls with which a tool meets a cluster, and makes and removes a topic there. A `cluster`
// must have its versions from AgreeOnVersions.
//
// Threads: the client's.
#ifndef GYRE_ENGINE_CLIENT_ADMIN_CALLS_H_
#define GYRE_ENGINE_CLIENT_ADMIN_CALLS_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/base/uuid.h"
#include "engine/client/cluster.h"
#include "engine/client/host_names.h"
#include "engine/client/sync_client.h"
#include "proto/metadata.h"

namespace gyre {

// Chooses the versions of the calls below and of `further_apis`.
absl::Status AgreeOnVersions(SyncClient& client, absl::Span<const SpokenApi> further_apis,
                             Cluster* cluster);

// Metadata is the first request that needs a login, and a broker refuses it by a silent close. This
// call then asks the port for its mechanisms, and names them in an UNAUTHENTICATED error.
absl::StatusOr<proto::MetadataResponse> AskForMetadata(SyncClient& client, const Cluster& cluster,
                                                       absl::string_view topic);

struct CreatedTopic {
  std::string name;
  Uuid id;  // zero if the broker told none
};

// ALREADY_EXISTS if the topic is somebody else's. Ignores interruptions, because the caller must
// learn whether there is a topic to remove. `replication_factor` -1 is the broker's default.
absl::StatusOr<CreatedTopic> CreateTopic(SyncClient& client, const Cluster& cluster,
                                         const std::string& name, int32_t partition_count,
                                         int16_t replication_factor);

// Connects to `broker` anew, and ignores interruptions. Removes by id where the broker can, which
// spares a newer topic of the same name. A topic that is gone already is no error.
absl::Status RemoveTopic(SyncClient& client, const NamedAddress& broker, const CreatedTopic& topic);

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_ADMIN_CALLS_H_
