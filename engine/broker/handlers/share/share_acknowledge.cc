#include "engine/broker/handlers/share/share_acknowledge.h"

#include <cstdint>
#include <utility>

#include "engine/base/ref_ptr.h"
#include "engine/broker/handlers/share/share_call.h"
#include "engine/broker/share/leader/share_leader.h"
#include "proto/share_acknowledge.h"

namespace gyre {
namespace {

void AnswerShareAcknowledge(ShareCall& call, int32_t lock_duration_ms) {
  proto::ShareAcknowledgeResponse response{.acquisition_lock_timeout_ms = lock_duration_ms};
  for (const auto& [id, error] : call.results()) {
    auto& partition = AddSharePartition(id, response);
    partition.error_code = error.code;
    partition.error_message = MessageOf(error);
    call.MaybeTellLeader(error.code, response);
  }
  call.context().Reply(response);
}

}  // namespace

void HandleShareAcknowledge(const BrokerServices& services, RequestContext context) {
  proto::ShareAcknowledgeRequest request;
  if (!context.Decode(request) || TryLeaveToHandler(request.share_session_epoch, context)) return;
  const auto call = MakeRef<ShareCall>(services, std::move(context));
  const int32_t epoch = request.share_session_epoch;
  ShareLeader::Visit visit{call->Admit(request.group_id, request.member_id)};
  if (visit.error.ok()) visit = services.share_leader->BeginAcknowledge(call->key(), epoch);
  if (!visit.error.ok()) return call->Refuse<proto::ShareAcknowledgeResponse>(visit.error);
  call->Acknowledge(AcknowledgementsOf(request), epoch, request.is_renew_ack,
                    [lock_duration_ms = visit.lock_duration_ms](const RefPtr<ShareCall>& done) {
                      AnswerShareAcknowledge(*done, lock_duration_ms);
                    });
}

}  // namespace gyre
