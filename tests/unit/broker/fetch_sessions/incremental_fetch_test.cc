// Fetch sessions and topic ids, as a client of the whole broker sees them.
#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/random.h"
#include "engine/broker/fetch_sessions/delay_choice.h"
#include "engine/broker/handlers/records/inline_fetches.h"
#include "engine/concurrent/inline_lane.h"
#include "engine/network/request/receive_delay.h"
#include "gtest/gtest.h"
#include "proto/delete_records.h"
#include "proto/delete_topics.h"
#include "proto/fetch.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {
namespace {

constexpr int16_t kByName = 12;
constexpr int16_t kById = 17;

class IncrementalFetchTest : public BrokerTest {
 protected:
  void SetUp() override {
    BrokerTest::SetUp();
    ASSERT_EQ(CreateTopic("t", 3), ErrorCode::kNone);
    topic_id_ = broker->metadata().Current()->FindTopic("t")->id;
  }
  void Append(int32_t partition) { Call(MakeProduce("t", MakeBatch("x"), -1, partition), 9); }
  // The session's next request, which sets `partitions` to `offset`.
  proto::FetchRequest Next(const std::vector<int32_t>& partitions = {}, int64_t offset = 0) {
    proto::FetchRequest request{
        .min_bytes = 1, .session_id = session_id_, .session_epoch = epoch_++};
    for (const int32_t partition : partitions) request.topics.push_back(Wanting(partition, offset));
    return request;
  }
  proto::FetchRequest::Topic Wanting(int32_t partition, int64_t offset) const {
    return {.topic = "t",
            .topic_id = topic_id_,
            .partitions = {
                {.partition = partition, .fetch_offset = offset, .partition_max_bytes = 1 << 20}}};
  }
  static proto::FetchRequest Waiting(proto::FetchRequest request) {
    request.max_wait_ms = 500;
    return request;
  }
  // The partitions of the answer, each with "+" for records, or with its error.
  static std::string Text(const proto::FetchResponse& response) {
    EXPECT_EQ(response.error_code, ErrorCode::kNone);
    std::vector<std::string> words;
    for (const auto& topic : response.responses) {
      for (const auto& each : topic.partitions) {
        words.push_back(absl::StrCat(each.partition_index, each.records.empty() ? "" : "+"));
        if (each.error_code != ErrorCode::kNone) words.emplace_back(ErrorCodeName(each.error_code));
      }
    }
    return absl::StrJoin(words, " ");
  }
  std::string Fetch(const proto::FetchRequest& request, int16_t version = kById) {
    const auto response = Call(request, version);
    session_id_ = response.session_id;
    return Text(response);
  }

