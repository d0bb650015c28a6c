// A client without a fetch session gets the same answers with an implicit session as without.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "gtest/gtest.h"
#include "proto/delete_records.h"
#include "proto/delete_topics.h"
#include "proto/fetch.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {
namespace {

class ImplicitFetchTest : public BrokerTest {
 protected:
  static constexpr int32_t kPartitionsPerTopic = 12;
  static constexpr int32_t kWaitMs = 5;

  void SetUp() override {
    BrokerTest::SetUp();
    for (const char* name : {"a", "b"}) {
      ASSERT_EQ(CreateTopic(name, kPartitionsPerTopic), ErrorCode::kNone);
      request_.topics.push_back({.topic = name});
    }
    NameAll();
    Fetch();
    Fetch();
  }
  int64_t EndOf(absl::string_view topic, int32_t index) {
    return broker->replicas().Find(topic, index)->log().log_end_offset();
  }
  void NameAll() {
    for (proto::FetchRequest::Topic& topic : request_.topics) {
      topic.topic_id = broker->metadata().Current()->FindTopic(topic.topic)->id;
      topic.partitions.clear();
      for (int32_t i = 0; i < kPartitionsPerTopic; ++i) {
        topic.partitions.push_back({.partition = i,
                                    .fetch_offset = EndOf(topic.topic, i),
                                    .partition_max_bytes = 1 << 20});
      }
    }
  }
  void Append(absl::string_view topic, int32_t index, int16_t acks = -1) {
    Call(MakeProduce(topic, MakeBatch(absl::StrCat(topic, index)), acks, index), 9);
  }
  void Recreate(absl::string_view topic) {
    Call(proto::DeleteTopicsRequest{.topic_names = {topic}}, 5);
    ASSERT_EQ(CreateTopic(topic, kPartitionsPerTopic), ErrorCode::kNone);
  }
  std::string Fetch() {
    const auto exchange = Send(request_, version_);
    AdvanceMs(2 * int64_t{kWaitMs});
    EXPECT_TRUE(exchange->answered());
    return exchange->bytes();
  }
  std::string FetchWithoutSession() {
    proto::FetchRequest request = request_;
    request.max_wait_ms = 0;
    return Send(request, version_)->bytes();
  }
  int64_t ReadCount() {
    int64_t count = 0;
    for (const PartitionRef& each : broker->replicas().All())
      count += each->counts().fetch_requests;
    return count;
  }
  int64_t PartitionsReadByAFetch() {
    const int64_t before = ReadCount();
    Fetch();
    return ReadCount() - before;
  }
  void ChangeSomething(Random& random) {
    proto::FetchRequest::Topic& topic = request_.topics[random.Below(2)];
    auto& partitions = topic.partitions;
    const auto chosen = partitions.begin() + static_cast<int>(random.Below(partitions.size()));
    switch (random.Below(16)) {
      case 0:
        std::ranges::rotate(partitions, chosen);
        return;
      case 1:
        return std::swap(*chosen, partitions.back());
      case 2:
        return std::swap(request_.topics[0], request_.topics[1]);
      case 3:
        if (partitions.size() > 1) partitions.erase(chosen);
        return;
      case 4:
        chosen->fetch_offset += random.Below(2) == 0 ? 1 : -1;
        return;
      case 5:
        chosen->current_leader_epoch = static_cast<int32_t>(random.Below(2));
        return;
      case 6:
        request_.isolation_level = static_cast<int8_t>(random.Below(2));
        request_.max_bytes = random.Below(3) == 0 ? 1 : INT32_MAX;
        return;
      case 7:
        Call(proto::DeleteRecordsRequest{.topics = {{topic.topic, {{chosen->partition, -1}}}}}, 2);
        return;
      case 8:
        if (random.Below(8) == 0) Recreate(topic.topic);
        return;
      case 9:  // a partition twice, or an unknown one
        partitions.push_back({.partition = random.Below(4) == 0 ? chosen->partition : 99});
        return;
      case 10:
        request_.min_bytes = 1 + 100 * static_cast<int32_t>(random.Below(3));
        return NameAll();
      case 11:
      case 12:
        return NameAll();
      default:
        return Append(topic.topic, chosen->partition);
    }
  }

