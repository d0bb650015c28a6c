// One StreamsGroup "g" without a broker. Its topology counts the four partitions of "in" in a
// store, whose changelog is "log".
#ifndef GYRE_TESTS_UNIT_BROKER_STREAMS_GROUPS_STREAMS_RIG_H_
#define GYRE_TESTS_UNIT_BROKER_STREAMS_GROUPS_STREAMS_RIG_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/groups/streams/streams_group.h"
#include "engine/broker/metadata/metadata_record.h"
#include "gtest/gtest.h"
#include "proto/config_record.h"
#include "proto/streams_group_heartbeat.h"
#include "proto/wire/error_code.h"
#include "proto/wire/reader.h"
#include "tests/unit/broker/consumer_groups/test_topics.h"
#include "tests/unit/broker/coordinator/fake_host.h"

namespace gyre {

class StreamsRig {
 public:
  using Request = proto::StreamsGroupHeartbeatRequest;
  static constexpr int32_t kRebalanceTimeoutMs = 20'000;
  static constexpr int32_t kSessionTimeoutMs = 45'000;

  StreamsRig() {
    host.time_ms = 1'000'000;
    config.streams.initial_rebalance_delay.default_value = 0;
    config.streams.assignment_interval.default_value = 0;
    topics.AddPartitions("in", 4);
    topics.AddPartitions("log", 4);
  }
  ~StreamsRig() { group->CheckInvariants(); }

  static Request Beat(absl::string_view member_id, int32_t epoch) {
    return {.group_id = "g", .member_id = member_id, .member_epoch = epoch};
  }
  static Request Owning(absl::string_view member_id, int32_t epoch,
                        const std::vector<int32_t>& active,
                        const std::vector<int32_t>& standby = {}) {
    const auto lists_of = [](const std::vector<int32_t>& tasks) {
      return std::vector<Request::TaskIds>(tasks.empty() ? 0 : 1, {"0", tasks});
    };
    Request request = Beat(member_id, epoch);
    request.active_tasks = lists_of(active);
    request.standby_tasks = lists_of(standby);
    request.warmup_tasks.emplace();
    return request;
  }
  static Request::Topology Counting() {
    return {.subtopologies = {{.subtopology_id = "0",
                               .source_topics = {"in"},
                               .state_changelog_topics = {{.name = "log"}}}}};
  }
  // The member is a process of its own.
  static Request Joining(absl::string_view member_id,
                         const Request::Topology& topology = Counting()) {
    Request request = Owning(member_id, 0, {});
    request.rebalance_timeout_ms = kRebalanceTimeoutMs;
    request.topology = topology;
    request.process_id = member_id;
    return request;
  }

  StreamsHeartbeatResult ResultOf(const Request& request, int16_t version = 1) {
    const GroupVerdict verdict = StreamsGroup::CheckHeartbeat(request);
    if (verdict.refuses()) return verdict;
    const size_t record_count = host.entries.size();
    StreamsHeartbeatResult result = group->Heartbeat(request, {"client", "/127.0.0.1", version});
    EXPECT_TRUE(result.error == ErrorCode::kNone || host.entries.size() == record_count);
    return result;
  }

  void Configure(absl::string_view name, absl::string_view value) {
    constexpr int8_t kGroupResource = 32;
    topics.Publish(
        {EncodeMetadataRecord(proto::ConfigRecord{kGroupResource, "g", name, value}, 0)});
  }

  void AdvanceMs(int64_t ms) {
    const int64_t end_ms = host.time_ms + ms;
    while (group->next_deadline_ms() <= end_ms) {
      host.time_ms = std::max(host.time_ms, group->next_deadline_ms());
      group->OnDeadline();
    }
    host.time_ms = end_ms;
  }

  // The group that the log describes.
  std::unique_ptr<StreamsGroup> Load() {
    auto loaded = std::make_unique<StreamsGroup>(context, "g");
    for (const FakeHost::Entry& entry : host.entries) {
      wire::Reader key(entry.key);
      const int16_t type = key.ReadInt16();
      EXPECT_TRUE(loaded->TryReplay(type, key, entry.value));
    }
    loaded->OnLoaded();
    loaded->CheckInvariants();
    return loaded;
  }

  FakeHost host;
  TestTopics topics;
  GroupConfig config;
  GroupCounts counts;
  GroupContext context{config, host, counts, topics.metadata(), Random(1)};
  std::unique_ptr<StreamsGroup> group = std::make_unique<StreamsGroup>(context, "g");
};

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BROKER_STREAMS_GROUPS_STREAMS_RIG_H_
