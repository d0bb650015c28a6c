// The topics for which a share group has state at the share coordinator, as record 15 lists them.
// The group lists a partition before it asks for the state, and a topic until its state is gone. So
// no crash leaves state that the group does not know of.
//
// Threads: value.
#ifndef GYRE_ENGINE_BROKER_GROUPS_SHARE_SHARE_TOPICS_H_
#define GYRE_ENGINE_BROKER_GROUPS_SHARE_SHARE_TOPICS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "engine/base/uuid.h"
#include "proto/share_group_state_partition_metadata_record.h"

namespace gyre {

struct ShareTopic {
  std::string name;
  std::set<int32_t> initializing;  // These may or may not have state.
  std::set<int32_t> initialized;   // Only these are assigned.
  bool is_deleting = false;

  bool operator==(const ShareTopic&) const = default;
};

using ShareTopics = std::map<Uuid, ShareTopic>;

ShareTopics ShareTopicsOf(const proto::ShareGroupStatePartitionMetadataValue& value);
// Points into `topics`.
proto::ShareGroupStatePartitionMetadataValue ValueOfShareTopics(const ShareTopics& topics);
int64_t BytesOfShareTopics(const ShareTopics& topics);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_SHARE_SHARE_TOPICS_H_
