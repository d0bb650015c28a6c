// The content of a Service's admin pages. The live flags are the thread counts and the program's.
//
// Threads: any, after the server's Start.
// Borrows: the server, its options and the metrics.
#ifndef GYRE_ENGINE_SERVICE_SERVICE_PAGES_H_
#define GYRE_ENGINE_SERVICE_SERVICE_PAGES_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/admin/admin_source.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/metric_registry.h"
#include "engine/network/server_options.h"
#include "engine/network/socket_server.h"

namespace gyre {

// A live flag of the program. The admin pages' threads make one call at a time, so `set` may give
// orders to the server.
struct ServiceFlag {
  std::string name;
  std::string unit;  // "ms", "bytes" or ""
  std::function<std::string(const SocketServer&)> get;
  std::function<absl::Status(SocketServer&, absl::string_view value)> set;
};

class ServicePages final : public AdminSource {
 public:
  ServicePages(std::string program, SocketServer& server, const SocketServerOptions& options,
               const MetricRegistry& metrics, std::function<absl::Status()> health = {},
               std::vector<ServiceFlag> own_flags = {});

  void OnDraining() { is_draining_.store(true, std::memory_order_relaxed); }

  std::string Metrics() override { return metrics_.Exposition(); }
  absl::Status Health() override;
  absl::Status Ready() override;
  AdminVersion Version() override { return version_; }
  std::vector<AdminFlag> Flags() override;
  absl::Status SetFlag(absl::string_view name, absl::string_view value) override;
  std::vector<ConnectionInfo> Connections(size_t max_count, int64_t* open_count) override;

 private:
  absl::Status ResizeNetworkThreads(int32_t count);

  const AdminVersion version_;
  SocketServer& server_;
  const SocketServerOptions& options_;
  const MetricRegistry& metrics_;
  const std::function<absl::Status()> health_;  // the program's own check; may be empty
  const std::vector<ServiceFlag> own_flags_;
  std::atomic<bool> is_draining_{false};
  Mutex orders_mutex_;  // the server takes orders from one thread at a time
};

}  // namespace gyre

#endif  // GYRE_ENGINE_SERVICE_SERVICE_PAGES_H_
