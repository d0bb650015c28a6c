#include "engine/network/push/peer_handle.h"

#include "engine/network/push/push.h"
#include "engine/network/push/push_router.h"

namespace gyre {
namespace {

bool Post(const RefPtr<ConnectionLink>& link, const Push& push) {
  return link && link->router()->Post(push, {&link, 1}) == 1;
}

}  // namespace

bool PeerHandle::Send(const NetworkSend& message) const {
  return Post(link_, PushRouter::PushOf(message));
}

void PeerHandle::Close() const { Post(link_, {.kind = Push::Kind::kClose}); }

bool PeerHandle::NotifyWhenSent() const {
  return Post(link_, {.kind = Push::Kind::kPushAndNotify, .charged_bytes = Push::kNoticeBytes});
}

}  // namespace gyre
