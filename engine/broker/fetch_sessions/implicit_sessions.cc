#include "engine/broker/fetch_sessions/implicit_sessions.h"

#include <utility>

namespace gyre {

std::unique_ptr<FetchSession> ImplicitSessions::Take(const FetchSession::Reader& reader) {
  const auto place = places_.extract(reader);
  if (place.empty()) return nullptr;
  std::unique_ptr<FetchSession> session = std::move(place.mapped()->session);
  by_use_.erase(place.mapped());
  size_bytes_ -= session->size_bytes();
  return session;
}

void ImplicitSessions::Put(std::unique_ptr<FetchSession> session, int64_t now_ms,
                           Dropped& dropped) {
  // Connections to two listeners may come from one port.
  if (std::unique_ptr<FetchSession> old = Take(session->reader()))
    dropped.push_back(std::move(old));
  size_bytes_ += session->size_bytes();
  const auto place = by_use_.insert(by_use_.end(), {std::move(session), now_ms});
  places_.emplace(place->session->reader(), place);
}

void ImplicitSessions::Shrink(int64_t max_bytes, int64_t stale_ms, Dropped& dropped) {
  const auto drop_idlest = [&] { dropped.push_back(Take(by_use_.front().session->reader())); };
  if (!by_use_.empty() && by_use_.front().used_ms < stale_ms) drop_idlest();
  while (!by_use_.empty() && size_bytes_ > max_bytes) drop_idlest();
}

}  // namespace gyre
