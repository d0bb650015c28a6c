// gyre_load's groups and idempotent producers against the real broker.
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "gtest/gtest.h"
#include "tests/integration/broker_harness.h"
#include "tests/integration/load_harness.h"
#include "tools/load/report/table.h"

namespace gyre::load {
namespace {

class LoadGroupTest : public ::testing::Test {
 protected:
  void SetUp() override {
    broker_.options.broker.config.groups.initial_rebalance_delay_ms = 0;
    broker_.options.broker.config.offsets_topic.num_partitions = 2;
    ASSERT_TRUE(broker_.Start().ok());
  }
  PartResult RunValid(std::vector<std::string> flags) {
    flags.insert(flags.end(), {"--warmup=0", "--record_size=100", "--partitions=4", "--timeout=30s",
                               "--min_rate_percent=0", "--fetch_max_wait_ms=20"});
    const absl::StatusOr<RunResult> result = RunLoad(broker_.port(), flags);
    EXPECT_TRUE(result.ok()) << result.status();
    if (!result.ok()) return {};
    EXPECT_TRUE(result->valid()) << TableText(*result);
    return result->parts.at(0);
  }
  PartResult ProduceHundred() {
    return RunValid({"--workload=produce", "--rate=1000", "--duration=100ms"});
  }
  PartResult ConsumeInGroup(const std::string& members) {
    return RunValid(
        {"--workload=consume", "--group=g", "--duration=1m", "--connections=" + members});
  }

  BrokerHarness broker_;
};

TEST_F(LoadGroupTest, ProducersAreIdempotentByDefault) { EXPECT_TRUE(ProduceHundred().idempotent); }

TEST_F(LoadGroupTest, EveryRecordArrivesWhileMembersLeaveAndReturn) {
  const PartResult part = RunValid({"--workload=end-to-end", "--rate=200", "--duration=3s",
                                    "--group=g", "--connections=3", "--threads=2",
                                    "--rebalance_every=250ms", "--commit_every=100ms"});
  EXPECT_EQ(part.checks.checked, 600);
  EXPECT_GT(part.group_counts.generations, 1);
}

TEST_F(LoadGroupTest, AGroupResumesAtItsOffsetsAfterACrash) {
  ProduceHundred();
  EXPECT_EQ(ConsumeInGroup("2").checks.checked, 100);
  broker_.Abandon();
  ASSERT_TRUE(broker_.Start().ok());
  ProduceHundred();
  EXPECT_EQ(ConsumeInGroup("1").checks.checked, 100);
}

TEST_F(LoadGroupTest, AGroupMayHaveMoreMembersThanPartitions) {
  ProduceHundred();
  EXPECT_EQ(ConsumeInGroup("6").checks.checked, 100);
}

}  // namespace
}  // namespace gyre::load
