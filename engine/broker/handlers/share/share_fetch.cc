#include "engine/broker/handlers/share/share_fetch.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "engine/base/clock.h"
#include "engine/base/ref_ptr.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/handlers/share/share_call.h"
#include "engine/broker/handlers/share/share_fetch_operation.h"
#include "engine/broker/quotas/quota_ticket.h"
#include "engine/broker/share/leader/share_leader.h"
#include "proto/share_fetch.h"

namespace gyre {
namespace {

constexpr int8_t kRecordLimitMode = 1;
constexpr int32_t kMaxPauseWithoutSessionMs = 1'000;

ShareError CheckShareFetch(const proto::ShareFetchRequest& request, bool has_acknowledgements) {
  if (request.share_session_epoch == kOpeningShareEpoch && has_acknowledgements) {
    return {ErrorCode::kInvalidRequest, "A request that opens a share session cannot acknowledge."};
  }
  if (request.is_renew_ack && (request.max_wait_ms != 0 || request.min_bytes != 0 ||
                               request.max_bytes != 0 || request.max_records != 0)) {
    return {ErrorCode::kInvalidRequest,
            "A request that renews locks fetches nothing, so its limits and its wait must be 0."};
  }
  if (request.share_acquire_mode < 0 || request.share_acquire_mode > kRecordLimitMode) {
    return {ErrorCode::kInvalidRequest, "The share acquire mode must be 0 or 1."};
  }
  return {};
}

ShareLeader::Visit VisitShareSession(ShareCall& call, const proto::ShareFetchRequest& request) {
  std::vector<TopicIdPartition> named;
  for (const auto& topic : request.topics) {
    for (const auto& each : topic.partitions)
      named.push_back({topic.topic_id, each.partition_index});
  }
  std::vector<TopicIdPartition> forgotten;
  for (const auto& topic : request.forgotten_topics_data) {
    for (const int32_t index : topic.partitions) forgotten.push_back({topic.topic_id, index});
  }
  return call.services().share_leader->BeginFetch(call.key(), request.share_session_epoch, named,
                                                  forgotten, call.context().session().close_tag);
}

ShareFetchOperation::Wish WishOf(ShareCall& call, const proto::ShareFetchRequest& request) {
  const BrokerServices& services = call.services();
  int32_t max_bytes = std::clamp(request.max_bytes, 0, services.config.fetch_max_bytes);
  // A quota shrinks the answer before any record is acquired, and then delays the next request.
  if (const auto& quota = call.context().quota(); quota != nullptr && max_bytes > 0) {
    max_bytes = std::max(quota->LimitFetchBytes(max_bytes), 1);
  }
  return {.limits = {.max_records = request.max_records,
                     .batch_size = request.batch_size,
                     .is_exact = request.share_acquire_mode == kRecordLimitMode},
          .min_bytes = std::min(request.min_bytes, max_bytes),
          .max_bytes = max_bytes,
          .deadline_ms = services.clock.NowMs() + request.max_wait_ms};
}

}  // namespace

void HandleShareFetch(const BrokerServices& services, RequestContext context) {
  proto::ShareFetchRequest request;
  if (!context.Decode(request) || TryLeaveToHandler(request.share_session_epoch, context)) return;
  const auto call = MakeRef<ShareCall>(services, std::move(context));
  const AcknowledgementLists lists = AcknowledgementsOf(request);
  ShareLeader::Visit visit{call->Admit(request.group_id, request.member_id)};
  if (visit.error.ok()) visit.error = CheckShareFetch(request, !lists.empty());
  if (visit.error.ok()) visit = VisitShareSession(*call, request);
  if (visit.error.code == ErrorCode::kShareSessionLimitReached) {
    // The client would ask again at once.
    call->context().Pause(std::min(request.max_wait_ms, kMaxPauseWithoutSessionMs));
  }
  if (!visit.error.ok()) return call->Refuse<proto::ShareFetchResponse>(visit.error);
  // The fetch follows the writes, so that it finds the room that they make in the window, and so
  // that no lock runs while its records wait for the answer.
  call->Acknowledge(
      lists, request.share_session_epoch, request.is_renew_ack,
      [wish = WishOf(*call, request), visit = std::move(visit)](RefPtr<ShareCall> done) mutable {
        MakeRef<ShareFetchOperation>(std::move(done), wish, std::move(visit))->Start();
      });
}

}  // namespace gyre
