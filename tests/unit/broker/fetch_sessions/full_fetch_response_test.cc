// The generated encoder is the model for FullFetchResponse.
#include "engine/broker/fetch_sessions/full_fetch_response.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/base/random.h"
#include "engine/broker/metrics/broker_metrics.h"
#include "gtest/gtest.h"
#include "proto/fetch.h"
#include "proto/wire/writer.h"

namespace gyre {
namespace {

class FullFetchResponseTest : public ::testing::TestWithParam<uint64_t> {
 protected:
  void SetUp() override {
    full_.lists_aborted = GetParam() % 2 == 0;
    full_.throttle_time_ms = model_.throttle_time_ms = Number();
    model_.node_endpoints.resize(GetParam() % 3, {Number(), "host", Number()});
    full_.node_endpoints = model_.node_endpoints;
    for (size_t left = GetParam() < 4 ? 125 + GetParam() : 3; left > 0; --left) AddTopic();
    // Partitions are read in the order in which they wake.
    std::ranges::reverse(full_.read);
    const auto last = static_cast<uint32_t>(full_.read.size() - 1);
    for (FullFetchResponse::Partition& each : full_.partitions) {
      if (each.place_in_read == FullFetchResponse::kResting) continue;
      each.place_in_read = last - each.place_in_read;
    }
  }
  int32_t Number() { return static_cast<int32_t>(random_.Below(INT32_MAX)); }
  // From 127 on, a compact length takes a second byte.
  size_t Length() { return (random_.Below(16) == 0 ? 125 : 1) + random_.Below(4); }

  void AddTopic() {
    proto::FetchResponse::Topic& topic = model_.responses.emplace_back();
    topic.topic = absl::string_view(letters_).substr(random_.Below(8), Length());
    topic.topic_id = {random_.Below(INT64_MAX), 1};
    topic.partitions.resize(Length());
    full_.names += std::string(topic.topic);
    full_.topics.push_back({topic.topic_id, topic.topic.size(), topic.partitions.size()});
    for (proto::FetchResponse::Partition& answer : topic.partitions) AddPartition(answer);
  }
  void AddPartition(proto::FetchResponse::Partition& answer) {
    FullFetchResponse::Partition& partition = full_.partitions.emplace_back();
    partition.index = answer.partition_index = Number();
    partition.high_watermark = answer.high_watermark = answer.last_stable_offset = Number();
    partition.log_start_offset = answer.log_start_offset = Number();
    if (!full_.lists_aborted) answer.aborted_transactions.reset();
    if (random_.Below(4) > 0) return;
    partition.error_code = answer.error_code = ErrorCode::kNotLeaderOrFollower;
    answer.current_leader.leader_id = Number();
    answer.records = wire::RecordsView::External(Length());
    partition.place_in_read = static_cast<uint32_t>(full_.read.size());
    full_.read.push_back(answer);
  }

  static auto BytesAndHoles(const auto& response, int16_t version) {
    std::string bytes(response.EncodedSize(version), '?');
    wire::Writer writer(bytes.data(), bytes.size());
    response.Encode(writer, version);
    return std::pair(bytes, writer.holes());
  }
  static std::vector<ErrorCode> CountedErrors(const auto& response) {
    std::vector<ErrorCode> codes;
    ForEachErrorCode(response, [&](ErrorCode code) { codes.push_back(code); });
    return codes;
  }

  const std::string letters_ = "abcdefgh" + std::string(130, 'z');
  Random random_{GetParam()};
  FullFetchResponse full_;
  proto::FetchResponse model_;
};

TEST_P(FullFetchResponseTest, EveryVersionHasTheBytesAndTheErrorsOfTheGeneratedResponse) {
  for (int16_t version = proto::FetchResponse::kMinVersion;
       version <= proto::FetchResponse::kMaxVersion; ++version) {
    EXPECT_TRUE(BytesAndHoles(full_, version) == BytesAndHoles(model_, version)) << version;
  }
  EXPECT_EQ(CountedErrors(full_), CountedErrors(model_));
}

INSTANTIATE_TEST_SUITE_P(Seeds, FullFetchResponseTest, ::testing::Range<uint64_t>(1, 7),
                         ::testing::PrintToStringParamName());

}  // namespace
}  // namespace gyre
