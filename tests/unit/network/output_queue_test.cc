#include "engine/network/connection/output_queue.h"

#include <memory>
#include <string>
#include <vector>

#include "engine/base/clock.h"
#include "engine/fs/file_system.h"
#include "engine/memory/memory_pool.h"
#include "engine/network/request/request_channel.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

struct Sink final : ResponseSink {
  void EnqueueResponse(ConnectionRequest* request) override { responses.push_back(request); }
  void EnqueueThrottle(ThrottleSignal*) override {}
  void EnqueueRunStarted(RequestRun*) override {}
  void EnqueueRoom(int) override {}
  std::vector<ConnectionRequest*> responses;
};

class OutputQueueTest : public ::testing::Test {
 protected:
  ConnectionRequest* Push() {
    requests_.push_back(std::make_unique<ConnectionRequest>());
    ConnectionRequest* request = requests_.back().get();
    request->Fill(&channel_, &sink_, nullptr, 0, 0, Buffer(), 0, 1);
    request->MarkStarted(1);
    queue_.Push(request);
    return request;
  }
  int32_t Reply(ConnectionRequest* request, const std::vector<std::string>& parts) {
    NetworkSend send;
    for (const std::string& part : parts) send.Append(Buffer::CopyOf(part));
    RequestPtr(request).Reply(std::move(send));
    return queue_.MarkReady(request);
  }
  // Sends at most `max_bytes` as the sender would; what was sent.
  std::string SendSome(int64_t max_bytes) {
    iovec parts[4];
    int64_t bytes = 0;
    const int count = queue_.Gather(parts, 4, max_bytes, &bytes, &more_follows_);
    std::string sent;
    for (int i = 0; i < count; ++i) {
      sent.append(static_cast<const char*>(parts[i].iov_base), parts[i].iov_len);
    }
    EXPECT_EQ(sent.size(), static_cast<size_t>(bytes));
    if (bytes > 0) queue_.Advance(bytes);
    while (queue_.front() != nullptr && queue_.front_done()) queue_.Pop();
    return sent;
  }

  MemoryPool memory_{MemoryPool::kUnbounded};
  RequestChannel channel_{4, Clock::Real(), memory_};
  Sink sink_;
  // Never read here.
  const FileRef file_ = *FileSystem::Real().Open("/dev/null", OpenMode::kRead);
  std::vector<std::unique_ptr<ConnectionRequest>> requests_;
  OutputQueue queue_;
  bool more_follows_ = false;
};

TEST_F(OutputQueueTest, ResponsesLeaveInTheOrderOfTheirRequests) {
  ConnectionRequest* a = Push();
  ConnectionRequest* b = Push();
  ConnectionRequest* c = Push();
  EXPECT_EQ(Reply(c, {"c"}), 0);
  EXPECT_EQ(queue_.front(), nullptr);
  EXPECT_EQ(Reply(a, {"a"}), 1);
  EXPECT_EQ(SendSome(100), "a");
  EXPECT_EQ(queue_.front(), nullptr);
  EXPECT_EQ(Reply(b, {"b"}), 2);
  EXPECT_EQ(SendSome(100), "bc");
  EXPECT_TRUE(queue_.empty());
}

TEST_F(OutputQueueTest, EveryShortSendIsResumed) {
  for (int64_t step = 1; step <= 12; ++step) {
    ConnectionRequest* a = Push();
    ConnectionRequest* none = Push();
    ConnectionRequest* b = Push();
    Reply(a, {"ab", "c", "def"});
    RequestPtr(none).ReplyNothing();
    queue_.MarkReady(none);
    Reply(b, {"ghij", "kl"});
    std::string sent;
    while (queue_.front() != nullptr) sent += SendSome(step);
    EXPECT_EQ(sent, "abcdefghijkl") << step;
    EXPECT_TRUE(queue_.empty());
  }
}

TEST_F(OutputQueueTest, TrimmingTheFrontLeavesTheUnsentBytes) {
  const std::string all = "abcdefghi";
  for (int64_t sent_bytes = 0; sent_bytes < std::ssize(all); ++sent_bytes) {
    Reply(Push(), {"ab", "c"});
    Reply(Push(), {"def"});
    Reply(Push(), {"g", "hi"});
    queue_.Advance(sent_bytes);
    while (queue_.front_done()) queue_.Pop();
    queue_.TrimFront();
    std::string unsent;
    while (!queue_.empty()) {
      for (const auto& part : queue_.Pop()->response().parts()) {
        unsent += std::string(std::get<Buffer>(part).view());
      }
    }
    EXPECT_EQ(unsent, all.substr(sent_bytes));
  }
}

