#include "tests/simulation/groups/groups_workload.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "tests/simulation/groups/share_clients.h"

namespace gyre::sim {

void GroupsWorkload::Configure(BrokerConfig& config) {
  const auto fixed = [](int64_t value) { return GroupRange{value, value, value}; };
  config.share_groups_topic.num_partitions = 1;
  config.share_coordinator = {.updates_per_snapshot = 5,
                              .write_timeout_ms = 300,
                              .prune_interval_ms = 200,
                              .cold_snapshot_interval_ms = 300};
  config.groups.share = {.assignment_interval = fixed(0),
                         .record_lock_duration = fixed(kShareLockMs),
                         .delivery_count_limit = fixed(3),
                         .partition_max_record_locks = fixed(12),
                         .initialize_retry_interval_ms = 200};
  config.groups.streams = {.session_timeout = fixed(kStreamsSessionMs),
                           .heartbeat_interval = fixed(50),
                           .assignment_interval = fixed(30),
                           .initial_rebalance_delay = fixed(20),
                           .num_standby_replicas = fixed(1)};
}

std::vector<GroupsWorkload::Topic> GroupsWorkload::Topics() {
  return {{kJobsTopic, 1, {}},
          {kLettersTopic,
           1,
           {{"errors.deadletterqueue.group.enable", "true"}, {"segment.bytes", "1048576"}}},
          {kStreamsInputTopic, kStreamsTaskCount, {}}};
}

GroupsWorkload::Configs GroupsWorkload::ShareGroupConfigs() {
  return {{"share.auto.offset.reset", "earliest"},
          {"errors.deadletterqueue.topic.name", kLettersTopic},
          {"errors.deadletterqueue.copy.record.enable", "true"}};
}

GroupsWorkload::GroupsWorkload(GroupsWorld world, Address server, Schedule schedule)
    : world_(std::move(world)), server_(server), schedule_(std::move(schedule)) {
  auto* const member = Add<ShareMember>(world_);
  share_clients_ = {member, Add<LetterReader>(world_, history_)};
  for (int i = 0; i < 3; ++i) {
    share_clients_.push_back(Add<ShareConsumer>(world_, *member, history_));
    streams_members_.push_back(Add<StreamsMember>(world_, streams_members_));
  }
}

void GroupsWorkload::Produce(size_t record_count) {
  producers_.push_back(Add<KeyedProducer>(world_.cluster.random.Next(), world_.cluster.clock,
                                          kJobsTopic, record_count));
}

bool GroupsWorkload::HasProduced() const {
  return std::ranges::all_of(producers_, &KeyedProducer::done);
}

void GroupsWorkload::Calm() {
  for (StreamsMember* member : streams_members_) member->Calm();
}

std::string GroupsWorkload::Unfinished() const {
  if (!HasProduced()) return "a producer hangs";
  for (const KeyedProducer* producer : producers_) {
    if (const std::optional<int64_t> offset = history_.FindUnsettled(producer->acknowledged())) {
      return absl::StrCat("the record at offset ", *offset, " is lost");
    }
  }
  return StreamsMember::AreAllTasksRunning(streams_members_) ? "" : "a task does not run";
}

void GroupsWorkload::Stop() {
  for (TimedWorker* client : share_clients_) client->Stop();
  for (StreamsMember* member : streams_members_) member->Stop();
}

}  // namespace gyre::sim
