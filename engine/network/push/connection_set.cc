#include "engine/network/push/connection_set.h"

#include <algorithm>
#include <functional>

#include "absl/types/span.h"
#include "engine/network/push/push.h"
#include "engine/network/push/push_router.h"

namespace gyre {
namespace {

using Link = RefPtr<ConnectionLink>;

bool IsOpen(const Link& link) { return link->is_open(); }

bool ByRouter(const Link& a, const Link& b) { return std::less<>()(a->router(), b->router()); }

bool ByRouterAndAddress(const Link& a, const Link& b) {
  return a->router() == b->router() ? std::less<>()(a.get(), b.get()) : ByRouter(a, b);
}

}  // namespace

bool ConnectionSet::Add(const PeerHandle& connection) {
  if (!connection.is_open()) return false;
  const Link& link = connection.link_;
  Links closed;
  MutexLock lock(mutex_);
  if (members_.size() == members_.capacity()) closed = TakeClosed();
  const auto place = std::lower_bound(members_.begin(), members_.end(), link, ByRouterAndAddress);
  if (place != members_.end() && *place == link) return false;
  members_.insert(place, link);
  return true;
}

bool ConnectionSet::Remove(const PeerHandle& connection) {
  if (!connection) return false;
  const Link& link = connection.link_;
  MutexLock lock(mutex_);
  const auto place = std::lower_bound(members_.begin(), members_.end(), link, ByRouterAndAddress);
  if (place == members_.end() || *place != link) return false;
  members_.erase(place);
  return true;
}

size_t ConnectionSet::size() const {
  MutexLock lock(mutex_);
  return static_cast<size_t>(std::count_if(members_.begin(), members_.end(), IsOpen));
}

bool ConnectionSet::empty() const {
  MutexLock lock(mutex_);
  return std::none_of(members_.begin(), members_.end(), IsOpen);
}

size_t ConnectionSet::Broadcast(const NetworkSend& message, const PeerHandle& except) {
  const Push push = PushRouter::PushOf(message);
  Links closed;
  MutexLock lock(mutex_);
  size_t accepted = 0;
  for (absl::Span<const Link> rest = members_; !rest.empty();) {
    const Link* const end = std::upper_bound(rest.begin(), rest.end(), rest.front(), ByRouter);
    const auto count = static_cast<size_t>(end - rest.begin());
    accepted += rest.front()->router()->Post(push, rest.first(count), except.link());
    rest.remove_prefix(count);
  }
  if (accepted < members_.size()) closed = TakeClosed();
  return accepted;
}

ConnectionSet::Links ConnectionSet::TakeClosed() {
  Links closed;
  for (Link& member : members_) {
    if (!member->is_open()) closed.push_back(std::exchange(member, nullptr));
  }
  if (!closed.empty()) std::erase(members_, Link());
  return closed;
}

}  // namespace gyre
