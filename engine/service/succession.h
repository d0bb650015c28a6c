// Both sides of a takeover (process/takeover.h) for a server that has no data to release. The
// successor serves before it commits, so a successor that cannot start interrupts nothing.
//
// Threads: the main thread, which calls the methods in their order here.
// Borrows: the servers.
#ifndef GYRE_ENGINE_SERVICE_SUCCESSION_H_
#define GYRE_ENGINE_SERVICE_SUCCESSION_H_

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/admin/admin_server.h"
#include "engine/network/socket_server.h"
#include "engine/process/takeover.h"

namespace gyre {

class Succession {
 public:
  // With an empty `path` the methods do nothing. `admin` may be null.
  Succession(std::string path, SocketServer& server, AdminServer* admin)
      : path_(std::move(path)), server_(server), admin_(admin) {}

  // Before the servers start: gives them the sockets of the process at the path, if one is there.
  // FAILED_PRECONDITION when a socket fits no listener, because its clients would be refused.
  absl::Status AdoptSockets(const SocketServerOptions& options, const Endpoint& admin_endpoint);
  // Once the servers serve: has the predecessor drain, and offers the sockets in its place. A
  // successor's commit raises SIGTERM in this process. After an error the predecessor serves on.
  absl::Status TakeOver();
  // Before the drain. Returns whether a successor has the sockets.
  bool StopOffering();
  // Once this process accepts no more: leaves the path to the successor.
  void Release();

 private:
  absl::Status Offer();
  absl::StatusOr<std::vector<ListenSocket>> DuplicateSockets();

  const std::string path_;
  SocketServer& server_;
  AdminServer* const admin_;
  std::string terms_;
  std::optional<Takeover> predecessor_;
  std::unique_ptr<TakeoverPoint> point_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_SERVICE_SUCCESSION_H_
