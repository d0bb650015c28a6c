#include "engine/client/group_channel.h"

#include <iterator>
#include <string>

namespace gyre {
namespace {

constexpr int64_t kRetryPauseNs = 50'000'000;

}  // namespace

template <typename Message>
void GroupChannel::Send(const Message& request) {
  receive_ = &GroupChannel::Receive<typename Message::Response>;
  channel_->Send(request, cluster_.VersionOf(Message::kApiKey), 0);
}

template <typename Response>
bool GroupChannel::Receive(wire::Reader& reader) {
  Response response;
  if (!response.Decode(reader, cluster_.VersionOf(Response::kApiKey))) return false;
  Handle(response);
  return true;
}

template <typename Response>
void GroupChannel::Handle(const Response& response) {
  if (IsRetriable(member_.OnResponse(response))) ForgetCoordinator();
}

void GroupChannel::Handle(const proto::FindCoordinatorResponse& response) {
  must_reconnect_ = true;
  if (response.error_code != ErrorCode::kNone) {
    member_.OnError(ApiKey::kFindCoordinator, response.error_code);
    return;
  }
  const auto address =
      hosts_.Find(std::string(response.host), static_cast<uint16_t>(response.port));
  if (address.ok()) coordinator_ = *address;
}

void GroupChannel::Turn(int64_t now_ns) {
  if (std::exchange(must_reconnect_, false)) {
    Disconnect();
    if (!coordinator_.has_value()) paused_until_ns_ = now_ns + kRetryPauseNs;
  }
  if (now_ns < paused_until_ns_ || !member_.failure().ok()) return;
  if (channel_ == nullptr) {
    channel_ = make_channel_(coordinator_.has_value() ? *coordinator_ : NextBroker(), *this);
  }
  channel_->Turn(now_ns);
  if (!channel_->up() || channel_->in_flight_count() > 0) return;
  if (!coordinator_.has_value()) {
    return Send(proto::FindCoordinatorRequest{.key = member_.options().group});
  }
  std::visit([this](const auto& request) { this->Send(request); }, member_.NextRequest(now_ns));
}

void GroupChannel::Disconnect() {
  if (channel_ != nullptr) lost_connections_.Add(channel_->lost_connections());
  channel_ = nullptr;
}

bool GroupChannel::OnResponse(Channel&, uint64_t, wire::Reader& reader) {
  return (this->*receive_)(reader);
}

void GroupChannel::OnBroken(Channel&, const absl::Status&, const std::vector<uint64_t>&) {
  member_.OnConnectionLost();
  ForgetCoordinator();
}

void GroupChannel::ForgetCoordinator() {
  coordinator_.reset();
  must_reconnect_ = true;
}

const NamedAddress& GroupChannel::NextBroker() {
  const auto index = static_cast<ptrdiff_t>(look_up_count_++ % cluster_.nodes.size());
  return std::next(cluster_.nodes.begin(), index)->second;
}

}  // namespace gyre
