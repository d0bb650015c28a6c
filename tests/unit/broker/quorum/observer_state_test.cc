#include "engine/broker/quorum/observer_state.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/broker/controller/snapshot_format.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/metadata/metadata_log.h"
#include "engine/record/batch_builder.h"
#include "engine/storage/log/offset.h"
#include "gtest/gtest.h"
#include "tests/sanitized.h"

namespace gyre {
namespace {

using Fetched = proto::FetchResponse::Partition;
using Outcome = ObserverState::Outcome;

// A LogBorder as the wire has it.
struct WireBorder {
  int64_t end_offset = 0;
  int32_t epoch = 0;
};

// Three controllers, 0 to 2, whose ports are their ids plus 1. Every batch has two records.
class QuorumModel {
 public:
  void Append(absl::string_view value = "v") {
    BatchBuilder builder({.base_offset = end_offset(), .leader_epoch = epoch});
    for (int i = 0; i < 2; ++i) builder.Add(0, std::nullopt, value);
    batches.push_back(builder.Build());
  }
  void Commit() { high_watermark = end_offset(); }
  // The new leader lacks the records from `end` on.
  void Elect(int32_t id, int64_t end) {
    batches.resize(static_cast<size_t>(end / 2));
    leader_id = id;
    ++epoch;
    Append();
  }
  void Compact() {
    start = {high_watermark, EpochBefore(high_watermark)};
    snapshot = EncodeMetadataSnapshot(MetadataImage(), {}, high_watermark);
  }

  int64_t end_offset() const { return 2 * std::ssize(batches); }
  int32_t EpochBefore(int64_t offset) const {
    return offset == 0 ? 0 : RecordBatchView(batches[offset / 2 - 1]).leader_epoch();
  }
  std::string Between(int64_t from, int64_t to) const {
    std::string bytes;
    for (int64_t offset = from; offset < to; offset += 2) bytes += batches[offset / 2];
    return bytes;
  }

  proto::FetchResponse Fetch(int32_t node_id, const proto::FetchRequest& request) {
    const proto::FetchRequest::Partition& asked = request.topics.at(0).partitions.at(0);
    Fetched answer{.high_watermark = high_watermark, .current_leader = {leader_id, epoch}};
    WireBorder common{end_offset(), EpochBefore(end_offset())};
    while (common.epoch > asked.last_fetched_epoch) {
      common = {common.end_offset - 2, EpochBefore(common.end_offset - 2)};
    }
    if (asked.current_leader_epoch != epoch) {
      answer.error_code = asked.current_leader_epoch < epoch ? ErrorCode::kFencedLeaderEpoch
                                                             : ErrorCode::kUnknownLeaderEpoch;
    } else if (node_id != leader_id) {
      answer.error_code = ErrorCode::kNotLeaderOrFollower;
    } else if (asked.fetch_offset < start.end_offset || asked.last_fetched_epoch < start.epoch) {
      answer.snapshot_id = {start.end_offset, start.epoch};
    } else if (common.epoch != asked.last_fetched_epoch || common.end_offset < asked.fetch_offset) {
      answer.diverging_epoch = {common.epoch, common.end_offset};
    } else {
      sent = Between(asked.fetch_offset, end_offset()).substr(0, answer_bytes);
      answer.records = absl::string_view(sent);
    }
    return {.responses = {{.topic_id = kMetadataTopicId, .partitions = {answer}}}};
  }

  proto::FetchSnapshotResponse FetchSnapshot(const proto::FetchSnapshotRequest& request) {
    const proto::FetchSnapshotRequest::Partition& asked = request.topics.at(0).partitions.at(0);
    if (asked.current_leader_epoch != epoch || asked.snapshot_id.end_offset != start.end_offset) {
      return {.error_code = ErrorCode::kUnknownServerError};
    }
    sent = snapshot.substr(static_cast<size_t>(asked.position), 100);
    return {.topics = {{.partitions = {{.snapshot_id = {start.end_offset, start.epoch},
                                        .size = std::ssize(snapshot),
                                        .position = asked.position,
                                        .unaligned_records = absl::string_view(sent)}}}}};
  }

  std::vector<std::string> batches;
  int32_t leader_id = 0;
  int32_t epoch = 0;
  int64_t high_watermark = 0;
  WireBorder start;
  std::string snapshot;
  size_t answer_bytes = 200;
  std::string sent;  // the last answer points here
};

// An observer whose only bootstrap server is controller 0, with its copy of the log.
class ObservedQuorum {
 public:
  ObservedQuorum() {
    config.node_id = 7;
    config.cluster_id = "cluster";
    config.cluster.quorum.controllers = {{-1, "host", 1}};
    Restart(FetchedLog());
    quorum.Elect(0, 0);
    quorum.Commit();
  }

