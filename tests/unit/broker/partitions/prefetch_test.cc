// The working sets of partitions. A prefetch itself has no effect that a test could see.
#include <bit>
#include <cstdint>
#include <thread>
#include <vector>

#include "engine/base/limits.h"
#include "engine/base/working_set.h"
#include "engine/broker/partitions/partition.h"
#include "engine/broker/partitions/partition_watch.h"
#include "gtest/gtest.h"
#include "tests/unit/broker/partitions/roles_test_util.h"
#include "tests/unit/storage/producers/producer_batches.h"

namespace gyre {
namespace {

// Looks at the middle, because the ends of an object may share their lines with other objects.
template <typename T>
bool Contains(const WorkingSet& set, const T* object) {
  const uintptr_t address = std::bit_cast<uintptr_t>(object) + sizeof(T) / 2;
  bool is_found = false;
  set.ForEachLine([&](const void* line) {
    is_found |= address - std::bit_cast<uintptr_t>(line) < kCacheLineBytes;
  });
  return is_found;
}

class PrefetchTest : public RolesTest {
 protected:
  PartitionLog& log() { return partition()->log(); }
  bool IsRecorded(const auto* object) { return Contains(log().working_set(), object); }
};

TEST_F(PrefetchTest, TheFirstAppendRecordsTheObjectsOfEveryLayer) {
  EXPECT_FALSE(IsRecorded(&log()));
  ASSERT_EQ(Produce("t", IdempotentBatch(7, 0, 0)).error_code, ErrorCode::kNone);
  const LogSegmentRef segment = log().Segments().back();
  EXPECT_TRUE(IsRecorded(&log()));
  EXPECT_TRUE(IsRecorded(segment.get()));
  EXPECT_TRUE(IsRecorded(&*segment->file()));
  EXPECT_TRUE(IsRecorded(&*segment->file()->KeepOpen()));
  EXPECT_TRUE(IsRecorded(partition().get()));
  EXPECT_TRUE(IsRecorded(&partition()->watches()));
  const Producer* producer = nullptr;
  log().VisitProducers([&](const ProducerMap& producers) { producer = &producers.at(7); });
  EXPECT_TRUE(IsRecorded(producer));
  const int32_t* replica = nullptr;
  partition()->Inspect(
      [&](const ReplicaState& state) { replica = state.assignment().replicas.data(); });
  EXPECT_TRUE(IsRecorded(replica));
}

TEST_F(PrefetchTest, TheSetFollowsARoll) {
  ASSERT_EQ(Produce("t", batch_).error_code, ErrorCode::kNone);
  ASSERT_TRUE(log().MaybeRollAt(1).ok());
  const std::vector<LogSegmentRef> segments = log().Segments();
  ASSERT_EQ(segments.size(), 2u);
  EXPECT_TRUE(IsRecorded(segments[0].get()));
  for (int i = 0; i < 32; ++i) ASSERT_EQ(Produce("t", batch_).error_code, ErrorCode::kNone);
  EXPECT_FALSE(IsRecorded(segments[0].get()));
  EXPECT_TRUE(IsRecorded(segments[1].get()));
}

TEST_F(PrefetchTest, ARecordingDoesNotWaitForWatchesThatFire) {
  PartitionWatchList& list = partition()->watches();
  const auto fire = [&] { list.Fire(); };
  PartitionWatcher watcher;
  PartitionWatch fired(watcher);
  fired.Arm(list);
  fire();
  PartitionWatch armed(watcher);
  armed.Arm(list);
  const auto records_the_watch = [&] {
    WorkingSet set;
    WorkingSet::Recorder recorder(set);
    list.AddToWorkingSet(recorder);
    return Contains(set, &armed);
  };
  ASSERT_TRUE(records_the_watch());
  std::thread firing;
  // The thread takes the list's lock, and then waits for the watcher's until the visit ends.
  EXPECT_TRUE(watcher.TakeFired([&](PartitionWatch& /*watch*/) {
    firing = std::thread(fire);
    while (records_the_watch()) std::this_thread::yield();  // hangs if the recording waits
  }));
  firing.join();
}

TEST_F(PrefetchTest, ARequestMayNamePartitionsThatAreNotHere) {
  Reassign(2, {2}, {2});
  ASSERT_FALSE(partition());
  for (const int16_t version : {int16_t{9}, int16_t{13}}) {
    proto::ProduceRequest request = MakeProduce("t", batch_);
    request.topic_data[0].topic_id = topic_.id;
    for (const int32_t index : {1, -1, 2, INT32_MIN, INT32_MAX}) {
      request.topic_data[0].partition_data.push_back({.index = index, .records = {batch_}});
    }
    const auto answers = Call(request, version).responses.at(0).partition_responses;
    ASSERT_EQ(answers.size(), 6u);
    for (const auto& answer : answers) {
      EXPECT_EQ(answer.error_code == ErrorCode::kNone, answer.index == 1) << answer.index;
    }
  }
}

}  // namespace
}  // namespace gyre
