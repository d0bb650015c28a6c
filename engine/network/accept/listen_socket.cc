#include "engine/network/accept/listen_socket.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "engine/network/accept/address_holder.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr int64_t kLookAgainMs = 20;

absl::Status InUse(const Endpoint& endpoint, const AddressHolder& holder) {
  if (endpoint.port == 0) {
    return absl::AlreadyExistsError(
        absl::StrCat("listener ", endpoint.ToString(),
                     ": every port in the sysctl net.ipv4.ip_local_port_range is in use; widen "
                     "that range or name a port"));
  }
  return absl::AlreadyExistsError(absl::StrCat(
      "listener ", endpoint.ToString(), ": the address is in use: ", holder.ToString(),
      "; stop the process that has it (ss -ltnp names it to root) or choose another port"));
}

absl::Status Failed(const Endpoint& endpoint, absl::string_view what, int error) {
  const std::string where = absl::StrCat("listener ", endpoint.ToString(), ": ");
  switch (error) {
    case EADDRINUSE: {
      const absl::StatusOr<SocketAddress> address = ToSocketAddress(endpoint);
      return InUse(endpoint, address.ok() ? FindAddressHolder(*address) : AddressHolder());
    }
    case EACCES:
      return absl::PermissionDeniedError(
          absl::StrCat(where, "not permitted; ports below 1024 need CAP_NET_BIND_SERVICE"));
    case EADDRNOTAVAIL:
      return absl::InvalidArgumentError(
          absl::StrCat(where, "this machine has no such address (see ip addr)"));
    default:
      return absl::InvalidArgumentError(absl::StrCat(where, what, ": ", std::strerror(error)));
  }
}

absl::Status SetInt(int fd, int level, int option, int value, const Endpoint& endpoint,
                    absl::string_view what) {
  if (setsockopt(fd, level, option, &value, sizeof(value)) == 0) return absl::OkStatus();
  return Failed(endpoint, what, errno);
}

// With everything set but an address.
absl::StatusOr<UniqueFd> MakeSocket(const Endpoint& endpoint, const SocketAddress& address,
                                    const SocketOptions& options) {
  UniqueFd fd(socket(address.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd.valid()) return Failed(endpoint, "socket", errno);
  GYRE_RETURN_IF_ERROR(SetInt(fd.get(), SOL_SOCKET, SO_REUSEADDR, 1, endpoint, "SO_REUSEADDR"));
  GYRE_RETURN_IF_ERROR(SetInt(fd.get(), SOL_SOCKET, SO_KEEPALIVE, 1, endpoint, "SO_KEEPALIVE"));
  GYRE_RETURN_IF_ERROR(SetInt(fd.get(), IPPROTO_TCP, TCP_NODELAY, 1, endpoint, "TCP_NODELAY"));
  if (address.storage.ss_family == AF_INET6) {
    GYRE_RETURN_IF_ERROR(SetInt(fd.get(), IPPROTO_IPV6, IPV6_V6ONLY, 1, endpoint, "IPV6_V6ONLY"));
  }
  if (options.send_buffer_bytes >= 0) {
    GYRE_RETURN_IF_ERROR(SetInt(fd.get(), SOL_SOCKET, SO_SNDBUF, options.send_buffer_bytes,
                                endpoint, "socket_send_buffer_bytes"));
  }
  if (options.receive_buffer_bytes >= 0) {
    GYRE_RETURN_IF_ERROR(SetInt(fd.get(), SOL_SOCKET, SO_RCVBUF, options.receive_buffer_bytes,
                                endpoint, "socket_receive_buffer_bytes"));
  }
  const std::string& congestion = options.congestion_control;
  if (!congestion.empty() && setsockopt(fd.get(), IPPROTO_TCP, TCP_CONGESTION, congestion.data(),
                                        static_cast<socklen_t>(congestion.size())) != 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("socket_congestion_control=", congestion, ": ", std::strerror(errno),
                     "; allowed are those in /proc/sys/net/ipv4/tcp_allowed_congestion_control"));
  }
  return fd;
}

// How long an address that somebody has may yet become free. The kernel closes the sockets of
// a killed process late: those in its io_uring when that has been taken down, fractions of a
// second after the process is gone.
int64_t PatienceMs(AddressHolder::Kind kind) {
  switch (kind) {
    case AddressHolder::Kind::kNobody:
    case AddressHolder::Kind::kLeftOver:
      return 5'000;
    case AddressHolder::Kind::kOtherUser:
      return 1'000;
    case AddressHolder::Kind::kProcess:
      return 200;  // it may be about to end
  }
  return 0;
}

