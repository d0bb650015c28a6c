// The parts of the runtime that need no log.
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/coordinator/java_string.h"
#include "engine/broker/coordinator/replayer.h"
#include "engine/record/batch_builder.h"
#include "engine/record/marker_batch.h"
#include "gtest/gtest.h"

namespace gyre {

namespace {

class ReplayerTest : public ::testing::Test, public StateMachine {
 protected:
  bool TryReplay(absl::string_view key, std::optional<absl::string_view> value) override {
    absl::StrAppend(&applied_, key, "=", value.value_or("null"), " ");
    return true;
  }
  bool TryReplayPending(int64_t producer_id, absl::string_view key,
                        std::optional<absl::string_view> value) override {
    absl::StrAppend(&applied_, producer_id, ":");
    return TryReplay(key, value);
  }
  void OnTransactionEnded(int64_t producer_id, bool commits) override {
    absl::StrAppend(&applied_, producer_id, commits ? ":commit " : ":abort ");
  }
  void OnLoaded() override {}
  int64_t next_deadline_ms() const override { return kNoDeadline; }
  void OnDeadline() override {}
  void DismissWaiting() override {}

  static BatchOptions Transaction(int64_t producer_id) {
    return {.is_transactional = true, .producer_id = producer_id};
  }
  void Put(absl::string_view key, std::optional<absl::string_view> value,
           const BatchOptions& options = {}) {
    EXPECT_TRUE(replayer_.Replay(BatchBuilder(options).Add(0, key, value).Build()).ok());
  }
  void End(int64_t producer_id, bool commits) {
    EXPECT_TRUE(replayer_.Replay(EncodeMarkerBatch({{producer_id, 0}, 0, commits}, 0)).ok());
  }

  std::string applied_;
  Replayer replayer_{*this, Offset(0)};
};

TEST_F(ReplayerTest, EveryCodecIsRead) {
  for (Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    Put("k", "v", {.codec = codec});
  }
  EXPECT_EQ(applied_, "k=v k=v k=v k=v ");
}

TEST_F(ReplayerTest, PendingRecordsAndMarkersArriveInLogOrder) {
  Put("k", "a", Transaction(1));
  Put("k", "b", Transaction(2));
  Put("k", std::nullopt);
  End(2, false);
  Put("k", "c", Transaction(3));
  End(1, true);
  EXPECT_EQ(applied_, "1:k=a 2:k=b k=null 2:abort 3:k=c 1:commit ");
}

TEST_F(ReplayerTest, ControlBatchOfAnotherTypeIsSkipped) {
  Put(absl::HexStringToBytes("00000002"), "", {.is_control = true});
  EXPECT_EQ(applied_, "");
  EXPECT_EQ(replayer_.unreadable_count(), 0);
}

TEST_F(ReplayerTest, RecordsBelowTheLogStartAreSkipped) {
  const std::string batch = BatchBuilder().Add(0, "a", "1").Add(0, "b", "2").Build();
  EXPECT_TRUE(Replayer(*this, Offset(1)).Replay(batch).ok());
  EXPECT_EQ(applied_, "b=2 ");
}

TEST_F(ReplayerTest, DamagedBatchFailsTheLoad) {
  std::string batch = BatchBuilder().Add(0, "k", "v").Build();
  EXPECT_FALSE(replayer_.Replay(batch.substr(0, batch.size() - 1)).ok());
  batch[batch.size() - 2] = 'w';
  EXPECT_FALSE(replayer_.Replay(batch).ok());
  EXPECT_EQ(applied_, "");
}

TEST(JavaStringTest, KeysGoToKafkasPartitions) {
  EXPECT_EQ(PartitionOfKey("test", 50), 48);
  EXPECT_EQ(PartitionOfKey("my-group", 50), 12);
  EXPECT_EQ(PartitionOfKey("polygenelubricants", 50), 0);  // hashes to INT32_MIN
  EXPECT_EQ(PartitionOfKey("\U0001F600", INT32_MAX), 0xd83d * 31 + 0xde00);
}

TEST(JavaStringTest, LengthCountsUtf16Units) {
  EXPECT_EQ(JavaStringLength("aé€\U0001F600"), 5u);
  EXPECT_EQ(JavaStringLength("\xff\x80\xe2"), 3u);
}

}  // namespace

}  // namespace gyre
