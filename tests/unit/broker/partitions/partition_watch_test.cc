#include "engine/broker/partitions/partition_watch.h"

#include <string>
#include <utility>
#include <vector>

#include "engine/base/ref_ptr.h"
#include "engine/purgatory/delayed_operation_purgatory.h"
#include "gtest/gtest.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {
namespace {

using Names = std::vector<std::string>;

// Notes each of its checks, and never completes.
class NotingOperation final : public DelayedOperation {
 public:
  NotingOperation(std::string name, Names& checked)
      : DelayedOperation(kNoTimeout), name_(std::move(name)), checked_(checked) {}

 private:
  ~NotingOperation() override = default;
  bool TryComplete() override {
    checked_.push_back(name_);
    return false;
  }
  void OnComplete() override {}

  const std::string name_;
  Names& checked_;
};

class PartitionWatchTest : public BrokerTest {
 protected:
  void StartWaiting(const std::string& name, auto& watcher) {
    DelayedOperationPurgatory& purgatory = broker->replicas().produce_purgatory();
    purgatory.TryCompleteElseWatch(MakeRef<NotingOperation>(name, checked_),
                                   {watcher.ReportTo(purgatory)});
  }
  Names CheckedByFiring(PartitionWatchList& list) {
    checked_.clear();
    list.Fire();
    Pump();
    return checked_;
  }
  static bool IsNeverDone() { return false; }

  const RefPtr<PartitionWatchList> list_ = MakeRef<PartitionWatchList>();
  MovingWatch writer_;
  Names checked_;
};

TEST_F(PartitionWatchTest, AMovingWatchSeesAChangeThatCameBeforeItWasArmed) {
  bool is_committed = false;
  EXPECT_TRUE(writer_.TryElseWatch(*list_, [&] {
    const bool was_committed = std::exchange(is_committed, true);
    if (!was_committed) list_->Fire();
    return was_committed;
  }));
}

TEST_F(PartitionWatchTest, AMovingWatchHearsOnlyItsLatestPartition) {
  const auto other = MakeRef<PartitionWatchList>();
  StartWaiting("writer", writer_);
  for (int round = 0; round < 2; ++round) {
    EXPECT_FALSE(writer_.TryElseWatch(*other, IsNeverDone));
    EXPECT_FALSE(writer_.TryElseWatch(*list_, IsNeverDone));
    EXPECT_EQ(CheckedByFiring(*other), Names{});
    EXPECT_EQ(CheckedByFiring(*list_), Names{"writer"});
  }
}

TEST_F(PartitionWatchTest, AWriterIsCheckedBeforeAReaderThatHasWaitedLonger) {
  PartitionWatcher reader;
  PartitionWatch watch(reader);
  watch.Arm(*list_);
  StartWaiting("reader", reader);
  StartWaiting("writer", writer_);
  EXPECT_FALSE(writer_.TryElseWatch(*list_, IsNeverDone));
  EXPECT_EQ(CheckedByFiring(*list_), (Names{"writer", "reader"}));
}

}  // namespace
}  // namespace gyre
