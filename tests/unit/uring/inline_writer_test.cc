#include "engine/uring/inline_writer.h"

#include <cerrno>
#include <cstdint>
#include <memory>
#include <string>

#include "engine/concurrent/blocking.h"
#include "gtest/gtest.h"
#include "tests/unit/uring/uring_test_util.h"

namespace gyre::uring {
namespace {

class InlineWriterTest : public ::testing::Test, private FileIo {
 protected:
  void SetUp() override {
    ASSERT_TRUE(ring->Attach().ok());
    write.kind = FileOperation::Kind::kWriteDurably;
    write.file = NewFile(directory, "");
    write.parts = &part;
    write.may_be_inline = true;
    write.part_count = 1;
    write.context = &done_count;
    write.on_done = [](FileOperation* done) {
      EXPECT_FALSE(MayBlock());
      ++*static_cast<int*>(done->context);
    };
  }

  bool TrySubmit() { return InlineWriter::TrySubmit(&write, *this); }
  bool TrySubmitAt(int64_t now_ns) {
    const InlineWriter::Scope scope(writer, now_ns);
    return TrySubmit();
  }
  IoResult Reap() {
    Completion completion;
    while (ring->SubmitAndReap({&completion, 1}, -1) == 0) {
    }
    return completion.result;
  }

  TemporaryDirectory directory;
  std::string text = "durable";
  const iovec part = {text.data(), text.size()};
  const std::unique_ptr<Ring> ring = MakeRing(kRungs[0]);
  InlineWriter writer{*ring};
  FileOperation write;
  int done_count = 0;
  int fallback_count = 0;

 private:
  void Submit(FileOperation* /*operation*/) override {
    if (!TrySubmit()) ++fallback_count;
  }
};

TEST_F(InlineWriterTest, TakesOneDurableWriteAtATimeWithinAScope) {
  ASSERT_TRUE(TrySubmitAt(0));
  EXPECT_FALSE(TrySubmitAt(0));
  writer.OnCompletion(Reap(), 0);
  EXPECT_EQ(done_count, 1);
  EXPECT_EQ(write.result, IoResult::Bytes(7));
  EXPECT_EQ(*FileSystem::Real().ReadFile(write.file->path()), text);
  EXPECT_FALSE(TrySubmit());
  write.may_be_inline = false;
  EXPECT_FALSE(TrySubmitAt(0));
}

TEST_F(InlineWriterTest, StaysBusyUntilASeparateSyncHasEnded) {
  write.has_separate_sync = true;
  ASSERT_TRUE(TrySubmitAt(0));
  writer.OnCompletion(Reap(), 0);
  ASSERT_FALSE(writer.is_idle());
  EXPECT_EQ(done_count, 0);
  writer.OnCompletion(Reap(), 0);
  EXPECT_EQ(done_count, 1);
  EXPECT_EQ(write.result, IoResult::Bytes(7));
  EXPECT_TRUE(write.has_separate_sync);
}

TEST_F(InlineWriterTest, TakesNoWriteBehindARead) {
  ring->ReadFile({OpKind::kFile}, *write.file, 0, &part, 1);
  EXPECT_FALSE(TrySubmitAt(0));
  Reap();
  ASSERT_TRUE(TrySubmitAt(0));
  Reap();
}

TEST_F(InlineWriterTest, PausesAfterASlowWrite) {
  constexpr int64_t kPauseEndNs =
      (1 + InlineWriter::kPausePerSlowWrite) * InlineWriter::kSlowWriteNs;
  ASSERT_TRUE(TrySubmitAt(0));
  writer.OnCompletion(Reap(), InlineWriter::kSlowWriteNs);
  EXPECT_FALSE(TrySubmitAt(kPauseEndNs - 1));
  ASSERT_TRUE(TrySubmitAt(kPauseEndNs));
  Reap();
}

TEST_F(InlineWriterTest, AWriteThatTheKernelGaveBackIsNotTakenAgain) {
  const InlineWriter::Scope scope(writer, 0);
  ASSERT_TRUE(TrySubmit());
  Reap();
  writer.OnCompletion(IoResult::Error(ECANCELED), 0);
  EXPECT_EQ(fallback_count, 1);
  EXPECT_EQ(done_count, 0);
}

}  // namespace
}  // namespace gyre::uring
