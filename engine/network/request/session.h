// Who is on the other end of a connection, as far as it is known. One per
// connection; handlers read where it came from and who it is. What the client says
// of itself (software, id) comes with its requests and is the processor's.
//
// It moves with its connection, while no request of it is in flight. It is small, and
// making one allocates nothing but its Login: there may be many, and they come and go.
//
// Threads: written by the processor before the first request; the client's software
// and id the processor alone.
// `marks`: see SessionMarks. `gone`: raised by the processor, read by anyone who holds a request.
#ifndef GYRE_ENGINE_NETWORK_REQUEST_SESSION_H_
#define GYRE_ENGINE_NETWORK_REQUEST_SESSION_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/base/short_text.h"
#include "engine/network/endpoint.h"
#include "engine/network/listener.h"
#include "engine/network/request/login.h"

namespace gyre {

struct ConnectionLink;

// What a request calls its sender, in front of metrics and log lines; may be cut.
using ClientId = ShortText<39>;

struct ClientSoftware {
  std::string name;
  std::string version;
};

// Handlers set these marks on a connection. The marks share a byte, since a connection's cache
// lines are full.
//
// Threads: any. Relaxed: no data hangs on a mark.
class SessionMarks {
 public:
  enum Mark : uint8_t {
    // The other end is a server on which clients' requests wait. Such connections do not wait for
    // the memory of answers, and are not closed as slow readers while they hold at most half of
    // that memory together.
    kPeer = 1,
    // Hints for RequestHandler::RunsInline, which the engine does not read.
    kExpectsBriefRequest = 2,
    kHadLongRequest = 4,
    // A hint for Request::DelayNextRequest, likewise: no other request has come since a long poll.
    kHadOnlyPolls = 8,
  };

  SessionMarks& operator=(SessionMarks&& other) noexcept {
    bits_.store(other.bits_.load(std::memory_order_relaxed), std::memory_order_relaxed);
    return *this;
  }

  bool Has(Mark mark) const { return (bits_.load(std::memory_order_relaxed) & mark) != 0; }
  void Set(Mark mark, bool is_raised) {
    if (Has(mark) == is_raised) return;
    if (is_raised) {
      bits_.fetch_or(mark, std::memory_order_relaxed);
    } else {
      bits_.fetch_and(static_cast<uint8_t>(~mark), std::memory_order_relaxed);
    }
  }

 private:
  std::atomic<uint8_t> bits_{0};
};

struct Session {
  static constexpr absl::string_view kAnonymous = Login::kAnonymous;
  static constexpr absl::string_view kUnknown = "unknown";

  const Listener* listener = nullptr;  // outlives it
  PeerAddress peer;
  // Null on a plain listener that requires no login.
  Login* login() const { return owned_login.get(); }
  absl::string_view principal() const {
    return owned_login ? owned_login->principal() : kAnonymous;
  }
  absl::string_view software_name() const { return software ? software->name : kUnknown; }
  absl::string_view software_version() const { return software ? software->version : kUnknown; }

  // The connection is closed: what still waits to be answered waits for nobody.
  struct Flag : std::atomic<bool> {
    Flag() : std::atomic<bool>(false) {}
    Flag& operator=(Flag&& other) noexcept {
      store(other.load(std::memory_order_relaxed), std::memory_order_relaxed);
      return *this;
    }
  };
  Flag gone;
  SessionMarks marks;

  // The processor's own.
  ClientId client_id;  // of the last request that was answered
  // Of these, a handler sets only the tag: for a request that runs alone, before the answer.
  // Unless the tag is 0, RequestHandler::OnTaggedConnectionClosed gets it at the connection's end.
  // The tag fills padding here; at the end it would cost each connection another cache line.
  uint32_t close_tag = 0;
  // Made by the handler that was told; null: it was not.
  std::unique_ptr<const ClientSoftware> software;
  ConnectionLink* link = nullptr;  // the engine's; null unless a ConnectionHandler serves
  std::unique_ptr<Login> owned_login;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_REQUEST_SESSION_H_