  Uuid topic_id_;
  int32_t session_id_ = 0;
  int32_t epoch_ = 0;
};

TEST_F(IncrementalFetchTest, EveryVersionWithSessionsAnswersOnlyTheNews) {
  Append(1);
  for (int16_t version = 7; version <= kById; ++version) {
    epoch_ = 0;
    EXPECT_EQ(Fetch(Next({0, 1, 2}), version), "0 1+ 2");
    EXPECT_EQ(Fetch(Next(), version), "1+") << "only the client advances an offset";
    EXPECT_EQ(Fetch(Next({1}, 1), version), "");
  }
}

TEST_F(IncrementalFetchTest, ASmallLimitServesThePartitionsInTurn) {
  for (const int32_t partition : {0, 1, 2}) Append(partition);
  Fetch(Next({0, 1, 2}));
  for (const char* expected : {"0+", "1+", "2+", "0+"}) {
    proto::FetchRequest request = Next();
    request.max_bytes = 1;
    EXPECT_EQ(Fetch(request), expected);
  }
}

TEST_F(IncrementalFetchTest, ARequestWithoutChangesWaitsForRecords) {
  Fetch(Next({0, 1}));
  proto::FetchRequest request = Next();
  request.max_wait_ms = 500;
  const auto waiting = Send(request, kById);
  EXPECT_FALSE(waiting->answered());
  Append(1);
  EXPECT_EQ(Text(waiting->As<proto::FetchResponse>(kById)), "1+");
}

TEST_F(IncrementalFetchTest, APartitionThatWasReadToItsEndIsNotReadAgain) {
  Fetch(Next({0, 1, 2}));
  const PartitionRef idle = broker->replicas().Find("t", 2);
  const int64_t read_count = idle->counts().fetch_requests;
  Append(1);
  EXPECT_EQ(Fetch(Next()), "1+");
  const auto waiting = Send(Waiting(Next({1}, 1)), kById);
  EXPECT_EQ(broker->replicas().fetch_purgatory().watched_count(), 1);
  Append(0);
  EXPECT_EQ(Text(waiting->As<proto::FetchResponse>(kById)), "0+");
  EXPECT_EQ(idle->counts().fetch_requests, read_count);
}

TEST_F(IncrementalFetchTest, AWokenPartitionGoesOnCountingTowardsMinBytes) {
  Fetch(Next({0, 1}));
  proto::FetchRequest request = Waiting(Next());
  request.min_bytes = static_cast<int32_t>(3 * MakeBatch("x").size());
  const auto waiting = Send(request, kById);
  Append(1);
  Append(1);
  EXPECT_FALSE(waiting->answered());
  Append(1);
  EXPECT_EQ(Text(waiting->As<proto::FetchResponse>(kById)), "1+");
}

TEST_F(IncrementalFetchTest, TheNewStartOfARestingPartitionIsNews) {
  Append(0);
  Fetch(Next({0}, 1));
  Call(proto::DeleteRecordsRequest{.topics = {{.name = "t", .partitions = {{.offset = 1}}}}}, 2);
  EXPECT_EQ(Call(Next(), kById).responses.at(0).partitions.at(0).log_start_offset, 1);
  EXPECT_EQ(Fetch(Next()), "");
}

TEST_F(IncrementalFetchTest, TheDeletionOfRestingPartitionsEndsTheWait) {
  Fetch(Next({0}));
  const auto waiting = Send(Waiting(Next()), kById);
  Call(proto::DeleteTopicsRequest{.topic_names = {"t"}}, 5);
  EXPECT_EQ(Text(waiting->As<proto::FetchResponse>(kById)), "0 UNKNOWN_TOPIC_OR_PARTITION");
}

TEST_F(IncrementalFetchTest, AnIdleSessionKeepsNoDeletedLogAlive) {
  Fetch(Next({0}));
  const std::weak_ptr<PartitionLog> log = broker->replicas().Find("t", 0)->log().weak_from_this();
  Call(proto::DeleteTopicsRequest{.topic_names = {"t"}}, 5);
  EXPECT_TRUE(log.expired());
}

TEST_F(IncrementalFetchTest, ASessionThatWaitsIsAnsweredBeforeADrain) {
  Fetch(Next({0}));
  const auto waiting = Send(Waiting(Next()), kById);
  broker->CompleteDelayedFetches();
  Pump();
  EXPECT_TRUE(waiting->answered());
}

TEST_F(IncrementalFetchTest, RandomAppendsAreAllDeliveredByTheNextAnswer) {
  Random random(1);
  std::array<int64_t, 3> ends = {};
  const auto append_somewhere = [&] {
    const auto partition = static_cast<int32_t>(random.Below(ends.size()));
    Append(partition);
    ++ends.at(partition);
  };
  Fetch(Next({0, 1, 2}));
  std::array<int64_t, 3> positions = {};
  proto::FetchRequest request = Next();
  for (int step = 0; step < 200; ++step) {
    for (uint64_t left = random.Below(3); left > 0; --left) append_somewhere();
    const auto exchange = Send(Waiting(request), kById);
    ASSERT_EQ(exchange->answered(), positions != ends);
    if (!exchange->answered()) append_somewhere();
    request = Next();
    for (const auto& topic : exchange->As<proto::FetchResponse>(kById).responses) {
      for (const auto& each : topic.partitions) {
        if (each.records.empty()) continue;
        positions.at(each.partition_index) = each.high_watermark;
        request.topics.push_back(Wanting(each.partition_index, each.high_watermark));
      }
    }
    ASSERT_EQ(positions, ends) << "step " << step;
  }
}

TEST_F(IncrementalFetchTest, OnlyASessionThatHasReadToTheEndStartsOnTheProcessor) {
  Append(0);
  Append(0);
  const auto is_next_inline = [this](int16_t version) {
    const proto::FetchRequest next{.session_id = session_id_, .session_epoch = epoch_};
    return IsBriefFetch(FrameOf(next, version), session);
  };
  for (int16_t version = 7; version <= kById; ++version) {
    epoch_ = 0;
    EXPECT_FALSE(is_next_inline(version)) << version;
    proto::FetchRequest one_batch = Next({0});
    one_batch.max_bytes = 1;
    Fetch(one_batch, version);
    EXPECT_FALSE(is_next_inline(version)) << version;
    Fetch(Next({0}, 1), version);
    EXPECT_TRUE(is_next_inline(version)) << version;
  }
}

TEST_F(IncrementalFetchTest, WithoutASessionTheConnectionsLastFetchDecides) {
  Append(0);
  Append(0);
  for (int16_t version = 4; version <= kById; ++version) {
    proto::FetchRequest request{.min_bytes = 1, .max_bytes = 1, .topics = {Wanting(0, 0)}};
    const auto is_inline = [&] { return IsBriefFetch(FrameOf(request, version), session); };
    Call(request, version);
    EXPECT_FALSE(is_inline()) << version;
    request.topics = {Wanting(0, 1)};
    Call(request, version);
    EXPECT_TRUE(is_inline()) << version;
    request.min_bytes = 2;
    EXPECT_FALSE(is_inline()) << "wants more than any byte in version " << version;
    request.min_bytes = 1;
    request.topics.resize(100, Wanting(1, 0));
    EXPECT_TRUE(is_inline()) << version;
    request.topics.resize(400, Wanting(1, 0));
    EXPECT_FALSE(is_inline()) << "has many partitions in version " << version;
    if (version < 7) continue;
    request.topics.resize(1);
    request.session_id = 5;
    EXPECT_FALSE(is_inline()) << "closes a session in version " << version;
  }
}

TEST_F(IncrementalFetchTest, TheProcessorServesAConsumerAtTheTailWithoutAHandler) {
  Append(0);
  Fetch(Next({0}));
  processor_lane.Open();
  const proto::FetchRequest sessionless{.min_bytes = 1, .topics = {Wanting(0, 1)}};
  const auto waiting = {StartOnProcessor(FrameOf(Waiting(Next({0}, 1)), kById)),
                        StartOnProcessor(FrameOf(Waiting(sessionless), kById))};
  Append(0);
  for (const auto& fetch : waiting) EXPECT_FALSE(fetch->answered());
  processor_lane.RunPosted();
  for (const auto& fetch : waiting) EXPECT_EQ(Text(fetch->As<proto::FetchResponse>(kById)), "0+");
}

TEST_F(IncrementalFetchTest, TheProcessorLeavesASearchInASegmentToAHandler) {
  for (int i = 0; i < 100; ++i) Append(0);
  Fetch(Next({0}, 100));
  processor_lane.Open();
  for (const int32_t max_wait_ms : {0, 500}) {
    proto::FetchRequest request = Next({0}, 3);
    request.max_wait_ms = max_wait_ms;
    const auto exchange = StartOnProcessor(FrameOf(request, kById));
    EXPECT_FALSE(exchange->answered());
    Pump();
    EXPECT_EQ(Text(exchange->As<proto::FetchResponse>(kById)), "0+");
  }
}

class LaggingFetchTest : public IncrementalFetchTest {
 protected:
  void SetUp() override {
    IncrementalFetchTest::SetUp();
    for (int i = 0; i < 90; ++i) Append(i % 3);
    processor_lane.Open();
  }
  // Fetches the next batch of each partition, and tells the threads that the request has met.
  std::string FetchNext(const std::vector<int32_t>& partitions) {
    proto::FetchRequest request = Waiting(Next(partitions, offset_++));
    for (auto& topic : request.topics)
      topic.partitions[0].partition_max_bytes = static_cast<int32_t>(MakeBatch("x").size());
    const std::string frame = FrameOf(request, kById);
    const bool is_brief = IsBriefFetch(frame, session);
    const auto exchange = is_brief ? StartOnProcessor(frame) : SendFrame(frame);
    const bool was_answered = exchange->answered();
    Pump();
    const auto response = exchange->As<proto::FetchResponse>(kById);
    session_id_ = response.session_id;
    EXPECT_EQ(std::ranges::count(Text(response), '+'), std::ssize(partitions));
    if (!is_brief) return "handler";
    return was_answered ? "processor" : "both";
  }