TEST_F(OutputQueueTest, ABufferThatIsCutCountsUntilItsLastSliceHasLeft) {
  ConnectionRequest* const request = Push();
  const Buffer whole = Buffer::CopyOf("0123456789");
  NetworkSend send(whole.Slice(0, 8));
  send.Append(Buffer::CopyOf("abc"));
  send.Append(whole.Slice(8, 2));
  send.Append(Buffer::CopyOf("z"));
  RequestPtr(request).Reply(std::move(send));
  queue_.MarkReady(request);
  EXPECT_EQ(request->response().memory_bytes(), 14);
  EXPECT_EQ(SendSome(11), "01234567abc");
  EXPECT_EQ(request->response().memory_bytes(), 11);
  EXPECT_EQ(SendSome(2), "89");
  EXPECT_EQ(request->response().memory_bytes(), 1);
}

TEST_F(OutputQueueTest, GatheredSlicesHoldTheirWholeBlockUnlessItIsCached) {
  struct Cache final : BufferOwner {
    void Release(BufferBlock* block) override { Buffer::Free(block); }
  } cache;
  ConnectionRequest* const request = Push();
  const Buffer whole = Buffer::Allocate(1000);
  const Buffer cached = Buffer::Allocate(5000);
  cached.block()->owner = &cache;
  NetworkSend send(whole.Slice(0, 10));
  send.AppendCached(cached.Slice(0, 20));
  send.Append(whole.Slice(10, 10));
  send.Append(Buffer::Allocate(300));
  RequestPtr(request).Reply(std::move(send));
  queue_.MarkReady(request);
  EXPECT_EQ(queue_.GatheredBufferBytes(1), 1000);
  EXPECT_EQ(queue_.GatheredBufferBytes(3), 1020);
  EXPECT_EQ(queue_.GatheredBufferBytes(4), 1320);
  request->ReleaseResponse();
}

TEST_F(OutputQueueTest, MoreFollowsOnlyWhenSomethingReadyDoes) {
  ConnectionRequest* a = Push();
  Push();
  Reply(a, {"abc"});
  SendSome(100);
  EXPECT_FALSE(more_follows_);
  ConnectionRequest* c = Push();
  (void)c;
  EXPECT_EQ(queue_.front(), nullptr);
}

TEST_F(OutputQueueTest, OnlyABufferOfWhichNothingLeftMayGrow) {
  ConnectionRequest* a = Push();
  NetworkSend send(Buffer::CopyOf("head"));
  send.Append(FileSlice{file_, 1000, 6});
  send.Append(FileSlice{file_, 2000, 6});
  RequestPtr(a).Reply(std::move(send));
  queue_.MarkReady(a);
  EXPECT_EQ(queue_.UnsentBufferBefore(0), nullptr) << "nothing is before the first part";
  ASSERT_NE(queue_.UnsentBufferBefore(1), nullptr);
  EXPECT_EQ(queue_.UnsentBufferBefore(1)->view(), "head");
  EXPECT_EQ(queue_.UnsentBufferBefore(2), nullptr) << "a slice is no buffer";
  EXPECT_EQ(SendSome(1), "h");
  EXPECT_EQ(queue_.UnsentBufferBefore(1), nullptr) << "some of it left";
  EXPECT_EQ(SendSome(3), "ead");
  EXPECT_EQ(queue_.UnsentBufferBefore(1), nullptr) << "all of it left";
}

TEST_F(OutputQueueTest, ASliceIsReplacedPieceByPiece) {
  ConnectionRequest* a = Push();
  NetworkSend send(Buffer::CopyOf("head"));
  send.Append(FileSlice{file_, 1000, 6});
  send.Append(Buffer::CopyOf("tail"));
  RequestPtr(a).Reply(std::move(send));
  queue_.MarkReady(a);
  EXPECT_EQ(SendSome(100), "head");
  EXPECT_TRUE(more_follows_);
  EXPECT_TRUE(queue_.more_after_part());
  queue_.InsertBeforeSlice(Buffer::CopyOf("1234"));
  EXPECT_EQ(SendSome(3), "123");
  EXPECT_EQ(SendSome(100), "4");
  EXPECT_EQ(std::get<FileSlice>(queue_.front_part()).position, 1004);
  queue_.InsertBeforeSlice(Buffer::CopyOf("56"));
  EXPECT_EQ(SendSome(100), "56tail");
  EXPECT_TRUE(queue_.empty());
}

TEST_F(OutputQueueTest, AReplyInsideStartComesBackWhenStartReturned) {
  ConnectionRequest request;
  request.Fill(&channel_, &sink_, nullptr, 0, 0, Buffer(), 0, 1);
  RequestPtr(&request).ReplyNothing();
  EXPECT_TRUE(sink_.responses.empty());
  EXPECT_TRUE(request.MarkStarted(5));
  request.Fill(&channel_, &sink_, nullptr, 0, 0, Buffer(), 0, 1);
  EXPECT_FALSE(request.MarkStarted(5));
  RequestPtr(&request).ReplyNothing();
  EXPECT_EQ(sink_.responses.size(), 1u);
}

}  // namespace
}  // namespace gyre
