#include "tests/simulation/sim_network.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

namespace gyre::sim {

SimNetwork::~SimNetwork() {
  // The two ends of a connection hold each other.
  for (const SocketPtr& socket : connections_) socket->peer = nullptr;
}

int SimNetwork::AllocateFd(SocketPtr socket) {
  int fd = kFirstFd;
  while (sockets_.contains(fd) || dropped_fds_.contains(fd)) ++fd;
  sockets_[fd] = std::move(socket);
  return fd;
}

size_t SimNetwork::MaybeShorten(size_t size_bytes) {
  if (options_.short_transfer_one_in == 0 || size_bytes < 2 ||
      !random_.OneIn(options_.short_transfer_one_in)) {
    return size_bytes;
  }
  return 1 + random_.Below(size_bytes - 1);
}

// --- the wire ---------------------------------------------------------------------

bool SimNetwork::MayDeliver(const Socket& socket) const {
  if (socket.peer == nullptr || socket.peer->reset) return false;
  if (IsCut(socket.host, socket.peer->host)) return false;
  if (socket.reset) return true;
  if (!socket.outgoing.empty()) {
    return socket.peer->closed || socket.peer->incoming.size() < options_.socket_buffer_bytes;
  }
  return socket.end_queued && !socket.end_delivered;
}

void SimNetwork::Deliver(Socket& socket) {
  if (socket.reset) return Reset(socket);
  Socket& peer = *socket.peer;
  Wake(peer.host);
  if (socket.outgoing.size() == options_.socket_buffer_bytes) Wake(socket.host);
  if (socket.outgoing.empty()) {
    socket.end_delivered = true;
    peer.end_received = true;
    return;
  }
  if (peer.closed) {
    // Bytes for a socket that nobody holds are answered with a reset.
    Reset(peer);
    return;
  }
  const size_t room = options_.socket_buffer_bytes - peer.incoming.size();
  const size_t count = MaybeShorten(std::min(room, socket.outgoing.size()));
  peer.incoming.append(socket.outgoing, 0, count);
  socket.outgoing.erase(0, count);
}

bool SimNetwork::RunOnce() {
  std::vector<Socket*> ready;
  for (const SocketPtr& socket : connections_) {
    if (MayDeliver(*socket)) ready.push_back(socket.get());
  }
  if (ready.empty()) return false;
  Deliver(*ready[random_.Below(ready.size())]);
  Sweep();
  return true;
}

void SimNetwork::Reset(Socket& socket) {
  Socket& peer = *socket.peer;
  for (Socket* end : {&socket, &peer}) {
    if (end == &peer && IsCut(socket.host, peer.host)) return;
    end->reset = true;
    Wake(end->host);
    end->outgoing.clear();  // what has arrived can still be read
  }
}

void SimNetwork::ResetOne() {
  std::vector<Socket*> live;
  for (const SocketPtr& socket : connections_) {
    if (!socket->reset && socket->peer != nullptr) live.push_back(socket.get());
  }
  if (!live.empty()) Reset(*live[random_.Below(live.size())]);
  Sweep();
}

void SimNetwork::DropHost(Host host) {
  for (const SocketPtr& socket : connections_) {
    if (socket->host != host) continue;
    if (socket->peer != nullptr) Reset(*socket);
    socket->closed = true;
  }
  for (const auto& [fd, socket] : sockets_) {
    if (socket->host == host) dropped_fds_.insert(fd);
  }
  for (const int fd : dropped_fds_) sockets_.erase(fd);
  std::erase_if(pipes_, [host](const auto& entry) { return entry.second.host == host; });
  Sweep();
}

void SimNetwork::Sweep() {
  const auto is_over = [](const SocketPtr& socket) {
    return socket->peer != nullptr && socket->closed && socket->peer->closed &&
           (socket->reset || socket->end_delivered) &&
           (socket->peer->reset || socket->peer->end_delivered);
  };
  for (const SocketPtr& socket : connections_) {
    if (is_over(socket)) {
      socket->peer->peer = nullptr;  // breaks the cycle
      socket->peer = nullptr;
    }
  }
  connections_.erase(std::remove_if(connections_.begin(), connections_.end(),
                                    [](const SocketPtr& socket) {
                                      return socket->peer == nullptr && socket->closed;
                                    }),
                     connections_.end());
}

// --- sockets ------------------------------------------------------------------------

int SimNetwork::Listen(uint16_t port, Host host) {
  const int fd = OpenSocket(host);
  SocketOf(fd).listening = true;
  SocketOf(fd).port = port;
  return fd;
}

int SimNetwork::OpenSocket(Host host) {
  auto socket = std::make_shared<Socket>();
  socket->host = host;
  return AllocateFd(std::move(socket));
}

IoResult SimNetwork::ConnectSocket(int fd, Address to) {
  const auto found = sockets_.find(fd);
  if (found == sockets_.end()) return IoResult::Error(EBADF);
  const SocketPtr& client = found->second;
  if (IsCut(client->host, to.host) || IsCut(to.host, client->host)) return IoResult::Error(EAGAIN);
  std::vector<Socket*> listeners;
  for (const auto& [other_fd, socket] : sockets_) {
    if (socket->listening && socket->host == to.host && socket->port == to.port) {
      listeners.push_back(socket.get());
    }
  }
  if (listeners.empty()) return IoResult::Error(ECONNREFUSED);
  Socket* const listener = listeners[listeners.size() == 1 ? 0 : random_.Below(listeners.size())];
  auto server = std::make_shared<Socket>();
  client->port = next_client_port_++;
  server->host = to.host;
  server->port = to.port;
  client->peer = server;
  server->peer = client;
  listener->backlog.push_back(server);
  Wake(to.host);
  connections_.push_back(client);
  connections_.push_back(server);
  return IoResult::Bytes(0);
}

int SimNetwork::Connect(Address to, Host from) {
  const int fd = OpenSocket(from);
  const IoResult connected = ConnectSocket(fd, to);
  if (connected.ok()) return fd;
  sockets_.erase(fd);
  return -connected.error();
}

IoResult SimNetwork::Accept(int listen_fd) {
  const auto listener = sockets_.find(listen_fd);
  if (listener == sockets_.end()) return IoResult::Error(EBADF);
  auto& backlog = listener->second->backlog;
  if (backlog.empty()) return IoResult::Error(EAGAIN);
  if (accept_error_ != 0) return IoResult::Error(accept_error_);
  SocketPtr socket = std::move(backlog.front());
  backlog.pop_front();
  return IoResult::Bytes(AllocateFd(std::move(socket)));
}

IoResult SimNetwork::Receive(int fd, char* to, size_t size_bytes) {
  const auto found = sockets_.find(fd);
  if (found == sockets_.end()) return IoResult::Error(EBADF);
  Socket& socket = *found->second;
  if (!socket.incoming.empty()) {
    if (socket.incoming.size() == options_.socket_buffer_bytes) Wake(kLoopback);
    const size_t count = MaybeShorten(std::min(size_bytes, socket.incoming.size()));
    std::memcpy(to, socket.incoming.data(), count);
    socket.incoming.erase(0, count);
    return IoResult::Bytes(static_cast<int32_t>(count));
  }
  if (socket.reset) return IoResult::Error(ECONNRESET);
  return socket.end_received || socket.read_shut ? IoResult::Bytes(0) : IoResult::Error(EAGAIN);
}

IoResult SimNetwork::Send(int fd, absl::string_view bytes) {
  const auto found = sockets_.find(fd);
  if (found == sockets_.end()) return IoResult::Error(EBADF);
  Socket& socket = *found->second;
  if (socket.reset) return IoResult::Error(ECONNRESET);
  if (socket.end_queued) return IoResult::Error(EPIPE);
  if (bytes.empty()) return IoResult::Bytes(0);
  const size_t room = options_.socket_buffer_bytes - socket.outgoing.size();
  if (room == 0) return IoResult::Error(EAGAIN);
  const size_t count = MaybeShorten(std::min(room, bytes.size()));
  socket.outgoing.append(bytes.data(), count);
  Wake(kLoopback);
  return IoResult::Bytes(static_cast<int32_t>(count));
}

uint32_t SimNetwork::PollEvents(int fd) const {
  const auto found = sockets_.find(fd);
  if (found == sockets_.end()) return POLLNVAL;
  const Socket& socket = *found->second;
  if (socket.listening) return socket.backlog.empty() ? 0 : POLLIN;
  uint32_t events = 0;
  if (!socket.incoming.empty() || socket.end_received || socket.read_shut || socket.reset) {
    events |= POLLIN;
  }
  if (socket.reset || socket.end_queued || socket.outgoing.size() < options_.socket_buffer_bytes) {
    events |= POLLOUT;
  }
  if (socket.end_received || socket.read_shut || socket.reset) events |= POLLRDHUP;
  if (socket.reset) events |= POLLERR | POLLHUP;
  if ((socket.end_received || socket.read_shut) && socket.end_queued) events |= POLLHUP;
  return events;
}

int64_t SimNetwork::UnreadBytes(int fd) const {
  const auto found = sockets_.find(fd);
  return found == sockets_.end() ? 0 : std::ssize(found->second->incoming);
}

int64_t SimNetwork::UnacknowledgedBytes(int fd) const {
  const auto found = sockets_.find(fd);
  return found == sockets_.end() ? 0 : static_cast<int64_t>(found->second->outgoing.size());
}

void SimNetwork::Shutdown(int fd, bool write_side_only) {
  const auto found = sockets_.find(fd);
  if (found == sockets_.end()) return;
  found->second->end_queued = true;
  Wake(kLoopback);
  if (!write_side_only) found->second->read_shut = true;
}

void SimNetwork::SetResetOnClose(int fd) { SocketOf(fd).reset_on_close = true; }

void SimNetwork::Close(int fd) {
  const auto found = sockets_.find(fd);
  if (found == sockets_.end()) return;
  const SocketPtr socket = found->second;
  sockets_.erase(found);
  socket->closed = true;
  Wake(kLoopback);
  if (socket->listening) {
    for (const SocketPtr& waiting : socket->backlog) {
      Reset(*waiting);
      waiting->closed = true;
    }
  } else if (socket->peer != nullptr && !socket->reset) {
    // As Linux: unread bytes make it a reset.
    if (socket->reset_on_close || !socket->incoming.empty()) {
      Reset(*socket);
    } else {
      socket->end_queued = true;
    }
  }
  Sweep();
}

std::function<bool()> SimNetwork::WatchAcknowledged(int fd) const {
  const auto found = sockets_.find(fd);
  if (found == sockets_.end()) return [] { return true; };  // went with the machine
  const SocketPtr socket = found->second;
  return [socket] { return socket->outgoing.empty() || socket->reset || socket->peer == nullptr; };
}

IoResult SimNetwork::PeerName(int fd, sockaddr_storage* address, socklen_t* address_size) const {
  const auto found = sockets_.find(fd);
  if (found == sockets_.end()) return IoResult::Error(EBADF);
  if (found->second->reset || found->second->peer == nullptr) return IoResult::Error(ENOTCONN);
  sockaddr_in name = {};
  name.sin_family = AF_INET;
  name.sin_addr.s_addr = htonl(found->second->peer->host);
  name.sin_port = htons(found->second->peer->port);
  *address_size = std::min<socklen_t>(*address_size, sizeof(name));
  std::memcpy(address, &name, *address_size);
  return IoResult::Bytes(0);
}

int SimNetwork::OpenPipe(size_t capacity_bytes, Host host) {
  const int fd = next_pipe_fd_;
  next_pipe_fd_ += 2;
  pipes_[fd] = {.capacity_bytes = capacity_bytes, .host = host};
  return fd;
}

}  // namespace gyre::sim
