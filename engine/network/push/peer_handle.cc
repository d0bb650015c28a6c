#include "engine/network/push/peer_handle.h"

#include "engine/network/push/letter.h"
#include "engine/network/push/post_office.h"

namespace gyre {
namespace {

bool Post(const RefPtr<ConnectionLink>& link, const Letter& letter) {
  return link && link->office()->Post(letter, {&link, 1}) == 1;
}

}  // namespace

bool PeerHandle::Send(const NetworkSend& message) const {
  return Post(link_, PostOffice::LetterOf(message));
}

void PeerHandle::Close() const { Post(link_, {.kind = Letter::Kind::kClose}); }

bool PeerHandle::NotifyWhenSent() const {
  return Post(link_, {.kind = Letter::Kind::kPushAndNotify, .charged_bytes = Letter::kNoticeBytes});
}

}  // namespace gyre