  void Restart(const FetchedLog& log, const std::string& own_last_batch = "") {
    state = std::make_unique<ObserverState>(config, Uuid{5, 5}, log, own_last_batch);
  }
  int32_t target_id() const { return state->finder().target().port - 1; }
  proto::FetchResponse NextAnswer() { return quorum.Fetch(target_id(), state->MakeFetch(18)); }

  Outcome Exchange() {
    switch (state->next_request()) {
      case ObserverState::Request::kFetch:
        return Take(state->OnFetched(NextAnswer(), true, now_ms));
      case ObserverState::Request::kFetchSnapshot:
        return Take(state->OnSnapshotFetched(quorum.FetchSnapshot(state->MakeFetchSnapshot()), 0));
      case ObserverState::Request::kDescribeCluster:
        break;
    }
    return Take(state->OnDescribed(
        {.cluster_id = "cluster", .brokers = {{0, "host", 1}, {1, "host", 2}, {2, "host", 3}}},
        now_ms));
  }
  bool TryCatchUp() {
    for (int i = 0; i < 300 && !is_level(); ++i) Exchange();
    return is_level();
  }
  bool is_level() const {
    return committed == quorum.high_watermark &&
           state->log().end() == LogBorder{Offset(quorum.end_offset()), quorum.epoch};
  }

  Outcome Take(Outcome outcome) {
    now_ms += outcome.pause_ms;
    for (const LogEdit& edit : outcome.edits) Apply(edit);
    state->CheckInvariants();
    // The copy's committed records are the quorum's.
    EXPECT_LE(committed, quorum.high_watermark);
    const std::string expected = quorum.Between(start.end_offset.value(), committed);
    EXPECT_EQ(copy.substr(0, expected.size()), expected);
    return outcome;
  }

  BrokerConfig config;
  QuorumModel quorum;
  std::unique_ptr<ObserverState> state;
  int64_t now_ms = 0;
  LogBorder start;
  std::string copy;
  int64_t committed = 0;
  int truncation_count = 0;
  int snapshot_count = 0;

 private:
  void Apply(const LogEdit& edit) {
    using enum LogEdit::Kind;
    if (edit.kind == kAppend) copy += edit.bytes;
    if (edit.kind == kCommit || edit.kind == kSnapshot) committed = edit.border.end_offset.value();
    if (edit.kind == kTruncate) {
      EXPECT_GE(edit.border.end_offset, Offset(committed));
      copy.resize((edit.border.end_offset.value() - start.end_offset.value()) / 2 *
                  quorum.batches.at(0).size());
      ++truncation_count;
    }
    if (edit.kind == kSnapshot) {
      start = edit.border;
      copy.clear();
      ++snapshot_count;
    }
  }
};

class ObserverStateTest : public ::testing::Test, public ObservedQuorum {
 protected:
  void SetUp() override { ASSERT_TRUE(TryCatchUp()); }

