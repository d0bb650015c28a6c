// The implicit fetch sessions (decision 0083) that lie between two requests. Any of them may be
// dropped at any time, because no client knows of them.
//
// Threads: one at a time.
// Owns: the sessions.
#ifndef GYRE_ENGINE_BROKER_FETCH_SESSIONS_IMPLICIT_SESSIONS_H_
#define GYRE_ENGINE_BROKER_FETCH_SESSIONS_IMPLICIT_SESSIONS_H_

#include <cstdint>
#include <list>
#include <memory>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "engine/broker/fetch_sessions/fetch_session.h"

namespace gyre {

class ImplicitSessions {
 public:
  // Takes sessions for the caller to destroy outside its lock.
  using Dropped = std::vector<std::unique_ptr<FetchSession>>;

  // Null when the reader has none.
  std::unique_ptr<FetchSession> Take(const FetchSession::Reader& reader);
  void Put(std::unique_ptr<FetchSession> session, int64_t now_ms, Dropped& dropped);
  // Drops the longest idle sessions until the rest fit. Of those that were last used before
  // `stale_ms`, at least one goes, so the sessions of closed connections go in small steps.
  void Shrink(int64_t max_bytes, int64_t stale_ms, Dropped& dropped);

  int64_t size_bytes() const { return size_bytes_; }

 private:
  struct Idle {
    std::unique_ptr<FetchSession> session;
    int64_t used_ms = 0;
  };

  std::list<Idle> by_use_;  // the longest idle first
  absl::flat_hash_map<FetchSession::Reader, std::list<Idle>::iterator> places_;
  int64_t size_bytes_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FETCH_SESSIONS_IMPLICIT_SESSIONS_H_
