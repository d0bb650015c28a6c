// Appending a batch of a known idempotent producer takes nothing from the heap.
#include <sys/prctl.h>

#include <deque>
#include <string>
#include <thread>

#include "engine/fs/file_system.h"
#include "gtest/gtest.h"
#include "tests/integration/counting_allocator.h"
#include "tests/unit/storage/producers/producer_batches.h"
#include "tests/unit/storage/storage_test_util.h"

namespace gyre {
namespace {

TEST(AppendAllocationTest, IdempotentBatchesAndRetriesAllocateNothing) {
  if (!testing::CountsAllocations()) GTEST_SKIP() << "a sanitizer has its own allocator";
  LogFixture f(FlushMode::kNone);
  f.options.file_system = &FileSystem::Real();
  f.options.config.index_interval_bytes = 0;
  const std::string path = ::testing::TempDir() + "/append_allocation-0";
  f.log = *PartitionLog::Create(path, f.kPartition, Uuid{1, 2}, f.options);
  std::deque<Append> appends;
  for (int i = 0; i < 2400; ++i) appends.emplace_back(IdempotentBatch(i % 3, 0, i / 6));
  std::thread([&] {
    // Only threads with such a name are counted.
    prctl(PR_SET_NAME, "processor-test");
    testing::AllocationCount new_producers;
    // The index's buffer grows until the first block of entries is written.
    constexpr size_t kWarmUp = 1200;
    for (size_t i = 0; i < kWarmUp; ++i) f.log->Append(&appends[i].request);
    EXPECT_GT(new_producers.Stop(), 0);
    testing::AllocationCount known_producers;
    for (size_t i = kWarmUp; i < appends.size(); ++i) f.log->Append(&appends[i].request);
    EXPECT_EQ(known_producers.Stop(), 0) << testing::AllocationCount::FirstOnes();
  }).join();
  EXPECT_EQ(f.log->log_end_offset(), 1200);
  EXPECT_TRUE(f.log->RemoveFiles().ok());
}

}  // namespace
}  // namespace gyre
