// Answers the line "SIZE NUMBER" with SIZE bytes from registered memory: the eight bytes of NUMBER,
// repeated. The slab hands out the slot that was freed last, so the next answer at once overwrites
// a buffer that the engine releases too early.
#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "engine/base/endian.h"
#include "engine/service/service.h"
#include "gflags/gflags.h"

DEFINE_bool(zero_copy, true, "false: the kernel copies every answer");
DEFINE_bool(reuse_early, false,
            "plants a fault: an answer overwrites the buffer of the answer before, whose send has "
            "completed but may still await its notification");

namespace {

constexpr uint32_t kMaxAnswerBytes = 64 * 1024;

class PatternHandler final : public gyre::RequestHandler {
 public:
  absl::Status OnStart(gyre::SocketServer& server) {
    buffers_ = &server.response_buffers();
    return absl::OkStatus();
  }
  void OnStop() { last_.Reset(); }

  void Start(gyre::RequestPtr request) override {
    const std::pair<absl::string_view, absl::string_view> words =
        absl::StrSplit(request->frame(), ' ');
    uint32_t size_bytes = 0;
    int64_t number = 0;
    if (!absl::SimpleAtoi(words.first, &size_bytes) || !absl::SimpleAtoi(words.second, &number) ||
        size_bytes == 0 || size_bytes > kMaxAnswerBytes || size_bytes % sizeof(number) != 0) {
      return request.CloseConnection("the request is not SIZE NUMBER");
    }
    gyre::Buffer answer = BufferOf(size_bytes);
    for (size_t at = 0; at < size_bytes; at += sizeof(number)) {
      gyre::StoreBigEndian(answer.data() + at, number);
    }
    request.Reply(gyre::NetworkSend(std::move(answer)));
  }
  bool RunsInline(const gyre::Request&) const override { return true; }

 private:
  gyre::Buffer BufferOf(uint32_t size_bytes) {
    if (!FLAGS_reuse_early) return buffers_->Allocate(size_bytes);
    if (last_.size_bytes() != size_bytes) last_ = buffers_->Allocate(size_bytes);
    return last_;
  }

  gyre::BufferAllocator* buffers_ = nullptr;
  gyre::Buffer last_;
};

}  // namespace

int main(int argc, char** argv) {
  gyre::Service service(argc, argv);
  service.SetFlagDefault("network_threads", "1");
  gyre::ConnectionOptions& connection = service.options().processor.connection;
  // A request starts when the answer before has been sent, and each answer is a send of its own.
  connection.max_in_flight_requests_per_connection = 1;
  connection.pipeline_inline_requests = false;
  if (!FLAGS_zero_copy) connection.zero_copy_min_bytes = -1;
  PatternHandler handler;
  return service.Run(
      handler, gyre::LineDelimited(),
      {.on_start = [&](gyre::SocketServer& server) { return handler.OnStart(server); },
       .on_stop = [&] { handler.OnStop(); }});
}
