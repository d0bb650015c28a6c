#include "engine/network/connection/courier.h"

#include <utility>

#include "engine/network/connection/output_queue.h"
#include "engine/network/push/peer_handle.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// A turn starts no more sends than the next turn can reap beside other traffic.
constexpr size_t kSendsPerTurn = 128;
constexpr size_t kDeliveriesPerTurn = kSendsPerTurn * DeliveryRound::kLetters;
// A backlog shrinks by whole parcels, so a parcel of this size takes no further push.
constexpr int64_t kFullParcelBytes = int64_t{64} * 1024;
// With more letters ahead of it, every answer waits. That slows down the clients that publish.
constexpr uint64_t kCongestedLetters = 2 * DeliveryRound::kLetters;

SlotAddress AddressOf(const ConnectionSlot& slot) { return {slot.index, slot.generation}; }

bool TakesMorePushes(ConnectionRequest* output) {
  return output != nullptr && output->is_parcel && !output->notifies &&
         output->in_flight_bytes < kFullParcelBytes &&
         output->response().parts().size() < kGatherParts;
}

}  // namespace

Courier::Courier(Host& host, ConnectionNotices& notices, ConnectionTable& table,
                 std::atomic<uint64_t>& posted)
    : host_(host),
      notices_(notices),
      office_(notices.post_office()),
      table_(table),
      posted_(posted),
      round_(posted.load(std::memory_order_relaxed)) {}

Courier::~Courier() {
  table_.ForEach([](ConnectionSlot& slot) { Release(slot.session); });
}

void Courier::Start(std::function<void()> wake) {
  mailbox_ = office_.OpenMailbox(&posted_, std::move(wake));
}

void Courier::Stop() {
  table_.ForEach([this](ConnectionSlot& slot) {
    slot.connection.Abort(CloseReason::kStopped);
    Disconnect(slot);
    if (slot.connection.linked()) TellClose(slot);
  });
  office_.CloseMailbox(mailbox_);
  // The letters must not hold their buffers and files beyond the stop.
  round_ = DeliveryRound(posted_.load(std::memory_order_relaxed));
}

// --- output ------------------------------------------------------------------------

void Courier::RunOnce() {
  const uint64_t delivered = round_.delivered();
  size_t deliveries = 0;
  while (HasMail() && changed_.size() < kSendsPerTurn && deliveries < kDeliveriesPerTurn) {
    if (!round_.has_letters()) office_.Collect(mailbox_, round_.BagToFill());
    round_.Step([&](const Letter& letter, uint64_t number, SlotAddress address) {
      ++deliveries;
      ConnectionSlot* const slot = table_.Find(address.index, address.generation);
      if (slot != nullptr) Deliver(letter, number, *slot);
    });
  }
  if (round_.delivered() != delivered) ReleaseDeferred();
  for (const SlotAddress address : changed_) {
    ConnectionSlot* const slot = table_.Find(address.index, address.generation);
    if (slot != nullptr) host_.OnDelivered(*slot);
  }
  changed_.clear();
}

void Courier::Deliver(const Letter& letter, uint64_t number, ConnectionSlot& slot) {
  switch (letter.kind) {
    case Letter::Kind::kPush:
    case Letter::Kind::kPushAndNotify:
      if (!slot.connection.output_dead()) Pack(letter, number, slot);
      return;
    case Letter::Kind::kClose:
      slot.connection.OnLastPush();
      break;
    case Letter::Kind::kOverflow:
      if (!slot.connection.output_dead()) host_.OnOverflow(slot);
      break;
    case Letter::Kind::kInvalid:
      slot.connection.Abort(CloseReason::kSendFailed);
      break;
    case Letter::Kind::kMoved:
      slot.connection.OnOperationRetired();
      break;
  }
  changed_.push_back(AddressOf(slot));
}

void Courier::Pack(const Letter& letter, uint64_t number, ConnectionSlot& slot) {
  ConnectionRequest* const previous = slot.output.LastBeforeLetter(number);
  ConnectionRequest* parcel = previous;
  if (!TakesMorePushes(previous)) {
    parcel = parcels_.Acquire();
    parcel->is_parcel = true;
    slot.output.InsertAfter(previous, parcel);
    // A connection with older output goes on by itself.
    if (slot.connection.ready() == 0) changed_.push_back(AddressOf(slot));
    host_.OnOutputReady(slot, parcel);
  }
  auto& parts = parcel->response().parts();
  // A pooled parcel grows once.
  if (parts.size() == parts.capacity()) parts.reserve(kGatherParts);
  for (const NetworkSend::Part& part : letter.parts) parts.push_back(part);
  parcel->notifies = letter.kind == Letter::Kind::kPushAndNotify;
  parcel->in_flight_bytes += letter.charged_bytes;
  host_.OnParcelResized(slot, parcel, parcel->budget_bytes + letter.charged_bytes);
}

