// The sending side of an offloaded stream on any kernel, with a protocol that changes no byte.
#include <cstdint>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "tests/integration/clear_stream.h"
#include "tests/integration/network_harness.h"
#include "tests/integration/network_modes.h"

namespace gyre::testing {
namespace {

class OffloadedStreamTest : public NetworkModeTest {};
INSTANTIATE_TEST_SUITE_P(Modes, OffloadedStreamTest, AllNetworkModes(), NameOfMode);

TEST_P(OffloadedStreamTest, FilesAreNotCopiedAndTheGoodbyeComesLast) {
  const std::string content = Pattern(600'000, 1);
  const TempFile file(content);
  const auto server = Serve(
      [&](RequestPtr request) {
        NetworkSend answer(Buffer::CopyOf("head"));
        answer.Append(FileSlice{file.file(), 0, static_cast<int64_t>(content.size())});
        answer.Append(Buffer::CopyOf(content));
        request.ReplyThenClose(std::move(answer));
      },
      [](SocketServerOptions& options) {
        options.listeners[0].streams = ClearStreams();
        options.sockets.send_buffer_bytes = 4 * kSmallWindowBytes;
      });
  Client client(server->port(), 4 * kSmallWindowBytes);
  client.SendFrame("");
  EXPECT_TRUE(client.Read(3 * content.size()) == "head" + content + content + ".");
  EXPECT_EQ(server->Metric("network_file_copied_bytes_total"), 0);
  EXPECT_EQ(server->Metric("network_zero_copy_sends_total"), 0);
}

}  // namespace
}  // namespace gyre::testing
