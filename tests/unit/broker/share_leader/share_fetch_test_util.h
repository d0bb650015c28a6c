// A whole broker with the topic "t" and the share group "g", and members that count their epochs.
#ifndef GYRE_TESTS_UNIT_BROKER_SHARE_LEADER_SHARE_FETCH_TEST_UTIL_H_
#define GYRE_TESTS_UNIT_BROKER_SHARE_LEADER_SHARE_FETCH_TEST_UTIL_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/share/channel/share_state_channel.h"
#include "engine/broker/share/leader/share_leader.h"
#include "engine/metrics/exposition.h"
#include "gtest/gtest.h"
#include "proto/incremental_alter_configs.h"
#include "proto/share_acknowledge.h"
#include "proto/share_fetch.h"
#include "tests/unit/broker/topics_test_util.h"

namespace gyre {

class ShareFetchTest : public TopicsTest {
 protected:
  using Answer = proto::ShareFetchResponse;
  using enum AcknowledgeType;
  static constexpr int16_t kVersion = 2;
  static constexpr int32_t kLongWaitMs = 600'000;
  static constexpr int32_t kLockMs = 30'000;
  static constexpr char kLoaded[] = "gyre_share_partitions_loaded";

  struct Member {
    std::string id;
    int32_t epoch = 0;  // of the next request
  };
  struct Range {
    int64_t first_offset = 0;
    int64_t last_offset = 0;
    AcknowledgeType type = kAccept;
  };

  void SetUp() override {
    options.config.share_groups_topic.num_partitions = 1;
    TopicsTest::SetUp();
    ASSERT_EQ(CreateTopic("t", 2), ErrorCode::kNone);
    topic_id = broker->metadata().Current()->FindTopic("t")->id;
    for (const int32_t index : {0, 1}) Initialize(/*start_offset=*/0, index);
  }
  void TearDown() override {
    if (broker != nullptr) broker->CheckInvariants();
  }

  ShareState CallCoordinator(ShareStateRequest request) {
    const auto result = std::make_shared<ShareStateResult>(ErrorCode::kRequestTimedOut);
    broker->services().share_state->Call(
        std::move(request), [result](ShareStateResult given) { *result = std::move(given); });
    Pump();
    // The first call waits for the creation of the topic.
    for (int i = 0; i < 100 && result->error == ErrorCode::kRequestTimedOut; ++i) AdvanceMs(10);
    EXPECT_EQ(result->error, ErrorCode::kNone) << result->message;
    return result->state;
  }
  SharePartitionKey Key(int32_t index = 0) const { return {"g", topic_id, index}; }
  void Initialize(int64_t start_offset, int32_t index = 0, int32_t state_epoch = 1) {
    CallCoordinator(ShareStateRequest::Initialize(Key(index), state_epoch, start_offset));
  }
  void Configure(absl::string_view name, absl::string_view value) {
    constexpr int8_t kGroupResource = 32;
    const proto::IncrementalAlterConfigsRequest request{
        .resources = {{kGroupResource, "g", {{.name = name, .value = value}}}}};
    ASSERT_EQ(Call(request, 1).responses.at(0).error_code, ErrorCode::kNone);
  }
  // Returns the batch's size.
  int32_t Add(int count, int32_t index = 0, int64_t timestamp = kTestNow) {
    const std::string batch = MakeBatch("r", count, 20, timestamp);
    const auto response = Call(MakeProduce("t", batch, -1, index), 9);
    EXPECT_EQ(response.responses.at(0).partition_responses.at(0).error_code, ErrorCode::kNone);
    return static_cast<int32_t>(batch.size());
  }
  double Metric(absl::string_view name, absl::string_view labels = "") {
    MetricSink sink;
    broker->services().share_leader->Collect(sink);
    return sink.Value(name, labels).value_or(-1);
  }
  // Ends the connection of all requests so far, as a processor would.
  void Disconnect() {
    broker->request_handler().OnTaggedConnectionClosed(std::exchange(session.close_tag, 0));
    Pump();
  }

  // Names partition 0, and uses up the member's epoch.
  template <typename Message>
  Message RequestOf(Member& member, const std::vector<Range>& ranges) {
    Message request{.group_id = "g", .member_id = member.id, .share_session_epoch = member.epoch++};
    request.topics = {{topic_id, {{0}}}};
    for (const auto& [first, last, type] : ranges) {
      request.topics[0].partitions[0].acknowledgement_batches.push_back(
          {first, last, {static_cast<int8_t>(type)}});
    }
    return request;
  }
  proto::ShareFetchRequest FetchOf(Member& member, const std::vector<Range>& ranges = {},
                                   int32_t max_wait_ms = kLongWaitMs) {
    auto request = RequestOf<proto::ShareFetchRequest>(member, ranges);
    request.max_wait_ms = max_wait_ms;
    request.min_bytes = 1;
    request.max_records = request.batch_size = 500;
    return request;
  }
  std::shared_ptr<Exchange> Begin(Member& member, const std::vector<Range>& ranges = {}) {
    return Send(FetchOf(member, ranges), kVersion);
  }
  // The ranges of a fetch that waits for no more than a load.
  std::string Take(Member& member, const std::vector<Range>& ranges = {}) {
    return Take(FetchOf(member, ranges));
  }
  std::string Take(proto::ShareFetchRequest request) {
    request.max_wait_ms = 1;
    const std::shared_ptr<Exchange> exchange = Send(request, kVersion);
    if (!exchange->answered()) AdvanceMs(2);
    return Acquired(*exchange);
  }
  ErrorCode Acknowledge(Member& member, const std::vector<Range>& ranges) {
    const auto response = Call(RequestOf<proto::ShareAcknowledgeRequest>(member, ranges), kVersion);
    if (response.responses.empty()) return response.error_code;
    return response.responses[0].partitions.at(0).error_code;
  }

  // Like "0-4 7-7x2 1:0-3": a range has its partition unless that is 0, and its delivery count
  // unless that is 1. Errors appear by their names.
  static std::string Acquired(Exchange& exchange) {
    if (!exchange.answered()) return "waiting";
    const Answer answer = exchange.As<Answer>(kVersion);
    std::string text;
    const auto add = [&text](const auto&... words) {
      absl::StrAppend(&text, text.empty() ? "" : " ", words...);
    };
    if (answer.error_code != ErrorCode::kNone) add(ErrorCodeName(answer.error_code));
    for (const auto& topic : answer.responses) {
      for (const auto& each : topic.partitions) {
        const int32_t index = each.partition_index;
        const std::string prefix = index == 0 ? "" : absl::StrCat(index, ":");
        for (const ErrorCode error : {each.acknowledge_error_code, each.error_code}) {
          if (error != ErrorCode::kNone) add(prefix, ErrorCodeName(error));
        }
        for (const auto& range : each.acquired_records) {
          add(prefix, range.first_offset, "-", range.last_offset,
              range.delivery_count == 1 ? "" : absl::StrCat("x", range.delivery_count));
        }
      }
    }
    return text;
  }

  Uuid topic_id;
  Member a{"a"};
  Member b{"b"};
  Member c{"c"};
};

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BROKER_SHARE_LEADER_SHARE_FETCH_TEST_UTIL_H_
