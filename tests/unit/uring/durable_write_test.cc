#include "engine/uring/durable_write.h"

#include <cerrno>
#include <cstdint>
#include <optional>
#include <string>

#include "gtest/gtest.h"
#include "tests/unit/network/fake_ring.h"
#include "tests/unit/uring/uring_test_util.h"

namespace gyre::uring {
namespace {

class DurableWriteTest : public ::testing::Test, private FakeRing {
 protected:
  void Start(bool has_separate_sync, bool has_free_worker = true) {
    steps.clear();
    has_free_worker_ = has_free_worker;
    operation.file = NewFile(directory, "");
    operation.parts = &part;
    operation.has_separate_sync = has_separate_sync;
    ASSERT_TRUE(write.TryStart(*this, {OpKind::kFile}, operation, -1));
  }
  std::optional<IoResult> Complete(int32_t res, bool has_free_worker = true) {
    has_free_worker_ = has_free_worker;
    return write.OnCompletion(IoResult::FromRes(res));
  }

  TemporaryDirectory directory;
  const iovec part = {nullptr, 7};
  FileOperation operation;
  DurableWrite write;
  std::string steps;

 private:
  void WriteFile(Token, const File&, int64_t, const iovec*, int) override { steps += "write;"; }
  void SyncFile(Token, const File&) override { steps += "sync;"; }
  bool TryWriteFileDurably(Token, const File&, int64_t, const iovec&, int) override {
    steps += "both;";
    return true;
  }
  bool has_free_file_worker() const override { return has_free_worker_; }

  bool has_free_worker_ = true;
};

TEST_F(DurableWriteTest, TakesOneStepUnlessASeparateSyncIsWantedAndHasAWorker) {
  for (const bool is_wanted : {false, true}) {
    Start(is_wanted, /*has_free_worker=*/!is_wanted);
    EXPECT_EQ(Complete(7), IoResult::Bytes(7));
    EXPECT_EQ(steps, "both;");
    EXPECT_FALSE(operation.has_separate_sync);
  }
}

TEST_F(DurableWriteTest, ReportsAWholeOrShortWriteOnlyAfterItsSync) {
  for (const int32_t written_bytes : {7, 3}) {
    Start(/*has_separate_sync=*/true);
    EXPECT_EQ(steps, "write;");
    EXPECT_EQ(Complete(written_bytes), std::nullopt);
    EXPECT_EQ(steps, "write;sync;");
    EXPECT_EQ(Complete(0), IoResult::Bytes(written_bytes));
  }
}

TEST_F(DurableWriteTest, ReportsTheErrorOfEitherStep) {
  for (const int error : {EIO, EINTR}) {
    Start(/*has_separate_sync=*/true);
    EXPECT_EQ(Complete(-error), IoResult::Error(error));
    EXPECT_EQ(steps, "write;");
    Start(/*has_separate_sync=*/true);
    EXPECT_EQ(Complete(7), std::nullopt);
    EXPECT_EQ(Complete(-error), IoResult::Error(error));
  }
}

TEST_F(DurableWriteTest, WritesAgainIfTheKernelStartsNoWorker) {
  Start(/*has_separate_sync=*/true);
  EXPECT_EQ(Complete(7), std::nullopt);
  EXPECT_EQ(Complete(-ECANCELED), std::nullopt);
  EXPECT_EQ(steps, "write;sync;both;");
  EXPECT_EQ(Complete(7), IoResult::Bytes(7));
}

TEST_F(DurableWriteTest, WritesAgainIfTheWorkersWereTakenMeanwhile) {
  Start(/*has_separate_sync=*/true);
  EXPECT_EQ(Complete(7, /*has_free_worker=*/false), std::nullopt);
  EXPECT_EQ(steps, "write;both;");
  EXPECT_EQ(Complete(3), IoResult::Bytes(3));
}

}  // namespace
}  // namespace gyre::uring