  // The answer is a fault that names `what`, and changes nothing.
  void ExpectIgnored(const Outcome& outcome, absl::string_view what) {
    EXPECT_EQ(outcome.fault, QuorumFault::kBadAnswer) << what;
    EXPECT_NE(outcome.message.find(std::string(what)), std::string::npos) << outcome.message;
    EXPECT_TRUE(outcome.edits.empty() && !outcome.is_fatal && outcome.pause_ms > 0) << what;
  }
};

TEST_F(ObserverStateTest, RequestsAreAnonymousUntilTheIdIsKnownToBeNoVoters) {
  EXPECT_EQ(state->MakeFetch(18).replica_state.replica_id, -1);
  state->RevealNodeId();
  EXPECT_EQ(state->MakeFetch(18).replica_state.replica_id, 7);
  EXPECT_EQ(state->MakeFetch(13).replica_id, 7);
}

TEST_F(ObserverStateTest, OldVersionsPollForTheCommitOfFetchedRecords) {
  EXPECT_EQ(state->MakeFetch(17).max_wait_ms, ObserverState::kFetchWaitMs);
  quorum.Append();
  Exchange();
  EXPECT_LT(state->MakeFetch(17).max_wait_ms, ObserverState::kFetchWaitMs);
  EXPECT_EQ(state->MakeFetch(18).max_wait_ms, ObserverState::kFetchWaitMs);
}

TEST_F(ObserverStateTest, LeaderThatTimedOutIsLeftOutWhileOthersStillNameIt) {
  state->finder().Learn(0, "host", 1);
  state->finder().Learn(1, "host", 2);
  Take(state->OnCallFailed(absl::DeadlineExceededError("late"), now_ms));
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(target_id(), 1);
    Exchange();
  }
  EXPECT_EQ(state->finder().leader_id(), 0);
  now_ms += config.cluster.quorum.request_timeout_ms;
  Exchange();
  EXPECT_EQ(target_id(), 0);
}

TEST_F(ObserverStateTest, LeadersOwnAddressIsPreferredUnlessItHasNeverWorked) {
  const auto host_after_exchange = [this] {
    Exchange();
    return state->finder().target().host;
  };
  const auto fail = [this] { Take(state->OnCallFailed(absl::UnavailableError(""), now_ms)); };
  const auto fail_until_bootstrap = [&] {
    for (int i = 0; i < 2 && state->finder().target().host != "host"; ++i) fail();
  };
  state->finder().Learn(0, "unreachable", 1);
  EXPECT_EQ(host_after_exchange(), "unreachable");
  fail_until_bootstrap();
  EXPECT_EQ(host_after_exchange(), "host");

  state->finder().Learn(0, "own", 1);
  EXPECT_EQ(host_after_exchange(), "own");
  Exchange();
  EXPECT_EQ(state->finder().leader_address(), (NodeAddress{"own", 1}));
  fail_until_bootstrap();
  EXPECT_EQ(host_after_exchange(), "own");
}

TEST_F(ObserverStateTest, EpochThatNoControllerKnowsIsGivenUp) {
  proto::FetchResponse answer = NextAnswer();
  answer.responses[0].partitions[0] = {.error_code = ErrorCode::kFencedLeaderEpoch,
                                       .current_leader = {0, INT32_MAX}};
  Take(state->OnFetched(answer, true, now_ms));
  quorum.Append();
  EXPECT_TRUE(TryCatchUp());
}

TEST_F(ObserverStateTest, RecordsWaitWhileTheDiskIsBehind) {
  quorum.Append();
  const Outcome outcome = Take(state->OnFetched(NextAnswer(), false, now_ms));
  EXPECT_TRUE(outcome.is_served && outcome.edits.empty() && outcome.pause_ms > 0);
  EXPECT_TRUE(TryCatchUp());
}

TEST_F(ObserverStateTest, RecordsThatAreNeverCommittedAreBounded) {
  quorum.answer_bytes = 9 << 20;
  Outcome outcome;
  for (int i = 0; i < 20 && !outcome.fault.has_value(); ++i) {
    quorum.Append(std::string(4 << 20, 'v'));
    outcome = state->OnFetched(NextAnswer(), true, now_ms);
  }
  ExpectIgnored(outcome, "are not committed");
  quorum.Commit();
  EXPECT_FALSE(state->OnFetched(NextAnswer(), true, now_ms).fault.has_value());
}

TEST_F(ObserverStateTest, ImpossibleAnswersAreIgnored) {
  const auto ignored = [this](const Fetched& fields, absl::string_view what) {
    proto::FetchResponse answer = NextAnswer();
    answer.responses[0].partitions[0] = fields;
    answer.responses[0].partitions[0].current_leader = {0, 1};
    ExpectIgnored(Take(state->OnFetched(answer, true, now_ms)), what);
  };
  ignored({.diverging_epoch = {1, 2}}, "behind this broker's copy");
  ignored({.diverging_epoch = {1, -5}}, "negative offset");
  ignored({.high_watermark = 50}, "sends nothing");
  ignored({.snapshot_id = {1, 1}}, "offers a snapshot");
  ignored({.snapshot_id = {2, 1}}, "offers a snapshot");
  ignored({.snapshot_id = {9, 2}}, "offers a snapshot");
  ignored({.snapshot_id = {INT64_MAX, 1}}, "offers a snapshot");
  ignored({.error_code = ErrorCode::kInvalidRequest}, "refuses a valid Fetch");
  ExpectIgnored(state->OnFetched({}, true, now_ms), "not about the metadata log");
  quorum.epoch = 2;
  quorum.Append();
  quorum.epoch = 1;
  ExpectIgnored(Exchange(), "has epoch 2");
}

TEST_F(ObserverStateTest, OtherClusterIsFatalOnlyAtTheStart) {
  const proto::FetchResponse refusal{.error_code = ErrorCode::kInconsistentClusterId};
  EXPECT_FALSE(state->OnFetched(refusal, true, now_ms).is_fatal);
  config.cluster.quorum.controllers.push_back({-1, "host", 2});
  Restart(FetchedLog());
  EXPECT_FALSE(state->OnFetched(refusal, true, now_ms).is_fatal);
  EXPECT_TRUE(state->OnFetched(refusal, true, now_ms).is_fatal);
}

TEST_F(ObserverStateTest, SingleNodesLogIsContinuedOnlyByAQuorumThatHasIt) {
  quorum.Append();
  ASSERT_TRUE(TryCatchUp());
  const FetchedLog own = state->log();
  const std::string last_batch = quorum.batches.back();
  quorum.Elect(0, 4);
  Restart(own, last_batch);
  EXPECT_TRUE(TryCatchUp());

  // Offsets and epochs agree, so Kafka's own check would find no divergence.
  quorum.batches.resize(1);
  quorum.epoch = 1;
  quorum.Append("w");
  Restart(own, last_batch);
  const Outcome outcome = state->OnFetched(NextAnswer(), true, now_ms);
  EXPECT_TRUE(outcome.is_fatal && outcome.edits.empty());
}

TEST_F(ObserverStateTest, QuorumWithTheSameEpochsAndOtherRecordsIsRefusedBeforeAnyEdit) {
  for (int i = 0; i < 3; ++i) quorum.Append();
  ASSERT_TRUE(TryCatchUp());
  FetchedLog stored;
  ASSERT_TRUE(stored.Append(copy, INT32_MAX).ok());
  quorum.batches.clear();
  for (int length = 1; length <= 6; ++length) {
    quorum.Append("w");
    Restart(stored);
    Outcome outcome;
    for (int i = 0; i < 9 && !outcome.is_fatal; ++i) {
      outcome = state->OnFetched(NextAnswer(), true, now_ms);
      EXPECT_TRUE(outcome.edits.empty()) << length;
    }
    EXPECT_NE(outcome.message.find("another history"), std::string::npos) << length;
  }
}

TEST_F(ObserverStateTest, AComparisonIsNoProgress) {
  ASSERT_TRUE(TryCatchUp());
  Restart(FetchedLog(state->log()));
  const Outcome outcome = Exchange();
  EXPECT_TRUE(!outcome.is_served && outcome.message.empty());
  EXPECT_TRUE(Exchange().is_served);
}

TEST_F(ObserverStateTest, AnOlderFirstBatchMayReplaceAnUncommittedOne) {
  const std::string older = quorum.batches[0];
  quorum.Elect(0, 0);
  FetchedLog stored;
  ASSERT_TRUE(stored.Append(quorum.batches[0], INT32_MAX).ok());
  Restart(stored);
  const Fetched answer{.current_leader = {0, quorum.epoch}, .records = absl::string_view(older)};
  const Outcome outcome = state->OnFetched(
      {.responses = {{.topic_id = kMetadataTopicId, .partitions = {answer}}}}, true, now_ms);
  EXPECT_TRUE(!outcome.is_fatal && outcome.message.empty()) << outcome.message;
}

void DisturbQuorum(ObservedQuorum& run, Random& random) {
  QuorumModel& quorum = run.quorum;
  const bool is_fetching = run.state->next_request() == ObserverState::Request::kFetch;
  switch (random.Below(20)) {
    case 0:
      return quorum.Elect(static_cast<int32_t>(random.Below(3)),
                          2 * random.Between(quorum.high_watermark / 2, quorum.end_offset() / 2));
    case 1:
      return quorum.Commit();
    case 2:
      if (random.OneIn(3)) quorum.Compact();
      return;
    case 3:
      run.Take(run.state->OnCallFailed(
          random.OneIn(2) ? absl::DeadlineExceededError("") : absl::UnavailableError(""),
          run.now_ms));
      return;
    case 4:
      if (is_fetching) {
        const proto::FetchResponse answer = run.NextAnswer();
        // Any byte of the first batch but those of its epoch, which no checksum covers.
        const size_t at = random.Below(70);
        if (at < quorum.sent.size() && (at < 12 || at > 15)) quorum.sent[at] ^= 0x10;
        run.Take(run.state->OnFetched(answer, true, run.now_ms));
      }
      return;
    case 5:
      if (random.OneIn(4)) {
        // A new process trusts only the snapshot.
        FetchedLog log(run.start);
        EXPECT_TRUE(log.Append(run.copy, INT32_MAX).ok());
        run.committed = run.start.end_offset.value();
        run.Restart(log);
      }
      return;
    case 6:
    case 7:
    case 8:
      return quorum.Append();
    default:
      EXPECT_FALSE(run.Exchange().is_fatal);
  }
}

TEST(ObserverModelTest, CopyCommitsOnlyTheQuorumsRecordsAndCatchesUp) {
  int truncation_count = 0;
  int snapshot_count = 0;
  const uint64_t seed_count = 100 / testing::kSampleDivisor;
  for (uint64_t seed = 1; seed <= seed_count && !HasFailure(); ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    Random random(seed);
    ObservedQuorum run;
    for (int step = 0; step < 400 && !HasFailure(); ++step) DisturbQuorum(run, random);
    run.quorum.Commit();
    run.now_ms += run.config.cluster.quorum.request_timeout_ms;
    EXPECT_TRUE(run.TryCatchUp());
    truncation_count += run.truncation_count;
    snapshot_count += run.snapshot_count;
  }
  EXPECT_GT(truncation_count, seed_count);
  EXPECT_GT(snapshot_count, seed_count / 2);
}

}  // namespace
}  // namespace gyre