  int64_t offset_ = 1;
};

TEST_F(LaggingFetchTest, TheProcessorServesCachedRecordsAfterAFetchWithoutASearch) {
  const std::vector<int32_t> partitions = {0, 1};
  EXPECT_EQ(FetchNext(partitions), "handler");
  EXPECT_EQ(FetchNext(partitions), "handler");
  EXPECT_EQ(FetchNext(partitions), "processor");
  disk.SetResident(false);
  EXPECT_EQ(FetchNext(partitions), "both");
  EXPECT_EQ(FetchNext(partitions), "handler");
  disk.SetResident(true);
  EXPECT_EQ(FetchNext(partitions), "handler");
  EXPECT_EQ(FetchNext(partitions), "processor");
  offset_ += 5;
  EXPECT_EQ(FetchNext(partitions), "both");
}

TEST_F(LaggingFetchTest, HandlersServeAConsumerThatLagsInThreePartitions) {
  for (int i = 0; i < 5; ++i) EXPECT_EQ(FetchNext({0, 1, 2}), "handler");
  session.marks.Set(SessionMarks::kExpectsBriefRequest, true);  // as after a pause at the tail
  EXPECT_EQ(FetchNext({0, 1, 2}), "both");
}

TEST_F(LaggingFetchTest, AProcessorThatGivesUpLeavesOtherReadersTheirPlaces) {
  const auto batch_bytes = static_cast<int32_t>(MakeBatch("x").size());
  const PartitionLog& log = broker->replicas().Find("t", 0)->log();
  FetchNext({0, 1, 2});
  const int64_t other_offset = log.Read(10, batch_bytes, INT64_MAX, true).next_offset;
  proto::FetchRequest request = {.min_bytes = 1};
  for (const int32_t partition : {0, 1, 2, 2}) {
    auto& topic = request.topics.emplace_back(Wanting(partition, offset_));
    topic.partitions[0].partition_max_bytes = batch_bytes;
  }
  const auto exchange = StartOnProcessor(FrameOf(request, kById));
  Pump();
  EXPECT_TRUE(exchange->answered());
  EXPECT_FALSE(log.Read(other_offset, batch_bytes, INT64_MAX, true).had_to_search);
}

TEST_F(IncrementalFetchTest, ADivergedLogIsNews) {
  Append(0);
  Fetch(Next({0}));
  proto::FetchRequest request = Next({0}, 5);
  request.topics[0].partitions[0].last_fetched_epoch = 0;
  EXPECT_EQ(Call(request, kById).responses.at(0).partitions.at(0).diverging_epoch.end_offset, 1);
}

TEST_F(IncrementalFetchTest, ARefusedRequestLeavesTheSessionUsable) {
  Fetch(Next({0}));
  const proto::FetchRequest right = Next();
  EXPECT_EQ(Call(right, kByName).error_code, ErrorCode::kFetchSessionTopicIdError);
  EXPECT_EQ(Call(Next(), kById).error_code, ErrorCode::kInvalidFetchSessionEpoch);
  session_id_ = -5;
  EXPECT_EQ(Call(Next(), kById).error_code, ErrorCode::kFetchSessionIdNotFound);
  EXPECT_EQ(Call(right, kById).session_id, right.session_id);
}

TEST_F(IncrementalFetchTest, AnUnknownTopicIdDoesNotEndTheWaitForOtherTopics) {
  proto::FetchRequest request = Next({0, 1});
  request.topics[1].topic_id = Uuid{7, 7};
  request.max_wait_ms = 500;
  const auto waiting = Send(request, kById);
  EXPECT_FALSE(waiting->answered());
  AdvanceMs(600);
  const auto response = waiting->As<proto::FetchResponse>(kById);
  EXPECT_EQ(Text(response), "0 1 UNKNOWN_TOPIC_ID");
  EXPECT_EQ(response.responses.at(1).topic_id, (Uuid{7, 7}));
  EXPECT_TRUE(response.responses.at(1).partitions.at(0).aborted_transactions.has_value());
}

TEST_F(IncrementalFetchTest, ASessionNeverReadsANewTopicOfTheSameName) {
  Fetch(Next({0}));
  Call(proto::DeleteTopicsRequest{.topic_names = {"t"}}, 5);
  EXPECT_EQ(Fetch(Next()), "0 UNKNOWN_TOPIC_OR_PARTITION");
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  Append(0);
  EXPECT_EQ(Fetch(Next()), "0 INCONSISTENT_TOPIC_ID");
}

TEST_F(IncrementalFetchTest, AFollowerIsRecognisedByItsReplicaState) {
  proto::FetchRequest request = Next({0});
  request.replica_state.replica_id = 2;
  EXPECT_EQ(Fetch(request), "0 NOT_LEADER_OR_FOLLOWER");
}

TEST_F(IncrementalFetchTest, AFencedClientIsToldTheLeader) {
  Crash();
  ASSERT_TRUE(Open().ok());
  proto::FetchRequest request = Next({0});
  request.topics[0].partitions[0].current_leader_epoch = 0;
  const auto response = Call(request, 16);
  EXPECT_EQ(Text(response), "0 FENCED_LEADER_EPOCH");
  EXPECT_EQ(response.responses.at(0).partitions.at(0).current_leader.leader_epoch, 1);
  EXPECT_EQ(response.node_endpoints.at(0).port, 9092);
}

class DelayedFetchTest : public IncrementalFetchTest, private ReceiveDelay::Owner {
 protected:
  using Change = std::function<void(proto::FetchRequest&)>;

