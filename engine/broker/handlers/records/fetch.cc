#include "engine/broker/handlers/records/fetch.h"

#include <memory>
#include <utility>

#include "engine/base/ref_ptr.h"
#include "engine/broker/fetch_sessions/fetch_session.h"
#include "engine/broker/fetch_sessions/fetch_session_cache.h"
#include "engine/broker/handlers/records/fetch_operation.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/quotas/quota_ticket.h"
#include "engine/broker/security/acl/authorizer.h"
#include "proto/fetch.h"

namespace gyre {

namespace {

// Fills in the missing names of known topic ids. The names point into the returned image.
std::shared_ptr<const MetadataImage> ResolveTopicIds(const MetadataCache& metadata,
                                                     proto::FetchRequest& request) {
  std::shared_ptr<const MetadataImage> image;
  for (proto::FetchRequest::Topic& topic : request.topics) {
    if (!topic.topic.empty()) continue;
    if (image == nullptr) image = metadata.Current();
    if (const auto found = image->FindTopic(topic.topic_id)) topic.topic = found->name;
  }
  return image;
}

}  // namespace

void HandleFetch(const BrokerServices& services, RequestContext context) {
  proto::FetchRequest request;
  if (!context.Decode(request)) return;
  if (context.quota()) request.max_bytes = context.quota()->LimitFetchBytes(request.max_bytes);
  const bool uses_topic_ids = context.version() >= FetchOperation::kFirstVersionWithTopicIds;
  std::unique_ptr<FetchSession> session;
  const ErrorCode error = services.fetch_sessions->Begin(request, uses_topic_ids, session,
                                                         context.session().principal());
  if (error != ErrorCode::kNone) return context.Reply(proto::FetchResponse{.error_code = error});
  if (session != nullptr && services.authorizer != nullptr) {
    session->ExpandAfterAclChange(services.authorizer->acls_version(), request.topics);
  }
  const auto owner_of_names =
      uses_topic_ids ? ResolveTopicIds(services.metadata, request) : nullptr;
  MakeRef<FetchOperation>(services, std::move(context), request, std::move(session))->Start();
}

}  // namespace gyre
