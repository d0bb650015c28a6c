// Puts TLS on listeners of any protocol, and keeps their certificates current.
//
//   gyre::TlsListeners tls;
//   GYRE_RETURN_IF_ERROR(tls.Secure(options.listeners[0], {.key_store = {.path = "server.pem"}}));
//   gyre::SocketServer server(options, handler);
//
// Threads: Secure and Renew on one thread, before the server starts; the rest any, afterwards. The
// thread "tls-reload" starts with the first listener, so block the stop signals before that. Owns:
// contexts and streams' factories, so this object outlives the server. Borrows: the registry.
#ifndef GYRE_ENGINE_TLS_SERVER_TLS_LISTENERS_H_
#define GYRE_ENGINE_TLS_SERVER_TLS_LISTENERS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/base/log_every.h"
#include "engine/concurrent/event_count.h"
#include "engine/concurrent/mutex.h"
#include "engine/concurrent/thread_runner.h"
#include "engine/metrics/metric_registry.h"
#include "engine/network/server_options.h"
#include "engine/tls/tls_options.h"

namespace gyre {

class TlsContext;

class TlsListeners final : private ThreadBody {
 public:
  static constexpr int64_t kDefaultReloadIntervalMs = 60'000;

  // `metrics` may be null. With an interval of 0 only Reload reads the files again.
  explicit TlsListeners(MetricRegistry* metrics = nullptr,
                        int64_t reload_interval_ms = kDefaultReloadIntervalMs);
  ~TlsListeners() override;

  // Loads the stores and sets `listener.streams`. The listener must have its name already.
  absl::Status Secure(ListenerOptions& listener, const TlsOptions& options,
                      bool kernel_offload = false);
  // Also keeps the stores of `client` current, with which the program calls listeners of that name
  // elsewhere. The context outlives this object.
  absl::Status Renew(std::string listener_name, TlsContext& client);
  // Reads a listener's stores now. After a failure the old certificate still serves.
  absl::Status Reload(absl::string_view listener_name, bool validate_only = false);
  // Names the first listener whose certificate has expired or is not yet valid. Reads no file.
  absl::Status Health() const;

 private:
  struct Secured;
  struct Client {
    std::string listener_name;
    TlsContext* context = nullptr;
  };

  // A copy, so that no file is read under the lock. A listener lives as long as this object.
  std::vector<const Secured*> Listeners() const;
  std::vector<Client> Clients() const;
  void ReloadClientsIfChanged(int64_t now_ns);
  bool RunOnce(int64_t now_ns) override;
  int64_t NextDeadlineNs() const override { return next_round_ns_; }

  MetricRegistry* const metrics_;
  const int64_t reload_interval_ms_;
  mutable Mutex mutex_;
  std::vector<std::unique_ptr<Secured>> listeners_ ABSL_GUARDED_BY(mutex_);
  std::vector<Client> clients_ ABSL_GUARDED_BY(mutex_);
  LogEvery client_refusals_{1, int64_t{3600} * 1'000'000'000};
  int64_t next_round_ns_ = 0;  // the thread's
  EventCount wakeup_;
  ThreadRunner thread_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_TLS_SERVER_TLS_LISTENERS_H_