  void SetUp() override {
    IncrementalFetchTest::SetUp();
    lane_.Open();
    Fetch(Next({0, 1}));
  }
  void AppendAsProducer(int32_t partition) {
    sender = &producer_;
    Append(partition);
    sender = &session;
  }
  std::shared_ptr<Exchange> Start(const proto::FetchRequest& request) {
    const std::string frame = FrameOf(request, kById);
    return IsBriefFetch(frame, session) ? StartOnProcessor(frame) : SendFrame(frame);
  }
  // Returns the delay behind a fetch that has waited 3 ms for a batch of partition 0.
  RefPtr<ReceiveDelay> Relay(const Change& change = [](proto::FetchRequest&) {}) {
    proto::FetchRequest request = Waiting(Next({0}, end_offset_++));
    change(request);
    const auto exchange = Start(request);
    AdvanceMs(3);
    AppendAsProducer(0);
    EXPECT_TRUE(absl::StrContains(Text(exchange->As<proto::FetchResponse>(kById)), "0+"));
    return exchange->TakeNextDelay();
  }
  RefPtr<ReceiveDelay> RelayUntilDelayed() {
    for (int i = 0; i <= DelayChoice::kWaitCount; ++i) {
      if (RefPtr<ReceiveDelay> delay = Relay()) return delay;
    }
    ADD_FAILURE() << "no delay";
    return MakeRef<ReceiveDelay>();
  }
  bool TryBegin(ReceiveDelay& delay) { return delay.TryBegin(lane_, *this, 0); }
  int EndedCount() {
    lane_.RunPosted();
    return ended_count_;
  }

