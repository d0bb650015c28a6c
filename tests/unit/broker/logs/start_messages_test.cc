// The lines that a start logs about the state of the logs.
#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "glog/logging.h"
#include "gtest/gtest.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {
namespace {

class StartMessagesTest : public BrokerTest, private google::LogSink {
 protected:
  void SetUp() override {
    BrokerTest::SetUp();
    ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
    ASSERT_EQ(Produce("t", MakeBatch("a")).error_code, ErrorCode::kNone);
  }

  void Start() {
    google::AddLogSink(this);
    EXPECT_TRUE(Open().ok());
    google::RemoveLogSink(this);
  }

  void RetireFirstSegmentAndCrash() {
    PartitionLog& log = *broker->logs().Find({"t", 0});
    std::vector<std::string> retired;
    ASSERT_TRUE(log.MaybeRollAt(1).ok());
    ASSERT_TRUE(log.RetireSegmentsBefore(1, &retired).ok());
    Crash();
  }

  std::string notes;
  std::string warnings;

 private:
  void send(google::LogSeverity severity, const char*, const char*, int,
            const google::LogMessageTime&, const char* message, size_t size) override {
    (severity == google::GLOG_INFO ? notes : warnings).append(message, size).append("\n");
  }
};

TEST_F(StartMessagesTest, AnUnfitIndexAfterACleanStopIsNeitherALossNorACrash) {
  ASSERT_TRUE(Close().ok());
  ASSERT_TRUE(disk.WriteFileAtomically("/data/t-0/00000000000000000000.index", "garbage!").ok());
  Start();
  EXPECT_EQ(warnings, "");
  EXPECT_FALSE(absl::StrContains(notes, "DATA_LOSS")) << notes;
  EXPECT_TRUE(absl::StrContains(notes, "rebuilt indexes of 1 logs after a clean stop")) << notes;
}

TEST_F(StartMessagesTest, AFileThatTheLogRebuildsIsNoLoss) {
  Crash();
  for (const std::string name : {"00000000000000000000.txnindex", "leader-epoch-checkpoint"}) {
    ASSERT_TRUE(disk.WriteFileAtomically("/data/t-0/" + name, "garbage!").ok());
  }
  Start();
  EXPECT_TRUE(absl::StrContains(warnings, "txnindex")) << warnings;
  EXPECT_TRUE(absl::StrContains(warnings, "leader-epoch-checkpoint")) << warnings;
  EXPECT_FALSE(absl::StrContains(warnings, "DATA_LOSS")) << warnings;
}

TEST_F(StartMessagesTest, DamagedRecordsAfterACleanStopAreReported) {
  ASSERT_TRUE(Close().ok());
  ASSERT_TRUE(disk.WriteFileAtomically("/data/t-0/00000000000000000000.log", "garbage!").ok());
  Start();
  EXPECT_TRUE(absl::StrContains(warnings, "no crash explains this")) << warnings;
}

TEST_F(StartMessagesTest, SegmentsThatRetentionDeletedAreNoLoss) {
  RetireFirstSegmentAndCrash();
  Start();
  EXPECT_EQ(warnings, "");
}

TEST_F(StartMessagesTest, SegmentsThatVanishedAreReported) {
  RetireFirstSegmentAndCrash();
  ASSERT_TRUE(disk.Remove("/data/t-0/00000000000000000000.log.deleted").ok());
  Start();
  EXPECT_TRUE(absl::StrContains(warnings, "begins at offset 1")) << warnings;
}

TEST_F(StartMessagesTest, ACrashIsCalledAnUncleanStop) {
  Crash();
  Start();
  EXPECT_TRUE(absl::StrContains(notes, "recovered 2 logs after an unclean stop")) << notes;
}

}  // namespace
}  // namespace gyre
