#include "engine/network/connection/push_sender.h"

#include <utility>

#include "engine/network/connection/output_queue.h"
#include "engine/network/push/peer_handle.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// A turn starts no more sends than the next turn can reap beside other traffic.
constexpr size_t kSendsPerTurn = 128;
constexpr size_t kDeliveriesPerTurn = kSendsPerTurn * DeliveryRound::kPushes;
// A backlog shrinks by whole batches, so a batch of this size takes no further push.
constexpr int64_t kFullBatchBytes = int64_t{64} * 1024;
// With more pushes ahead of it, every answer waits. That slows down the clients that publish.
constexpr uint64_t kCongestedPushes = 2 * DeliveryRound::kPushes;

SlotAddress AddressOf(const ConnectionSlot& slot) { return {slot.index, slot.generation}; }

bool TakesMorePushes(ConnectionRequest* output) {
  return output != nullptr && output->is_parcel && !output->notifies &&
         output->in_flight_bytes < kFullBatchBytes &&
         output->response().parts().size() < kGatherParts;
}

}  // namespace

PushSender::PushSender(Host& host, ConnectionNotices& notices, ConnectionTable& table,
                       std::atomic<uint64_t>& posted)
    : host_(host),
      notices_(notices),
      router_(notices.post_office()),
      table_(table),
      posted_(posted),
      round_(posted.load(std::memory_order_relaxed)) {}

PushSender::~PushSender() {
  table_.ForEach([](ConnectionSlot& slot) { Release(slot.session); });
}

void PushSender::Start(std::function<void()> wake) {
  mailbox_ = router_.OpenMailbox(&posted_, std::move(wake));
}

void PushSender::Stop() {
  table_.ForEach([this](ConnectionSlot& slot) {
    slot.connection.Abort(CloseReason::kStopped);
    Disconnect(slot);
    if (slot.connection.linked()) TellClose(slot);
  });
  router_.CloseMailbox(mailbox_);
  // The pushes must not hold their buffers and files beyond the stop.
  round_ = DeliveryRound(posted_.load(std::memory_order_relaxed));
}

// --- output ------------------------------------------------------------------------

void PushSender::RunOnce() {
  const uint64_t delivered = round_.delivered();
  size_t deliveries = 0;
  while (HasMail() && changed_.size() < kSendsPerTurn && deliveries < kDeliveriesPerTurn) {
    if (!round_.has_pushes()) router_.Collect(mailbox_, round_.PushesToFill());
    round_.Step([&](const Push& push, uint64_t number, SlotAddress address) {
      ++deliveries;
      ConnectionSlot* const slot = table_.Find(address.index, address.generation);
      if (slot != nullptr) Deliver(push, number, *slot);
    });
  }
  if (round_.delivered() != delivered) ReleaseDeferred();
  for (const SlotAddress address : changed_) {
    ConnectionSlot* const slot = table_.Find(address.index, address.generation);
    if (slot != nullptr) host_.OnDelivered(*slot);
  }
  changed_.clear();
}

void PushSender::Deliver(const Push& push, uint64_t number, ConnectionSlot& slot) {
  switch (push.kind) {
    case Push::Kind::kPush:
    case Push::Kind::kPushAndNotify:
      if (!slot.connection.output_dead()) Pack(push, number, slot);
      return;
    case Push::Kind::kClose:
      slot.connection.OnLastPush();
      break;
    case Push::Kind::kOverflow:
      if (!slot.connection.output_dead()) host_.OnOverflow(slot);
      break;
    case Push::Kind::kInvalid:
      slot.connection.Abort(CloseReason::kSendFailed);
      break;
    case Push::Kind::kMoved:
      slot.connection.OnOperationRetired();
      break;
  }
  changed_.push_back(AddressOf(slot));
}

void PushSender::Pack(const Push& push, uint64_t number, ConnectionSlot& slot) {
  ConnectionRequest* const previous = slot.output.LastBeforePush(number);
  ConnectionRequest* batch = previous;
  if (!TakesMorePushes(previous)) {
    batch = batches_.Acquire();
    batch->is_parcel = true;
    slot.output.InsertAfter(previous, batch);
    // A connection with older output goes on by itself.
    if (slot.connection.ready() == 0) changed_.push_back(AddressOf(slot));
    host_.OnOutputReady(slot, batch);
  }
  auto& parts = batch->response().parts();
  // A pooled batch grows once.
  if (parts.size() == parts.capacity()) parts.reserve(kGatherParts);
  for (const NetworkSend::Part& part : push.parts) parts.push_back(part);
  batch->notifies = push.kind == Push::Kind::kPushAndNotify;
  batch->in_flight_bytes += push.charged_bytes;
  host_.OnParcelResized(slot, batch, batch->budget_bytes + push.charged_bytes);
}

