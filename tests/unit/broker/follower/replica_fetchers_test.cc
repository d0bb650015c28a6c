// The fetchers against model leaders: rounds, divergence, faults, and random histories.
#include "engine/broker/follower/replica_fetchers.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/endian.h"
#include "engine/base/random.h"
#include "engine/broker/follower/follower_session.h"
#include "engine/storage/log/offset.h"
#include "gtest/gtest.h"
#include "tests/sanitized.h"
#include "tests/unit/broker/follower/follower_fixture.h"

namespace gyre {
namespace {

using Offsets = std::map<int32_t, int64_t>;
using PartitionAnswer = proto::FetchResponse::Partition;

constexpr char kAllFetchers[] = "clientId=\"Replica\"";
constexpr char kFailedCount[] = "kafka_server_replicafetchermanager_failedpartitionscount";

Offsets OffsetsIn(const proto::FetchRequest& request) {
  Offsets offsets;
  for (const proto::FetchRequest::Topic& topic : request.topics) {
    for (const auto& each : topic.partitions) offsets[each.partition] = each.fetch_offset;
  }
  return offsets;
}

class ReplicaFetchersTest : public FollowerFixture {
 protected:
  void FollowIdle(size_t partition_count) {
    Follow(partition_count);
    RunFor(10);
  }
  // Elects a leader that has the first `kept_count` batches.
  void Elect(size_t partition, int32_t leader_id, size_t kept_count) {
    ModelLog& log = model_[partition];
    log.batches.resize(std::min(log.batches.size(), kept_count));
    log.high_watermark = std::min(log.high_watermark, log.end_offset());
    log.leader_id = leader_id;
    ++log.epoch;
  }
  void FalsifyPartition(int32_t index, const std::function<void(PartitionAnswer&)>& falsify) {
    falsify_ = [=](proto::FetchResponse& response) {
      for (proto::FetchResponse::Topic& topic : response.responses) {
        for (PartitionAnswer& answer : topic.partitions) {
          if (answer.partition_index == index) falsify(answer);
        }
      }
    };
  }
  bool ProblemNames(int partition, absl::string_view text) {
    return absl::StrContains(StatusOf(partition).problem, text);
  }
};

// --- Rounds.

TEST_F(ReplicaFetchersTest, RequestsNameTheBrokerAndFollowTheMetadataVersion) {
  memory_bytes_ = 3000;
  Follow(2);
  const proto::FetchRequest first = Waiting();
  EXPECT_EQ(LinkTo(1)->sent().back().version, 18);
  EXPECT_EQ(first.replica_state.replica_id, kFollowerId);
  EXPECT_EQ(first.replica_state.replica_epoch, kBrokerEpoch);
  EXPECT_EQ(first.max_bytes, 3000);
  EXPECT_EQ(OffsetsIn(first), (Offsets{{0, 0}, {1, 0}}));
  SetMetadataVersion(7);
  Publish();
  ASSERT_TRUE(Serve());
  EXPECT_EQ(Waiting().replica_id, kFollowerId);
  EXPECT_EQ(LinkTo(1)->sent().back().version, 13);
  EXPECT_EQ(OffsetsIn(Waiting()), Offsets()) << "nothing has changed";
}

TEST_F(ReplicaFetchersTest, OneWriteMakesAnAnswerDurableAndTheNextFetchLeavesThen) {
  FollowIdle(4);
  model_[0].Add();
  RunFor(10);
  for (size_t i = 0; i < 3; ++i) model_[i].Add(2);
  const int64_t write_count = Stats().write_count;
  ASSERT_TRUE(Serve());
  EXPECT_FALSE(LinkTo(1)->has_request());
  ASSERT_TRUE(file_io_.RunOne());
  EXPECT_EQ(OffsetsIn(Waiting()), (Offsets{{0, 3}, {1, 2}, {2, 2}}));
  EXPECT_EQ(Stats().write_count, write_count + 1);
  StopFetchers();
  CutPower();
  Follow(4);
  ExpectEqualLogs();
}

TEST_F(ReplicaFetchersTest, AcknowledgingFromMemoryDoesNotWaitForTheDisk) {
  config_.cluster.replication.ack = ReplicaAck::kMemory;
  FollowIdle(1);
  model_[0].Add();
  ASSERT_TRUE(Serve());
  EXPECT_EQ(OffsetsIn(Waiting()), (Offsets{{0, 1}}));
  EXPECT_EQ(Log(0).durable_offset(), 0);
}

TEST_F(ReplicaFetchersTest, ReplicaFetchesAheadOfItsDiskOnlyBelowTheHighWatermark) {
  config_.cluster.replication.fetch_max_bytes = 1;
  Follow(1);
  for (int i = 0; i < 3; ++i) model_[0].Add();
  model_[0].high_watermark = 3;
  ASSERT_TRUE(Serve());
  EXPECT_EQ(Metric("kafka_server_replicafetchermanager_maxlag", kAllFetchers), 2);
  EXPECT_EQ(Metric("kafka_server_fetcherlagmetrics_consumerlag",
                   "clientId=\"ReplicaFetcherThread-0-1\",partition=\"0\",topic=\"t\""),
            2);
  ASSERT_TRUE(Serve());
  ASSERT_TRUE(Serve());
  EXPECT_EQ(Log(0).durable_offset(), 0);
  EXPECT_FALSE(LinkTo(1)->has_request());
  file_io_.RunAll();
  EXPECT_EQ(OffsetsIn(Waiting()), (Offsets{{0, 3}}));
  EXPECT_EQ(partitions_[0]->high_watermark(), Offset(3));
  EXPECT_EQ(Metric("kafka_server_brokertopicmetrics_replicationbytesin_total"),
            static_cast<double>(model_[0].BytesFrom(0).size()));
}

TEST_F(ReplicaFetchersTest, NewLeaderHearsOnlyOfDurableRecords) {
  config_.cluster.replication.fetch_max_bytes = 1;
  Follow(1);
  for (int i = 0; i < 3; ++i) model_[0].Add();
  model_[0].high_watermark = 3;
  ASSERT_TRUE(Serve());
  ASSERT_EQ(OffsetsIn(Waiting()), (Offsets{{0, 1}}));
  ASSERT_EQ(Log(0).durable_offset(), 0);
  Elect(0, 2, 1);
  Publish();
  thread_->AdvanceMs(20);
  EXPECT_EQ(LinkTo(2), nullptr);
  RunFor(20);
  EXPECT_EQ(leaders_.at(2).Find(0).value_or(proto::FetchRequest::Partition()).fetch_offset, 1);
}

TEST_F(ReplicaFetchersTest, OneHighWatermarkThatIsTooHighDoesNotEndTheWaitsForTheDisk) {
  Follow(1);
  FalsifyPartition(0, [](PartitionAnswer& answer) { answer.high_watermark = 1000; });
  RunFor(10);
  falsify_ = nullptr;
  model_[0].Add();
  ASSERT_TRUE(Serve());
  EXPECT_FALSE(LinkTo(1)->has_request());
}

TEST_F(ReplicaFetchersTest, RequestAsksForNoMoreThanALinkTakes) {
  config_.cluster.replication.fetch_response_max_bytes = INT32_MAX;
  Follow(1);
  EXPECT_EQ(Waiting().max_bytes, 200 << 20);
}

TEST_F(ReplicaFetchersTest, SlowDiskOfOnePartitionDoesNotHoldUpTheOthers) {
  FollowIdle(2);
  model_[0].Add();
  model_[1].Add(1, 6000);  // bypasses the WAL, and its sync is submitted first
  ASSERT_TRUE(Serve());
  ASSERT_TRUE(file_io_.RunOne());
  ASSERT_EQ(Log(1).durable_offset(), 1);
  thread_->AdvanceMs(100);
  EXPECT_EQ(OffsetsIn(Waiting()), (Offsets{{1, 1}}));
  EXPECT_EQ(Waiting().forgotten_topics_data.size(), 1u);
  RunFor(50);
  EXPECT_EQ(leaders_.at(1).Find(0).value_or(proto::FetchRequest::Partition()).fetch_offset, 1);
}

TEST_F(ReplicaFetchersTest, PartitionsTakeTurnsAtALeaderWithoutSessions) {
  config_.cluster.replication.fetch_response_max_bytes = 1;
  leaders_.at(1).keeps_sessions = false;
  Follow(3);
  for (size_t i = 0; i < 30; ++i) model_[i % 3].Add();
  for (int i = 0; i < 6; ++i) {
    ASSERT_TRUE(Serve());
    file_io_.RunAll();
  }
  EXPECT_EQ(OffsetsIn(Waiting()), (Offsets{{0, 2}, {1, 2}, {2, 2}}));
}

TEST_F(ReplicaFetchersTest, NewPartitionDoesNotWaitForALongPoll) {
  FollowIdle(1);
  model_.emplace_back().Add();
  Publish();
  RunFor(20);
  ExpectEqualLogs();
}

TEST_F(ReplicaFetchersTest, LinkClosesWithItsLastPartition) {
  FollowIdle(1);
  Elect(0, kFollowerId, 0);
  Publish();
  EXPECT_EQ(LinkTo(1), nullptr);
  EXPECT_FALSE(fetchers_->StatusOf(kTopicId, 0).has_value());
}

TEST_F(ReplicaFetchersTest, ThrottleHoldsBackOnlyReplicasOutOfSync) {
  config_.cluster.replication.fetch_max_bytes = 1;
  config_.cluster.replication.fetch_response_max_bytes = 1;
  topic_configs_["follower.replication.throttled.replicas"] = "*";
  SetThrottleRate(2000);
  is_in_sync_ = false;
  Follow(10);
  for (size_t i = 0; i < 200; ++i) model_[i % 10].Add(1, 1000);
  for (ModelLog& log : model_) log.high_watermark = log.end_offset();
  RunFor(10'000);
  const double fetched = Metric("kafka_server_brokertopicmetrics_replicationbytesin_total");
  EXPECT_GT(fetched, 15'000);
  EXPECT_LT(fetched, 50'000);
  for (int i = 0; i < 10; ++i) EXPECT_GT(Log(i).log_end_offset(), 0) << "no partition starves";
  is_in_sync_ = true;
  Publish();
  RunFor(1100);
  ExpectEqualLogs();
}

// --- Divergence.

TEST_F(ReplicaFetchersTest, TailThatTheNewLeaderLacksIsTruncated) {
  Follow(1);
  for (int i = 0; i < 5; ++i) model_[0].Add();
  model_[0].high_watermark = 2;
  RunFor(10);
  Elect(0, 2, 3);
  model_[0].Add(4);
  Publish();
  RunFor(20);
  ExpectEqualLogs();
  EXPECT_EQ(Metric("gyre_follower_truncations_total"), 1);
  EXPECT_EQ(Metric("gyre_follower_committed_truncations_total"), 0);
  Elect(0, 1, 1);
  Publish();
  RunFor(20);
  ExpectEqualLogs();
  EXPECT_EQ(Metric("gyre_follower_committed_truncations_total"), 1);
  EXPECT_EQ(partitions_[0]->high_watermark(), Offset(1));
}

TEST_F(ReplicaFetchersTest, ReplicaBelowTheLeadersStartBeginsThereEvenWithinABatch) {
  Follow(1);
  model_[0].Add();
  RunFor(10);
  for (int i = 0; i < 3; ++i) model_[0].Add(4);
  model_[0].DeleteBefore(7);
  RunFor(20);
  ExpectEqualLogs();
  EXPECT_EQ(Metric("gyre_follower_log_restarts_total"), 1);
  model_[0].DeleteBefore(13);
  RunFor(20);
  ExpectEqualLogs();
  EXPECT_EQ(leaders_.at(1).Find(0).value_or(proto::FetchRequest::Partition()).log_start_offset, 13);
}

TEST_F(ReplicaFetchersTest, ReplicasGoOnFetchingWhileTheirStartsWaitForSyncs) {
  Follow(10);
  for (ModelLog& log : model_) log.Add(4);
  RunFor(10);
  for (ModelLog& log : model_) log.DeleteBefore(2);
  ASSERT_TRUE(Serve());
  model_[9].Add();
  ASSERT_TRUE(Serve());
  thread_->Run();
  EXPECT_EQ(Log(0).log_start_offset(), 2);
  EXPECT_EQ(Log(9).log_start_offset(), 0);
  EXPECT_EQ(Log(9).log_end_offset(), 5);
  RunFor(10);  // No long poll comes between the syncs.
  ExpectEqualLogs();
}

TEST_F(ReplicaFetchersTest, StartThatKeepsRisingLetsTheOtherStartsRise) {
  Follow(3);
  for (ModelLog& log : model_) log.Add(4);
  RunFor(10);
  for (ModelLog& log : model_) log.DeleteBefore(2);
  for (int64_t end_offset = 4; end_offset < 12; ++end_offset) {
    model_[0].Add();
    model_[0].high_watermark = end_offset + 1;
    falsify_ = [=](proto::FetchResponse& response) {
      for (auto& answer : response.responses.at(0).partitions) {
        if (answer.partition_index == 0) answer.log_start_offset = end_offset + 1;
      }
    };
    ASSERT_TRUE(Serve());
    thread_->Run();
    file_io_.RunAll();
  }
  EXPECT_GT(Log(0).log_start_offset(), 4);
  EXPECT_EQ(Log(2).log_start_offset(), 2);
}

TEST_F(ReplicaFetchersTest, ReplicasOutsideTheIsrRaiseTheirStartsBeforeTheyFetch) {
  is_in_sync_ = false;
  Follow(3);
  for (ModelLog& log : model_) log.Add(4);
  RunFor(10);
  for (ModelLog& log : model_) log.DeleteBefore(2);
  ASSERT_TRUE(Serve());
  thread_->Run();
  ASSERT_EQ(Log(2).log_start_offset(), 0);
  ASSERT_TRUE(Serve());  // The session forgets all three.
  ASSERT_TRUE(Serve());
  EXPECT_TRUE(leaders_.at(1).Find(0).has_value());
  EXPECT_FALSE(leaders_.at(1).Find(2).has_value());
  RunFor(10);
  ExpectEqualLogs();
}

TEST_F(ReplicaFetchersTest, ReplicaThatHasDeletedRecordsOfALostEpochCopiesTheWholeLog) {
  is_in_sync_ = false;
  Follow(3);
  for (size_t i = 0; i < 3; ++i) {
    ModelLog& log = model_[i];
    for (int batch = 0; batch < 9; ++batch) log.Add();
    ModelLog absent = log;
    Elect(i, 2, 1);
    for (int batch = 0; batch < 2; ++batch) log.Add(3);
    Publish();
    RunFor(20);
    // The start lies between two batches, inside a batch, or at the end.
    log.DeleteBefore(std::array{4, 5, 7}[i]);
    RunFor(20);
    ExpectEqualLogs();
    absent.epoch = log.epoch + 1;
    log = absent;
    Publish();
    RunFor(20);
    ExpectEqualLogs();
    EXPECT_EQ(partitions_[i]->log().log_start_offset(), 0) << i;
  }
}

TEST_F(ReplicaFetchersTest, ElectableReplicaKeepsItsOffsetsAfterDeletingAStaleTail) {
  Follow(1);
  ModelLog& log = model_[0];
  for (int batch = 0; batch < 4; ++batch) log.Add();
  RunFor(10);
  Elect(0, 2, 2);
  log.Add(2);
  const ModelLog undeleted = log;
  log.DeleteBefore(4);
  Publish();
  RunFor(20);
  log = undeleted;
  for (const bool is_eligible : {false, true}) {
    is_in_sync_ = !is_eligible;
    is_eligible_ = is_eligible;
    Elect(0, 1, 3);
    Publish();
    RunFor(20);
    // The replica drops out, and its next fetch may already bring it back into the ISR.
    is_in_sync_ = is_eligible_ = false;
    Publish();
    leaders_.at(1).EvictSession();
    RunFor(1100);
    EXPECT_EQ(Log(0).log_start_offset(), 4) << is_eligible;
    EXPECT_EQ(Metric("gyre_follower_truncations_total"), 0) << is_eligible;
  }
}

// --- Faults.

TEST_F(ReplicaFetchersTest, ErrorOfOnePartitionPausesOnlyThatPartition) {
  Follow(2);
  for (const ErrorCode error :
       {ErrorCode::kFencedLeaderEpoch, ErrorCode::kUnknownLeaderEpoch,
        ErrorCode::kNotLeaderOrFollower, ErrorCode::kUnknownTopicId, ErrorCode::kKafkaStorageError,
        ErrorCode::kTopicAuthorizationFailed, ErrorCode::kOffsetMovedToTieredStorage}) {
    SCOPED_TRACE(ErrorCodeName(error));
    int error_count = 0;
    FalsifyPartition(0, [&](PartitionAnswer& answer) {
      answer = {.error_code = error};
      ++error_count;
    });
    for (ModelLog& log : model_) log.Add();
    RunFor(1000);
    EXPECT_LT(error_count, 30);
    EXPECT_TRUE(ProblemNames(0, ErrorCodeName(error)));
    EXPECT_EQ(Log(1).log_end_offset(), model_[1].end_offset());
    falsify_ = nullptr;
    RunFor(1100);
    ExpectEqualLogs();
  }
}

TEST_F(ReplicaFetchersTest, NonsenseIsRefusedAndLeavesTheLogAsItIs) {
  Follow(2);
  model_[0].epoch = 5;
  model_[0].Add(3);
  Publish();
  RunFor(20);
  std::string bytes;
  const auto with = [&](size_t at, auto value) {
    return [&bytes, at, value](PartitionAnswer& answer) {
      bytes = std::string(answer.records.bytes());
      StoreBigEndian(bytes.data() + at, value);
      answer.records = absl::string_view(bytes);
    };
  };
  const auto diverging = [](int32_t epoch, int64_t end_offset) {
    return [=](PartitionAnswer& answer) { answer.diverging_epoch = {epoch, end_offset}; };
  };
  const std::vector<std::function<void(PartitionAnswer&)>> kinds = {
      with(batch::kCrcAt, 1),
      with(batch::kBaseOffsetAt, int64_t{1}),
      with(batch::kBaseOffsetAt, int64_t{-9}),
      with(batch::kBaseOffsetAt, int64_t{INT64_MAX - 1}),
      with(batch::kLengthAt, 3),
      with(batch::kLengthAt, INT32_MAX),
      with(batch::kMagicAt, int8_t{9}),
      with(batch::kLeaderEpochAt, 4),
      diverging(6, 0),
      diverging(5, -2),
      diverging(5, 1000),
      diverging(-7, 0)};
  for (size_t i = 0; i < kinds.size(); ++i) {
    SCOPED_TRACE(i);
    const std::string before = StoredFrom(0, 0);
    FalsifyPartition(0, kinds[i]);
    model_[0].Add();
    RunFor(10);
    model_[1].Add();
    RunFor(10);
    EXPECT_TRUE(ProblemNames(0, "is refused")) << StatusOf(0).problem;
    EXPECT_EQ(Metric("gyre_follower_bad_answers_total"), static_cast<double>(i + 1));
    EXPECT_EQ(Metric(kFailedCount, kAllFetchers), 1);
    EXPECT_TRUE(StoredFrom(0, 0) == before);
    EXPECT_EQ(Log(1).log_end_offset(), model_[1].end_offset());
    falsify_ = nullptr;
    RunFor(1100);
    ExpectEqualLogs();
    EXPECT_EQ(Metric(kFailedCount, kAllFetchers), 0);
  }
  FalsifyPartition(0, with(batch::kLeaderEpochAt, 6));
  model_[0].Add();
  RunFor(10);
  EXPECT_TRUE(ProblemNames(0, "later leader epoch"));
  EXPECT_LT(Log(0).log_end_offset(), model_[0].end_offset());
}

TEST_F(ReplicaFetchersTest, RepeatedAndUnaskedPartitionsOfAnAnswerAreIgnored) {
  Follow(1);
  falsify_ = [](proto::FetchResponse& response) {
    for (proto::FetchResponse::Topic& topic : response.responses) {
      topic.partitions.resize(3, topic.partitions.front());
      topic.partitions.back().partition_index = 9;
    }
  };
  model_[0].Add();
  RunFor(10);
  ExpectEqualLogs();
}

TEST_F(ReplicaFetchersTest, LeaderThatAnswersAtOnceWithoutNewsIsAskedLessOften) {
  Follow(1);
  int answer_count = 0;
  for (; LinkTo(1)->has_request() && answer_count < 100; ++answer_count) {
    LinkTo(1)->Answer(proto::FetchResponse{.session_id = 1});
  }
  EXPECT_LT(answer_count, 100);
  thread_->AdvanceMs(100);
  EXPECT_TRUE(LinkTo(1)->has_request());
}

TEST_F(ReplicaFetchersTest, MalformedAnswerShowsInTheStatusAndRestartsTheSession) {
  FollowIdle(2);
  LinkTo(1)->AnswerBytes("nonsense");
  EXPECT_TRUE(ProblemNames(1, "malformed"));
  EXPECT_EQ(Metric("gyre_follower_bad_answers_total"), 1);
  thread_->AdvanceMs(5);
  EXPECT_EQ(Waiting().session_epoch, 0);
  EXPECT_EQ(OffsetsIn(Waiting()).size(), 2u);
  RunFor(10);
  ExpectEqualLogs();
}

TEST_F(ReplicaFetchersTest, ReplicaWithoutRoomOrLogResumesOnceItHasThem) {
  Follow(2);
  const PartitionRef unmade = std::exchange(partitions_[1], PartitionRef());
  Elect(1, 1, 0);
  Publish();
  disk_.InjectFault({Fault::Operation::kWrite, 1, ENOSPC, true, "t-0/0"});
  for (ModelLog& log : model_) log.Add();
  RunFor(20);
  EXPECT_EQ(Metric(kFailedCount, kAllFetchers), 2);
  EXPECT_EQ(Metric("gyre_follower_bad_answers_total"), 0);
  disk_.ClearFaults();
  partitions_[1] = unmade;
  Publish();
  RunFor(1100);
  ExpectEqualLogs();
}

TEST_F(ReplicaFetchersTest, RecordsForAReplicaWithoutALogAreIgnored) {
  Follow(2);
  const PartitionRef unmade = std::exchange(partitions_[1], PartitionRef());
  Elect(1, 1, 0);
  Publish();
  falsify_ = [](proto::FetchResponse& response) {
    for (proto::FetchResponse::Topic& topic : response.responses) {
      topic.partitions.push_back(topic.partitions.front());
      topic.partitions.back().partition_index = 1;
    }
  };
  model_[0].Add();
  RunFor(20);
  partitions_[1] = unmade;
  EXPECT_GT(Log(0).log_end_offset(), 0);
  EXPECT_EQ(Log(1).log_end_offset(), 0);
}

TEST_F(ReplicaFetchersTest, ReplicaThatIsDeletedBeforeItsDutyEndsHasNotFailed) {
  FollowIdle(1);
  const PartitionRef deleted = std::exchange(partitions_[0], PartitionRef());
  deleted->MarkDeleted();
  FalsifyPartition(
      0, [](PartitionAnswer& answer) { answer = {.error_code = ErrorCode::kUnknownTopicId}; });
  model_[0].Add();
  RunFor(20);
  EXPECT_TRUE(ProblemNames(0, "role is changing")) << StatusOf(0).problem;
  EXPECT_EQ(Metric(kFailedCount, kAllFetchers), 0);
}

// --- Properties.

class RandomHistoryTest : public ReplicaFetchersTest,
                          public ::testing::WithParamInterface<uint64_t> {
 protected:
  void ChangeLeader(size_t index) {
    // Two replicas have logs of their own, and an unclean election may choose either.
    ModelLog& log = model_[index];
    ModelLog& other = others_[index];
    if (random_.OneIn(2)) {
      other.epoch = log.epoch;
      std::swap(log, other);
      log.DeleteBefore(std::max(log.start_offset, other.start_offset));
    } else {
      other = log;
    }
    Elect(index, static_cast<int32_t>(random_.Between(1, 2)),
          log.batches.size() - std::min<size_t>(log.batches.size(), random_.Below(4)));
  }
  void Step() {
    const size_t index = random_.Below(model_.size());
    ModelLog& log = model_[index];
    const auto leader_id = static_cast<int32_t>(random_.Between(1, 2));
    const uint64_t choice = random_.Below(100);
    if (choice < 30) {
      log.Add(static_cast<int>(random_.Between(1, 3)), random_.OneIn(9) ? 3000 : 20);
    } else if (choice < 55) {
      Serve(leader_id);
    } else if (choice < 67) {
      file_io_.RunOne();
    } else if (choice < 75) {
      thread_->AdvanceMs(random_.Between(1, 60));
    } else if (choice < 80) {
      log.high_watermark = random_.Between(log.high_watermark, log.end_offset());
    } else if (choice < 87) {
      ChangeLeader(index);
    } else if (choice < 95) {
      Publish();
    } else if (choice < 96) {
      log.DeleteBefore(random_.Between(log.start_offset, log.high_watermark));
    } else if (choice < 97) {
      leaders_.at(leader_id).EvictSession();
    } else if (choice < 98) {
      if (FakeNodeLink* link = LinkTo(leader_id); link && link->has_request()) link->Fail();
    } else if (choice < 99) {
      ASSERT_EQ(manager_->WriteCheckpoints(), absl::OkStatus());
    } else {
      StopFetchers();
      CutPower();
      Follow(model_.size());
    }
  }

  Random random_{GetParam()};
  std::map<size_t, ModelLog> others_;
};

TEST_P(RandomHistoryTest, FollowerEndsWithTheLeadersBytes) {
  options_.default_config.segment_bytes = 1000;
  config_.cluster.replication.fetch_max_bytes = 400;
  config_.cluster.replication.fetch_backoff_ms = 50;
  is_in_sync_ = GetParam() % 2 == 0;
  Follow(3);
  for (int phase = 0; phase < 3 && !HasFailure(); ++phase) {
    for (int step = 0; step < 150; ++step) Step();
    Publish();
    RunFor(200);
    ExpectEqualLogs();
    EXPECT_EQ(Metric("gyre_follower_bad_answers_total"), 0);
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, RandomHistoryTest,
                         ::testing::Range<uint64_t>(0, 80 / testing::kSampleDivisor));

TEST(FollowerSessionTest, LeaderHasTheWantedPositionsOnceNoChangeIsLeft) {
  const std::deque<ModelLog> logs(6);
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    FollowerSession session;
    ModelLeader leader(1, logs);
    Offsets wanted;
    for (int step = 0; step < 200; ++step, session.CheckInvariants()) {
      const FollowedKey key = {Uuid{1, 1}, static_cast<int32_t>(random.Below(logs.size()))};
      if (random.OneIn(2)) {
        wanted[key.partition] = random.Between(0, 2);
        session.Want(key, {.fetch_offset = Offset(wanted[key.partition])}, random.Below(3));
      } else if (random.OneIn(2)) {
        wanted.erase(key.partition);
        session.Drop(key);
      } else {
        proto::FetchRequest request;
        session.Fill(request, 1);
        if (random.OneIn(8) || !leader.TryTake(request) || random.OneIn(8)) {
          session.Restart();
          continue;
        }
        session.OnAnswer(leader.Answer(key.topic_id, 0).session_id);
        for (int32_t i = 0; i < std::ssize(logs) && !session.has_changes(); ++i) {
          const proto::FetchRequest::Partition absent = {.fetch_offset = -1};
          EXPECT_EQ(leader.Find(i).value_or(absent).fetch_offset,
                    wanted.contains(i) ? wanted[i] : -1);
          EXPECT_EQ(session.IsCurrent({key.topic_id, i}), wanted.contains(i));
        }
      }
    }
  }
}

}  // namespace
}  // namespace gyre
