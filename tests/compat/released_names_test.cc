// Declarations of release ee612f0 that Gyre's own code does not call.
#include <cstdint>
#include <memory>
#include <string>
#include <type_traits>

#include "engine/network/accept/acceptor.h"
#include "engine/record/batch_builder.h"
#include "engine/record/validator.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

static_assert(
    std::is_constructible_v<Acceptor, const Listener&, UniqueFd, std::unique_ptr<uring::Ring>,
                            ConnectionQuotas&, ProcessorSet&, NetworkMetrics&>);
static_assert(
    std::is_invocable_r_v<int64_t, decltype(&Acceptor::paused_ns), const Acceptor&, int64_t>);

TEST(ReleasedNamesTest, StampMaxTimestampKeepsTheCrcRight) {
  std::string bytes = BatchBuilder().Add(1, "key", "value").Build();
  const RecordBatchView view(bytes);
  StampMaxTimestamp(bytes.data(), view.payload(), 7);
  EXPECT_EQ(view.max_timestamp(), 7);
  EXPECT_EQ(view.crc(), ComputeBatchCrc(bytes));
}

}  // namespace
}  // namespace gyre
