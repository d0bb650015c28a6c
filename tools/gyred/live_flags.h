// Lets gyred's live flags follow the broker configs in the metadata log (decision 0019). The
// changes run on the thread "live-flags", because a handler cannot wait for the end of handlers.
// The thread starts with the first change.
//
// Threads: OnRecovered, OnServing and Stop the main thread, in that order; ServerFlags any.
// Owns: the thread.  Borrows: the registry, and the server from OnRecovered on. The broker must not
// outlive this object.
#ifndef GYRE_TOOLS_GYRED_LIVE_FLAGS_H_
#define GYRE_TOOLS_GYRED_LIVE_FLAGS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/admin/admin_handler.h"
#include "engine/broker/config/server_flags.h"
#include "engine/concurrent/event_count.h"
#include "engine/concurrent/mutex.h"
#include "engine/concurrent/thread_runner.h"
#include "engine/network/server_options.h"
#include "tools/gyred/broker_server.h"
#include "tools/gyred/flags/flag_groups.h"
#include "tools/gyred/flags/flag_registry.h"

namespace gyre {

class LiveFlags final : public ServerFlags, private ThreadBody {
 public:
  // `options` were made from the current flags.
  LiveFlags(FlagRegistry& registry, const BrokerServerOptions& options);
  ~LiveFlags() override;

  // Applies the stored values that the server can take before its first client.
  void OnRecovered(BrokerServer& server);
  // Applies the other stored values. A value that cannot be applied is logged and skipped.
  void OnServing();
  // Waits for the change under way, which BeginDrain cuts short. Later changes stay in the
  // metadata log for the next start.
  void Stop();

  // The start values of the flags that a stored value hides.
  FlagValues HiddenStartValues() const;

  // ServerFlags.
  std::string StartValue(const std::string& flag) const override;
  std::string CurrentValue(const std::string& flag) const override;
  absl::Status Permission(absl::string_view peer) const override;
  absl::Status Check(const std::vector<FlagChange>& changes) const override;
  void EnqueueChange(const FlagTargets& targets, Done done) override;

 private:
  enum class Phase : uint8_t { kStarting, kServing, kStopped };
  struct Work {
    FlagValues values;
    std::vector<Done> waiters;
  };

  bool RunOnce(int64_t now_ns) override;
  absl::Status SetAll(FlagValues values);
  absl::Status SetInSteps(const std::string& flag, const std::string& value);
  // Answers all waiters, and new waiters too until the active work is finished.
  void AnswerEarly();

  void Queue(const FlagTargets& targets) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Drops the queued values if the thread cannot be started.
  absl::Status WakeThread() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // The values that the flags have, or will have once all work is finished.
  FlagValues ExpectedValues() const;
  absl::Status CheckFits(const SocketServerOptions& from, SocketServerOptions to) const;

  FlagRegistry& registry_;
  const AdminWrites writes_;
  const int64_t memory_limit_bytes_;
  const FlagValues start_values_;
  BrokerServer* server_ = nullptr;

  // Never held over a change of the server or over an answer.
  mutable Mutex mutex_;
  CondVar progress_;
  Phase phase_ ABSL_GUARDED_BY(mutex_) = Phase::kStarting;
  Work queued_ ABSL_GUARDED_BY(mutex_);
  Work active_ ABSL_GUARDED_BY(mutex_);
  bool is_busy_ ABSL_GUARDED_BY(mutex_) = false;
  bool answers_early_ ABSL_GUARDED_BY(mutex_) = false;
  FlagValues hidden_ ABSL_GUARDED_BY(mutex_);

  EventCount wakeup_;
  ThreadRunner thread_;
};

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_LIVE_FLAGS_H_
