#include "engine/network/connection/connection.h"

#include <algorithm>

#include "glog/logging.h"

namespace gyre {

ConnectionStep Connection::Decide() const {
  if (closing_ > Closing::kFlushing) return DecideWhileEnding();
  if (MovesWithPushes()) return DecideMigration();
  if (stream_ != Stream::kNone) {
    if (in_handshake_step()) return ConnectionStep::kNone;
    // The last receive may have caused output, which moves along.
    if (detached()) return DecideMigration();
    if (stream_output_ && !send_busy_ && !output_dead_) return ConnectionStep::kSend;
  }
  if (ready_ > 0 && !send_busy_) {
    return output_dead_ ? ConnectionStep::kDropResponses : ConnectionStep::kSend;
  }
  if (unseen_input_ && run_room() > 0) return ConnectionStep::kDispatch;
  if (const ConnectionStep step = DecideNotice(); step != ConnectionStep::kNone) return step;
  if (ShouldEnd()) {
    if (owes_goodbye()) return ConnectionStep::kEndStream;
    return peer_finished() ? ConnectionStep::kShutdown : ConnectionStep::kLinger;
  }
  // While requests are in flight, a migration only keeps further requests back.
  if (MayMigrate() && !send_busy_) return DecideMigration();
  if (receive_ == Receive::kNone && TakesBytes()) {
    return frame_ == Frame::kLargeDirect ? ConnectionStep::kReceiveDirect
                                         : ConnectionStep::kReceive;
  }
  if (WantsCancel()) return ConnectionStep::kCancelReceive;
  const bool wants_watch = receive_ == Receive::kNone || (quiet_ && receives_multishot());
  if (wants_watch && !peer_finished() && hangup_watch_ == HangupWatch::kNone) {
    return ConnectionStep::kWatchHangup;
  }
  return ConnectionStep::kNone;
}

ConnectionStep Connection::DecideWhileEnding() const {
  if (shutdown_done()) return DecideAfterShutdown();
  if (closing_ == Closing::kAborting || peer_finished()) return ConnectionStep::kShutdown;
  return receive_ == Receive::kNone && !starved_ ? ConnectionStep::kReceive : ConnectionStep::kNone;
}

ConnectionStep Connection::DecideAfterShutdown() const {
  if (linked() && !run_active_) return ConnectionStep::kTellClose;
  if (ready_ > 0 && !send_busy_) return ConnectionStep::kDropResponses;
  if (operations_ > 0 || send_busy_) return ConnectionStep::kNone;
  // A closed socket cannot be reset, and the peer could then keep bytes pinned for any time.
  if (closing_ == Closing::kShutDown && zero_copy_pending_ > 0) return ConnectionStep::kNone;
  if (!closed()) return ConnectionStep::kClose;
  // Requests on the handlers' side point into the slot, and so do notifications.
  return in_flight_ == 0 && !run_active_ && zero_copy_pending_ == 0 ? ConnectionStep::kFree
                                                                    : ConnectionStep::kNone;
}

ConnectionStep Connection::DecideMigration() const {
  if (!detached()) return ConnectionStep::kDetach;
  return operations_ == 0 ? ConnectionStep::kMigrate : ConnectionStep::kNone;
}

ConnectionStep Connection::DecideNotice() const {
  if (pushes_ != Pushes::kOpen || output_dead_ || run_active_) return ConnectionStep::kNone;
  if (peer_ == Peer::kFinished && !closing() && !unseen_input_) {
    return ConnectionStep::kTellHalfClose;
  }
  return RequestsAreOver() ? ConnectionStep::kEndPushes : ConnectionStep::kNone;
}

int32_t Connection::run_room() const {
  if (closing() || migrating() || waiting_for_memory()) return 0;
  if (parked_ || run_active_ || yielded_ || mute_ != MuteState::kNotMuted) return 0;
  if (in_flight_ > 0 && (next_alone_ || !has_byte_room(0))) return 0;
  return std::max(0, in_flight_limit() - in_flight_);
}

Connection Connection::Migrated(const Limits& limits) const {
  DCHECK(detached() && operations_ == 0 && in_flight_ == 0 && receive_ == Receive::kNone);
  Connection migrated = *this;
  migrated.limits_ = &limits;
  migrated.migration_ = Migration::kNone;
  migrated.drain_ = Drain::kNone;
  migrated.starved_ = false;
  migrated.memory_ = Memory::kAtHand;
  return migrated;
}

bool Connection::ShouldEnd() const {
  // The peer is gone, so the socket need not wait for the handlers.
  if (output_dead_ && peer_finished() && !unseen_input_ && !parked_ && !send_busy_) return true;
  const bool expects_pushes = pushes_ == Pushes::kOpen || pushes_ == Pushes::kEnding;
  if (send_busy_ || (expects_pushes && !output_dead_)) return false;
  return RequestsAreOver();
}

bool Connection::RequestsAreOver() const {
  if (in_flight_ > 0 || run_active_) return false;
  if (closing()) return true;
  if (parked_ || unseen_input_) return false;
  // A frame that was begun and will never be whole is dropped.
  if (peer_finished()) return peer_ != Peer::kToldAndKept || draining();
  return DrainHasItsBytes();
}

bool Connection::TakesBytes() const {
  if (peer_finished() || closing() || starved_ || memory_ == Memory::kAwaited) return false;
  return !DrainHasItsBytes() && unparsed_bytes_ <= ahead_limit();
}

bool Connection::WantsCancel() const {
  if (receive_ != Receive::kProvided && receive_ != Receive::kProvidedOutdated) return false;
  if (closing() || DrainHasItsBytes()) return true;
  // A one-shot receive ends by itself. If it takes bytes of a large frame, one buffer is copied.
  if (!limits_->receive_is_multishot) return false;
  return receive_ == Receive::kProvidedOutdated || frame_ >= Frame::kLarge ||
         unparsed_bytes_ > ahead_limit();
}

void Connection::OnInput(int64_t unparsed_bytes, bool wants_direct, bool in_large_frame,
                         bool mid_frame, bool news) {
  Input input = {.unparsed_bytes = unparsed_bytes, .has_new_bytes = news};
  if (mid_frame) input.frame = Frame::kBegun;
  if (in_large_frame) input.frame = Frame::kLarge;
  if (wants_direct) input.frame = Frame::kLargeDirect;
  OnInput(input);
}

void Connection::OnHandshakeStepBegun() {
  DCHECK(stream_ == Stream::kOpen);
  stream_ = Stream::kInHandshakeStep;
  OnOperationSubmitted();
}

void Connection::OnHandshakeStepEnded() {
  DCHECK(in_handshake_step());
  stream_ = Stream::kOpen;
  OnOperationRetired();
}

void Connection::OnStreamEnded() {
  DCHECK(stream_ == Stream::kOpen);
  stream_ = Stream::kEnded;
  // A request may arrive while the goodbye is being sent, and no answer can follow the goodbye.
  Reach(closing_, Closing::kFlushing);
}

void Connection::OnPushesEnding() {
  DCHECK(pushes_ == Pushes::kOpen);
  pushes_ = Pushes::kEnding;
  const bool peer_ended_it = peer_finished() && peer_ != Peer::kToldAndKept;
  CloseAfterFlush(peer_ended_it ? CloseReason::kPeerClosed : CloseReason::kDrained);
}

void Connection::OnLastPush() {
  if (linked()) pushes_ = Pushes::kEnded;
  CloseAfterFlush(CloseReason::kClosedByHandler);
}

void Connection::CheckInvariants() const {
  CHECK(unparsed_bytes_ >= 0 && in_flight_bytes_ >= 0 && in_flight_ >= 0 && ready_ >= 0 &&
        zero_copy_pending_ >= 0 && throttles_ >= 0 && operations_ >= 0);
  CHECK(in_flight_ > 0 || (in_flight_bytes_ == 0 && !parked_ && !response_pending()));
  CHECK(!alone_in_flight_ || in_flight_ > 0);
  CHECK(pushes_ != Pushes::kNone || (ready_ <= in_flight_ && peer_ <= Peer::kFinished));
  CHECK(pushes_ <= Pushes::kOpen || closing());

  CHECK(mute_ != MuteState::kMuted) << "muted without a reason";
  CHECK(throttled() == (mute_ == MuteState::kMutedAndThrottled ||
                        mute_ == MuteState::kMutedAndThrottledAndResponsePending))
      << ToString(mute_) << " with " << throttles_ << " throttlings";
  CHECK(!throttled() || (pipelining_ == Pipelining::kSuspended && !draining()));

  CHECK(stream_ != Stream::kNone || !stream_output_);
  CHECK(stream_ != Stream::kEnded || closing());
  CHECK(!in_handshake_step() || operations_ > 0);
  CHECK(!detached() || (in_flight_ == 0 && !run_active_ && zero_copy_pending_ == 0));
  CHECK(!lingering() || (in_flight_ == 0 && !run_active_));
  CHECK(!closed() || (operations_ == 0 && !send_busy_));
}

void Connection::ApplyMute(MuteEvent event) {
  const MuteTransition next = NextMuteState(mute_, event);
  DCHECK(next.valid) << ToString(mute_) << " event " << static_cast<int>(event);
  if (next.valid) mute_ = MaybeUnmute(next.to);
}

void Connection::MuteUntilAnswered() {
  if (mute_ != MuteState::kNotMuted) return;
  mute_ = NextMuteState(Mute(mute_).to, MuteEvent::kRequestReceived).to;
}

void Connection::OnRunDispatched(int32_t count, int64_t bytes, bool wants_started_notice,
                                 bool alone, bool in_body) {
  if (pipelining_ == Pipelining::kSuspended && in_flight_ == 0) pipelining_ = Pipelining::kOnTrial;
  alone_in_flight_ = alone;
  in_flight_ += count;
  in_flight_bytes_ += bytes;
  run_active_ = wants_started_notice;
  if (drain_ == Drain::kLastFrame && !in_body) drain_ = Drain::kLastFrameTaken;
  if (in_flight_ >= in_flight_limit()) MuteUntilAnswered();
}

void Connection::OnResponseSent(int64_t bytes) {
  DCHECK_GT(ready_, 0);
  --ready_;
  OnRequestWithdrawn(bytes);
}

void Connection::OnRequestWithdrawn(int64_t bytes) {
  DCHECK_GT(in_flight_, 0);
  --in_flight_;
  in_flight_bytes_ -= bytes;
  if (in_flight_ == 0) alone_in_flight_ = false;
  if (pipelining_ == Pipelining::kOnTrial && in_flight_ == 0) pipelining_ = Pipelining::kOn;
  MaybeEndPending();
}

void Connection::MaybeEndPending() {
  if (response_pending() && in_flight_ < in_flight_limit()) ApplyMute(MuteEvent::kResponseSent);
}

void Connection::OnLimitsChanged() {
  MaybeEndPending();
  if (in_flight_ >= in_flight_limit()) MuteUntilAnswered();
}

bool Connection::OnThrottleStarted() {
  if (closing() || draining()) return false;
  DCHECK_GT(in_flight_, 0) << "a throttling starts before the answer of its request";
  pipelining_ = Pipelining::kSuspended;
  // The mute table knows one throttling, so the throttlings of several requests count as one.
  if (throttles_++ > 0) return true;
  MuteUntilAnswered();
  ApplyMute(MuteEvent::kThrottleStarted);
  return true;
}

bool Connection::OnThrottleEnded() {
  if (throttles_ == 0) return false;
  if (--throttles_ == 0) ApplyMute(MuteEvent::kThrottleEnded);
  return true;
}

void Connection::EndThrottling() {
  while (OnThrottleEnded()) {
  }
}

const char* ToString(ConnectionStep step) {
  switch (step) {
    case ConnectionStep::kNone:
      return "None";
    case ConnectionStep::kReceive:
      return "Receive";
    case ConnectionStep::kReceiveDirect:
      return "ReceiveDirect";
    case ConnectionStep::kCancelReceive:
      return "CancelReceive";
    case ConnectionStep::kWatchHangup:
      return "WatchHangup";
    case ConnectionStep::kDispatch:
      return "Dispatch";
    case ConnectionStep::kSend:
      return "Send";
    case ConnectionStep::kDropResponses:
      return "DropResponses";
    case ConnectionStep::kDetach:
      return "Detach";
    case ConnectionStep::kMigrate:
      return "Migrate";
    case ConnectionStep::kTellHalfClose:
      return "TellHalfClose";
    case ConnectionStep::kEndPushes:
      return "EndPushes";
    case ConnectionStep::kTellClose:
      return "TellClose";
    case ConnectionStep::kEndStream:
      return "EndStream";
    case ConnectionStep::kLinger:
      return "Linger";
    case ConnectionStep::kShutdown:
      return "Shutdown";
    case ConnectionStep::kClose:
      return "Close";
    case ConnectionStep::kFree:
      return "Free";
  }
  return "?";
}

}  // namespace gyre
