// The subscriptions and assignments of classic consumers. Each is an int16 version and a message.
// A classic group passes these bytes on, and a consumer group must understand them.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_BROKER_GROUPS_CONSUMER_CLASSIC_BYTES_H_
#define GYRE_ENGINE_BROKER_GROUPS_CONSUMER_CLASSIC_BYTES_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/broker/groups/consumer/consumer_member.h"
#include "engine/broker/groups/consumer/consumer_records.h"
#include "engine/broker/groups/epochs/partition_set.h"
#include "engine/broker/groups/group_messages.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

// All three leave out the partitions of unknown topics.

struct ClassicSubscription {
  ProfileValue profile;  // points into the MemberProfile
  PartitionSet owned;
};

// Reads the metadata of the member's favourite protocol. Null when that is unreadable.
std::optional<ClassicSubscription> ReadClassicSubscription(const MemberProfile& profile,
                                                           const MetadataImage& image);

// Null when the bytes are unreadable, or when the group's protocol may need their user data, which
// no assignor of the broker could carry on. No bytes are no partitions.
std::optional<PartitionSet> ReadClassicAssignment(absl::string_view bytes,
                                                  absl::string_view protocol_name,
                                                  const MetadataImage& image);

// Encodes in the version of the member's subscription. Precondition: the member is classic.
std::string EncodeClassicAssignment(const ConsumerMember& member, const PartitionSet& partitions,
                                    const MetadataImage& image);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_CONSUMER_CLASSIC_BYTES_H_
