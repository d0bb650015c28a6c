// A RequestHandler that knows its connections: each has a handle, a State and notices.
//
//   class Chat final : public gyre::ConnectionHandler<Member> {
//     void OnOpen(const Handle& member, const gyre::Session&) override { room_.Add(member); }
//     void OnRequest(const Handle& member, gyre::RequestPtr request) override {
//       room_.Broadcast(absl::StrCat(member->name, ": ", request->frame(), "\n"));
//       request.ReplyNothing();
//     }
//     gyre::ConnectionSet room_;
//   };
//
// A State is value-initialised before OnOpen, and destroyed with the last handle after OnClose.
// OnClose must therefore drop any RequestPtr or handle of the connection that its own State keeps.
//
// Threads: OnRequest runs where RequestHandler::Start runs. The notices run on the connection's
// processor and must not block. The calls for one connection never overlap, so they need no lock
// for the State; only OnSent may run beside an OnRequest on a handler thread.
//
// An OnRequest that never returns keeps its handler thread, and holds back its connection's later
// requests and OnClose. Pushes still leave while the request is unanswered. A call that blocks on
// a processor stops that processor's connections. SocketServer::Health reports both cases, and
// Stop waits for the call.
#ifndef GYRE_ENGINE_NETWORK_PUSH_CONNECTION_HANDLER_H_
#define GYRE_ENGINE_NETWORK_PUSH_CONNECTION_HANDLER_H_

#include <cstdint>
#include <type_traits>
#include <utility>

#include "engine/base/ref_ptr.h"
#include "engine/network/push/close_reason.h"
#include "engine/network/push/connection_link.h"
#include "engine/network/push/connection_notices.h"
#include "engine/network/push/link_pool.h"
#include "engine/network/push/peer_handle.h"
#include "engine/network/push/push_router.h"
#include "engine/network/request/request.h"
#include "engine/network/request/request_handler.h"
#include "engine/network/request/session.h"
#include "glog/logging.h"

namespace gyre {

struct NoState {};

template <typename State = NoState>
class ConnectionHandler : public RequestHandler, private ConnectionNotices {
 public:
  using Handle = HandleWith<State>;
  static constexpr int64_t kDefaultMaxUnsentBytes = int64_t{8} << 20;

  ConnectionHandler() : ConnectionHandler(kDefaultMaxUnsentBytes) {}
  // `max_unsent_bytes` bounds each connection's queued pushes; more than 1 GiB counts as 1 GiB.
  explicit ConnectionHandler(int64_t max_unsent_bytes)
      : links_(MakeRef<LinkPool<State>>(max_unsent_bytes)) {
    static_assert(std::is_default_constructible_v<State>,
                  "the engine makes each connection's State: write `State() = default;` in your "
                  "State, and fill the State in OnOpen");
  }

  // Comes before the first request. Send here to speak first; Close here to turn the peer away.
  // A peer that a connection quota turns away causes no notice. `session` lasts for the call.
  virtual void OnOpen(const Handle& connection, const Session& session) {}
  // Has the contract of RequestHandler::Start.
  virtual void OnRequest(const Handle& connection, RequestPtr request) = 0;
  // Follows PeerHandle::NotifyWhenSent.
  virtual void OnSent(const Handle& connection) {}
  // The peer sends no more, and its last request has started. TCP does not tell whether the peer
  // still reads.
  virtual AfterHalfClose OnHalfClose(const Handle& connection) { return AfterHalfClose::kClose; }
  // The server drains, and the connection's requests are answered. A goodbye that is sent here
  // leaves before the connection closes.
  virtual void OnDrain(const Handle& connection) {}
  // Comes last and exactly once, after the last OnRequest has returned. The notice of a failed
  // connection waits for a held request only if received requests still queue behind that one.
  virtual void OnClose(const Handle& connection, CloseReason reason) {}

  // RequestHandler.
  ConnectionNotices* connection_notices() final { return this; }
  void Start(RequestPtr request) final {
    ConnectionLink* const link = request->session().link;
    CHECK(link != nullptr && link->router() == links_.get())
        << "a handler that wraps a ConnectionHandler must forward connection_notices() too";
    if (link->is_closing()) return request.ReplyNothing();
    OnRequest(HandleOf(*link), std::move(request));
  }

 private:
  static Handle HandleOf(ConnectionLink& link) {
    return Handle(static_cast<LinkWith<State>*>(&link));
  }

  // ConnectionNotices.
  PushRouter& post_office() final { return *links_; }
  void TellOpen(ConnectionLink& link, const Session& session) final {
    OnOpen(HandleOf(link), session);
  }
  void TellSent(ConnectionLink& link) final { OnSent(HandleOf(link)); }
  AfterHalfClose TellHalfClose(ConnectionLink& link) final { return OnHalfClose(HandleOf(link)); }
  void TellDrain(ConnectionLink& link) final { OnDrain(HandleOf(link)); }
  void TellClose(ConnectionLink& link, CloseReason reason) final {
    OnClose(HandleOf(link), reason);
  }

  const RefPtr<PushRouter> links_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PUSH_CONNECTION_HANDLER_H_