  int64_t end_offset_ = 0;

 private:
  void OnDelayEnded(uint32_t) override { ++ended_count_; }

  Session producer_;
  const std::function<void()> wake_ = [] {};
  InlineLane lane_{wake_};
  int ended_count_ = 0;
};

TEST_F(DelayedFetchTest, RecordsOfTheLastAnswersPartitionEndTheDelay) {
  ASSERT_TRUE(TryBegin(*RelayUntilDelayed()));
  EXPECT_EQ(EndedCount(), 0);
  AppendAsProducer(0);
  EXPECT_EQ(EndedCount(), 1);
}

TEST_F(DelayedFetchTest, RecordsOfARestingPartitionEndTheDelay) {
  ASSERT_TRUE(TryBegin(*RelayUntilDelayed()));
  AppendAsProducer(1);
  EXPECT_EQ(EndedCount(), 1);
}

TEST_F(DelayedFetchTest, RecordsBeforeTheAnswerHasLeftLetNoDelayBegin) {
  const RefPtr<ReceiveDelay> delay = RelayUntilDelayed();
  AppendAsProducer(1);
  EXPECT_FALSE(TryBegin(*delay));
}

TEST_F(DelayedFetchTest, AWatchThatHasFiredSinceTheReadLetsNoDelayBegin) {
  const auto list = MakeRef<PartitionWatchList>();
  PartitionWatcher watcher;
  PartitionWatch watch(watcher);
  watch.Arm(*list);
  list->Fire();
  const auto delay = MakeRef<ReceiveDelay>();
  watcher.EndWhenFired(delay);
  EXPECT_FALSE(TryBegin(*delay));
}

TEST_F(DelayedFetchTest, ADelayedFetchThatFindsItsRecordsIsFollowedByADelay) {
  RelayUntilDelayed();
  AppendAsProducer(0);
  EXPECT_TRUE(Start(Waiting(Next({0}, end_offset_)))->TakeNextDelay());
}

TEST_F(DelayedFetchTest, AReaderThatNeverWaitsGetsNoDelay) {
  AppendAsProducer(0);
  for (int i = 0; i < 3 * DelayChoice::kWaitCount; ++i) {
    AdvanceMs(3);
    const auto exchange = Start(Waiting(Next({0}, 0)));
    Pump();
    ASSERT_EQ(Text(exchange->As<proto::FetchResponse>(kById)), "0+");
    ASSERT_FALSE(exchange->TakeNextDelay()) << i;
  }
}

TEST_F(DelayedFetchTest, AnAnswerThatLeavesRecordsBehindIsFollowedByNoDelay) {
  RelayUntilDelayed();
  AppendAsProducer(0);
  AppendAsProducer(0);
  proto::FetchRequest request = Waiting(Next({0}, end_offset_));
  request.max_bytes = 1;
  EXPECT_FALSE(Start(request)->TakeNextDelay());
}

TEST_F(DelayedFetchTest, APauseAnotherRequestOrAnUnsuitedFetchEndsTheDelays) {
  static const std::string kLongRack(9000, 'r');  // Such a fetch starts on a handler.
  const Change changes[] = {
      [&](proto::FetchRequest&) { AdvanceMs(ReceiveDelay::kMaxNs / 1'000'000); },
      [&](proto::FetchRequest&) { Call(proto::DeleteTopicsRequest(), 5); },
      [](proto::FetchRequest& request) { request.max_wait_ms = 99; },
      [](proto::FetchRequest& request) { request.min_bytes = 2; },
      [](proto::FetchRequest& request) { request.rack_id = kLongRack; },
      [&](proto::FetchRequest& request) { request.topics.push_back(Wanting(2, 0)); },
  };
  for (const Change& change : changes) {
    RelayUntilDelayed();
    EXPECT_FALSE(Relay(change)) << &change - changes;
    EXPECT_FALSE(Relay()) << &change - changes;
  }
}

}  // namespace
}  // namespace gyre
