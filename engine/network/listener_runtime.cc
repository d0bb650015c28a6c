#include "engine/network/listener_runtime.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/network/accept/listen_socket.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// How often the kernel may choose a port of 127.0.0.1 that somebody has on ::1.
constexpr int kMostPortTries = 16;

absl::StatusOr<ListenSocket> Duplicate(const ListenSocket& socket) {
  UniqueFd fd(fcntl(socket.fd.get(), F_DUPFD_CLOEXEC, 0));
  if (fd.valid()) return ListenSocket{std::move(fd), socket.bound};
  return absl::ResourceExhaustedError(
      absl::StrCat("listener ", socket.bound.ToString(), ": dup: ", std::strerror(errno)));
}

}  // namespace

ListenerRuntime::ListenerRuntime(int index, const ListenerOptions& options,
                                 const FrameDecoder& default_decoder, NetworkPlane& plane,
                                 RequestHandler& handler, const Shared& shared)
    : options_(options),
      plane_(plane),
      shared_(shared),
      processors_(
          ProcessorPool::Config{.thread_name_prefix = shared.options.thread_name_prefix,
                                .options = shared.options.processor,
                                .ring_factory = shared.make_ring,
                                .next_index = &shared.next_processor_index},
          Processor::Shared{plane.channel(), handler, shared.slab, shared.large_ranges,
                            shared.metrics, shared.request_metrics, options.endpoint.listener_name},
          shared.clock) {
  listener_.index = index;
  listener_.sheds_when_full = options.when_full == ListenerOptions::WhenFull::kShed;
  listener_.max_connections_name = options.max_connections_name;
  listener_.login = options.login;
  listener_.streams = options.streams;
  listener_.max_frame_bytes = &shared.max_frame_bytes;
  listener_.frame_decoder =
      options.frame_decoder != nullptr ? options.frame_decoder : &default_decoder;
}

absl::Status ListenerRuntime::Open() {
  GYRE_RETURN_IF_ERROR(Bind());
  GYRE_RETURN_IF_ERROR(processors_.Open(NetworkThreadsOf(shared_.options, options_)));
  return MakeAcceptor();
}

absl::Status ListenerRuntime::Bind() {
  const bool kernel_chooses =
      options_.endpoint.port == 0 &&
      std::none_of(shared_.adopted.begin(), shared_.adopted.end(), [&](const ListenSocket& socket) {
        return IsSocketOf(options_.endpoint, socket);
      });
  absl::Status status;
  for (int tries = 0; tries < (kernel_chooses ? kMostPortTries : 1); ++tries) {
    sockets_.clear();
    addresses_.clear();
    listener_.bound = options_.endpoint;
    GYRE_RETURN_IF_ERROR(Bind(&listener_.bound));
    status = options_.endpoint.is_localhost ? BindIpv6Localhost(kernel_chooses) : absl::OkStatus();
    if (!absl::IsAborted(status)) break;
  }
  GYRE_RETURN_IF_ERROR(status);
  for (const ListenSocket& socket : sockets_) GYRE_RETURN_IF_ERROR(Keep(socket));
  listener_.advertised_host = options_.advertised_host.empty()
                                  ? DefaultAdvertisedHost(listener_.bound)
                                  : options_.advertised_host;
  listener_.advertised_port =
      options_.advertised_port != 0 ? options_.advertised_port : listener_.bound.port;
  WarnIfOpen();
  return absl::OkStatus();
}

absl::Status ListenerRuntime::Bind(Endpoint* endpoint) {
  // With reuse_port the others listen on the port that the first one got.
  const int32_t wanted = reuse_port() ? NetworkThreadsOf(shared_.options, options_) : 1;
  int32_t count = 0;
  for (ListenSocket& socket : shared_.adopted) {
    if (!socket.fd.valid() || !IsAddressOf(*endpoint, socket)) continue;
    endpoint->port = socket.bound.port;
    sockets_.push_back(std::move(socket));
    ++count;
    // With reuse_port every socket has clients in its backlog.
    if (!reuse_port()) break;
  }
  if (reuse_port() && count == 0) AwaitNoLeftOver(*endpoint);
  for (; count < wanted; ++count) {
    GYRE_ASSIGN_OR_RETURN(ListenSocket socket,
                          BindListenSocket(*endpoint, shared_.options.sockets, reuse_port()));
    endpoint->port = socket.bound.port;
    sockets_.push_back(std::move(socket));
  }
  addresses_.push_back(*endpoint);
  return absl::OkStatus();
}

absl::Status ListenerRuntime::BindIpv6Localhost(bool another_port_will_do) {
  Endpoint endpoint = Ipv6Localhost(listener_.bound);
  absl::Status status = Bind(&endpoint);
  if (status.ok()) {
    LOG(INFO) << "listener " << listener_.bound.ToString() << " is localhost: it listens on "
              << endpoint.ToString() << " too";
    return status;
  }
  if (!absl::IsAlreadyExists(status)) {
    LOG(INFO) << "localhost is 127.0.0.1 alone: " << status.message();
    return absl::OkStatus();
  }
  if (another_port_will_do) return absl::AbortedError(status.message());
  LOG(WARNING) << "localhost is 127.0.0.1 alone, and clients that try ::1 first reach another: "
               << status.message();
  return absl::OkStatus();
}

absl::Status ListenerRuntime::Keep(const ListenSocket& socket) {
  GYRE_ASSIGN_OR_RETURN(ListenSocket duplicate, Duplicate(socket));
  MutexLock lock(mutex_);
  kept_.push_back(std::move(duplicate));
  return absl::OkStatus();
}

