#include "engine/broker/handlers/records/fetch.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "engine/base/ref_ptr.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/fetch_sessions/fetch_session.h"
#include "engine/broker/fetch_sessions/fetch_session_cache.h"
#include "engine/broker/handlers/records/fetch_operation.h"
#include "engine/broker/handlers/records/follower_fetch.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/quotas/quota_ticket.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/broker/security/acl/authorizer.h"
#include "proto/fetch.h"

namespace gyre {

namespace {

// Names about 7,000 partitions.
constexpr size_t kMaxUndeferredFollowerBytes = size_t{256} << 10;
constexpr int64_t kMaxImplicitPartitionCount = 10'000;

// Fills in the missing names of known topic ids. The names point into `image`, which may be null
// at first.
void ResolveTopicIds(const MetadataCache& metadata, proto::FetchRequest& request,
                     std::shared_ptr<const MetadataImage>& image) {
  for (proto::FetchRequest::Topic& topic : request.topics) {
    if (!topic.topic.empty()) continue;
    if (image == nullptr) image = metadata.Current();
    if (const auto found = image->FindTopic(topic.topic_id)) topic.topic = found->name;
  }
}

// -1 unless the request comes from a broker of the cluster that has the right to replicate.
int32_t FollowerIdOf(const BrokerServices& services, const RequestContext& context,
                     const proto::FetchRequest& request) {
  const int32_t id = FetchOperation::ReplicaIdOf(request, context.version());
  if (id < 0 || services.replicas.is_standalone()) return -1;
  const Rights rights(services, context);
  return rights.WouldAllow(AclOperation::kClusterAction, kClusterResource) ? id : -1;
}

// Decision 0083 gives the reason for each condition.
bool SuitsImplicitSession(const BrokerConfig& config, const proto::FetchRequest& request,
                          int16_t version) {
  if (FetchOperation::ReplicaIdOf(request, version) >= 0) return false;
  if (request.max_wait_ms <= 0 || request.min_bytes <= 0 || request.max_bytes <= 0) return false;
  if (config.cluster.replication.fetch_from_rack && !request.rack_id.empty()) return false;
  int64_t partition_count = 0;
  for (const proto::FetchRequest::Topic& topic : request.topics) {
    if (topic.partitions.empty() || topic.topic.size() > kMaxTopicNameLength) return false;
    partition_count += std::ssize(topic.partitions);
  }
  return partition_count >= config.implicit_session_min_partitions &&
         partition_count <= kMaxImplicitPartitionCount;
}

}  // namespace

void HandleFetch(const BrokerServices& services, RequestContext context) {
  proto::FetchRequest request;
  const bool was_peer = context.session().marks.Has(SessionMarks::kPeer);
  // The requests that hold the memory for items may be waiting for this follower.
  if (was_peer && context.request()->frame().size() <= kMaxUndeferredFollowerBytes) {
    context.set_item_memory(nullptr);
  }
  if (!context.Decode(request)) return;
  const int32_t follower_id = FollowerIdOf(services, context, request);
  std::shared_ptr<const MetadataImage> image;
  std::optional<FollowerFetch> follower;
  if (follower_id >= 0) {
    image = services.metadata.Current();
    const FollowerFetch& made =
        follower.emplace(services, image, follower_id, request.replica_state.replica_epoch);
    context.session().marks.Set(SessionMarks::kPeer, made.is_registered());
    context.ExemptFromQuotas();
  } else if (was_peer) {
    context.session().marks.Set(SessionMarks::kPeer, false);
  }
  if (context.quota()) request.max_bytes = context.quota()->LimitFetchBytes(request.max_bytes);
  const bool uses_topic_ids = context.version() >= FetchOperation::kFirstVersionWithTopicIds;
  std::unique_ptr<FetchSession> session;
  const ErrorCode error = services.fetch_sessions->Begin(
      request, uses_topic_ids, session, context.session().principal(), follower_id);
  if (error != ErrorCode::kNone) return context.Reply(proto::FetchResponse{.error_code = error});
  if (session == nullptr && SuitsImplicitSession(services.config, request, context.version())) {
    const Session& connection = context.session();
    const bool was_brief = connection.marks.Has(SessionMarks::kExpectsBriefRequest);
    session =
        services.fetch_sessions->BeginImplicit(request, uses_topic_ids, connection.principal(),
                                               {connection.peer.address, connection.peer.port,
                                                context.version(), !request.rack_id.empty()},
                                               /*may_create=*/was_brief);
  }
  if (session != nullptr && services.authorizer != nullptr) {
    session->ExpandAfterAclChange(services.authorizer->acls_version(), request.topics);
  }
  if (uses_topic_ids) ResolveTopicIds(services.metadata, request, image);
  MakeRef<FetchOperation>(services, std::move(context), request, std::move(session), follower)
      ->Start();
}

}  // namespace gyre
