#include "tools/gyred/thread_counts.h"

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/network/request/resize_rule.h"
#include "glog/logging.h"

namespace gyre {

namespace {

int32_t ThreadsOf(const SocketServerOptions& options, size_t listener_index) {
  return NetworkThreadsOf(options, options.listeners[listener_index]);
}

absl::Status CheckIoResize(int32_t from, int32_t to) {
  return CheckResize("num_io_threads", from, to);
}

int32_t Towards(absl::Status (*check)(int32_t from, int32_t to), int32_t from, int32_t to) {
  while (!check(from, to).ok()) to += to < from ? 1 : -1;
  return to;
}

std::string NextListenerOverrides(const SocketServerOptions& from, const SocketServerOptions& to) {
  std::string text;
  for (size_t i = 0; i < to.listeners.size(); ++i) {
    const ListenerOptions& listener = to.listeners[i];
    const auto add = [&](const char* option, std::optional<int32_t> value) {
      if (!value.has_value()) return;
      absl::StrAppend(&text, text.empty() ? "" : ",", listener.endpoint.listener_name, ".", option,
                      "=", *value);
    };
    add("num_network_threads", Towards(CheckNetworkResize, ThreadsOf(from, i), ThreadsOf(to, i)));
    add("max_connections", listener.max_connections);
    add("max_connection_creation_rate", listener.max_connection_creation_rate);
  }
  return text;
}

}  // namespace

absl::Status CheckOneStep(const SocketServerOptions& from, const SocketServerOptions& to) {
  for (size_t i = 0; i < to.listeners.size(); ++i) {
    GYRE_RETURN_IF_ERROR(CheckNetworkResize(ThreadsOf(from, i), ThreadsOf(to, i)));
  }
  return CheckIoResize(from.num_io_threads, to.num_io_threads);
}

std::string NextStep(absl::string_view flag, const SocketServerOptions& from,
                     const SocketServerOptions& to) {
  if (flag == "listener_overrides") return NextListenerOverrides(from, to);
  if (flag == "num_io_threads")
    return absl::StrCat(Towards(CheckIoResize, from.num_io_threads, to.num_io_threads));
  DCHECK_EQ(flag, "num_network_threads");
  return absl::StrCat(
      Towards(CheckNetworkResize, from.num_network_threads, to.num_network_threads));
}

bool EndsNetworkThreads(const SocketServerOptions& from, const SocketServerOptions& to) {
  for (size_t i = 0; i < to.listeners.size(); ++i) {
    if (ThreadsOf(to, i) < ThreadsOf(from, i)) return true;
  }
  return false;
}

}  // namespace gyre
