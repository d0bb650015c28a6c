// A durable write that an inline request leaves to the plug goes through its processor's ring.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "engine/fs/write_plug.h"
#include "engine/uring/file_ring.h"
#include "gtest/gtest.h"
#include "tests/integration/network_harness.h"
#include "tests/unit/uring/uring_test_util.h"

namespace gyre::testing {
namespace {

struct HeldOperation final : WritePlug::Writer {
  HeldOperation(FileIo& io, FileOperation& operation) : io(io), operation(operation) {}
  void OnUnplugged() override { io.Submit(&operation); }

  FileIo& io;
  FileOperation& operation;
};

void ExpectAStopToAwait(IoResult expected, bool has_separate_sync) {
  // A full pipe stands for a slow disk.
  const uring::TemporaryDirectory directory;
  const std::string path = directory.path() + "/pipe";
  ASSERT_EQ(mkfifo(path.c_str(), 0600), 0);
  const UniqueFd disk(open(path.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC));
  std::string block(4096, 'x');
  while (write(disk.get(), block.data(), block.size()) > 0) {
  }
  const iovec part = {block.data(), block.size()};
  FileOperation operation;
  operation.kind = FileOperation::Kind::kWriteDurably;
  operation.file = *FileSystem::Real().Open(path, OpenMode::kReadWrite);
  operation.parts = &part;
  operation.may_be_inline = true;
  operation.has_separate_sync = has_separate_sync;
  operation.part_count = 1;
  operation.on_done = [](FileOperation*) {};

  uring::FileRing without_thread(uring::MakeRing(uring::kRungs[0]), 1);
  TestServer server(
      "",
      [&](RequestPtr request) {
        EXPECT_TRUE(WritePlug::TryHold(std::make_shared<HeldOperation>(without_thread, operation),
                                       WritePlug::kMaxHoldNs));
        ReplyFramed(std::move(request), "submitted");
      },
      [](SocketServerOptions& options) {
        options.processor.connection.dispatch = Dispatch::kInline;
      });
  Client client(server.port());
  client.SendFrame("write");
  ASSERT_EQ(client.ReadFrame(), "submitted");
  const std::jthread reader([&disk] {
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
    std::string all(1 << 20, '\0');
    EXPECT_GT(read(disk.get(), all.data(), all.size()), 0);
  });
  server.server().Stop();
  EXPECT_EQ(operation.result, expected);
}

TEST(InlineWriteTest, AStopWaitsForTheProcessorsWrite) {
  ExpectAStopToAwait(IoResult::Bytes(4096), /*has_separate_sync=*/false);
}

TEST(InlineWriteTest, AStopWaitsForTheSeparateSyncToo) {
  // A pipe takes the write and refuses the sync.
  ExpectAStopToAwait(IoResult::Error(EINVAL), /*has_separate_sync=*/true);
}

}  // namespace
}  // namespace gyre::testing