// Binds, and waits for an address that a process has left over.
absl::Status BindAddress(const UniqueFd& fd, const Endpoint& endpoint,
                         const SocketAddress& address) {
  int64_t since_ms = Clock::Real().NowMs();
  AddressHolder::Kind kind = AddressHolder::Kind::kNobody;
  bool told = false;
  while (bind(fd.get(), address.get(), address.size) != 0) {
    if (errno != EADDRINUSE) return Failed(endpoint, "bind", errno);
    const AddressHolder holder = FindAddressHolder(address);
    const int64_t now_ms = Clock::Real().NowMs();
    if (holder.kind != kind) since_ms = now_ms;
    kind = holder.kind;
    if (now_ms - since_ms >= PatienceMs(kind)) return InUse(endpoint, holder);
    if (kind == AddressHolder::Kind::kLeftOver && !std::exchange(told, true)) {
      LOG(INFO) << "listener " << endpoint.ToString()
                << ": the address is in use and no process has it: the kernel has yet to close the "
                   "sockets of one that ended. Waiting for up to "
                << PatienceMs(kind) << " ms";
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(kLookAgainMs));
  }
  return absl::OkStatus();
}

}  // namespace

void AwaitNoLeftOver(const Endpoint& endpoint) {
  const absl::StatusOr<SocketAddress> address = ToSocketAddress(endpoint);
  if (!address.ok() || address->port() == 0) return;
  const int64_t end_ms = Clock::Real().NowMs() + PatienceMs(AddressHolder::Kind::kOtherUser);
  while (Clock::Real().NowMs() < end_ms) {
    const AddressHolder holder = FindAddressHolder(*address);
    if (holder.kind != AddressHolder::Kind::kLeftOver || !holder.listens) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(kLookAgainMs));
  }
}

bool IsAddressOf(const Endpoint& endpoint, const ListenSocket& socket) {
  const Endpoint& bound = socket.bound;
  return endpoint.listener_name == bound.listener_name && endpoint.host == bound.host &&
         (endpoint.port == 0 || endpoint.port == bound.port);
}

bool IsSocketOf(const Endpoint& configured, const ListenSocket& socket) {
  if (!socket.fd.valid()) return false;
  return IsAddressOf(configured, socket) ||
         (configured.is_localhost && IsAddressOf(Ipv6Localhost(configured), socket));
}

absl::StatusOr<ListenSocket> BindListenSocket(const Endpoint& endpoint,
                                              const SocketOptions& options, bool reuse_port) {
  GYRE_ASSIGN_OR_RETURN(SocketAddress address, ToSocketAddress(endpoint));
  GYRE_ASSIGN_OR_RETURN(UniqueFd fd, MakeSocket(endpoint, address, options));
  if (reuse_port) {
    GYRE_RETURN_IF_ERROR(SetInt(fd.get(), SOL_SOCKET, SO_REUSEPORT, 1, endpoint, "SO_REUSEPORT"));
  }
  GYRE_RETURN_IF_ERROR(BindAddress(fd, endpoint, address));
  SocketAddress bound;
  bound.size = sizeof(bound.storage);
  if (getsockname(fd.get(), bound.get(), &bound.size) != 0) {
    return Failed(endpoint, "getsockname", errno);
  }
  ListenSocket result{std::move(fd), endpoint};
  result.bound.port = bound.port();
  return result;
}

absl::Status Listen(const UniqueFd& fd, const Endpoint& endpoint, const SocketOptions& options) {
  if (listen(fd.get(), options.listen_backlog_size) == 0) return absl::OkStatus();
  return Failed(endpoint, "listen", errno);
}

absl::StatusOr<ListenSocket> OpenListenSocket(const Endpoint& endpoint,
                                              const SocketOptions& options, bool reuse_port) {
  GYRE_ASSIGN_OR_RETURN(ListenSocket socket, BindListenSocket(endpoint, options, reuse_port));
  GYRE_RETURN_IF_ERROR(Listen(socket.fd, socket.bound, options));
  return socket;
}

absl::Status CheckSocketOptions(const Endpoint& endpoint, const SocketOptions& options) {
  GYRE_ASSIGN_OR_RETURN(SocketAddress address, ToSocketAddress(endpoint));
  return MakeSocket(endpoint, address, options).status();
}

uint64_t RaiseDescriptorLimit() {
  rlimit limit = {};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  if (limit.rlim_cur < limit.rlim_max) {
    const rlim_t before = limit.rlim_cur;
    limit.rlim_cur = limit.rlim_max;
    if (setrlimit(RLIMIT_NOFILE, &limit) != 0) limit.rlim_cur = before;
  }
  return limit.rlim_cur;
}

uint64_t OpenDescriptorCount() {
  std::error_code error;
  uint64_t count = 0;
  for (std::filesystem::directory_iterator entry("/proc/self/fd", error), end;
       !error && entry != end; entry.increment(error)) {
    ++count;
  }
  return count;
}

int32_t ConnectionsWithin(uint64_t limit, uint64_t others) {
  const uint64_t left = limit - std::min(limit, others);
  return static_cast<int32_t>(
      std::clamp<uint64_t>(std::min(limit - limit / 4, left), 1, INT32_MAX));
}

}  // namespace gyre