  proto::FetchRequest request_{.max_wait_ms = kWaitMs, .min_bytes = 1};
  int16_t version_ = 11;
};

TEST_F(ImplicitFetchTest, OnlyPartitionsWithNewsAreRead) {
  EXPECT_EQ(PartitionsReadByAFetch(), 0);
  Append("a", 3);
  std::ranges::reverse(request_.topics[0].partitions);
  EXPECT_EQ(PartitionsReadByAFetch(), 1);
  NameAll();
  EXPECT_EQ(PartitionsReadByAFetch(), 1);
  EXPECT_EQ(PartitionsReadByAFetch(), 0);
}

TEST_F(ImplicitFetchTest, AFetchThatDoesNotWaitForAnyByteReadsEveryPartition) {
  request_.min_bytes = 0;
  EXPECT_EQ(PartitionsReadByAFetch(), 2 * kPartitionsPerTopic);
  request_.min_bytes = 1;
  request_.max_wait_ms = 0;
  EXPECT_EQ(PartitionsReadByAFetch(), 2 * kPartitionsPerTopic);
}

TEST_F(ImplicitFetchTest, AFetchThatWantsMoreGathersTheRecordsOfRestingPartitions) {
  version_ = 12;  // begins a new session
  request_.min_bytes = 4 * static_cast<int32_t>(MakeBatch("a0").size());
  FetchWithoutSession();
  Fetch();
  const int64_t read_count = ReadCount();
  const auto waiting = Send(request_, version_);
  Append("b", 5);
  Append("a", 9);
  Append("b", 5);
  EXPECT_FALSE(waiting->answered());
  Append("a", 1);
  ASSERT_TRUE(waiting->answered());
  EXPECT_EQ(ReadCount() - read_count, 3);
  EXPECT_EQ(waiting->bytes(), FetchWithoutSession());
}

TEST_F(ImplicitFetchTest, TheDeadlineBringsRecordsThatFallShortOfMinBytes) {
  request_.min_bytes = 1 << 20;
  const auto waiting = Send(request_, version_);
  Append("b", 5);
  Append("a", 9);
  EXPECT_FALSE(waiting->answered());
  AdvanceMs(2 * int64_t{kWaitMs});
  ASSERT_TRUE(waiting->answered());
  EXPECT_EQ(waiting->bytes(), FetchWithoutSession());
}

TEST_F(ImplicitFetchTest, AWakeUpReadsOnlyThePartitionsThatHaveChanged) {
  request_.min_bytes = 1 << 20;
  const auto waiting = Send(request_, version_);
  // The segment forgets where its older runs begin, so a read of them has to search the file.
  for (int i = 0; i < 50; ++i) Append("a", 3);
  disk.InjectFault(
      {.operation = Fault::Operation::kRead, .permanent = true, .path_contains = "a-3"});
  Append("b", 5);
  EXPECT_FALSE(waiting->answered());
  Append("a", 3);
  disk.ClearFaults();
  EXPECT_TRUE(waiting->answered());
}

TEST_F(ImplicitFetchTest, AnEarlierPartitionTakesTheRoomOfRecordsThatWereReadAlready) {
  request_.min_bytes = request_.max_bytes = 4 * static_cast<int32_t>(MakeBatch("a0").size()) - 1;
  const auto waiting = Send(request_, version_);
  for (const int32_t index : {1, 2, 2, 1}) Append("a", index);
  ASSERT_TRUE(waiting->answered());
  EXPECT_EQ(waiting->bytes(), FetchWithoutSession());
}

TEST_F(ImplicitFetchTest, RandomChangesDuringTheWaitGiveTheBytesOfAFetchWithoutASession) {
  request_.min_bytes = 1 << 20;
  Random random(1);
  for (int step = 0; step < 100; ++step) {
    NameAll();
    const auto waiting = Send(request_, version_);
    for (uint64_t left = random.Below(10); left > 0 && !waiting->answered(); --left) {
      const auto index = static_cast<int32_t>(random.Below(4));
      if (random.Below(5) == 0) {
        Call(proto::DeleteRecordsRequest{.topics = {{"a", {{index, -1}}}}}, 2);
      } else {
        Append("a", index, random.Below(2) == 0 ? int16_t{1} : int16_t{-1});
      }
    }
    AdvanceMs(2 * int64_t{kWaitMs});
    ASSERT_EQ(waiting->bytes(), FetchWithoutSession()) << "step " << step;
  }
}

TEST_F(ImplicitFetchTest, AHugeFetchGetsNoSession) {
  for (int32_t i = kPartitionsPerTopic; i < 10'000; ++i) {
    request_.topics[0].partitions.push_back({.partition = i});
  }
  EXPECT_EQ(PartitionsReadByAFetch(), 2 * kPartitionsPerTopic);
}

TEST_F(ImplicitFetchTest, ARecordOfARestingPartitionEndsTheWait) {
  for (const int16_t acks : {int16_t{-1}, int16_t{1}, int16_t{1}}) {
    const auto waiting = Send(request_, version_);
    EXPECT_EQ(broker->replicas().fetch_purgatory().watched_count(), 1);
    Append("b", 5, acks);
    ASSERT_TRUE(waiting->answered());
    EXPECT_EQ(waiting->bytes(), FetchWithoutSession());
    NameAll();
    Fetch();
  }
}

TEST_F(ImplicitFetchTest, APartitionThatWakesDuringTheWaitKeepsItsPlaceAndItsRecords) {
  request_.topics[1].partitions[7].partition_max_bytes = 9999;  // is awake, and so read first
  const auto waiting = Send(request_, version_);
  file_io.set_immediate(false);
  Send(MakeProduce("a", MakeBatch("first"), -1, 2), 9);
  Send(MakeProduce("b", MakeBatch("other"), -1, 7), 9);
  file_io.RunAll();
  Pump();
  ASSERT_TRUE(waiting->answered());
  EXPECT_EQ(waiting->bytes(), FetchWithoutSession());
}

TEST_F(ImplicitFetchTest, APartitionThatIsNoLongerNamedEndsNoWait) {
  request_.topics[0].partitions.pop_back();
  const auto waiting = Send(request_, version_);
  Append("a", kPartitionsPerTopic - 1);
  EXPECT_FALSE(waiting->answered());
  Recreate("b");
  EXPECT_TRUE(waiting->answered());
}

TEST_F(ImplicitFetchTest, RandomChangesGiveTheBytesOfAFetchWithoutASession) {
  constexpr int kStepCount = 150;
  for (const int version : {4, 11, 12, 17}) {
    version_ = static_cast<int16_t>(version);
    Random random(static_cast<uint64_t>(version));
    int reduced_count = 0;
    for (int step = 0; step < kStepCount; ++step) {
      for (uint64_t left = random.Below(3); left > 0; --left) ChangeSomething(random);
      const int64_t read_count = ReadCount();
      const std::string bytes = Fetch();
      if (ReadCount() - read_count < kPartitionsPerTopic / 2) ++reduced_count;
      ASSERT_EQ(bytes, FetchWithoutSession()) << "version " << version << ", step " << step;
    }
    EXPECT_GT(reduced_count, kStepCount / 3);
  }
}

}  // namespace
}  // namespace gyre
