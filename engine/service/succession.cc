#include "engine/service/succession.h"

#include <unistd.h>

#include <algorithm>
#include <csignal>

#include "absl/strings/str_cat.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr int64_t kOfferTimeoutMs = 10'000;
// The predecessor first finishes a resize that is under way, which takes up to 30 s.
constexpr int64_t kReleaseTimeoutMs = 60'000;

}  // namespace

absl::Status Succession::AdoptSockets(const SocketServerOptions& options,
                                      const Endpoint& admin_endpoint) {
  if (path_.empty()) return absl::OkStatus();
  GYRE_RETURN_IF_ERROR(CheckTakeoverSocket(path_));
  terms_ = options.accept_mode == AcceptMode::kReusePort ? "accept_mode=reuseport"
                                                         : "accept_mode=acceptor";
  absl::StatusOr<Takeover> predecessor = Takeover::Begin(path_, terms_, kOfferTimeoutMs);
  if (absl::IsNotFound(predecessor.status())) return absl::OkStatus();
  GYRE_RETURN_IF_ERROR(predecessor.status());

  std::vector<ListenSocket> for_server;
  std::vector<ListenSocket> for_admin;
  for (ListenSocket& socket : predecessor->sockets()) {
    const auto fits = [&](const ListenerOptions& each) {
      return IsSocketOf(each.endpoint, socket);
    };
    if (std::ranges::any_of(options.listeners, fits)) {
      for_server.push_back(std::move(socket));
    } else if (admin_ != nullptr && IsSocketOf(admin_endpoint, socket)) {
      for_admin.push_back(std::move(socket));
    } else {
      return absl::FailedPreconditionError(absl::StrCat(
          "process ", predecessor->pid(), " listens on ", socket.bound.ToString(),
          " and this process would not: give the same addresses, or stop that process first"));
    }
  }
  server_.AdoptListenSockets(std::move(for_server));
  if (admin_ != nullptr) admin_->AdoptListenSockets(std::move(for_admin));
  predecessor_ = *std::move(predecessor);
  return absl::OkStatus();
}

absl::Status Succession::TakeOver() {
  if (path_.empty()) return absl::OkStatus();
  std::optional<Takeover> predecessor = std::exchange(predecessor_, std::nullopt);
  if (!predecessor.has_value()) return Offer();
  GYRE_RETURN_IF_ERROR(predecessor->Commit());
  // The predecessor drains, so this process serves on whatever fails now.
  absl::Status status = predecessor->AwaitDone(kReleaseTimeoutMs);
  if (status.ok()) status = Offer();
  LOG_IF(WARNING, !status.ok()) << "this process cannot be taken over: " << status.message();
  return absl::OkStatus();
}

absl::Status Succession::Offer() {
  TakeoverPoint::Options options;
  options.path = path_;
  options.terms = terms_;
  options.sockets = [this] { return DuplicateSockets(); };
  options.drain_timeout_ms = [] { return 0; };  // the successor does not wait for the drain
  options.on_commit = [] { kill(getpid(), SIGTERM); };
  GYRE_ASSIGN_OR_RETURN(point_, TakeoverPoint::Open(std::move(options), Clock::Real()));
  return absl::OkStatus();
}

absl::StatusOr<std::vector<ListenSocket>> Succession::DuplicateSockets() {
  GYRE_ASSIGN_OR_RETURN(std::vector<ListenSocket> sockets, server_.DuplicateListenSockets());
  if (admin_ == nullptr) return sockets;
  GYRE_ASSIGN_OR_RETURN(std::vector<ListenSocket> pages, admin_->DuplicateListenSockets());
  for (ListenSocket& socket : pages) sockets.push_back(std::move(socket));
  return sockets;
}

bool Succession::StopOffering() {
  if (point_ == nullptr) return false;
  point_->Close();
  return point_->committed();
}

void Succession::Release() {
  if (point_ != nullptr) point_->Done();
  point_.reset();
}

}  // namespace gyre
