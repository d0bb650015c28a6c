// All of a server's main but the protocol: flags, logging, a memory limit, admin pages, a drain at
// SIGTERM, and a restart that refuses no connection. engine/docs/service.md lists the flags.
//
//   int main(int argc, char** argv) {
//     gyre::Service service(argc, argv);
//     MyHandler handler;
//     return service.Run(handler, gyre::LineDelimited());
//   }
//
// Threads: the main thread, which makes the process's only Service before any other thread.
// Any thread may call After, Every, Cancel and timer.
// Owns: the metrics, the stop signals and the timers; during Run, the server.
#ifndef GYRE_ENGINE_SERVICE_SERVICE_H_
#define GYRE_ENGINE_SERVICE_SERVICE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "engine/base/clock.h"
#include "engine/metrics/metric_registry.h"
#include "engine/network/frame_decoder.h"
#include "engine/network/request/request_handler.h"
#include "engine/network/server_options.h"
#include "engine/network/socket_server.h"
#include "engine/process/stop_signals.h"
#include "engine/service/service_pages.h"
#include "engine/service/task_scheduler.h"
#include "engine/timer/timer.h"

namespace gyre {

// For a program that holds requests or has threads of its own. Hooks run on the main thread.
struct ServiceHooks {
  // The server has its addresses and its buffers, and no connection yet. An error ends the program.
  // In a takeover the predecessor waits only 10 s, so do slow work before Run.
  std::function<absl::Status(SocketServer&)> on_start;
  // The drain has begun: answer the requests that wait for an event.
  std::function<void()> on_drain;
  // No handler or timer runs any more, and the server is about to be destroyed: join the threads
  // that answer, and drop requests and the server's buffers. Follows every successful on_start.
  std::function<void()> on_stop;
  // An error makes /health fail with its message. This hook runs on the admin pages' threads.
  std::function<absl::Status()> health;
  // The later hooks have initializers, so that a program that sets only the earlier ones gets no
  // warning of a missing field.

  // The program's own live flags, which /flags lists beside the thread counts.
  std::vector<ServiceFlag> live_flags = {};  // NOLINT(readability-redundant-member-init)
  // Replaces the text after "listening on" in the printed line. Without pages the port is 0.
  // NOLINTNEXTLINE(readability-redundant-member-init)
  std::function<std::string(const SocketServer&, uint16_t admin_port)> addresses = {};
};

class Service {
 public:
  using Task = TaskScheduler::Task;

  // Parses the command line, the program's own gflags included. A wrong flag ends the process.
  Service(int argc, char** argv);

  // Gives a flag of the service another default, which the command line still overrides. Call this
  // before changing options(), because the options that have flags are filled again.
  void SetFlagDefault(const char* name, const std::string& value);

  // Filled from the flags; change them before Run. Run gives the first listener its address, and
  // gives its decoder to every listener that has none.
  SocketServerOptions& options() { return options_; }
  // The content of /metrics, where the program may add its own.
  MetricRegistry& metrics() { return metrics_; }

  // Runs `task` once, `delay` from now at the earliest. Tasks run one at a time on the `timer`
  // thread, from the server's start to the end of the drain, so a slow task delays the others. The
  // tasks that remain then are destroyed before on_stop.
  TaskId After(absl::Duration delay, Task task) { return tasks_.After(delay, std::move(task)); }
  // Runs `task` at each multiple of `period` (at least 1 ms) from now, and skips missed runs.
  TaskId Every(absl::Duration period, Task task) { return tasks_.Every(period, std::move(task)); }
  // No run of the task begins after this call, which does not wait for a run that has begun.
  // Returns false when no run was left to prevent.
  bool Cancel(TaskId id) { return tasks_.Cancel(id); }
  // The timer behind the tasks, for a purgatory. Its thread has ended before on_stop.
  Timer& timer() { return tasks_.timer(); }

  // Prints the address, serves until a stop signal or a successor comes, and drains. Returns the
  // exit code: 0, or 1 after a line on standard error.
  int Run(RequestHandler& handler, const FrameDecoder& decoder, const ServiceHooks& hooks = {});
  // For an error before Run: prints that line, and returns 1.
  int Fail(const absl::Status& status) const;

 private:
  void ReadFlags();
  absl::Status RunServer(RequestHandler& handler, const FrameDecoder& decoder,
                         const ServiceHooks& hooks);
  absl::Status Serve(SocketServer& server, const ServiceHooks& hooks);

  const StopSignals signals_;
  std::string program_;
  MetricRegistry metrics_;
  SocketServerOptions options_;
  bool owes_on_stop_ = false;
  TaskScheduler tasks_{Clock::Real()};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_SERVICE_SERVICE_H_