bool PushSender::TryDefer(const ConnectionSlot& slot, ConnectionRequest* answer) {
  if (answer->pushes_before() <= round_.delivered()) return false;
  const bool may_follow_push =
      answer->response_kind() != ResponseKind::kNoOp && slot.session.link->unsent_bytes() > 0;
  const bool congested = answer->pushes_before() - round_.delivered() > kCongestedPushes;
  if (!may_follow_push && !congested) return false;
  deferred_.push_back(answer);
  return true;
}

void PushSender::ReleaseDeferred() {
  std::erase_if(deferred_, [this](ConnectionRequest* answer) {
    if (answer->pushes_before() > round_.delivered()) return false;
    ConnectionSlot& slot = table_.At(answer->slot());
    changed_.push_back(AddressOf(slot));
    host_.OnOutputReady(slot, answer);
    return true;
  });
}

void PushSender::FinishBatch(ConnectionSlot& slot, ConnectionRequest* batch, bool sent) {
  slot.session.link->CountSent(static_cast<uint32_t>(batch->in_flight_bytes));
  if (sent && batch->notifies) notices_.TellSent(*slot.session.link);
  Recycle(slot, batch);
}

void PushSender::Recycle(ConnectionSlot& slot, ConnectionRequest* batch) {
  slot.connection.OnPushBatchDone();
  host_.OnParcelResized(slot, batch, 0);
  batch->in_flight_bytes = 0;
  // Unlike clear, erase keeps the memory. The next connection would be charged for a longer list.
  auto& parts = batch->response().parts();
  if (parts.capacity() > kGatherParts) parts.clear();
  parts.erase(parts.begin(), parts.end());
  batches_.Release(batch);
}

// --- a connection's life -------------------------------------------------------------

void PushSender::Open(ConnectionSlot& slot) {
  slot.session.link = router_.MakeLink().Leak();
  Arrive(slot);
  if (slot.stream == nullptr) TellOpen(slot);
}

void PushSender::TellOpen(ConnectionSlot& slot) {
  slot.connection.OnLinked();
  notices_.TellOpen(*slot.session.link, slot.session);
}

void PushSender::TellHalfClose(ConnectionSlot& slot) {
  ConnectionLink& link = *slot.session.link;
  if (!link.is_open()) return slot.connection.CloseAfterFlush(CloseReason::kClosedByHandler);
  slot.connection.OnHalfCloseTold(notices_.TellHalfClose(link) == AfterHalfClose::kKeepSending);
}

void PushSender::EndPushes(ConnectionSlot& slot) {
  ConnectionLink& link = *slot.session.link;
  if (!link.is_open()) slot.connection.CloseAfterFlush(CloseReason::kClosedByHandler);
  slot.connection.OnPushesEnding();
  if (slot.connection.close_reason() == CloseReason::kDrained) notices_.TellDrain(link);
  PeerHandle(&link).Close();
}

void PushSender::TellClose(ConnectionSlot& slot) {
  slot.connection.OnCloseTold();
  notices_.TellClose(*slot.session.link, slot.connection.close_reason());
}

void PushSender::Release(Session& session) {
  std::exchange(session.link, nullptr)->ReleaseReference();
}

// --- migration ---------------------------------------------------------------------

void PushSender::Depart(ConnectionSlot& slot) {
  slot.connection.OnOperationSubmitted();
  router_.Depart(*slot.session.link);
}

void PushSender::ReturnUnsent(ConnectionSlot& slot) {
  if (slot.output.empty()) return;
  // The batches that left whole have been finished, so only the front may have begun.
  slot.output.TrimFront();
  std::vector<Push> pushes;
  while (!slot.output.empty()) {
    ConnectionRequest* const batch = slot.output.Pop();
    DCHECK(batch->is_parcel);
    pushes.push_back({batch->notifies ? Push::Kind::kPushAndNotify : Push::Kind::kPush,
                      static_cast<uint32_t>(batch->in_flight_bytes), batch->response().parts()});
    Recycle(slot, batch);
  }
  router_.Return(*slot.session.link, std::move(pushes));
}

void PushSender::Arrive(ConnectionSlot& slot) {
  for (const Push& push : router_.Arrive(*slot.session.link, mailbox_, AddressOf(slot))) {
    Deliver(push, round_.delivered(), slot);
  }
  // The caller advances the connection.
  changed_.clear();
}

void PushSender::Drop(ConnectionMigration& migration, CloseReason reason) {
  Session& session = migration.session;
  router_.Disconnect(*session.link);
  if (migration.connection.linked()) notices_.TellClose(*session.link, reason);
  Release(session);
}

}  // namespace gyre
