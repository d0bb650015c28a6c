// A processor shares its probes of the page cache within a turn, and not beyond. The probes also
// show the length of each chunk.
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/network/stream/stream.h"
#include "gtest/gtest.h"
#include "tests/integration/clear_stream.h"
#include "tests/integration/network_harness.h"

namespace gyre::testing {
namespace {

// Has a real file's descriptor, and counts the probes.
class ProbeCountingFile final : public File {
 public:
  explicit ProbeCountingFile(FileRef file, std::function<void(int64_t size_bytes)> on_probe = {})
      : file_(std::move(file)), on_probe_(std::move(on_probe)) {}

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
  size_t ResidentBytes(int64_t position, size_t min_bytes, size_t max_bytes) const override {
    if (on_probe_) on_probe_(static_cast<int64_t>(min_bytes));
    return File::ResidentBytes(position, min_bytes, max_bytes);
  }

  std::atomic<bool> is_hot{true};
  mutable std::atomic<int> probe_count{0};

 private:
  const FileRef file_;
  const std::function<void(int64_t size_bytes)> on_probe_;
};

NetworkSend HeadAndFile(const FileRef& file, int64_t size_bytes) {
  NetworkSend send(Buffer::CopyOf("head"));
  send.Append(FileSlice{file, 0, size_bytes});
  return send;
}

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
        request.Reply(HeadAndFile(file, kBytes));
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

class LongChunksTest : public SharedProbesTest {
 protected:
  static constexpr int64_t kQuantumBytes = 1024;
  static constexpr int kQuantumCount = 64;
  static constexpr int64_t kBytes = kQuantumCount * kQuantumBytes;

  explicit LongChunksTest(StreamFactory* streams = nullptr) : streams_(streams) {}

  // The processor must not use a client that is gone.
  void TearDown() override { server_.reset(); }
  // Runs on the processor before each chunk is sent, so the next turn finds the other's frame.
  void OnProbe(int64_t size_bytes) {
    if (size_bytes > kQuantumBytes) ++long_count_;
    if (std::exchange(has_mailed_, false)) bytes_after_mail_ = size_bytes;
    if (--probes_until_mail_ == 0) {
      for (RequestPtr& request : held_.TakeAll()) Echo(std::move(request));
      has_mailed_ = true;
    }
    if (other_is_busy_) other_.SendFrame("noise");
    if (other_asks_.exchange(false)) other_.SendFrame("get");
  }
  void ReadFile(Client& client) { EXPECT_TRUE(client.Read(4 + kBytes) == "head" + content_); }
  int CountLongChunksOfAResponse() {
    reader_.SendFrame("get");
    ReadFile(reader_);
    return long_count_.exchange(0);
  }

  StreamFactory* const streams_;
  const std::string content_ = Pattern(kBytes, 1);
  const TempFile real_{content_};
  const FileRef file_{
      new ProbeCountingFile(real_.file(), [this](int64_t size_bytes) { OnProbe(size_bytes); })};
  std::atomic<int> long_count_{0};
  std::atomic<bool> other_is_busy_{false};
  std::atomic<bool> other_asks_{false};
  Held held_;
  std::atomic<int> probes_until_mail_{-1};
  bool has_mailed_ = false;
  std::atomic<int64_t> bytes_after_mail_{0};
  std::unique_ptr<TestServer> server_ = std::make_unique<TestServer>(
      GetParam(),
      [this](RequestPtr request) {
        if (request->frame() == "hold") return held_.Add(std::move(request));
        if (request->frame() != "get") return request.ReplyNothing();
        request.Reply(HeadAndFile(file_, kBytes));
      },
      [this](SocketServerOptions& options) {
        options.listeners[0].streams = streams_;
        options.num_network_threads = 1;
        options.processor.connection.dispatch = Dispatch::kInline;
        options.processor.connection.send_quantum_bytes = kQuantumBytes;
      });
  Client reader_{server_->port()};
  Client other_{server_->port()};
};

INSTANTIATE_TEST_SUITE_P(Rungs, LongChunksTest, ::testing::Values("", "epoll"),
                         [](const auto& info) { return NameOfRung(info.param); });

// Tests that count chunks try again, because a busy kernel may deliver a frame late.

TEST_P(LongChunksTest, ALoneReaderGetsLongChunks) {
  EXPECT_TRUE(AwaitTrue([&] { return CountLongChunksOfAResponse() == kQuantumCount / 4; }));
}

TEST_P(LongChunksTest, AReaderBesideRequestsGetsSingleQuanta) {
  other_is_busy_ = true;
  // The first chunk precedes the other's first frame.
  EXPECT_TRUE(AwaitTrue([&] { return CountLongChunksOfAResponse() <= 1; }));
}

// The processor is awake, so no completion tells of the answer.
TEST_P(LongChunksTest, AnAnswerInTheMailboxPreventsALongChunk) {
  other_.SendFrame("hold");
  ASSERT_TRUE(held_.Await(1));
  probes_until_mail_ = 5;
  CountLongChunksOfAResponse();
  EXPECT_EQ(other_.ReadFrame(), "hold");
  EXPECT_EQ(bytes_after_mail_, kQuantumBytes);
}

TEST_P(LongChunksTest, TwoReadersGetSingleQuanta) {
  EXPECT_TRUE(AwaitTrue([&] {
    other_asks_ = true;
    const int count = CountLongChunksOfAResponse();
    ReadFile(other_);
    // One reader begins alone, and the other ends alone.
    return count + long_count_.exchange(0) <= 4;
  }));
}

class OffloadedChunksTest : public LongChunksTest {
 protected:
  OffloadedChunksTest() : LongChunksTest(ClearStreams()) {}
};

INSTANTIATE_TEST_SUITE_P(Rungs, OffloadedChunksTest, ::testing::Values("", "epoll"),
                         [](const auto& info) { return NameOfRung(info.param); });

TEST_P(OffloadedChunksTest, AStreamGetsSingleQuanta) {
  EXPECT_EQ(CountLongChunksOfAResponse(), 0);
  EXPECT_EQ(server_->Metric("network_file_copied_bytes_total"), 0);
}

}  // namespace
}  // namespace gyre::testing
