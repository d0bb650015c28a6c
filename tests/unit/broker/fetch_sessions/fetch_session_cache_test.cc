#include "engine/broker/fetch_sessions/fetch_session_cache.h"

#include <array>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/manual_clock.h"
#include "engine/base/random.h"
#include "engine/broker/fetch_sessions/fetch_session.h"
#include "gtest/gtest.h"
#include "proto/fetch.h"

namespace gyre {
namespace {

using proto::FetchRequest;
using proto::FetchResponse;

constexpr int64_t kAgeMs = FetchSessionCache::kEvictionAgeMs;

// Names the first `count` partitions of a topic.
FetchRequest MakeRequest(int32_t id, int32_t epoch, int32_t count) {
  FetchRequest request{.session_id = id, .session_epoch = epoch, .topics = {{.topic = "t"}}};
  for (int32_t i = 0; i < count; ++i) request.topics[0].partitions.push_back({.partition = i});
  return request;
}

int64_t BytesOf(int32_t count) { return FetchSession::BytesAddedBy(MakeRequest(0, 0, count)); }

FetchResponse BlankAnswerTo(const FetchRequest& request) {
  FetchResponse response;
  for (const auto& topic : request.topics) {
    auto& answer = response.responses.emplace_back();
    for (const auto& wanted : topic.partitions) {
      answer.partitions.push_back({.partition_index = wanted.partition});
    }
  }
  return response;
}

double Metric(FetchSessionCache& cache, const std::string& name) {
  MetricSink sink;
  cache.Collect(sink);
  return sink.Value("kafka_server_fetchsessioncache_" + name, "").value_or(-1);
}

// A cache for two sessions and ten partitions.
class FetchSessionCacheTest : public ::testing::Test {
 protected:
  // Returns the session id of the answer.
  int32_t Fetch(FetchRequest request, int32_t follower_id = -1) {
    std::unique_ptr<FetchSession> session;
    cache_.Begin(request, false, session, "", follower_id);
    FetchResponse response = BlankAnswerTo(request);
    if (session != nullptr) cache_.Finish(std::move(session), response);
    return response.session_id;
  }
  int32_t Create(int32_t count) { return Fetch(MakeRequest(0, 0, count)); }
  bool Use(int32_t id, int32_t count = 0) {
    return Fetch(MakeRequest(id, ++epochs_[id], count)) != 0;
  }

