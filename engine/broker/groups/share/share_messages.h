// The questions and answers of a share group (KIP-932).
//
// Threads: values.
#ifndef GYRE_ENGINE_BROKER_GROUPS_SHARE_SHARE_MESSAGES_H_
#define GYRE_ENGINE_BROKER_GROUPS_SHARE_SHARE_MESSAGES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "engine/base/uuid.h"
#include "engine/broker/groups/epochs/heartbeat.h"
#include "proto/share_group_heartbeat.h"
#include "proto/wire/error_code.h"

namespace gyre {

using ShareHeartbeatResult = HeartbeatResult<proto::ShareGroupHeartbeatResponse::Assignment>;

struct ShareStartOffset {
  Uuid topic_id;
  int32_t partition = 0;
  int64_t start_offset = 0;
};

// The result of an administrator's change to the state of share-partitions.
struct ShareOutcome {
  ErrorCode error = ErrorCode::kNone;
  std::string message;
  // For each partition or topic, in the order of the request. Empty when `error` is set.
  std::vector<GroupVerdict> of_items;
};

using ShareAnswer = absl::AnyInvocable<void(ShareOutcome)>;

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_SHARE_SHARE_MESSAGES_H_