bool Courier::TryDefer(const ConnectionSlot& slot, ConnectionRequest* answer) {
  if (answer->letters_before() <= round_.delivered()) return false;
  const bool may_follow_push =
      answer->response_kind() != ResponseKind::kNoOp && slot.session.link->unsent_bytes() > 0;
  const bool congested = answer->letters_before() - round_.delivered() > kCongestedLetters;
  if (!may_follow_push && !congested) return false;
  deferred_.push_back(answer);
  return true;
}

void Courier::ReleaseDeferred() {
  std::erase_if(deferred_, [this](ConnectionRequest* answer) {
    if (answer->letters_before() > round_.delivered()) return false;
    ConnectionSlot& slot = table_.At(answer->slot());
    changed_.push_back(AddressOf(slot));
    host_.OnOutputReady(slot, answer);
    return true;
  });
}

void Courier::FinishParcel(ConnectionSlot& slot, ConnectionRequest* parcel, bool sent) {
  slot.session.link->CountSent(static_cast<uint32_t>(parcel->in_flight_bytes));
  if (sent && parcel->notifies) notices_.TellSent(*slot.session.link);
  Recycle(slot, parcel);
}

void Courier::Recycle(ConnectionSlot& slot, ConnectionRequest* parcel) {
  slot.connection.OnParcelDone();
  host_.OnParcelResized(slot, parcel, 0);
  parcel->in_flight_bytes = 0;
  // Unlike clear, erase keeps the memory.
  auto& parts = parcel->response().parts();
  parts.erase(parts.begin(), parts.end());
  parcels_.Release(parcel);
}

// --- a connection's life -------------------------------------------------------------

void Courier::Open(ConnectionSlot& slot) {
  slot.session.link = office_.MakeLink().Leak();
  Arrive(slot);
  if (slot.stream == nullptr) TellOpen(slot);
}

void Courier::TellOpen(ConnectionSlot& slot) {
  slot.connection.OnLinked();
  notices_.TellOpen(*slot.session.link, slot.session);
}

void Courier::TellHalfClose(ConnectionSlot& slot) {
  ConnectionLink& link = *slot.session.link;
  if (!link.is_open()) return slot.connection.CloseAfterFlush(CloseReason::kClosedByHandler);
  slot.connection.OnHalfCloseTold(notices_.TellHalfClose(link) == AfterHalfClose::kKeepSending);
}

void Courier::EndPushes(ConnectionSlot& slot) {
  ConnectionLink& link = *slot.session.link;
  if (!link.is_open()) slot.connection.CloseAfterFlush(CloseReason::kClosedByHandler);
  slot.connection.OnPushesEnding();
  if (slot.connection.close_reason() == CloseReason::kDrained) notices_.TellDrain(link);
  PeerHandle(&link).Close();
}

void Courier::TellClose(ConnectionSlot& slot) {
  slot.connection.OnCloseTold();
  notices_.TellClose(*slot.session.link, slot.connection.close_reason());
}

void Courier::Release(Session& session) {
  std::exchange(session.link, nullptr)->ReleaseReference();
}

// --- migration ---------------------------------------------------------------------

void Courier::Depart(ConnectionSlot& slot) {
  slot.connection.OnOperationSubmitted();
  office_.Depart(*slot.session.link);
}

void Courier::ReturnUnsent(ConnectionSlot& slot) {
  if (slot.output.empty()) return;
  slot.output.TrimFront();
  std::vector<Letter> letters;
  while (!slot.output.empty()) {
    ConnectionRequest* const parcel = slot.output.Pop();
    DCHECK(parcel->is_parcel);
    letters.push_back({parcel->notifies ? Letter::Kind::kPushAndNotify : Letter::Kind::kPush,
                       static_cast<uint32_t>(parcel->in_flight_bytes), parcel->response().parts()});
    Recycle(slot, parcel);
  }
  office_.Return(*slot.session.link, std::move(letters));
}

void Courier::Arrive(ConnectionSlot& slot) {
  for (const Letter& letter : office_.Arrive(*slot.session.link, mailbox_, AddressOf(slot))) {
    Deliver(letter, round_.delivered(), slot);
  }
  // The caller settles the connection.
  changed_.clear();
}

void Courier::Drop(ConnectionMigration& migration, CloseReason reason) {
  Session& session = migration.session;
  office_.Disconnect(*session.link);
  if (migration.connection.linked()) notices_.TellClose(*session.link, reason);
  Release(session);
}

}  // namespace gyre
