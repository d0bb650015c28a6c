// A connection to one broker. The channel pipelines requests, matches answers by correlation id,
// and reconnects with a growing pause. When the connection breaks, the owner gets back the tags of
// the unanswered requests.
//
// Threads: its connector's owner.
// Borrows: the connector, the router, the clock and the receiver of events.
#ifndef GYRE_ENGINE_CLIENT_CHANNEL_H_
#define GYRE_ENGINE_CLIENT_CHANNEL_H_

#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/base/clock.h"
#include "engine/client/client_options.h"
#include "engine/client/frames.h"
#include "engine/client/host_names.h"
#include "engine/client/lost_connections.h"
#include "engine/network/connector.h"
#include "proto/frame.h"

namespace gyre {

class Channel;

class ChannelEvents {
 public:
  // `reader` is at the response's body. Returns false for a malformed body, which breaks the
  // connection.
  virtual bool OnResponse(Channel& channel, uint64_t tag, wire::Reader& reader) = 0;
  // The connection broke; a later Turn reconnects. `tags` belong to the unanswered requests, in the
  // order of sending.
  virtual void OnBroken(Channel& channel, const absl::Status& why,
                        const std::vector<uint64_t>& tags) = 0;

 protected:
  ~ChannelEvents() = default;
};

// Passes each event of a connector to the channel that owns the connection.
class ChannelRouter : public ConnectorEvents {
 public:
  void Bind(ConnectionHandle connection, Channel* channel);

  void OnConnected(ConnectionHandle connection) override;
  void OnFrame(ConnectionHandle connection, absl::string_view payload) override;
  void OnClosed(ConnectionHandle connection, const absl::Status& why) override;

 private:
  Channel* Find(ConnectionHandle connection) const;

  std::vector<Channel*> by_slot_;
};

class Channel {
 public:
  Channel(Connector& connector, ChannelRouter& router, const Clock& clock, ClientOptions options,
          NamedAddress peer, ChannelEvents& events)
      : connector_(connector),
        router_(router),
        clock_(clock),
        options_(std::move(options)),
        peer_(std::move(peer)),
        events_(events) {}
  ~Channel();
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  // Connects if the channel is down and its pause is over. Breaks the connection if an answer is
  // overdue.
  void Turn(int64_t now_ns);
  bool up() const { return state_ == State::kUp; }
  size_t in_flight_count() const { return in_flight_.size(); }
  size_t unsent_bytes() const { return connector_.unsent_bytes(connection_); }
  const LostConnections& lost_connections() const { return lost_connections_; }

  // Precondition: up(). `expects_answer` is false for Produce with acks=0.
  template <typename Request>
  void Send(const Request& request, int16_t version, uint64_t tag, bool expects_answer = true) {
    std::string bytes = RequestFrame(request, options_.client_id, next_correlation_id_, version);
    if (expects_answer) {
      in_flight_.push_back({next_correlation_id_, Request::kApiKey, version, tag, clock_.NowNs()});
    }
    ++next_correlation_id_;
    connector_.Send(connection_, std::move(bytes));
  }

  // For ChannelRouter.
  bool is(ConnectionHandle connection) const {
    return state_ != State::kDown && connection_ == connection;
  }
  void OnConnected();
  void OnFrame(absl::string_view payload);
  void OnClosed(const absl::Status& why);

 private:
  enum class State : uint8_t { kDown, kConnecting, kUp };
  struct Sent {
    int32_t correlation_id;
    ApiKey api;
    int16_t version;
    uint64_t tag;
    int64_t at_ns;
  };

  // Closes from our side and tells the owner.
  void Break(const absl::Status& why);

  Connector& connector_;
  ChannelRouter& router_;
  const Clock& clock_;
  const ClientOptions options_;
  NamedAddress peer_;
  ChannelEvents& events_;
  State state_ = State::kDown;
  ConnectionHandle connection_;
  std::deque<Sent> in_flight_;
  int32_t next_correlation_id_ = 1;
  int64_t retry_at_ns_ = 0;
  int64_t pause_ns_ = 0;
  LostConnections lost_connections_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_CHANNEL_H_
