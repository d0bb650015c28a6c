#include "engine/client/sync_client.h"

#include <utility>

#include "absl/memory/memory.h"

namespace gyre {
namespace {

constexpr int64_t kMaxWaitNs = 50'000'000;

}  // namespace

absl::StatusOr<std::unique_ptr<SyncClient>> SyncClient::Make(std::unique_ptr<uring::Ring> ring,
                                                             const ClientOptions& options,
                                                             const Clock& clock,
                                                             const std::atomic<bool>& interrupted) {
  auto client = absl::WrapUnique(new SyncClient(options, clock, interrupted));
  client->ring_ = std::move(ring);
  ConnectorOptions connector_options;
  connector_options.connect_timeout_ns = options.timeout_ns;
  connector_options.receive_buffer_count = 16;
  client->connector_ = std::make_unique<Connector>(*client->ring_, clock, client->decoder_, *client,
                                                   connector_options);
  GYRE_RETURN_IF_ERROR(client->connector_->Attach());
  return client;
}

template <typename Done>
absl::Status SyncClient::Await(Done done, absl::string_view what) {
  const int64_t deadline_ns = clock_.NowNs() + options_.timeout_ns;
  while (!done()) {
    if (!closed_.ok()) return closed_;
    if (interruptible_ && interrupted_.load(std::memory_order_relaxed)) {
      return absl::CancelledError("interrupted");
    }
    // The connector ends a late connect itself, and knows the step that was late.
    if (connected_ && clock_.NowNs() > deadline_ns) {
      return absl::DeadlineExceededError(absl::StrCat(peer_.ToString(), ": no answer to ", what,
                                                      " within ", options_.timeout_ns / 1'000'000,
                                                      " ms"));
    }
    connector_->RunOnce(kMaxWaitNs);
  }
  return absl::OkStatus();
}

absl::Status SyncClient::ConnectTo(const NamedAddress& peer) {
  if (connection_.has_value()) connector_->Close(*connection_);
  peer_ = peer;
  connected_ = false;
  closed_ = absl::OkStatus();
  GYRE_ASSIGN_OR_RETURN(connection_, options_.Connect(*connector_, peer));
  return Await([this] { return connected_; }, "the connect");
}

absl::Status SyncClient::Exchange(std::string request, absl::string_view api) {
  answered_ = false;
  if (!connection_.has_value() || !connector_->Send(*connection_, std::move(request))) {
    return closed_.ok() ? absl::UnavailableError("not connected") : closed_;
  }
  GYRE_RETURN_IF_ERROR(Await([this] { return answered_; }, api), absl::StrCat(api));
  return absl::OkStatus();
}

void SyncClient::OnConnected(ConnectionHandle connection) {
  if (connection_ != connection) return;
  static_cast<SocketAddress&>(peer_) = connector_->peer(connection);
  connected_ = true;
}

void SyncClient::OnFrame(ConnectionHandle connection, absl::string_view payload) {
  if (connection_ != connection || answered_) return;
  frame_ = std::string(payload);
  answered_ = true;
}

void SyncClient::OnClosed(ConnectionHandle connection, const absl::Status& why) {
  if (connection_ == connection) closed_ = why;
}

}  // namespace gyre
