// Sessions that keep their places between fetches, and fetches that run on their processor.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/random.h"
#include "gtest/gtest.h"
#include "tests/unit/broker/share_leader/share_fetch_test_util.h"

namespace gyre {
namespace {

class ShareWatchesTest : public ShareFetchTest {
 protected:
  // Member a rests at offset 1 of partition 0, and at the start of partition 1.
  void SetUp() override {
    ShareFetchTest::SetUp();
    processor_lane.Open();
    Add(1);
    proto::ShareFetchRequest request = FetchOf(a);
    request.topics[0].partitions.push_back({1});
    ASSERT_EQ(Take(request), "0-0");
    ASSERT_EQ(Take(a, {{0, 0}}), "");
  }

  // Runs the processor and log-io, but no handler. Returns whether the processor had work.
  bool RunProcessor() {
    for (bool has_worked = false;; has_worked = true) {
      file_io.set_immediate(false);
      const bool has_run = processor_lane.RunPosted();
      file_io.set_immediate(true);
      file_io.RunAll();
      if (!has_run) return has_worked;
    }
  }
  std::shared_ptr<Exchange> StartInline(const proto::ShareFetchRequest& request) {
    auto exchange = StartOnProcessor(FrameOf(request, kVersion));
    RunProcessor();
    return exchange;
  }
  bool ExpectsBriefRequest() const { return session.marks.Has(SessionMarks::kExpectsBriefRequest); }
};

TEST_F(ShareWatchesTest, AFetchVisitsOnlyPartitionsWithNews) {
  Add(1, 1);
  const ShareLeader::Visit visit =
      broker->services().share_leader->BeginFetch({"g", a.id}, a.epoch, {}, {}, session.close_tag);
  EXPECT_EQ(visit.watches->size(), 2);
  EXPECT_EQ(visit.watches->due_count(), 1);
}

TEST_F(ShareWatchesTest, ASessionBetweenFetchesDoesNotUseUpAWakeUp) {
  const auto waiting = Begin(b);
  Add(1);
  EXPECT_EQ(Acquired(*waiting), "1-1");
}

TEST_F(ShareWatchesTest, AFetchThatEndsPassesItsWakeUpOn) {
  const auto leaving = StartInline(FetchOf(a));
  const auto waiting = Begin(b);
  Add(1);
  EXPECT_EQ(Acquired(*waiting), "waiting");
  session.gone.store(true);
  RunProcessor();
  session.gone.store(false);
  Pump();
  EXPECT_EQ(Acquired(*leaving), "");
  EXPECT_EQ(Acquired(*waiting), "1-1");
}

TEST_F(ShareWatchesTest, PartitionsTakeTurnsWhileTheirNewsAndTheSessionChange) {
  const auto take_one = [&](int32_t named_index) {
    proto::ShareFetchRequest request = FetchOf(a);
    request.topics[0].partitions.push_back({named_index});
    request.max_records = 1;
    return Take(request);
  };
  for (int i = 0; i < 4; ++i) Add(1, 1);
  EXPECT_EQ(take_one(1), "1:0-0");
  EXPECT_EQ(take_one(1), "1:1-1");
  EXPECT_EQ(take_one(1), "1:2-2");
  Add(1);
  Add(1);
  EXPECT_EQ(take_one(1), "1-1");
  EXPECT_EQ(take_one(7), "1:3-3 7:UNKNOWN_TOPIC_OR_PARTITION");
}

TEST_F(ShareWatchesTest, TwoFetchesOfOneSessionBothGetRecords) {
  const auto first = Begin(a);
  const auto second = Begin(a);
  Add(1);
  Add(1);
  EXPECT_EQ(Acquired(*first), "1-1");
  EXPECT_EQ(Acquired(*second), "2-2");
}

TEST_F(ShareWatchesTest, AnIdleSessionKeepsNoDeletedLogAlive) {
  const auto log = broker->services().replicas.Find("t", 0)->log().weak_from_this();
  ASSERT_EQ(Delete("t"), ErrorCode::kNone);
  EXPECT_TRUE(log.expired());
  EXPECT_EQ(Take(a), "UNKNOWN_TOPIC_ID 1:UNKNOWN_TOPIC_ID");
}

TEST_F(ShareWatchesTest, AProcessorAcknowledgesAndFetchesAtTheEndOfTheLog) {
  Add(1);
  EXPECT_EQ(Acquired(*StartInline(FetchOf(a))), "1-1");
  Add(2);
  EXPECT_EQ(Acquired(*StartInline(FetchOf(a, {{1, 1}}))), "2-3");
  EXPECT_TRUE(ExpectsBriefRequest());
  EXPECT_EQ(CallCoordinator(ShareStateRequest::Summarize(Key())).start_offset, 2);
}

TEST_F(ShareWatchesTest, AHandlerSearchesTheLogAlsoForAFetchThatDoesNotWait) {
  Add(1);
  Add(1);
  proto::ShareFetchRequest request = FetchOf(a, {}, /*max_wait_ms=*/0);
  request.max_records = 1;
  const auto exchange = StartInline(request);
  EXPECT_EQ(Acquired(*exchange), "waiting");
  Pump();
  EXPECT_EQ(Acquired(*exchange), "1-1");
  EXPECT_FALSE(ExpectsBriefRequest());
}

TEST_F(ShareWatchesTest, AHandlerOpensAndClosesASession) {
  a.epoch = kClosingShareEpoch;
  for (Member* const member : {&a, &b}) {
    const auto exchange = StartInline(FetchOf(*member, {}, /*max_wait_ms=*/0));
    EXPECT_EQ(Acquired(*exchange), "waiting");
    Pump();
    EXPECT_EQ(Acquired(*exchange), "");
  }
}

TEST_F(ShareWatchesTest, AStopClosesAFetchOnItsWayToAHandler) {
  proto::ShareFetchRequest request = FetchOf(a);
  request.min_bytes = 1000;
  const auto exchange = StartInline(request);
  Crash();
  EXPECT_STREQ(exchange->close_reason(), "the broker stops");
}

TEST_F(ShareWatchesTest, AWokenFetchThatADrainEndsAcquiresNothing) {
  proto::ShareFetchRequest request = FetchOf(a);
  request.max_records = 1;
  const auto exchange = StartInline(request);
  Add(2);
  RunProcessor();
  broker->CompleteDelayedFetches();
  Pump();
  EXPECT_EQ(Acquired(*exchange), "");
  EXPECT_EQ(Take(b), "1-2");
}

TEST_F(ShareWatchesTest, ARestingSessionLearnsOfAReleaseAndOfAnEndedLock) {
  Add(2);
  EXPECT_EQ(Take(b), "1-2");
  EXPECT_EQ(Take(a), "");
  EXPECT_EQ(Acknowledge(b, {{1, 1, kRelease}}), ErrorCode::kNone);
  EXPECT_EQ(Take(a), "1-1x2");
  EXPECT_EQ(Take(a, {{1, 1}}), "");
  AdvanceMs(kLockMs + 1);
  EXPECT_EQ(Take(a), "2-2x2");
}

TEST_F(ShareWatchesTest, AHandlerTakesOverAFetchThatVisitsManyPartitions) {
  // Each fetch visits a partition with an error.
  proto::ShareFetchRequest request = FetchOf(a);
  for (int32_t i = 0; i < 256; ++i) request.topics[0].partitions.push_back({2 + i});
  Take(request);
  EXPECT_TRUE(StartInline(FetchOf(a, {}, /*max_wait_ms=*/0))->answered());
  Add(1);
  const auto exchange = StartInline(FetchOf(a));
  EXPECT_FALSE(exchange->answered());
  Pump();
  EXPECT_TRUE(Acquired(*exchange).starts_with("1-1 "));
}

class ShareBacklogTest : public ShareWatchesTest {
 protected:
  // Member a has left the offsets 1 to 3 in both partitions, and partition 0 has the next turn.
  void SetUp() override {
    ShareWatchesTest::SetUp();
    for (int i = 0; i < 7; ++i) Add(1, 1 - i % 2);
    ASSERT_EQ(TakeUpTo(1), "1:0-0");
  }
  std::string TakeUpTo(int32_t max_records) {
    proto::ShareFetchRequest request = FetchOf(a);
    request.max_records = max_records;
    return Take(request);
  }
};

TEST_F(ShareBacklogTest, AFetchVisitsNoMorePartitionsThanFillItsAnswer) {
  broker->services().share_leader->Find("g", {topic_id, 1})->Unload(kShareStateNotLoaded);
  EXPECT_EQ(TakeUpTo(3), "1-3");
  EXPECT_EQ(Metric(kLoaded), 1);
  EXPECT_FALSE(ExpectsBriefRequest());
  EXPECT_EQ(TakeUpTo(4), "1:0-3");
  EXPECT_TRUE(ExpectsBriefRequest());
}

TEST_F(ShareBacklogTest, AnAnswerIsFilledAcrossTheEndOfTheSession) {
  EXPECT_EQ(TakeUpTo(1), "1-1");
  EXPECT_EQ(TakeUpTo(4), "2-2 1:1-3");
}

TEST_F(ShareBacklogTest, APartitionThatAnotherMemberHasEmptiedRestsAgain) {
  EXPECT_EQ(Take(b), "1-3");
  EXPECT_EQ(TakeUpTo(3), "1:1-3");
  const auto waiting = Begin(a);
  Add(1);
  EXPECT_EQ(Acquired(*waiting), "4-4");
}

TEST_F(ShareBacklogTest, ALoneRedeliveryDoesNotShortenTheAnswer) {
  EXPECT_EQ(Take(b), "1-3");
  EXPECT_EQ(Acknowledge(b, {{1, 1, kRelease}}), ErrorCode::kNone);
  EXPECT_EQ(TakeUpTo(3), "1-1x2 1:1-2");
}

TEST_F(ShareBacklogTest, ABacklogThatIsShortOfMinBytesWakesTheFetch) {
  proto::ShareFetchRequest request = FetchOf(a);
  request.min_bytes = 8 * Add(1);
  const auto waiting = Send(request, kVersion);
  EXPECT_EQ(Acquired(*waiting), "waiting");
  Add(1, 1);
  EXPECT_EQ(Acquired(*waiting), "1-4 1:1-4");
}

TEST_F(ShareBacklogTest, MinBytesCountsTheWholeBacklog) {
  proto::ShareFetchRequest request = FetchOf(a);
  request.max_records = 1;
  request.min_bytes = 4 * Add(1, 1);
  EXPECT_EQ(Acquired(*Send(request, kVersion)), "1-1");
}

class ShareWatchesModelTest : public ShareWatchesTest,
                              public ::testing::WithParamInterface<uint64_t> {
 protected:
  struct Client {
    Member member;
    std::shared_ptr<Exchange> pending = nullptr;
    bool takes_any = false;
  };

  void SendRandom(Client& client) {
    proto::ShareFetchRequest request =
        FetchOf(client.member, {}, 10 * static_cast<int32_t>(random_.Below(8)));
    request.topics[0].partitions.push_back({1});
    request.max_records = static_cast<int32_t>(random_.Below(4));
    client.takes_any = random_.Below(5) > 0;
    request.min_bytes = client.takes_any ? 1 : 300;
    client.pending = random_.Below(2) == 0 ? Send(request, kVersion)
                                           : StartOnProcessor(FrameOf(request, kVersion));
  }
  void TakeAnswer(Client& client) {
    if (client.pending == nullptr || !client.pending->answered()) return;
    const std::shared_ptr<Exchange> exchange = std::exchange(client.pending, nullptr);
    for (const auto& topic : exchange->As<Answer>(kVersion).responses) {
      for (const auto& partition : topic.partitions) {
        for (const auto& range : partition.acquired_records) {
          available_count_ -= range.last_offset - range.first_offset + 1;
        }
      }
    }
  }
  void RunAllThreads() {
    Pump();
    while (RunProcessor()) Pump();
  }

  Random random_{GetParam()};
  int64_t available_count_ = 0;
};

TEST_P(ShareWatchesModelTest, NoFetchWaitsWhileARecordIsAvailable) {
  std::vector<Client> clients = {{a}, {b}, {c}};
  const auto waits = [](const Client& each) { return each.pending != nullptr && each.takes_any; };
  for (int step = 0; step < 1000 && !HasFailure(); ++step) {
    const uint64_t choice = random_.Below(10);
    Client& client = clients[random_.Below(clients.size())];
    if (choice < 2) {
      Add(1, static_cast<int32_t>(choice));
      ++available_count_;
    } else if (choice == 2) {
      AdvanceMs(10);
    } else if (choice < 5) {
      RunAllThreads();
      for (Client& each : clients) TakeAnswer(each);
      EXPECT_TRUE(available_count_ == 0 || std::ranges::none_of(clients, waits)) << "step " << step;
    } else if (client.pending == nullptr) {
      SendRandom(client);
    }
  }
  RunAllThreads();
}

INSTANTIATE_TEST_SUITE_P(Seeds, ShareWatchesModelTest, ::testing::Range<uint64_t>(1, 9),
                         ::testing::PrintToStringParamName());

}  // namespace
}  // namespace gyre