  ManualClock clock_{0, 0};
  FetchSessionCache cache_{2, BytesOf(10), clock_, 1};
  std::map<int32_t, int32_t> epochs_;
};

TEST_F(FetchSessionCacheTest, TheLongestIdleSessionIsEvictedAfterTwoMinutes) {
  const int32_t small = Create(1);
  const int32_t idlest = Create(3);
  ASSERT_TRUE(Use(small));
  clock_.AdvanceMs(kAgeMs);
  EXPECT_EQ(Create(5), 0);
  clock_.AdvanceMs(1);
  EXPECT_NE(Create(1), 0);
  EXPECT_FALSE(Use(idlest));
  EXPECT_TRUE(Use(small));
  EXPECT_EQ(Metric(cache_, "incrementalfetchsessionevictions_total"), 1);
}

TEST_F(FetchSessionCacheTest, AnOldBusySessionGivesWayOnlyToALargerOne) {
  const int32_t grown = Create(1);
  const int32_t small = Create(2);
  clock_.AdvanceMs(kAgeMs + 1);
  ASSERT_TRUE(Use(grown, 3));
  ASSERT_TRUE(Use(small));
  EXPECT_EQ(Create(2), 0);
  EXPECT_NE(Create(4), 0);
  EXPECT_FALSE(Use(small));
  EXPECT_TRUE(Use(grown));
}

TEST_F(FetchSessionCacheTest, AFollowerEvictsYoungConsumersAndGivesWayToNone) {
  const int32_t idlest = Create(1);
  const int32_t large = Create(8);
  const int32_t follower = Fetch(MakeRequest(0, 0, 1), 2);
  EXPECT_FALSE(Use(idlest));
  EXPECT_FALSE(Use(follower)) << "a consumer cannot continue a follower's session";
  clock_.AdvanceMs(kAgeMs + 1);
  ASSERT_TRUE(Use(large));
  EXPECT_NE(Fetch(MakeRequest(follower, 1, 3), 2), 0);
  EXPECT_FALSE(Use(large));
  EXPECT_EQ(Create(8), 0);
}

TEST_F(FetchSessionCacheTest, TheByteLimitRefusesNewSessionsAndEndsGrowingOnes) {
  const int32_t large = Create(8);
  EXPECT_EQ(Create(3), 0);
  const int32_t growing = Create(1);
  EXPECT_TRUE(Use(growing, 2));
  EXPECT_FALSE(Use(growing, 3));
  EXPECT_TRUE(Use(large));
}

TEST_F(FetchSessionCacheTest, ARequestBeyondTheByteLimitIsNeverCopied) {
  const std::string name(30'000, 'x');
  for (FetchRequest request : {MakeRequest(0, 0, 1), MakeRequest(Create(1), 1, 1)}) {
    request.topics[0].topic = name;
    std::unique_ptr<FetchSession> session;
    EXPECT_EQ(cache_.Begin(request, false, session),
              request.session_epoch == 0 ? ErrorCode::kNone : ErrorCode::kFetchSessionIdNotFound);
    EXPECT_EQ(session, nullptr);
  }
}

TEST_F(FetchSessionCacheTest, AFullFetchClosesTheSessionThatItNames) {
  for (const int32_t epoch : {-1, 0}) {
    const int32_t id = Create(1);
    EXPECT_EQ(Fetch(MakeRequest(id, epoch, 1)) != 0, epoch == 0);
    EXPECT_FALSE(Use(id));
  }
}

TEST_F(FetchSessionCacheTest, ABorrowedSessionServesNoOtherRequestAndCanBeClosed) {
  const int32_t id = Create(1);
  FetchRequest first = MakeRequest(id, 1, 0);
  FetchRequest second = MakeRequest(id, 2, 0);
  std::unique_ptr<FetchSession> session, none;
  ASSERT_EQ(cache_.Begin(first, false, session), ErrorCode::kNone);
  EXPECT_EQ(cache_.Begin(second, false, none), ErrorCode::kInvalidFetchSessionEpoch);
  Fetch(MakeRequest(id, -1, 0));
  FetchResponse response = BlankAnswerTo(first);
  cache_.Finish(std::move(session), response);
  EXPECT_EQ(response.session_id, 0);
  EXPECT_EQ(Metric(cache_, "numincrementalfetchsessions"), 0);
}

TEST_F(FetchSessionCacheTest, AClosedSessionCountsForAsLongAsARequestHoldsIt) {
  const int32_t id = Create(8);
  FetchRequest waiting = MakeRequest(id, 1, 0);
  std::unique_ptr<FetchSession> session;
  ASSERT_EQ(cache_.Begin(waiting, false, session), ErrorCode::kNone);
  Fetch(MakeRequest(id, -1, 0));
  EXPECT_EQ(Create(8), 0);
  FetchResponse response = BlankAnswerTo(waiting);
  cache_.Finish(std::move(session), response);
  EXPECT_NE(Create(8), 0);
}

constexpr int32_t kPartitions = 8;

struct ModelLog {
  int64_t start = 0;
  int64_t end = 0;
  bool offline = false;

  bool operator==(const ModelLog&) const = default;
};
using ModelLogs = std::array<ModelLog, kPartitions>;

// A client that changes its partitions at random, and predicts the reading order and the news.
class ModelClient {
 public:
  void Step(FetchSessionCache& cache, const ModelLogs& logs, Random& random) {
    FetchRequest request = ChangePartitions(random);
    std::unique_ptr<FetchSession> session;
    const ErrorCode error = cache.Begin(request, false, session);
    if (error == ErrorCode::kFetchSessionIdNotFound) return Reset();
    ASSERT_NE(session, nullptr) << error;
    FetchResponse response = Read(request, logs);
    cache.Finish(std::move(session), response);
    std::vector<int32_t> answered;
    for (const auto& topic : response.responses) {
      for (const auto& answer : topic.partitions) answered.push_back(answer.partition_index);
    }
    EXPECT_EQ(answered, PredictNews(logs));
    if (id_ != 0 && order_.empty()) EXPECT_EQ(response.session_id, 0);
    id_ = response.session_id;
    if (id_ == 0) Reset();
  }
  void Close(FetchSessionCache& cache) const {
    FetchRequest request = MakeRequest(id_, -1, 0);
    std::unique_ptr<FetchSession> none;
    EXPECT_EQ(cache.Begin(request, false, none), ErrorCode::kNone);
  }

 private:
  static const char* TopicOf(int32_t partition) { return partition % 2 == 0 ? "a" : "b"; }
  void Reset() { *this = ModelClient(); }

  FetchRequest ChangePartitions(Random& random) {
    FetchRequest request{.session_id = id_, .session_epoch = epoch_++};
    for (uint64_t left = random.Below(4); left > 0; --left) {
      const auto partition = static_cast<int32_t>(random.Below(kPartitions));
      const int64_t offset = random.Between(0, 4);
      request.topics.push_back({.topic = TopicOf(partition),
                                .partitions = {{.partition = partition, .fetch_offset = offset}}});
      if (offsets_.insert_or_assign(partition, offset).second) order_.push_back(partition);
    }
    for (uint64_t left = id_ == 0 ? 0 : random.Below(3); left > 0; --left) {
      const auto partition = static_cast<int32_t>(random.Below(kPartitions));
      request.forgotten_topics_data.push_back(
          {.topic = TopicOf(partition), .partitions = {partition}});
      order_.remove(partition);
      offsets_.erase(partition);
      known_.erase(partition);
    }
    return request;
  }

  FetchResponse Read(const FetchRequest& request, const ModelLogs& logs) {
    FetchResponse response;
    std::list<int32_t> order;
    for (const auto& topic : request.topics) {
      auto& answers = response.responses.emplace_back().partitions;
      for (const auto& wanted : topic.partitions) {
        order.push_back(wanted.partition);
        EXPECT_EQ(topic.topic, TopicOf(wanted.partition));
        EXPECT_EQ(wanted.fetch_offset, offsets_[wanted.partition]);
        const ModelLog& log = logs.at(wanted.partition);
        answers.push_back(
            {.partition_index = wanted.partition,
             .error_code = log.offline ? ErrorCode::kKafkaStorageError : ErrorCode::kNone,
             .high_watermark = log.end,
             .log_start_offset = log.start});
        if (wanted.fetch_offset < log.end) answers.back().records = wire::RecordsView::External(1);
      }
    }
    EXPECT_EQ(order, order_);
    return response;
  }

  std::vector<int32_t> PredictNews(const ModelLogs& logs) {
    std::vector<int32_t> news;
    for (const int32_t partition : std::list(order_)) {
      const ModelLog& log = logs.at(partition);
      const bool has_records = offsets_[partition] < log.end;
      if (has_records || log.offline || !known_.contains(partition) || known_[partition] != log) {
        news.push_back(partition);
      }
      known_[partition] = log;
      if (!has_records || id_ == 0) continue;
      order_.remove(partition);
      order_.push_back(partition);
    }
    return news;
  }

  int32_t id_ = 0;
  int32_t epoch_ = 0;
  std::list<int32_t> order_;
  std::map<int32_t, int64_t> offsets_;
  std::map<int32_t, ModelLog> known_;
};

TEST(FetchSessionModelTest, RandomClientsGetExactlyTheirNewsFromABoundedCache) {
  for (uint64_t seed = 1; seed <= 20 && !HasFailure(); ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    Random random(seed);
    ManualClock clock(0, 0);
    FetchSessionCache cache(3, BytesOf(14), clock, seed);
    ModelLogs logs;
    std::array<ModelClient, 5> clients;
    for (int step = 0; step < 400 && !HasFailure(); ++step) {
      clock.AdvanceMs(random.Between(0, kAgeMs / 5));
      logs[random.Below(kPartitions)] = {random.Between(0, 1), random.Between(1, 2),
                                         random.OneIn(8)};
      clients[random.Below(clients.size())].Step(cache, logs, random);
      EXPECT_LE(Metric(cache, "numincrementalfetchsessions"), 3);
      EXPECT_LE(Metric(cache, "numincrementalfetchpartitionscached"), 14);
    }
    EXPECT_GT(Metric(cache, "incrementalfetchsessionevictions_total"), 0);
    for (const ModelClient& client : clients) client.Close(cache);
    EXPECT_EQ(Metric(cache, "numincrementalfetchsessions"), 0);
    EXPECT_EQ(Metric(cache, "numincrementalfetchpartitionscached"), 0);
  }
}

class ImplicitSessionCacheTest : public FetchSessionCacheTest {
 protected:
  // Whether the fetch has had a session.
  bool FetchFrom(uint16_t port, int32_t count, bool may_create, const char* principal = "") {
    FetchRequest request = MakeRequest(0, kNoSessionEpoch, count);
    auto session = cache_.BeginImplicit(request, false, principal, {.port = port}, may_create);
    if (session == nullptr) return false;
    EXPECT_EQ(session->Complete(BlankAnswerTo(request), /*lists_aborted=*/false).topics.size(), 1u);
    cache_.FinishImplicit(std::move(session));
    return true;
  }
  bool Open(uint16_t port, int32_t count = 3) {
    return FetchFrom(port, count, /*may_create=*/true);
  }
  bool Has(uint16_t port) { return FetchFrom(port, 1, /*may_create=*/false); }
};

TEST_F(ImplicitSessionCacheTest, TheFullResponseKeepsErrorsAndTheLeadersAddresses) {
  FetchRequest request = MakeRequest(0, kNoSessionEpoch, 3);
  const auto session = cache_.BeginImplicit(request, false, "", {}, /*may_create=*/true);
  FetchResponse response = BlankAnswerTo(request);
  response.responses[0].partitions[1].error_code = ErrorCode::kNotLeaderOrFollower;
  response.node_endpoints = {{2, "host", 9092}};
  const auto full = session->Complete(response, /*lists_aborted=*/false);
  EXPECT_EQ(full.partitions[1].error_code, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(full.node_endpoints, response.node_endpoints);
}

TEST_F(ImplicitSessionCacheTest, TheLongestIdleSessionMakesRoom) {
  ASSERT_TRUE(Open(1) && Open(2) && Open(1) && Open(3));
  EXPECT_FALSE(Has(2));
  EXPECT_TRUE(Has(1) && Has(3));
  EXPECT_FALSE(Open(4, 10)) << "fits only by its estimate";
  EXPECT_TRUE(Has(1));
}

TEST_F(ImplicitSessionCacheTest, OtherSessionsGetAllSlotsAndBytes) {
  ASSERT_TRUE(Open(1) && Open(2));
  EXPECT_NE(Create(4), 0);
  EXPECT_NE(Create(4), 0);
  EXPECT_FALSE(Has(2) || Has(1) || Open(3));
  EXPECT_EQ(Metric(cache_, "incrementalfetchsessionevictions_total"), 0);
}

TEST_F(ImplicitSessionCacheTest, AnUnusedSessionEnds) {
  ASSERT_TRUE(Open(1) && Open(2));
  clock_.AdvanceMs(kAgeMs + 1);
  EXPECT_TRUE(Has(2));
  EXPECT_FALSE(Has(1));
}

TEST_F(ImplicitSessionCacheTest, AnotherPrincipalOnThePortDoesNotGetTheSession) {
  ASSERT_TRUE(Open(1));
  EXPECT_FALSE(FetchFrom(1, 3, /*may_create=*/false, "User:bob"));
}

}  // namespace
}  // namespace gyre
