// A processor shares its probes of the page cache within a turn, and not beyond.
#include <atomic>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "tests/integration/network_harness.h"

namespace gyre::testing {
namespace {

// Has a real file's descriptor, and counts the probes.
class ProbeCountingFile final : public File {
 public:
  explicit ProbeCountingFile(FileRef file) : file_(std::move(file)) {}

  int fd() const override { return file_->fd(); }
  const std::string& path() const override { return file_->path(); }
  IoResult ReadAt(int64_t position, void* to, size_t size_bytes) const override {
    return file_->ReadAt(position, to, size_bytes);
  }
  IoResult WriteVAt(int64_t, const iovec*, int) override { return IoResult::Bytes(0); }
  absl::Status Truncate(int64_t) override { return absl::OkStatus(); }
  absl::Status Sync() override { return absl::OkStatus(); }
  absl::StatusOr<int64_t> SizeBytes() const override { return file_->SizeBytes(); }
  bool IsResident(int64_t, size_t) const override {
    ++probe_count;
    return is_hot;
  }

  std::atomic<bool> is_hot{true};
  mutable std::atomic<int> probe_count{0};

 private:
  const FileRef file_;
};

class SharedProbesTest : public ::testing::TestWithParam<const char*> {};

INSTANTIATE_TEST_SUITE_P(Rungs, SharedProbesTest, ::testing::Values("", "epoll"),
                         [](const auto& info) { return NameOfRung(info.param); });

TEST_P(SharedProbesTest, ResponsesOfATurnShareAProbeAndLaterResponsesDoNot) {
  constexpr int kClientCount = 8;
  constexpr int64_t kBytes = 20'000;
  const std::string content = Pattern(kBytes, 1);
  const TempFile real(content);
  auto* const counting = new ProbeCountingFile(real.file());
  const FileRef file(counting);
  std::atomic<bool> all_have_asked{false};
  TestServer server(
      GetParam(),
      [&](RequestPtr request) {
        // The first request holds the processor up, so that the others come in one turn.
        EXPECT_TRUE(AwaitTrue([&] { return all_have_asked.load(); }));
        NetworkSend send(Buffer::CopyOf("head"));
        send.Append(FileSlice{file, 0, kBytes});
        request.Reply(std::move(send));
      },
      [](SocketServerOptions& options) {
        options.num_network_threads = 1;
        options.processor.connection.dispatch = Dispatch::kInline;
      });
  std::vector<Client> clients;
  clients.reserve(kClientCount);
  for (int i = 0; i < kClientCount; ++i) clients.emplace_back(server.port());
  ASSERT_TRUE(server.AwaitConnections(kClientCount));
  const auto count_probes_of_a_round = [&] {
    all_have_asked = false;
    for (Client& client : clients) client.SendFrame("get");
    all_have_asked = true;
    for (Client& client : clients) EXPECT_TRUE(client.Read(4 + kBytes) == "head" + content);
    return counting->probe_count.exchange(0);
  };

  EXPECT_TRUE(AwaitTrue([&] { return count_probes_of_a_round() <= 2; }));

  counting->is_hot = false;
  EXPECT_GE(count_probes_of_a_round(), kClientCount);
}

}  // namespace
}  // namespace gyre::testing
