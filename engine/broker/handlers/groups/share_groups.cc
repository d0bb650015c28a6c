#include "engine/broker/handlers/groups/share_groups.h"

#include <cstddef>
#include <utility>

#include "engine/broker/api/rights.h"
#include "engine/broker/api/shared_call.h"
#include "engine/broker/coordinator/java_string.h"
#include "engine/broker/groups/epochs/heartbeat.h"
#include "engine/broker/groups/group_messages.h"
#include "engine/broker/groups/share/share_group.h"
#include "engine/broker/groups/share/share_messages.h"
#include "engine/broker/handlers/groups/epoch_calls.h"
#include "engine/broker/metadata/features.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "proto/share_group_describe.h"
#include "proto/share_group_heartbeat.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

using ShareHeartbeatCall = SharedCall<proto::ShareGroupHeartbeatRequest, ShareHeartbeatResult>;
using ShareDescribeResponse = proto::ShareGroupDescribeResponse;

bool HasShareMembership(const BrokerServices& services) {
  return services.metadata.Current()->FeatureLevel(kShareVersionFeature) > 0;
}

// All that needs no shard, in Kafka's order.
GroupVerdict CheckShareHeartbeat(const BrokerServices& services, const Rights& rights,
                                 const proto::ShareGroupHeartbeatRequest& request) {
  constexpr size_t kMaxMemberIdLength = 36;  // of a UUID with hyphens
  if (!HasShareMembership(services)) {
    return RefuseMember(request.group_id, ErrorCode::kUnsupportedVersion,
                        "Share groups are off, because share.version is 0. Run: kafka-features.sh "
                        "--bootstrap-server HOST:PORT upgrade --feature share.version=2");
  }
  GroupVerdict verdict = CheckHeartbeatRights(rights, request);
  if (verdict.error == ErrorCode::kGroupAuthorizationFailed) return verdict;
  if (IsBlankField(request.member_id) || JavaStringLength(request.member_id) > kMaxMemberIdLength) {
    return RefuseMember(request.group_id, ErrorCode::kInvalidRequest,
                        "The member id must have 1 to 36 characters.");
  }
  return verdict.refuses() ? verdict : ShareGroup::CheckHeartbeat(request);
}

void TellShareMembers(const GroupDescription& group, ShareDescribeResponse::Group& answer) {
  for (const MemberDescription& member : group.members) {
    answer.members.push_back(
        {.member_id = member.member_id,
         .rack_id = member.rack_id,
         .member_epoch = member.epoch,
         .client_id = member.client_id,
         .client_host = member.client_host,
         .subscribed_topic_names = {member.topic_names.begin(), member.topic_names.end()},
         .assignment = ToldAssignment<ShareDescribeResponse>(member.assigned)});
  }
}

}  // namespace

void HandleShareGroupHeartbeat(const BrokerServices& services, RequestContext context) {
  const auto call =
      ShareHeartbeatCall::Decode(std::move(context), MakeHeartbeatResponse<ShareHeartbeatCall>);
  if (call == nullptr) return;
  const auto& names = call->request.subscribed_topic_names;
  if (names.has_value() && !call->CheckItemCount(names->size())) return;
  const Rights rights(services, call->context());
  const GroupVerdict verdict = CheckShareHeartbeat(services, rights, call->request);
  if (!verdict.refuses()) return RunHeartbeat(services, rights, call);
  call->result = {verdict.error, verdict.message};
}

void HandleShareGroupDescribe(const BrokerServices& services, RequestContext context) {
  DescribeGroupsOfType<proto::ShareGroupDescribeRequest, TellShareMembers>(
      services, std::move(context), GroupType::kShare, HasShareMembership(services));
}

}  // namespace gyre
