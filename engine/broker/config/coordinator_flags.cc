#include "engine/broker/config/coordinator_flags.h"

#include <utility>

#include "engine/broker/config/group_config.h"
#include "engine/broker/config/group_range_flags.h"
#include "engine/broker/config/group_settings.h"
#include "engine/broker/config/transaction_config.h"

namespace gyre {

std::vector<Setting> GroupFlags() {
  const GroupConfig groups;
  return {
      IntSetting("group_initial_rebalance_delay_ms", groups.initial_rebalance_delay_ms)
          .AtLeast(0)
          .Text("How long an empty classic group waits for more members before its first "
                "rebalance. With 0 "
                "a lone consumer starts at once."),
      IntSetting("group_min_session_timeout_ms", groups.min_session_timeout_ms)
          .AtLeast(1)
          .Text("The shortest session.timeout.ms that a member of a classic group may ask for."),
      IntSetting("group_max_session_timeout_ms", groups.max_session_timeout_ms)
          .AtLeast(1)
          .Text("The longest session.timeout.ms that a member of a classic group may ask for."),
      IntSetting("group_max_size", groups.max_size)
          .AtLeast(1)
          .Text("The most members of one classic group."),
      IntSetting("offset_metadata_max_bytes", groups.offset_metadata_max_bytes)
          .AtLeast(0)
          .Text("The longest metadata string that a client may commit with an offset."),
      IntSetting("offsets_commit_timeout_ms", groups.offsets_commit_timeout_ms)
          .AtLeast(1)
          .Text("How long a request of a group waits for the disk before the client is told to try "
                "again."),
      IntSetting("offsets_retention_minutes", groups.offsets_retention_minutes)
          .AtLeast(1)
          .Text(
              "How long committed offsets are kept once no member of the group reads their topic."),
      IntSetting("offsets_retention_check_interval_ms", groups.offsets_retention_check_interval_ms)
          .AtLeast(1)
          .Text("The time between two searches for expired offsets and unused groups."),
  };
}

std::vector<Setting> ConsumerProtocolFlags() {
  const ConsumerGroupConfig groups;
  std::vector<Setting> others = {
      IntSetting("group_consumer_max_size", groups.max_size)
          .AtLeast(1)
          .Text("The most members of one group."),
      StringSetting("group_consumer_assignors", groups.assignors.c_str())
          .Text("The assignors that members may choose with group.remote.assignor, separated by "
                "commas. The first is the default. The assignors are uniform and range; the names "
                "of Kafka's classes for them work too."),
      StringSetting("group_consumer_migration_policy", "bidirectional")
          .OneOf({"bidirectional", "upgrade", "downgrade", "disabled"})
          .Text("The directions in which a group with members may change its protocol. An upgrade "
                "leads from classic to consumer, and a downgrade leads back."),
  };
  return GroupRangeFlagRows("consumer.", std::move(others));
}

std::vector<Setting> ShareGroupFlags() {
  const ShareGroupConfig groups;
  const ShareCoordinatorConfig coordinator;
  const Setting& prefix = DeadLetterPrefixSetting().row;
  std::vector<Setting> others = {
      IntSetting("group_share_max_size", groups.max_size)
          .AtLeast(1)
          .Text("The most members of one share group."),
      IntSetting("group_share_max_share_sessions", groups.max_share_sessions)
          .AtLeast(1)
          .Text("The most share consumers, of all groups, that may fetch from this broker."),
      IntSetting("group_share_initialize_retry_interval_ms", groups.initialize_retry_interval_ms)
          .AtLeast(1)
          .Text("A group asks again for a new partition's state if the state is still missing "
                "after this long."),
      StringSetting("errors_deadletterqueue_topic_name_prefix", prefix.default_value.c_str())
          .Text(prefix.text),
      BoolSetting("errors_deadletterqueue_auto_create_topics_enable",
                  groups.creates_dead_letter_topics)
          .Text(DeadLetterCreationSetting().row.text),
      IntSetting("share_coordinator_snapshot_update_records_per_snapshot",
                 coordinator.updates_per_snapshot)
          .AtLeast(0)
          .Text("The share coordinator writes the whole state of a group's partition after this "
                "many updates."),
      IntSetting("share_coordinator_write_timeout_ms", coordinator.write_timeout_ms)
          .AtLeast(1)
          .Text("How long a write of the share coordinator waits for the disk and the replicas "
                "before it fails."),
      IntSetting("share_coordinator_state_topic_prune_interval_ms", coordinator.prune_interval_ms)
          .AtLeast(1)
          .Text("The time between two deletions of needless records in __share_group_state."),
      IntSetting("share_coordinator_cold_partition_snapshot_interval_ms",
                 coordinator.cold_snapshot_interval_ms)
          .AtLeast(1)
          .Text("The state of an idle partition is written again after this long, so that its "
                "older records can be deleted."),
  };
  return GroupRangeFlagRows("share.", std::move(others));
}

std::vector<Setting> StreamsGroupFlags() {
  const StreamsGroupConfig groups;
  std::vector<Setting> others = {
      IntSetting("group_streams_max_size", groups.max_size)
          .AtLeast(1)
          .Text("The most members of one streams group. Each stream thread is a member."),
      StringSetting("group_streams_rack_aware_assignment_tags")
          .Text("The client tags that every member should have, separated by commas. A member "
                "without one of them is warned. The group config "
                "streams.rack.aware.assignment.tags replaces the flag for one group."),
  };
  return GroupRangeFlagRows("streams.", std::move(others));
}

std::vector<Setting> TransactionFlags() {
  const TransactionConfig transactions;
  return {
      IntSetting("transaction_max_timeout_ms", transactions.max_timeout_ms)
          .AtLeast(1)
          .Text("The longest transaction.timeout.ms that a producer may ask for. An abandoned "
                "transaction holds read_committed consumers back until its timeout. Flink asks for "
                "an hour by default."),
      IntSetting("transactional_id_expiration_ms", transactions.id_expiration_ms)
          .AtLeast(1)
          .Text("A transactional id is forgotten after this long without a transaction."),
  };
}

}  // namespace gyre
