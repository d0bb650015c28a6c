#include "engine/network/connector.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "glog/logging.h"

namespace gyre {
namespace {

using uring::Completion;
using uring::OpKind;
using uring::Token;

constexpr size_t kCompletionsPerTurn = 512;
// With a shorter time before the watch for a reset, busy connections would pay for the watch.
constexpr int64_t kQuietNs = 1'000'000'000;
// In a token's slot: tells the watch from the poll for room.
constexpr uint32_t kWatchBit = 1 << 23;

absl::Status PeerError(absl::StatusCode code, const SocketAddress& peer, absl::string_view what) {
  return absl::Status(code, absl::StrCat(peer.ToString(), ": ", what));
}

absl::Status SystemError(const SocketAddress& peer, absl::string_view call, IoResult result) {
  return PeerError(absl::StatusCode::kUnavailable, peer,
                   absl::StrCat(call, ": ", std::strerror(result.error())));
}

size_t HeldBytes(const ConnectorLayer* layer) { return layer == nullptr ? 0 : layer->held_bytes(); }

// Sends without the ring, because the shutdown that follows would overtake a submission.
void FinishLayer(ConnectorLayer& layer, int fd) {
  layer.Finish();
  const std::string bytes = layer.TakeOutput();
  if (!bytes.empty()) send(fd, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
}

absl::Status Explained(const absl::Status& why, const ConnectorLayer& layer,
                       const SocketAddress& peer) {
  if (!layer.failure().ok()) return Annotate(layer.failure(), peer.ToString());
  if (absl::IsDataLoss(why) || layer.ExplainLoss().empty()) return why;
  return absl::Status(why.code(), absl::StrCat(why.message(), " ", layer.ExplainLoss()));
}

}  // namespace

Connector::Connector(uring::Ring& ring, const Clock& clock, const FrameDecoder& decoder,
                     ConnectorEvents& events, const ConnectorOptions& options)
    : ring_(ring),
      clock_(clock),
      decoder_(decoder),
      events_(events),
      options_(options),
      buffers_(
          new char[size_t{options.receive_buffer_bytes} * size_t{options.receive_buffer_count}]),
      completions_(kCompletionsPerTurn) {}

Connector::~Connector() {
  if (!attached_) return;
  for (uint32_t index = 0; index < slots_.size(); ++index) {
    Slot& slot = *slots_[index];
    if (slot.state == State::kConnecting || slot.state == State::kOpen) BeginClose(slot, index);
  }
  // Shut down and cancelled, every operation ends by itself.
  while (open_count_ > 0) RunOnce(-1);
}

absl::Status Connector::Attach() {
  GYRE_RETURN_IF_ERROR(ring_.Attach());
  attached_ = true;
  GYRE_RETURN_IF_ERROR(ring_.MakeSendsNonBlocking());
  return ring_.ProvideBuffers(buffers_.get(), options_.receive_buffer_bytes,
                              options_.receive_buffer_count);
}

Connector::Slot* Connector::Find(ConnectionHandle connection) {
  return const_cast<Slot*>(std::as_const(*this).Find(connection));
}

const Connector::Slot* Connector::Find(ConnectionHandle connection) const {
  if (connection.slot >= slots_.size()) return nullptr;
  const Slot& slot = *slots_[connection.slot];
  const bool is_open = slot.state == State::kConnecting || slot.state == State::kOpen;
  return is_open && slot.generation == connection.generation ? &slot : nullptr;
}

Token Connector::TokenFor(OpKind kind, const Slot& slot, uint32_t index) const {
  return Token{kind, index, slot.generation};
}

void Connector::Cancel(OpKind kind, Slot& slot, uint32_t index) {
  ++slot.in_flight_count;
  ring_.Cancel(TokenFor(OpKind::kCancel, slot, index), TokenFor(kind, slot, index));
}

absl::StatusOr<ConnectionHandle> Connector::Connect(const SocketAddress& peer) {
  return Connect(peer, nullptr);
}

absl::StatusOr<ConnectionHandle> Connector::Connect(const SocketAddress& peer,
                                                    std::unique_ptr<ConnectorLayer> layer) {
  GYRE_ASSIGN_OR_RETURN(const int fd, OpenSocket(peer));
  const ConnectionHandle connection = AddConnection(fd, std::move(layer));
  Slot& slot = *slots_[connection.slot];
  slot.peer = peer;
  StartConnect(slot, connection.slot);
  return connection;
}

absl::StatusOr<ConnectionHandle> Connector::ConnectToOneOf(std::shared_ptr<HostAddresses> host,
                                                           std::unique_ptr<ConnectorLayer> layer) {
  if (host->all().size() == 1) return Connect(host->all().front(), std::move(layer));
  auto attempts = std::make_unique<ConnectAttempts>(std::move(host), options_.connect_timeout_ns);
  GYRE_ASSIGN_OR_RETURN(const int fd, OpenSocket(*attempts));
  const ConnectionHandle connection = AddConnection(fd, std::move(layer));
  Slot& slot = *slots_[connection.slot];
  slot.attempts = std::move(attempts);
  StartAttempt(slot, connection.slot);
  return connection;
}

ConnectionHandle Connector::AddConnection(int fd, std::unique_ptr<ConnectorLayer> layer) {
  if (free_slots_.empty()) {
    free_slots_.push_back(static_cast<uint32_t>(slots_.size()));
    slots_.push_back(std::make_unique<Slot>(decoder_, options_.kept_frame_bytes));
  }
  const uint32_t index = free_slots_.back();
  free_slots_.pop_back();
  Slot& slot = *slots_[index];
  ++slot.generation;
  ++open_count_;
  slot.fd = fd;
  slot.state = State::kConnecting;
  slot.reset = false;
  slot.paused = false;
  slot.finishes_sending = false;
  slot.watch = Watch::kNone;
  slot.send_failure = absl::OkStatus();
  slot.has_sent = false;
  slot.is_silent = false;
  slot.awaits_layer = layer != nullptr;
  slot.layer = std::move(layer);
  const ConnectionHandle connection = {index, slot.generation};
  connect_deadlines_.push_back({connection, clock_.NowNs() + options_.connect_timeout_ns});
  return connection;
}

SocketAddress Connector::peer(ConnectionHandle connection) const {
  const Slot* const slot = Find(connection);
  return slot == nullptr ? SocketAddress() : slot->peer;
}

// --- sending ------------------------------------------------------------------------

bool Connector::Send(ConnectionHandle connection, std::string bytes) {
  Slot* const slot = Find(connection);
  if (slot == nullptr || slot->finishes_sending) return false;
  slot->has_sent = true;
  if (slot->layer != nullptr) {
    slot->layer->Send(std::move(bytes));
    bytes = slot->layer->TakeOutput();
    // Send raises no event, so the end of the receive reports the failure.
    if (!slot->layer->failure().ok()) ring_.Shutdown(slot->fd, /*write_side_only=*/false);
  }
  Enqueue(*slot, connection.slot, std::move(bytes));
  return true;
}

void Connector::Enqueue(Slot& slot, uint32_t index, std::string bytes) {
  if (bytes.empty()) return;
  slot.output.Push(std::move(bytes));
  if (slot.state == State::kOpen && !slot.sending) StartSend(slot, index);
}

size_t Connector::unsent_bytes(ConnectionHandle connection) const {
  const Slot* const slot = Find(connection);
  return slot == nullptr ? 0 : slot->output.size_bytes() + HeldBytes(slot->layer.get());
}

void Connector::FinishSending(ConnectionHandle connection) {
  Slot* const slot = Find(connection);
  if (slot == nullptr || std::exchange(slot->finishes_sending, true)) return;
  MaybeFinishSending(*slot);
}

void Connector::MaybeFinishSending(Slot& slot) {
  if (!slot.finishes_sending || slot.state != State::kOpen || !slot.output.empty()) return;
  if (slot.awaits_layer || HeldBytes(slot.layer.get()) > 0) return;
  if (slot.layer != nullptr) FinishLayer(*slot.layer, slot.fd);
  ring_.Shutdown(slot.fd, /*write_side_only=*/true);
}

void Connector::StartSend(Slot& slot, uint32_t index) {
  slot.sending = true;
  ++slot.in_flight_count;
  const msghdr* const message = slot.output.Gather();
  slot.send_bytes = 0;
  for (size_t i = 0; i < message->msg_iovlen; ++i) slot.send_bytes += message->msg_iov[i].iov_len;
  ring_.SendMessage(TokenFor(OpKind::kSend, slot, index), slot.fd, message, /*more_follows=*/false);
}

void Connector::WaitWritable(Slot& slot, uint32_t index) {
  slot.sending = true;
  ++slot.in_flight_count;
  ring_.Poll(TokenFor(OpKind::kPoll, slot, index), slot.fd, POLLOUT);
}

void Connector::OnWritable(Slot& slot, uint32_t index, IoResult polled) {
  if (slot.state != State::kOpen) return;
  if (uring::OnlyPeerFinished(polled)) {
    ++slot.in_flight_count;
    return ring_.PollWritable(TokenFor(OpKind::kPoll, slot, index), slot.fd);
  }
  if (polled.ok() || uring::NotBegun(polled)) return StartSend(slot, index);
  OnSendFailed(slot, index, SystemError(slot.peer, "poll", polled));
}

void Connector::OnSendFailed(Slot& slot, uint32_t index, absl::Status why) {
  // No further send starts, and the unsent bytes go on holding the caller back.
  slot.sending = true;
  slot.send_failure = std::move(why);
  // The receives now end behind the bytes that have come, whatever the failure was.
  ring_.Shutdown(slot.fd, /*write_side_only=*/false);
  ReceiveToTheEnd(slot, index);
}

void Connector::OnSend(Slot& slot, uint32_t index, IoResult result) {
  slot.sending = false;
  if (slot.state != State::kOpen) return;
  if (uring::NotBegun(result)) return WaitWritable(slot, index);
  if (!result.ok()) return OnSendFailed(slot, index, SystemError(slot.peer, "send", result));
  slot.output.OnSent(static_cast<size_t>(result.bytes()));
  if (std::cmp_less(result.bytes(), slot.send_bytes)) return WaitWritable(slot, index);
  if (!slot.output.empty()) return StartSend(slot, index);
  MaybeFinishSending(slot);
  if (slot.awaits_layer || HeldBytes(slot.layer.get()) > 0) return;
  events_.OnFlushed({index, slot.generation});
}

// --- receiving ----------------------------------------------------------------------

void Connector::SetPaused(ConnectionHandle connection, bool paused) {
  Slot* const slot = Find(connection);
  if (slot == nullptr || std::exchange(slot->paused, paused) == paused) return;
  if (slot->state != State::kOpen) return;
  if (!paused) return ArmReceive(*slot, connection.slot);
  Cancel(OpKind::kRecv, *slot, connection.slot);
}

void Connector::LimitFrames(ConnectionHandle connection, int64_t max_payload_bytes) {
  if (Slot* const slot = Find(connection)) slot->input.LimitFrames(max_payload_bytes);
}

absl::string_view Connector::KeepFrame(absl::string_view payload, std::string& storage) {
  if (assembled_ == nullptr) return storage.assign(payload.data(), payload.size());
  const auto offset = static_cast<size_t>(payload.data() - assembled_->data());
  storage.swap(*std::exchange(assembled_, nullptr));
  return absl::string_view(storage).substr(offset, payload.size());
}

void Connector::ArmReceive(Slot& slot, uint32_t index) {
  if (slot.paused || std::exchange(slot.receiving, true)) return;
  ++slot.in_flight_count;
  const Token token = TokenFor(OpKind::kRecv, slot, index);
  if (slot.watch == Watch::kOver) return ring_.RecvProvidedOnce(token, slot.fd);
  ring_.RecvProvided(token, slot.fd);
}

void Connector::OnReceive(Slot& slot, uint32_t index, const Completion& completion) {
  const IoResult result = completion.result;
  if (!completion.more) slot.receiving = false;
  if (slot.state == State::kOpen && result.ok() && result.bytes() > 0) {
    const char* const from =
        buffers_.get() + size_t{completion.buffer_id} * options_.receive_buffer_bytes;
    const absl::string_view bytes(from, static_cast<size_t>(result.bytes()));
    if (slot.layer == nullptr) {
      Deliver(slot, index, bytes);
    } else {
      DeliverThroughLayer(slot, index, bytes);
    }
  }
  if (completion.buffer_id != uring::kNoBuffer) ring_.ReturnBuffer(completion.buffer_id);
  if (slot.state != State::kOpen) {
    // These bytes may hide a reset and the shutdown, and the receive would then never end.
    if (completion.more) Cancel(OpKind::kRecv, slot, index);
    return;
  }
  // Without a free buffer the receive ended; this turn gives all of them back.
  if (result.bytes() > 0 || result.error() == ENOBUFS || uring::NotBegun(result)) {
    if (!completion.more) return ArmReceive(slot, index);
    slot.received_lately = true;
    if (slot.watch == Watch::kNone) TimeWatch(slot, index);
    return;
  }
  if (!slot.send_failure.ok()) return Fail(index, std::exchange(slot.send_failure, {}));
  if (!result.ok()) return Fail(index, SystemError(slot.peer, "receive", result));
  Fail(index, PeerError(absl::StatusCode::kUnavailable, slot.peer,
                        slot.input.is_between_frames() ? "closed by the peer"
                                                       : "closed by the peer within a frame"));
}

void Connector::TimeWatch(Slot& slot, uint32_t index) {
  slot.watch = Watch::kTimed;
  slot.received_lately = false;
  quiet_deadlines_.PushBack({{index, slot.generation}, clock_.NowNs() + kQuietNs});
}

void Connector::ArmWatches(int64_t now_ns) {
  while (!quiet_deadlines_.empty() && quiet_deadlines_.front().at_ns <= now_ns) {
    const ConnectionHandle connection = quiet_deadlines_.front().connection;
    quiet_deadlines_.PopFront();
    Slot* const slot = Find(connection);
    if (slot == nullptr || slot->watch != Watch::kTimed) continue;
    if (slot->received_lately) {
      TimeWatch(*slot, connection.slot);
      continue;
    }
    slot->watch = Watch::kArmed;
    ++slot->in_flight_count;
    // The mask is empty because the kernel always reports the peer's end.
    ring_.Poll(TokenFor(OpKind::kPoll, *slot, connection.slot | kWatchBit), slot->fd, 0);
  }
}

void Connector::OnWatch(Slot& slot, uint32_t index, IoResult polled) {
  if (slot.state != State::kOpen || slot.watch != Watch::kArmed) return;
  if (!polled.ok()) return TimeWatch(slot, index);
  ReceiveToTheEnd(slot, index);
}

void Connector::ReceiveToTheEnd(Slot& slot, uint32_t index) {
  slot.watch = Watch::kOver;
  if (slot.receiving) Cancel(OpKind::kRecv, slot, index);
}

void Connector::DeliverThroughLayer(Slot& slot, uint32_t index, absl::string_view wire) {
  scratch_.resize(options_.receive_buffer_bytes);
  absl::string_view plain;
  do {
    plain = slot.layer->Receive(&wire, absl::MakeSpan(scratch_));
  } while (FollowLayer(slot, index) && !plain.empty() && Deliver(slot, index, plain));
}

bool Connector::FollowLayer(Slot& slot, uint32_t index) {
  const ConnectionHandle connection = {index, slot.generation};
  if (const absl::Status failure = slot.layer->failure(); !failure.ok()) {
    Fail(index, failure);
    return false;
  }
  Enqueue(slot, index, slot.layer->TakeOutput());
  if (slot.layer->established() && std::exchange(slot.awaits_layer, false)) {
    MaybeFinishSending(slot);
    events_.OnConnected(connection);
  }
  return Find(connection) != nullptr;
}

bool Connector::Deliver(Slot& slot, uint32_t index, absl::string_view bytes) {
  const absl::Status status = slot.input.Receive(
      bytes, [&](const ConnectorInput::Part& part) { return DeliverPart(slot, index, part); });
  if (absl::IsDataLoss(status)) Fail(index, Annotate(status, slot.peer.ToString()));
  return status.ok();
}

bool Connector::DeliverPart(Slot& slot, uint32_t index, const ConnectorInput::Part& part) {
  const ConnectionHandle connection = {index, slot.generation};
  if (part.is_body_piece) {
    events_.OnBodyPiece(connection, part.bytes, part.remaining_body_bytes);
  } else {
    slot.attempts = nullptr;
    if (slot.layer != nullptr && slot.layer->TakeFrame(part.bytes)) return FollowLayer(slot, index);
    assembled_ = part.storage;
    events_.OnFrame(connection, part.bytes);
    assembled_ = nullptr;
  }
  return Find(connection) != nullptr;
}

// --- connecting and closing ---------------------------------------------------------

absl::StatusOr<int> Connector::OpenSocket(const SocketAddress& peer) {
  const IoResult opened = ring_.OpenSocket(peer.storage.ss_family);
  if (!opened.ok()) {
    return PeerError(absl::StatusCode::kResourceExhausted, peer,
                     absl::StrCat("socket: ", std::strerror(opened.error())));
  }
  const int fd = opened.bytes();
  const int on = 1;
  ring_.SetSocketOption(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  return fd;
}

absl::StatusOr<int> Connector::OpenSocket(ConnectAttempts& attempts) {
  for (;;) {
    absl::StatusOr<int> fd = OpenSocket(attempts.address());
    if (fd.ok() || !attempts.TryNextAfterRefusal(fd.status())) return fd;
  }
}

void Connector::StartAttempt(Slot& slot, uint32_t index) {
  slot.peer = slot.attempts->address();
  slot.is_silent = false;
  slot.attempt_ends_ns = clock_.NowNs() + slot.attempts->time_limit_ns();
  attempt_deadlines_.insert({slot.attempt_ends_ns, {index, slot.generation}});
  StartConnect(slot, index);
}

void Connector::StartNextAttempt(Slot& slot, uint32_t index) {
  const absl::StatusOr<int> fd = OpenSocket(*slot.attempts);
  if (!fd.ok()) return Fail(index, absl::UnavailableError(fd.status().message()));
  ring_.Close(std::exchange(slot.fd, *fd));
  StartAttempt(slot, index);
}

void Connector::StartConnect(Slot& slot, uint32_t index) {
  ++slot.in_flight_count;
  ring_.Connect(TokenFor(OpKind::kConnect, slot, index), slot.fd, slot.peer.get(), slot.peer.size);
}

void Connector::OnConnect(Slot& slot, uint32_t index, IoResult result) {
  if (slot.state != State::kConnecting) return;
  if (uring::NotBegun(result)) {
    // The connect's deadline bounds how often.
    if (!slot.is_silent) return StartConnect(slot, index);
    slot.attempts->NextAfterSilence();
    return StartNextAttempt(slot, index);
  }
  // A peer may accept, write and reset before this completion is made.
  const bool was_accepted = result.ok() || result.error() == ECONNRESET || result.error() == EPIPE;
  if (!was_accepted) {
    const absl::Status why = SystemError(slot.peer, "connect", result);
    if (slot.attempts == nullptr || !slot.attempts->TryNextAfterRefusal(why)) {
      return Fail(index, why);
    }
    return StartNextAttempt(slot, index);
  }
  if (slot.attempts != nullptr) slot.attempts->OnAccepted();
  slot.state = State::kOpen;
  if (!result.ok()) OnSendFailed(slot, index, SystemError(slot.peer, "connect", result));
  ArmReceive(slot, index);
  if (!slot.output.empty() && !slot.sending) StartSend(slot, index);
  if (slot.layer != nullptr) {
    slot.layer->Start();
    FollowLayer(slot, index);
    return;
  }
  MaybeFinishSending(slot);
  events_.OnConnected({index, slot.generation});
}

void Connector::Fail(uint32_t index, const absl::Status& why) {
  Slot& slot = *slots_[index];
  const ConnectionHandle connection = {index, slot.generation};
  absl::Status reason = slot.layer == nullptr ? why : Explained(why, *slot.layer, slot.peer);
  if (slot.attempts != nullptr) {
    slot.attempts->MarkFailed();
    reason = slot.attempts->WithRefusals(reason);
  }
  BeginClose(slot, index);
  events_.OnClosed(connection, reason);
}

void Connector::Close(ConnectionHandle connection, bool reset) {
  Slot* const slot = Find(connection);
  if (slot == nullptr) return;
  if (slot->attempts != nullptr && (slot->has_sent || slot->awaits_layer)) {
    slot->attempts->MarkFailed();
  }
  slot->reset = reset;
  BeginClose(*slot, connection.slot);
}

void Connector::BeginClose(Slot& slot, uint32_t index) {
  slot.attempts = nullptr;
  if (slot.state == State::kConnecting) {
    Cancel(OpKind::kConnect, slot, index);
  } else if (slot.reset) {
    // A shutdown would say goodbye first.
    for (OpKind kind : {OpKind::kRecv, OpKind::kSend, OpKind::kPoll}) Cancel(kind, slot, index);
    if (slot.watch == Watch::kArmed) Cancel(OpKind::kPoll, slot, index | kWatchBit);
  } else {
    if (slot.layer != nullptr && slot.output.empty()) FinishLayer(*slot.layer, slot.fd);
    ring_.Shutdown(slot.fd, /*write_side_only=*/false);
  }
  slot.state = State::kClosing;
  FreeIfQuiet(slot, index);
}

void Connector::FreeIfQuiet(Slot& slot, uint32_t index) {
  if (slot.state != State::kClosing || slot.in_flight_count > 0) return;
  if (slot.reset) ring_.SetResetOnClose(slot.fd);
  ring_.Close(slot.fd);
  slot.fd = -1;
  slot.layer = nullptr;
  slot.state = State::kFree;
  slot.sending = false;
  slot.input.Reset();
  slot.output = {};
  free_slots_.push_back(index);
  --open_count_;
}

void Connector::ExpireConnects(int64_t now_ns) {
  while (!connect_deadlines_.empty()) {
    const Deadline deadline = connect_deadlines_.front();
    const Slot* const slot = Find(deadline.connection);
    const bool waiting =
        slot != nullptr && (slot->state == State::kConnecting || slot->awaits_layer);
    if (waiting && deadline.at_ns > now_ns) return;
    connect_deadlines_.pop_front();
    if (waiting) {
      Fail(deadline.connection.slot,
           PeerError(absl::StatusCode::kDeadlineExceeded, slot->peer,
                     absl::StrCat("connect: no answer within ",
                                  options_.connect_timeout_ns / 1'000'000, " ms")));
    }
  }
}

void Connector::ExpireAttempts(int64_t now_ns) {
  while (!attempt_deadlines_.empty()) {
    const auto [at_ns, connection] = *attempt_deadlines_.begin();
    Slot* const slot = Find(connection);
    const bool waiting =
        slot != nullptr && slot->state == State::kConnecting && slot->attempt_ends_ns == at_ns;
    if (waiting && at_ns > now_ns) return;
    attempt_deadlines_.erase(attempt_deadlines_.begin());
    if (waiting && !std::exchange(slot->is_silent, true)) {
      Cancel(OpKind::kConnect, *slot, connection.slot);
    }
  }
}

void Connector::Dispatch(const Completion& completion) {
  const uint32_t index = completion.token.slot & ~kWatchBit;
  DCHECK_LT(index, slots_.size());
  Slot& slot = *slots_[index];
  // A slot is not used again before the kernel holds nothing of it.
  DCHECK_EQ(slot.generation, completion.token.generation);
  if (!completion.more) --slot.in_flight_count;
  switch (completion.token.kind) {
    case OpKind::kConnect:
      OnConnect(slot, index, completion.result);
      break;
    case OpKind::kRecv:
      OnReceive(slot, index, completion);
      break;
    case OpKind::kSend:
      OnSend(slot, index, completion.result);
      break;
    case OpKind::kPoll:
      if (completion.token.slot == index) {
        OnWritable(slot, index, completion.result);
      } else {
        OnWatch(slot, index, completion.result);
      }
      break;
    case OpKind::kCancel:
    case OpKind::kInternal:
    case OpKind::kWake:
    case OpKind::kAccept:
    case OpKind::kSendZeroCopy:
    case OpKind::kSplice:
    case OpKind::kFile:
    case OpKind::kTimer:
      break;
  }
  FreeIfQuiet(slot, index);
}

size_t Connector::RunOnce(int64_t wait_ns) {
  if (!connect_deadlines_.empty() || !quiet_deadlines_.empty()) {
    const int64_t now_ns = clock_.NowNs();
    ExpireConnects(now_ns);
    ExpireAttempts(now_ns);
    ArmWatches(now_ns);
    const auto wake_at = [&](int64_t at_ns) {
      const int64_t left_ns = std::max<int64_t>(at_ns - now_ns, 1);
      wait_ns = wait_ns < 0 ? left_ns : std::min(wait_ns, left_ns);
    };
    if (!connect_deadlines_.empty()) wake_at(connect_deadlines_.front().at_ns);
    if (!attempt_deadlines_.empty()) wake_at(attempt_deadlines_.begin()->first);
    if (!quiet_deadlines_.empty()) wake_at(quiet_deadlines_.front().at_ns);
  }
  const size_t count = ring_.SubmitAndReap(absl::MakeSpan(completions_), wait_ns);
  for (size_t i = 0; i < count; ++i) Dispatch(completions_[i]);
  return count;
}

void Connector::CheckInvariants() const {
  CHECK_EQ(open_count_ + free_slots_.size(), slots_.size());
  for (const uint32_t index : free_slots_) CHECK(slots_[index]->state == State::kFree);
  for (uint32_t index = 0; index < slots_.size(); ++index) CheckSlot(*slots_[index], index);
}

void Connector::CheckSlot(const Slot& slot, uint32_t index) const {
  CHECK_EQ(slot.fd < 0, slot.state == State::kFree);
  switch (slot.state) {
    case State::kFree:
      CHECK(slot.in_flight_count == 0 && !slot.receiving && slot.output.empty());
      return;
    case State::kClosing:
      CHECK_GT(slot.in_flight_count, 0u) << "no completion will free the slot";
      return;
    case State::kConnecting:
      CHECK(slot.in_flight_count > 0 && !slot.receiving && !slot.sending);
      CHECK(!slot.is_silent || slot.attempts != nullptr);
      break;
    case State::kOpen:
      CHECK(slot.receiving || slot.paused) << "no receive is armed";
      CHECK(slot.sending || slot.output.empty()) << "queued bytes wait for no send";
      if (!slot.awaits_layer) return;
      break;
  }
  const ConnectionHandle connection = {index, slot.generation};
  CHECK(std::ranges::count(connect_deadlines_, connection, &Deadline::connection) == 1)
      << "the connect has no deadline";
}

}  // namespace gyre
