#include "engine/service/service_pages.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "gflags/gflags.h"

namespace gyre {
namespace {

constexpr char kNetworkThreads[] = "network_threads";
constexpr char kHandlerThreads[] = "handler_threads";
constexpr int64_t kListTimeoutMs = 2'000;

AdminFlag LiveCount(const char* name, int32_t count) {
  const gflags::CommandLineFlagInfo flag = gflags::GetCommandLineFlagInfoOrDie(name);
  return {.name = name,
          .group = "threads",
          .type = flag.type,
          .value = absl::StrCat(count),
          .default_value = flag.default_value,
          .help = flag.description,
          .live = true};
}

}  // namespace

ServicePages::ServicePages(std::string program, SocketServer& server,
                           const SocketServerOptions& options, const MetricRegistry& metrics,
                           std::function<absl::Status()> health, std::vector<ServiceFlag> own_flags)
    : version_{.program = std::move(program),
               .version = gflags::VersionString(),
               .start_time_unix_ms = Clock::Real().WallTimeMs()},
      server_(server),
      options_(options),
      metrics_(metrics),
      health_(std::move(health)),
      own_flags_(std::move(own_flags)) {}

absl::Status ServicePages::Health() {
  GYRE_RETURN_IF_ERROR(server_.Health());
  return health_ ? health_() : absl::OkStatus();
}

absl::Status ServicePages::Ready() {
  if (is_draining_.load(std::memory_order_relaxed)) return absl::UnavailableError("draining");
  return absl::OkStatus();
}

std::vector<AdminFlag> ServicePages::Flags() {
  const std::string& listener = server_.bound_endpoints()[0].listener_name;
  std::vector<AdminFlag> flags = {LiveCount(kNetworkThreads, server_.network_threads(listener)),
                                  LiveCount(kHandlerThreads, server_.handler_threads())};
  if (own_flags_.empty()) return flags;  // A resize may hold the lock for long.
  MutexLock lock(orders_mutex_);
  for (const ServiceFlag& own : own_flags_) {
    flags.push_back({.name = own.name,
                     .group = version_.program,
                     .value = own.get(server_),
                     .unit = own.unit,
                     .live = true});
  }
  return flags;
}

absl::Status ServicePages::SetFlag(absl::string_view name, absl::string_view value) {
  MutexLock lock(orders_mutex_);
  GYRE_RETURN_IF_ERROR(Ready());
  std::string own_names;
  for (const ServiceFlag& own : own_flags_) {
    if (own.name == name) return own.set(server_, value);
    absl::StrAppend(&own_names, own.name, ", ");
  }
  if (name != kNetworkThreads && name != kHandlerThreads) {
    return absl::NotFoundError(
        absl::StrCat("the live flags are ", own_names, kNetworkThreads, " and ", kHandlerThreads));
  }
  int32_t count = 0;
  if (!absl::SimpleAtoi(value, &count)) {
    return absl::InvalidArgumentError(absl::StrCat(name, " takes a number"));
  }
  return name == kNetworkThreads ? ResizeNetworkThreads(count)
                                 : server_.ResizeHandlerThreads(count);
}

// Added threads take their receive buffers from the memory of answers. Without that memory the
// server would close healthy connections.
absl::Status ServicePages::ResizeNetworkThreads(int32_t count) {
  const int64_t listeners =
      std::ranges::count_if(options_.listeners, [](const ListenerOptions& each) {
        return !each.privileged && !each.num_network_threads.has_value();
      });
  const int64_t ring_bytes =
      int64_t{options_.processor.receive_buffer_bytes} * options_.processor.receive_buffer_count;
  const int64_t spare_rings = server_.connection_options().response_budget_bytes / 2 / ring_bytes;
  const int64_t most = options_.num_network_threads + spare_rings / std::max<int64_t>(listeners, 1);
  if (count <= most) return server_.ResizeNetworkThreads(count);
  return absl::InvalidArgumentError(
      absl::StrCat("the memory limit has room for ", most,
                   " network threads; restart with a larger --memory_limit_bytes"));
}

std::vector<ConnectionInfo> ServicePages::Connections(size_t max_count, int64_t* open_count) {
  MutexLock lock(orders_mutex_);
  *open_count = server_.connection_count();
  return server_.ListConnections(max_count, kListTimeoutMs);
}

}  // namespace gyre