absl::Status ListenerRuntime::DuplicateSockets(std::vector<ListenSocket>* sockets) {
  MutexLock lock(mutex_);
  if (kept_.empty()) return absl::FailedPreconditionError("it does not accept any more");
  for (const ListenSocket& socket : kept_) {
    GYRE_ASSIGN_OR_RETURN(ListenSocket duplicate, Duplicate(socket));
    sockets->push_back(std::move(duplicate));
  }
  return absl::OkStatus();
}

void ListenerRuntime::WarnIfOpen() const {
  const absl::StatusOr<SocketAddress> address = ToSocketAddress(listener_.bound);
  if (!address.ok() || address->is_loopback()) return;
  // Only the maker of a stream knows whether the stream asks for a peer's certificate.
  LOG_IF(WARNING, !listener_.has_logins())
      << "listener " << listener_.bound.ToString()
      << " can be reached from other machines and authenticates nobody";
  if (options_.advertised_host.empty() && listener_.advertised_host != listener_.bound.host) {
    LOG(WARNING) << "listener " << listener_.bound.ToString() << " sends clients to "
                 << listener_.advertised_host
                 << ", which is this machine alone; see --advertised_listeners";
  }
}

absl::Status ListenerRuntime::MakeAcceptor() {
  if (reuse_port()) return absl::OkStatus();
  const std::string name =
      absl::StrCat(shared_.options.thread_name_prefix, "acceptor-", listener_.bound.listener_name);
  GYRE_ASSIGN_OR_RETURN(std::unique_ptr<uring::Ring> ring, shared_.make_ring(name), name);
  std::vector<UniqueFd> listen_fds;
  listen_fds.reserve(sockets_.size());
  for (ListenSocket& socket : sockets_) listen_fds.push_back(std::move(socket.fd));
  acceptor_ = std::make_unique<Acceptor>(listener_, std::move(listen_fds), std::move(ring),
                                         shared_.quotas, processors_.set(), shared_.metrics);
  acceptor_thread_ = std::make_unique<ThreadRunner>(name, *acceptor_, *acceptor_, shared_.clock);
  return absl::OkStatus();
}

absl::Status ListenerRuntime::StartProcessors(absl::Status* registered) {
  GYRE_RETURN_IF_ERROR(processors_.Start());
  registered->Update(processors_.registered_buffers());
  return absl::OkStatus();
}

absl::Status ListenerRuntime::StartAccepting() {
  {
    MutexLock lock(mutex_);
    for (const ListenSocket& socket : kept_) {
      GYRE_RETURN_IF_ERROR(gyre::Listen(socket.fd, socket.bound, shared_.options.sockets));
    }
  }
  if (reuse_port()) {
    for (ListenSocket& socket : sockets_) Listen(std::move(socket.fd));
    return absl::OkStatus();
  }
  GYRE_RETURN_IF_ERROR(acceptor_thread_->Start());
  GYRE_RETURN_IF_ERROR(acceptor_->AwaitStart(), acceptor_thread_->name());
  return absl::OkStatus();
}

void ListenerRuntime::StopAccepting() {
  {
    MutexLock lock(mutex_);
    kept_.clear();
  }
  if (acceptor_ != nullptr) acceptor_->StopAccepting();
  processors_.StopAccepting();
}

void ListenerRuntime::BeginDrain() { processors_.BeginDrain(); }

void ListenerRuntime::CloseAll() { processors_.CloseAll(); }

bool ListenerRuntime::accepting() const {
  // An acceptor that never ran has nothing to stop.
  if (acceptor_thread_ != nullptr && acceptor_thread_->running() && !acceptor_->stopped()) {
    return true;
  }
  return processors_.accepting();
}

bool ListenerRuntime::processors_running() const { return processors_.running(); }

void ListenerRuntime::SetConnectionOptions(const ConnectionOptions& options) {
  processors_.SetConnectionOptions(options);
}

void ListenerRuntime::AddTo(const std::shared_ptr<ConnectionList>& list) {
  processors_.AddTo(list);
}

absl::Status ListenerRuntime::CheckNetworkThreads(int32_t count) const {
  return Annotate(processors_.CheckResize(count),
                  absl::StrCat("listener ", listener_.bound.listener_name));
}

absl::Status ListenerRuntime::ResizeNetworkThreads(int32_t count) {
  GYRE_RETURN_IF_ERROR(processors_.Resize(count),
                       absl::StrCat("listener ", listener_.bound.listener_name));
  // Those that shrinking left over are moved; they are closed only with the listener.
  while (reuse_port() && listening_ < count * static_cast<int32_t>(addresses_.size())) {
    for (const Endpoint& address : addresses_) {
      GYRE_ASSIGN_OR_RETURN(ListenSocket socket, OpenListenSocket(address, shared_.options.sockets,
                                                                  /*reuse_port=*/true));
      GYRE_RETURN_IF_ERROR(Keep(socket));
      Listen(std::move(socket.fd));
    }
  }
  return absl::OkStatus();
}

void ListenerRuntime::Listen(UniqueFd listen_fd) {
  auto socket = std::make_unique<ListenSocketHandover>();
  socket->listen_fd = std::move(listen_fd);
  socket->listener = &listener_;
  socket->quotas = &shared_.quotas;
  ++listening_;
  processors_.set().PlaceListenSocket(std::move(socket));
}

void ListenerRuntime::JoinAcceptor() {
  if (acceptor_thread_ != nullptr) acceptor_thread_->Stop();
}

}  // namespace gyre
