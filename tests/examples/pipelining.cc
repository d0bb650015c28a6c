// A Service with its default options, for one client that pipelines. Each command is a line:
//
//   now N    N, padded to kAnswerBytes, before Start returns
//   later N  the same from a timer
//   early    "yes" once a request has started before the previous answer had left, or else "no"
//
// The exit code is 2 if a request starts while another is unanswered.
#include <atomic>
#include <cstdlib>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/time/time.h"
#include "engine/service/service.h"
#include "gflags/gflags.h"

DEFINE_bool(runs_inline, false, "starts the requests on the processor");

namespace {

// The engine keeps a reference to an answer of this size until the answer has left.
constexpr size_t kAnswerBytes = 3000;

class Pipelining final : public gyre::RequestHandler {
 public:
  explicit Pipelining(gyre::Service& service) : service_(service) {}

  bool RunsInline(const gyre::Request&) const override { return FLAGS_runs_inline; }
  void Start(gyre::RequestPtr request) override {
    if (request->frame() == "early") return request.Reply(started_early_ ? "yes\n" : "no\n");
    if (is_unanswered_.exchange(true)) std::_Exit(2);
    if (!answer_.empty() && answer_.block()->references > 1) started_early_ = true;
    if (absl::StartsWith(request->frame(), "now ")) return Answer(request);
    service_.After(absl::Milliseconds(1),
                   [this, request = std::move(request)]() mutable { Answer(request); });
  }

 private:
  void Answer(gyre::RequestPtr& request) {
    std::string text(request->frame().substr(request->frame().find(' ') + 1));
    text.resize(kAnswerBytes, ' ');
    answer_ = gyre::Buffer::CopyOf(text);
    is_unanswered_ = false;
    request.Reply(gyre::NetworkSend(answer_));
  }

  gyre::Service& service_;
  std::atomic<bool> is_unanswered_ = false;
  bool started_early_ = false;
  gyre::Buffer answer_;
};

}  // namespace

int main(int argc, char** argv) {
  gyre::Service service(argc, argv);
  Pipelining handler(service);
  return service.Run(handler, gyre::LineDelimited());
}
