// A broken invariant ends a build with assertions. Under NDEBUG the same calls run in this process
// and must return, which shows that a release build does not carry the checks.

#include "engine/storage/index/offset_index.h"
#include "engine/storage/log/partition_log.h"
#include "glog/logging.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/storage_test_util.h"

namespace gyre {
namespace {

TEST(StorageInvariantsDeathTest, DurableOffsetCannotPassTheLogEnd) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a"));
  EXPECT_DEBUG_DEATH(f.log->OnSynced(2, 0), "durable_offset.. <= log_end_offset");
  EXPECT_EQ(f.log->durable_offset(), DCHECK_IS_ON() ? 0 : 2);
}

TEST(StorageInvariantsDeathTest, IndexEntriesMustRise) {
  LogFixture f;
  OffsetIndex index(0);
  ASSERT_TRUE(index.Reset(*f.disk.Open("/index", OpenMode::kCreate)).ok());
  index.Append(5, 100);
  EXPECT_DEBUG_DEATH(index.Append(5, 200), "last_offset > last_appended_.offset");
  EXPECT_EQ(index.entry_count(), DCHECK_IS_ON() ? 1 : 2);
}

}  // namespace
}  // namespace gyre
