#include "engine/network/processor/processor.h"

#include <algorithm>
#include <utility>

#include "engine/fs/file_closer.h"
#include "engine/network/connection/response_sender.h"
#include "engine/network/request/login.h"
#include "engine/network/request/request_run.h"
#include "engine/network/request/response.h"
#include "glog/logging.h"

namespace gyre {

using uring::Completion;
using uring::OpKind;

namespace {

constexpr size_t kMaxCompletions = 256;
// A storm of new connections must not starve the open connections.
constexpr int kMaxNewPerTurn = 20;
// Busy peers may never leave the ring empty.
constexpr int kMaxReapsBeforeDrain = 16;

// Null for null and for a throttle signal.
ConnectionRequest* AsAnswer(ResponseNode* response) {
  if (response == nullptr || response->kind >= ResponseKind::kStartThrottling) return nullptr;
  return static_cast<ConnectionRequest*>(static_cast<Request*>(response));
}

// A frame that is assembled from all its buffers at once is copied once.
bool ReceivesMore(const Completion& completion, const Completion& next) {
  return completion.token == next.token && next.buffer_id != uring::kNoBuffer;
}

// Whether the connection's step may be left until its next event, which could be far off.
bool MayWait(const Connection& connection) {
  const ConnectionStep step = connection.Decide();
  // The bound on receiving ahead changes for all connections at once, without their steps.
  return step == ConnectionStep::kNone || step == ConnectionStep::kReceive ||
         step == ConnectionStep::kReceiveDirect || step == ConnectionStep::kCancelReceive;
}

}  // namespace

Processor::Processor(ProcessorSeat& seat, const ProcessorOptions& options, const Shared& shared,
                     std::unique_ptr<uring::Ring> ring)
    : seat_(seat),
      channel_(shared.channel),
      slab_(shared.slab),
      metrics_(shared.metrics),
      ring_(std::move(ring)),
      options_(options),
      limits_{options_.connection.receive_ahead_bytes, options_.connection.receive_ahead_bytes,
              options_.connection.max_in_flight_requests_per_connection,
              options_.connection.max_in_flight_bytes_per_connection, ring_->recv_is_multishot()},
      table_(options_.max_connections, limits_, seat.first_generation()),
      intakes_(*ring_, metrics_, seat),
      close_log_(turn_, shared.request_metrics),
      shortage_(turn_, channel_.heap_trim()),
      request_memory_(*this, turn_, table_, seat_, limits_, channel_.memory(), shared.slab,
                      shared.large_ranges, shortage_, close_log_, metrics_),
      response_memory_(*this, turn_, table_, options_, shortage_, close_log_, metrics_),
      streams_(table_, seat_, shared.slab, request_memory_, close_log_),
      receiver_(*this, turn_, *ring_, seat_.receive_buffers(), options_, limits_, request_memory_,
                response_memory_, streams_, metrics_),
      responder_(*this, turn_, *ring_, table_, options_, limits_, response_memory_, close_log_,
                 shared.request_metrics, metrics_, shared.slab, seat_,
                 shared.handler.connection_notices()),
      handover_(table_, seat_, channel_, metrics_, this),
      dispatcher_(*this, turn_, seat_, options_, limits_, channel_, shared.handler, request_memory_,
                  response_memory_, receiver_, responder_, handover_, close_log_, thread_,
                  metrics_),
      deadlines_(*this, turn_, table_, options_, receiver_, close_log_, metrics_,
                 channel_.clock().NowNs()),
      closer_(*this, turn_, *ring_, table_, seat_, options_, request_memory_, response_memory_,
              receiver_, responder_, dispatcher_, deadlines_, close_log_, thread_, metrics_),
      drain_(*this, turn_, table_, dispatcher_, deadlines_, metrics_, ring_.get()),
      migrator_(*this, turn_, table_, seat_, limits_, request_memory_, response_memory_, responder_,
                dispatcher_, deadlines_, closer_, metrics_),
      lister_(turn_, table_, seat_.index()),
      writer_(*ring_),
      push_sender_(responder_.push_sender()),
      completions_(kMaxCompletions) {
  if (push_sender_ != nullptr) {
    // A cancelled send keeps its count since Linux 6.1. The nearest feature to probe is of 6.2.
    limits_.may_cancel_sends = ring_->zero_copy_is_reported();
  }
  responder_.set_receive_delays(receiver_.delays());
  seat_.Take(*ring_, metrics_);
  thread_.responses_queued = seat_.responses_queued();
  thread_.kind = NetworkThread::Kind::kProcessor;
  thread_.index = seat_.index();
  thread_.started_ns = channel_.clock().NowNs();
  thread_.listener = shared.listener_name;
  thread_.ring = ring_.get();
  thread_.open_connections = &seat_.open_connection_count();
  metrics_.threads.Add(&thread_);
}

Processor::~Processor() {
  metrics_.threads.Remove(&thread_);
  // The thread never started, or stopped with connections left.
  channel_.ForgetWaiter(&seat_);
  NewConnection connection;
  while (seat_.TryPopConnection(&connection))
    closer_.Drop(std::move(connection), CloseReason::kStopped);
  seat_.Leave(table_.last_generation());
}

int64_t Processor::requests_awaiting_answer() const ABSL_NO_THREAD_SAFETY_ANALYSIS {
  return responder_.requests_awaiting_answer();
}

void Processor::Order(ControlMailbox::Posted orders) {
  control_.Post(std::move(orders));
  seat_.WakeIfParked();
}

// --- the owner's thread ----------------------------------------------------------

void Processor::OnThreadStart() {
  owner_.Bind();
  owner_.Assert();
  SetFreesFilesInBackground(true);
  if (push_sender_ != nullptr) push_sender_->Start([this] { seat_.WakeIfParked(); });
  start_status_ = ring_->Attach();
  if (start_status_.ok()) start_status_ = ring_->MakeSendsNonBlocking();
  if (start_status_.ok()) start_status_ = seat_.receive_buffers().Provide(*ring_);
  if (start_status_.ok()) {
    registered_buffers_ = ring_->RegisterBuffers(slab_.RegisteredBuffers());
    if (registered_buffers_.ok()) responder_.OnSlabRegistered();
  }
  UpdateInlineLane();
  started_.store(true, std::memory_order_release);
  started_.notify_all();
}

void Processor::OnThreadStop() {
  owner_.Assert();
  AwaitWrite();
  seat_.inline_lane()->Close();
  handover_.Stop();
  streams_.Stop();
  intakes_.Abandon();
  if (push_sender_ != nullptr) push_sender_->Stop();
  closer_.AbandonAll();
  // Grants that came too late to be called off: their waits go with this processor.
  while (seat_.PopGranted() != nullptr) {
  }
  for (std::shared_ptr<ConnectionList>& list : control_.Take().lists) lister_.Add(std::move(list));
  lister_.Stop();
  responder_.Stop();
  stopped_ = true;
  thread_.turn_began_ns.store(NetworkThread::kNoTurn, std::memory_order_relaxed);
  SetFreesFilesInBackground(false);
  owner_.Unbind();
}

// The end of this thread would cancel the write, for which others wait.
void Processor::AwaitWrite() {
  while (!writer_.is_idle()) {
    if (reaped_ == 0) reaped_ = ring_->SubmitAndReap(absl::MakeSpan(completions_), -1);
    for (const Completion& each : absl::MakeSpan(completions_).first(std::exchange(reaped_, 0))) {
      // A stop abandons the connections, and their completions with them. An accepted socket needs
      // an owner.
      if (each.token == uring::InlineWriter::kToken || each.token.kind == OpKind::kAccept)
        OnCompletion(each);
    }
  }
}

bool Processor::RunOnce(int64_t now_ns) {
  owner_.Assert();
  if (!start_status_.ok()) return false;
  turn_.Begin(now_ns);
  thread_.turn_began_ns.store(now_ns, std::memory_order_relaxed);
  thread_.waits.OnWoken(now_ns);

  bool worked = TakeCompletions();
  worked |= intakes_.RunOnce(now_ns);
  worked |= DrainMailboxes();
  worked |= TakeOrders();
  worked |= lister_.HasWork();
  if (lister_.HasWork()) lister_.Continue();
  receiver_.RunOnce();
  ExpireDeadlines();
  request_memory_.RunOnce();
  shortage_.RunOnce();
  if (response_memory_.is_short()) responder_.MaybeMeasureReaders();
  response_memory_.RunOnce(responder_.zero_copy_excess_bytes());
  worked |= ServeLines(worked);
  response_memory_.Enforce(/*has_pushes=*/push_sender_ != nullptr);
  receiver_.gate().RunOnce();
  if (migrator_.retiring() && HoldsNothing()) retired_.store(true, std::memory_order_release);
  drain_.RunOnce();
  handover_.WakeHandlers();

  UpdateReceiveAhead();
  next_deadline_ns_ =
      std::min({deadlines_.NextDeadlineNs(), intakes_.NextDeadlineNs(), drain_.NextDeadlineNs(),
                shortage_.NextDeadlineNs(), request_memory_.NextDeadlineNs(),
                response_memory_.NextDeadlineNs(), receiver_.NextDeadlineNs()});
  if (options_.reap_every_turn) return worked;
  return HasLines() || !MailboxesEmpty() || response_memory_.CanServeWaiters();
}

int64_t Processor::NextDeadlineNs() const {
  owner_.Assert();
  return next_deadline_ns_;
}

void Processor::Wait(int64_t now_ns, int64_t deadline_ns) {
  owner_.Assert();
  if (!start_status_.ok()) return;
  thread_.turn_began_ns.store(NetworkThread::kNoTurn, std::memory_order_relaxed);
  int64_t wait_ns = -1;
  if (deadline_ns != ThreadBody::kNever) {
    // The ring takes microseconds at best; waking early would only loop.
    wait_ns = std::max<int64_t>(0, deadline_ns - now_ns);
  }
  seat_.Park();
  if (!MailboxesEmpty()) wait_ns = 0;
  if (wait_ns != 0) thread_.waits.Begin(now_ns);
  reaped_ = ring_->SubmitAndReap(absl::MakeSpan(completions_), wait_ns);
  if (wait_ns != 0) thread_.waits.End();
  seat_.Unpark();
}

void Processor::CheckInvariants() const {
  owner_.Assert();
  // A stop abandons the connections in whatever state they are.
  if (stopped_) return;
  table_.CheckInvariants();
  request_memory_.CheckInvariants();
  response_memory_.CheckInvariants();
  deadlines_.CheckInvariants();
  table_.ForEach([this](const ConnectionSlot& slot) {
    owner_.Assert();
    CheckAtRest(slot.connection);
  });
}

void Processor::CheckAtRest(const Connection& connection) const {
  CHECK(MayWait(connection)) << "the step " << ToString(connection.Decide()) << " was not taken";
  CHECK(!closer_.closing_all() || connection.shutdown_done());
  CHECK(!drain_.past_grace() || connection.draining());
  CHECK(!migrator_.retiring() || stopping() || connection.migrating());
}

bool Processor::TakeCompletions() {
  // While work is queued the thread does not get to Wait, which would have reaped the ring.
  if (reaped_ == 0 && (options_.reap_every_turn || HasLines() || more_new_connections_ ||
                       HasPushes() || !writer_.is_idle())) {
    reaped_ = ring_->SubmitAndReap(absl::MakeSpan(completions_), 0);
  }
  const size_t reaped = std::exchange(reaped_, 0);
  responder_.set_allows_long_chunk(reaped == 1 && !HasLines() && MailboxesEmpty());
  // An overdue write goes to log-io, because this ring would submit it only after the last step.
  WritePlug plug(channel_.clock());
  for (size_t i = 0; i < reaped; ++i) {
    plug.BeforeStep();
    ConnectionSlot* const slot = OnCompletion(completions_[i]);
    if (slot == nullptr) continue;
    if (i + 1 == reaped || !ReceivesMore(completions_[i], completions_[i + 1])) Advance(*slot);
  }
  const bool has_run_posted = seat_.inline_lane()->RunPosted([&plug] { plug.BeforeStep(); });
  if (!migrator_.retiring()) FlushToOwnRing(plug);
  return reaped > 0 || has_run_posted;
}

void Processor::FlushToOwnRing(WritePlug& plug) {
  const uring::InlineWriter::Scope writing(writer_, turn_.now_ns);
  plug.Flush();
  // All producers wait for a write, so it starts before the turn's other work.
  if (!writer_.is_idle() && (HasLines() || !MailboxesEmpty())) ring_->SubmitAndReap({}, 0);
}

bool Processor::ServeLines(bool has_worked) {
  const bool had_lines = HasLines();
  // The sends of this turn's other work reach the kernel only after the lines.
  responder_.set_allows_long_chunk(!has_worked && responder_.has_one_turn() &&
                                   !dispatcher_.has_yielded() && MailboxesEmpty());
  if (dispatcher_.has_yielded()) dispatcher_.ServeYielded();
  if (responder_.has_turns()) responder_.ServeTurns();
  if (!HasPushes()) return had_lines;
  push_sender_->RunOnce();
  return true;
}

void Processor::ExpireDeadlines() {
  deadlines_.ForEachExpired([this](ConnectionSlot& slot) {
    owner_.Assert();
    if (Closer::IsEnding(slot)) {
      closer_.OnDeadline(slot);
    } else {
      responder_.MeasureReader(slot);
      deadlines_.OnDeadline(slot);
    }
    Advance(slot);
  });
}

// While memory is short, bytes that must wait for their turn stay in the sockets.
void Processor::UpdateReceiveAhead() {
  limits_.receive_ahead_bytes =
      response_memory_.budget().HasRoomAhead() ? options_.connection.receive_ahead_bytes : 0;
}

void Processor::UpdateInlineLane() {
  if (options_.connection.dispatch == Dispatch::kInline) return seat_.inline_lane()->Open();
  seat_.inline_lane()->Close();
}

bool Processor::HoldsNothing() const {
  return open_connections() == 0 && table_.size() == 0 &&
         seat_.receive_buffers().lent_count() == 0 && !seat_.HasMail() &&
         seat_.listening_sockets() == 0 && writer_.is_idle();
}

// --- mailboxes -------------------------------------------------------------------

bool Processor::MailboxesEmpty() const {
  return control_.empty() && !lister_.HasWork() && !seat_.HasMail() && intakes_.AtRest() &&
         !HasPushes() && !receiver_.HasWork() && !streams_.HasMail();
}

bool Processor::TakeResponses() {
  ResponseNode* response = seat_.PopResponse();
  if (response == nullptr) return false;
  const int64_t taken_ns = channel_.clock().NowNs();
  while (response != nullptr) {
    ConnectionRequest* const answer = AsAnswer(response);
    if (answer == nullptr) {
      deadlines_.OnThrottleSignal(static_cast<ThrottleSignal*>(response));
      response = seat_.PopResponse();
      continue;
    }
    ConnectionSlot& slot = table_.At(answer->slot());
    responder_.OnResponse(answer, taken_ns);
    response = seat_.PopResponse();
    // Consecutive answers of a connection leave in one send.
    const ConnectionRequest* const next = AsAnswer(response);
    if (next == nullptr || next->slot() != slot.index) Advance(slot);
  }
  return true;
}

bool Processor::TakeHandshakeSteps() {
  if (!streams_.HasMail()) return false;
  while (ConnectionSlot* const slot = streams_.PopStep()) {
    const bool established = streams_.OnStepDone(*slot);
    if (established && push_sender_ != nullptr) push_sender_->TellOpen(*slot);
    receiver_.ReportInput(*slot, established);
    Advance(*slot);
  }
  return true;
}

bool Processor::DrainMailboxes() {
  bool any = TakeResponses();
  any |= TakeHandshakeSteps();
  while (RequestRun* run = seat_.PopRunStarted()) {
    ConnectionRequest* const first = run->first;
    ConnectionSlot& slot = table_.At(first->slot());
    dispatcher_.OnRunStarted(slot, first);
    Advance(slot);
    any = true;
  }
  while (MpscNode* node = seat_.PopGranted()) {
    request_memory_.OnGranted(*static_cast<MemoryWait*>(node)->slot);
    any = true;
  }
  if (const uint32_t lanes = seat_.TakeRoom()) {
    handover_.OnRoom(lanes);
    any = true;
  }
  NewConnection connection;
  int new_count = 0;
  while (new_count < kMaxNewPerTurn && seat_.TryPopConnection(&connection)) {
    // A migrating connection brings requests, which must not start under replaced options.
    // Only a look after the pop sees every order that was posted before the connection.
    TakeOrders();
    OnNewConnection(std::move(connection));
    ++new_count;
  }
  more_new_connections_ = new_count == kMaxNewPerTurn;
  any |= new_count > 0;
  if (seat_.TakeShed()) {
    closer_.Shed();
    any = true;
  }
  if (seat_.TakeStallCheck()) {
    responder_.MaybeMeasureReaders();
    response_memory_.MaybeReclaim();
    any = true;
  }
  return any;
}

void Processor::TakeDrainOrder() {
  DCHECK_EQ(reaped_, 0U);
  // The drain looks for requests in the sockets. The kernel may have moved one from there into a
  // completion, for example at the end of a delay.
  for (int i = 0; i < kMaxReapsBeforeDrain; ++i) {
    reaped_ = ring_->SubmitAndReap(absl::MakeSpan(completions_), 0);
    if (reaped_ == 0) break;
    TakeCompletions();
  }
  drain_.Begin();
}

bool Processor::TakeOrders() {
  if (control_.empty()) return false;
  ControlMailbox::Posted orders = control_.Take();
  if (orders.drain && !drain_.begun()) TakeDrainOrder();
  if (orders.close_all && !closer_.closing_all()) closer_.CloseAll();
  if (orders.rebalance_to != nullptr && !migrator_.retiring() && !stopping()) {
    intakes_.MoveSurplusTo(orders.rebalance_to);
    migrator_.GiveSurplus(orders.rebalance_to);
  }
  if (orders.retire_to != nullptr && !migrator_.retiring()) {
    intakes_.MoveTo(orders.retire_to);
    receiver_.AwaitAllBuffers();
    migrator_.Retire(orders.retire_to);
  }
  if (orders.options.has_value()) SetOptions(*orders.options);
  for (std::shared_ptr<ConnectionList>& list : orders.lists) lister_.Add(std::move(list));
  return true;
}

void Processor::SetOptions(const ConnectionOptions& options) {
  options_.connection = options;
  const int64_t ahead_bytes = options.receive_ahead_bytes;
  const bool new_limits = limits_.complete_ahead_bytes != ahead_bytes ||
                          limits_.max_in_flight != options.max_in_flight_requests_per_connection ||
                          limits_.max_in_flight_bytes != options.max_in_flight_bytes_per_connection;
  limits_.max_in_flight = options.max_in_flight_requests_per_connection;
  limits_.max_in_flight_bytes = options.max_in_flight_bytes_per_connection;
  limits_.complete_ahead_bytes = ahead_bytes;
  UpdateReceiveAhead();
  UpdateInlineLane();
  table_.ForEach([this, ahead_bytes, new_limits](ConnectionSlot& slot) {
    owner_.Assert();
    if (Closer::IsEnding(slot)) return;
    // The entries lie where the old time-outs put them.
    deadlines_.Arm(slot);
    if (!new_limits) return;
    slot.connection.OnLimitsChanged();
    // An armed multishot receive would ignore the new limit and empty the socket.
    const bool is_armed = slot.connection.receiving() == Connection::Receiving::kProvided;
    if (ahead_bytes == 0 && is_armed) receiver_.CancelReceive(slot);
    Advance(slot);
  });
}

// --- connections -----------------------------------------------------------------

void Processor::OnNewConnection(NewConnection connection) {
  // The connection was already on its way when this processor left the set.
  if (migrator_.retiring() && !stopping()) return migrator_.PassOn(std::move(connection));
  const bool is_new = connection.migration == nullptr;
  const bool too_late = is_new && (closer_.closing_all() || drain_.past_grace());
  ConnectionSlot* const slot = too_late ? nullptr : table_.Acquire();
  if (slot == nullptr) return closer_.Drop(std::move(connection), CloseReason::kShed);
  slot->fd = connection.fd;
  slot->quota = std::move(connection.quota);
  if (is_new) {
    Open(*slot, connection);
  } else {
    migrator_.Arrive(*slot, *connection.migration);
    drain_.OnArrived(*slot);
    if (closer_.closing_all()) slot->connection.Abort(CloseReason::kStopped);
  }
  Advance(*slot);
}

void Processor::Open(ConnectionSlot& slot, const NewConnection& connection) {
  slot.last_progress_ns = turn_.now_ns;
  slot.session.listener = connection.listener;
  slot.session.peer = PeerAddress::Of(connection.peer);
  if (connection.listener->has_logins()) slot.session.owned_login = std::make_unique<Login>();
  if (connection.listener->streams != nullptr) streams_.Open(slot);
  slot.traffic = ConnectionTraffic{.opened_ns = turn_.now_ns};
  ++thread_.connections_opened;
  metrics_.connections_accepted.Increment();
  metrics_.connections.Increment();
  deadlines_.Arm(slot);
  if (push_sender_ != nullptr) push_sender_->Open(slot);
}

void Processor::Advance(ConnectionSlot& slot) {
  owner_.Assert();
  for (;;) {
    switch (slot.connection.Decide()) {
      case ConnectionStep::kNone:
        if (slot.connection.peer_sends_no_more()) slot.output.TellPeerFinished();
        if (!slot.connection.mid_frame()) return;
        if (!slot.connection.closing()) receiver_.quick_acks().OnIncompleteFrame(slot);
        dispatcher_.MaybeEndWait(slot);
        return;
      case ConnectionStep::kReceive:
        receiver_.Receive(slot);
        break;
      case ConnectionStep::kReceiveDirect:
        receiver_.ReceiveDirect(slot);
        break;
      case ConnectionStep::kCancelReceive:
        receiver_.CancelReceive(slot);
        break;
      case ConnectionStep::kWatchHangup:
        receiver_.WatchHangup(slot);
        break;
      case ConnectionStep::kDispatch:
        dispatcher_.DispatchFrames(slot);
        break;
      case ConnectionStep::kSend:
        responder_.Send(slot);
        break;
      case ConnectionStep::kDropResponses:
        responder_.DropResponses(slot);
        break;
      case ConnectionStep::kDetach:
        migrator_.Detach(slot);
        break;
      case ConnectionStep::kMigrate:
        migrator_.Migrate(slot);
        return;
      case ConnectionStep::kTellHalfClose:
        push_sender_->TellHalfClose(slot);
        break;
      case ConnectionStep::kEndPushes:
        push_sender_->EndPushes(slot);
        break;
      case ConnectionStep::kTellClose:
        push_sender_->TellClose(slot);
        break;
      case ConnectionStep::kEndStream:
        ResponseSender::EndStream(slot);
        break;
      case ConnectionStep::kLinger:
        closer_.Linger(slot);
        break;
      case ConnectionStep::kShutdown:
        closer_.Shutdown(slot);
        break;
      case ConnectionStep::kClose:
        closer_.CloseSocket(slot);
        break;
      case ConnectionStep::kFree:
        closer_.Free(slot);
        return;
    }
  }
}

ConnectionSlot* Processor::OnCompletion(const Completion& completion) {
  const uring::Token& token = completion.token;
  if (token.kind == OpKind::kAccept) {
    intakes_.OnCompletion(completion, turn_.now_ns);
    return nullptr;
  }
  if (token == uring::InlineWriter::kToken) {
    writer_.OnCompletion(completion.result, turn_.now_ns);
    return nullptr;
  }
  // The token names a send, not a slot.
  if (token.kind == OpKind::kSendZeroCopy) return responder_.OnZeroCopy(completion);
  ConnectionSlot& slot = table_.At(token.slot);
  if (!ConnectionTable::IsCurrent(slot, token)) {
    // Only a bug leads here: a slot is freed with nothing in flight.
    LOG_IF(DFATAL, true) << "completion of a freed connection, kind "
                         << static_cast<int>(token.kind);
    if (completion.buffer_id != uring::kNoBuffer) {
      seat_.receive_buffers().Take(completion.buffer_id, 0);
    }
    return nullptr;
  }
  if (!completion.more) slot.connection.OnOperationRetired();
  if (token.kind != OpKind::kCancel) OnOperation(slot, completion);
  return &slot;
}

void Processor::OnOperation(ConnectionSlot& slot, const Completion& completion) {
  const OpKind kind = completion.token.kind;
  DCHECK(kind == OpKind::kRecv || kind == OpKind::kPoll || kind == OpKind::kSend ||
         kind == OpKind::kSplice || kind == OpKind::kFile)
      << "kind " << static_cast<int>(kind);
  switch (ConnectionTable::OperationOf(completion.token)) {
    case Operation::kReceive:
      return receiver_.OnReceive(slot, completion);
    case Operation::kReceiveDirect:
      return receiver_.OnReceiveDirect(slot, completion);
    case Operation::kReadable:
      return receiver_.OnReadable(slot, completion);
    case Operation::kHangup:
      return receiver_.OnHangup(slot, completion);
    case Operation::kSend:
    case Operation::kWritable:
    case Operation::kSplice:
    case Operation::kFileRead:
      return responder_.OnCompletion(slot, completion);
  }
}

}  // namespace gyre
