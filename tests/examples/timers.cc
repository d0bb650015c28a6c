// A Service whose requests use its timers. Each command is a line:
//
//   ticks     the runs so far of the task that --tick schedules before Run
//   after MS  "due", from a task that holds the request
//   cancel    "cancelled" or "too late", for the last `after`; its request is then dropped
//   drain     "drained", from a task that first waits for the drain
//   linger    "lingering", from a task that goes on running beyond the drain
//
// The exit code is 2 if a task runs or exists at on_stop, or runs before on_start is over.
#include <atomic>
#include <cstdlib>
#include <memory>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "engine/service/service.h"
#include "gflags/gflags.h"

DEFINE_bool(tick, false, "schedules a repeating task before Run");
DEFINE_string(io_backend, "", "unused; a program of release 0.2.0 may have a flag of this name");

namespace {

constexpr absl::Duration kTick = absl::Milliseconds(1);
constexpr absl::Duration kLongWork = absl::Milliseconds(100);

class Timers final : public gyre::RequestHandler {
 public:
  explicit Timers(gyre::Service& service) : service_(service) {
    if (FLAGS_tick) service_.Every(kTick, [this, alive = alive_] { ++ticks_; });
  }

  absl::Status OnStart() {
    if (FLAGS_tick) absl::SleepFor(kLongWork);
    if (ticks_ != 0) std::_Exit(2);
    return absl::OkStatus();
  }
  void OnDrain() { draining_ = true; }
  void OnStop() {
    if (alive_.use_count() != 1) std::_Exit(2);
  }

  // A connection's next command then starts only after `last_` has been set.
  bool RunsInline(const gyre::Request&) const override { return true; }
  void Start(gyre::RequestPtr request) override {
    absl::string_view command = request->frame();
    int delay_ms = 0;
    if (command == "ticks") return request.Reply(ticks_.load(), "\n");
    if (command == "cancel") {
      return request.Reply(service_.Cancel(last_) ? "cancelled\n" : "too late\n");
    }
    if (command == "drain") return AwaitDrain(std::move(request));
    if (command == "linger") return Linger(std::move(request));
    if (!absl::ConsumePrefix(&command, "after ") || !absl::SimpleAtoi(command, &delay_ms)) {
      return request.CloseConnection("not a command");
    }
    last_ = service_.After(
        absl::Milliseconds(delay_ms),
        [request = std::move(request), alive = alive_]() mutable { request.Reply("due\n"); });
  }

 private:
  void AwaitDrain(gyre::RequestPtr request) {
    service_.After(kTick, [this, request = std::move(request)]() mutable {
      draining_ ? request.Reply("drained\n") : AwaitDrain(std::move(request));
    });
  }
  void Linger(gyre::RequestPtr request) {
    service_.After(kTick, [this, request = std::move(request), alive = alive_]() mutable {
      request.Reply("lingering\n");
      while (!draining_) absl::SleepFor(kTick);
      absl::SleepFor(kLongWork);
      service_.After(kTick, [alive] {});
    });
  }

  gyre::Service& service_;
  const std::shared_ptr<int> alive_ = std::make_shared<int>();  // counts the tasks that hold a copy
  std::atomic<int> ticks_ = 0;
  std::atomic<bool> draining_ = false;
  std::atomic<gyre::TaskId> last_;
};

}  // namespace

int main(int argc, char** argv) {
  gyre::Service service(argc, argv);
  Timers timers(service);
  return service.Run(timers, gyre::LineDelimited(),
                     {.on_start = [&](gyre::SocketServer&) { return timers.OnStart(); },
                      .on_drain = [&] { timers.OnDrain(); },
                      .on_stop = [&] { timers.OnStop(); }});
}
