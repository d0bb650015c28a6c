// An echo server on a Service with a second, privileged listener, and a health check that fails.
#include "absl/status/status.h"
#include "engine/service/service.h"

namespace {

class Echo final : public gyre::RequestHandler {
  void Start(gyre::RequestPtr request) override {
    request.Reply(gyre::NetworkSend(request->frame_buffer()));
  }
};

}  // namespace

int main(int argc, char** argv) {
  gyre::Service service(argc, argv);
  service.options().listeners.push_back(
      {.endpoint = {"OPERATORS", "127.0.0.1", 0}, .privileged = true});
  Echo echo;
  const auto expect_open = [](gyre::SocketServer& server) {
    if (server.bound_endpoints().size() == 2) return absl::OkStatus();
    return absl::InternalError("on_start ran before the server had its addresses");
  };
  const auto health = [] { return absl::UnavailableError("the program is unwell"); };
  return service.Run(echo, gyre::LineDelimited(), {.on_start = expect_open, .health = health});
}
