// Decides what one connection does next. The processor reports events, asks Decide() for a step,
// takes the step and reports that too, until no step is left. The class has no ring, descriptor or
// clock, so the rules for muting, receiving ahead, half-close and closing are tested without a
// kernel.
//
// Each concern has a small state machine of its own (connection_states.h). The remaining flags are
// independent of each other.
//
// Threads: owner (the connection's processor).
// Owns: nothing but its state.
// Invariant: Decide() is kFree only with no operation in the kernel and no request with the
// handlers. At most one receive and one operation of the sending side are in flight.
#ifndef GYRE_ENGINE_NETWORK_CONNECTION_CONNECTION_H_
#define GYRE_ENGINE_NETWORK_CONNECTION_CONNECTION_H_

#include <cstdint>

#include "engine/network/connection/connection_states.h"
#include "engine/network/connection/mute_state.h"
#include "engine/network/push/close_reason.h"

namespace gyre {

enum class ConnectionStep : uint8_t {
  kNone,
  kReceive,        // arm a receive into provided buffers
  kReceiveDirect,  // receive more of a large frame, straight into its range
  kCancelReceive,  // stop the armed receive
  kWatchHangup,    // poll for a hang-up while nothing is received
  kDispatch,       // look for whole frames and hand over a run
  kSend,           // send the stream's output or the oldest ready response
  kDropResponses,  // discard the ready responses, because nothing can be sent
  kDetach,         // cancel the operations in the kernel, ahead of a migration
  kMigrate,        // move to another processor
  kTellHalfClose,  // tell the handler that the peer sends no more
  kEndPushes,      // make the handles refuse pushes, because the requests are over
  kTellClose,      // give the handler its last notice
  kEndStream,      // send the stream's goodbye
  kLinger,         // end the sending side, and wait until the peer has taken the last responses
  kShutdown,       // shut the socket down and cancel the operations in the kernel
  kClose,          // close the descriptor
  kFree,           // release the slot
};
const char* ToString(ConnectionStep step);

class Connection {
 public:
  struct Limits {
    int64_t receive_ahead_bytes = 64 * 1024;
    // Replaces receive_ahead_bytes for a frame that waits for memory and fits this bound whole.
    int64_t complete_ahead_bytes = 64 * 1024;
    int32_t max_in_flight = 1;
    int64_t max_in_flight_bytes = INT64_MAX;
    bool receive_is_multishot = true;
    // A cancelled send reports how many of its bytes have left.
    bool may_cancel_sends = false;
  };

  // The receiving side's operation in the kernel.
  enum class Receiving : uint8_t { kNone, kProvided, kDirect };

  using Frame = connection_states::Frame;
  // The state of the received bytes.
  struct Input {
    int64_t unparsed_bytes = 0;
    Frame frame = Frame::kNone;
    bool has_new_bytes = false;  // the frame decoder has yet to look at them
  };

  explicit Connection(const Limits& limits) : limits_(&limits) {}

  ConnectionStep Decide() const;
  // CHECK-fails on a contradiction between the states and the counts.
  void CheckInvariants() const;

  // --- receiving -------------------------------------------------------------
  // A receive was submitted, or the poll that precedes a direct receive.
  void OnReceiveArmed(Receiving kind) {
    receive_ = kind == Receiving::kProvided ? Receive::kProvided
               : kind == Receiving::kDirect ? Receive::kDirect
                                            : Receive::kNone;
  }
  void OnCancelSent() {
    if (receive_ >= Receive::kProvided) receive_ = Receive::kProvidedCancelled;
  }
  void OnReceiveRetired() { receive_ = Receive::kNone; }
  void OnInput(const Input& input) {
    if (input.has_new_bytes) {
      if (drain_ == Drain::kBegun && mid_frame() && !unseen_input_) drain_ = Drain::kLastFrame;
      unseen_input_ = true;
    }
    unparsed_bytes_ = input.unparsed_bytes;
    frame_ = input.frame;
  }
  // Bytes of a large frame that are received ahead must be copied. While large frames come, the
  // connection therefore takes one buffer, learns the size from it, and receives the rest in place.
  void SetExpectsLargeFrames(bool expects) {
    // A multishot receive may have brought the whole frame, and would bring the next frames too.
    if (expects && !expects_large_frames_ && receives_multishot()) {
      Reach(receive_, Receive::kProvidedOutdated);
    }
    expects_large_frames_ = expects;
  }
  // The peer sent its FIN. Its earlier requests are still served.
  void OnPeerFinished() { Reach(peer_, Peer::kFinished); }
  // The socket was reset or has failed. Whole frames still start, and their responses are dropped.
  void OnPeerLost() {
    NoteFailure(CloseReason::kReset);
    OnPeerFinished();
    output_dead_ = true;
  }
  // Nothing came for a while. A multishot receive that delivered bytes just when a reset came may
  // never report the reset (seen on Linux 6.18), so a hang-up watch is armed beside the receive.
  void OnQuiet() { quiet_ = true; }
  // Whether OnQuiet would change anything.
  bool may_miss_reset() const { return !quiet_ && limits_->receive_is_multishot; }
  void OnHangupWatchArmed() { hangup_watch_ = HangupWatch::kArmed; }
  // `again` false: the watch has reported the hang-up, and another watch would only repeat that.
  void OnHangupWatchRetired(bool again) {
    hangup_watch_ = again ? HangupWatch::kNone : HangupWatch::kReported;
  }
  // The connection waits for provided buffers, or at the ReceiveGate.
  void SetStarved(bool starved) { starved_ = starved; }
  // `completes_frame`: receiving goes on, because a whole frame need not wait behind partial ones.
  void SetWaitingForMemory(bool waiting, bool completes_frame = false) {
    memory_ = !waiting ? Memory::kAtHand : completes_frame ? Memory::kCompleting : Memory::kAwaited;
  }
  // A run waits for room in the request channel.
  void SetParked(bool parked) { parked_ = parked; }
  bool starved() const { return starved_; }
  bool waiting_for_memory() const { return memory_ != Memory::kAtHand; }
  bool parked() const { return parked_; }

  // --- requests ----------------------------------------------------------------
  // The most frames that the next run may have. 0: no run may start now.
  int32_t run_room() const;
  // The received bytes hold no further whole frame.
  void OnInputExhausted() { unseen_input_ = false; }
  // Whether another frame may join a run of `run_bytes`. With nothing in flight, a run's first
  // frame may have any size.
  bool has_byte_room(int64_t run_bytes) const {
    return in_flight_bytes_ + run_bytes < limits_->max_in_flight_bytes;
  }
  // A run of `count` <= run_room() requests was handed over. A pipelined run may exceed the room.
  // `alone`: no other run follows until the responses have left.
  // `in_body`: more pieces of a streamed frame follow, and a drain waits for those.
  void OnRunDispatched(int32_t count, int64_t bytes, bool wants_started_notice, bool alone,
                       bool in_body = false);
  void OnRunStarted() { run_active_ = false; }
  // The oldest `count` responses can leave. Their requests count as in flight until then.
  void OnResponsesReady(int32_t count) { ready_ += count; }
  // Call after a change of the Limits. Requests beyond a lowered limit are still answered.
  void OnLimitsChanged();
  // A request in flight counts with its own bytes at first, and later with those of its response.
  void OnInFlightBytes(int64_t change) { in_flight_bytes_ += change; }
  // A ready response was sent or dropped, or had no bytes.
  void OnResponseSent(int64_t bytes);
  // A request leaves the flight without a response, because it has not started.
  void OnRequestWithdrawn(int64_t bytes);
  // The next request must start alone.
  void SetNextAlone(bool alone) { next_alone_ = alone; }
  // The connection has had its share of this turn.
  void SetYielded(bool yielded) { yielded_ = yielded; }
  bool yielded() const { return yielded_; }
  // Kafka's throttling (KIP-219). No request is taken until every throttling has ended and the
  // pending responses have left. Requests then go one at a time, until one passes unthrottled.
  // False: the connection is closing or draining, and is not throttled.
  bool OnThrottleStarted();
  // False: the connection was not throttled.
  bool OnThrottleEnded();
  // Ends every throttling.
  void EndThrottling();
  bool throttled() const { return throttles_ > 0; }
  int32_t throttles() const { return throttles_; }

  // --- sending -----------------------------------------------------------------
  // The sending side waits for the kernel, a pipe or its next turn.
  void OnSendBusy() { send_busy_ = true; }
  void OnSendIdle() { send_busy_ = false; }
  // Nothing more can leave.
  void OnSendFailed() { output_dead_ = true; }

  // --- the stream (stream/stream.h) ------------------------------------------------
  void OnStreamOpened() { stream_ = Stream::kOpen; }
  // Another thread has the stream. Only an abort can happen until the step ends.
  void OnHandshakeStepBegun();
  void OnHandshakeStepEnded();
  // Whether wire bytes wait, with or without a ready response.
  void SetStreamOutput(bool waits) { stream_output_ = waits; }
  void OnStreamEnded();
  bool in_handshake_step() const { return stream_ == Stream::kInHandshakeStep; }
  bool owes_goodbye() const {
    return stream_ != Stream::kNone && stream_ != Stream::kEnded && !output_dead_;
  }

  // --- pushes and notices ----------------------------------------------------------
  // The connection has handles. An orderly end then waits for OnLastPush.
  void OnLinked() { pushes_ = Pushes::kOpen; }
  // A push batch counts in ready() but not in in_flight().
  void OnPushBatchDone() { --ready_; }
  void OnHalfCloseTold(bool keeps_sending) {
    peer_ = keeps_sending ? Peer::kToldAndKept : Peer::kTold;
  }
  // Handles refuse pushes from now on; earlier pushes may still be on their way.
  void OnPushesEnding();
  void OnLastPush();
  void OnCloseTold() { pushes_ = Pushes::kCloseTold; }
  bool linked() const { return pushes_ != Pushes::kNone && pushes_ != Pushes::kCloseTold; }
  // The connection migrates now and takes its unsent pushes along, so no send may start.
  bool MovesWithPushes() const {
    return migrating() && linked() &&
           (detached() || (MayMigrate() && (!send_busy_ || limits_->may_cancel_sends)));
  }

  // --- operations ----------------------------------------------------------------
  void OnOperationSubmitted() { ++operations_; }
  void OnOperationRetired() { --operations_; }

  // The kernel has pinned or released the bytes of one send.
  void OnZeroCopyPinned() { ++zero_copy_pending_; }
  void OnZeroCopyReleased() { --zero_copy_pending_; }
  // Counts the sends whose notification has yet to come. A migration waits for those.
  int32_t zero_copy_pending() const { return zero_copy_pending_; }

  // --- migration -----------------------------------------------------------------
  // No more requests are handed over. Once those in flight are answered, the connection goes to
  // another processor with its received bytes. Closing takes precedence.
  void BeginMigration() { Reach(migration_, Migration::kWanted); }
  // A held connection stays on its processor, but a wanted migration still stops its requests.
  void HoldMigration(bool hold) { migration_held_ = hold; }
  // The operations in the kernel were cancelled, and no other is submitted.
  void OnDetached() { migration_ = Migration::kDetached; }
  // This connection, at kMigrate, as it continues on a processor with these limits.
  Connection Migrated(const Limits& limits) const;

  // --- closing -------------------------------------------------------------------
  // No more requests are taken. The connection closes once those in flight are answered.
  void CloseAfterFlush(CloseReason reason = CloseReason::kRefused) {
    if (!closing() && !output_dead_) close_reason_ = reason;
    Reach(closing_, Closing::kFlushing);
  }
  // The connection closes now, and sends nothing more.
  void Abort(CloseReason reason = CloseReason::kRefused) {
    NoteFailure(reason);
    output_dead_ = true;
    Reach(closing_, Closing::kAborting);
  }
  // The first failure, or else the first reason for an orderly end.
  CloseReason close_reason() const { return close_reason_; }
  // The connection answers its whole frames and the frame under way, and then ends. Throttling ends
  // at once, because a server that stops needs no protection.
  void BeginDrain() {
    Reach(drain_, Drain::kBegun);
    EndThrottling();
  }
  // The sending side has ended. Further input is received and dropped, so that the kernel does not
  // reset a connection whose last responses are on their way.
  void OnLingering() { Reach(closing_, Closing::kLingering); }
  // The peer has taken everything or has stalled, and now counts as finished.
  void OnLingerOver() { OnPeerFinished(); }
  void OnShutdownDone() { Reach(closing_, Closing::kShutDown); }
  // The peer's time to acknowledge the bytes that zero copy pins is over. Follows OnShutdownDone.
  void OnCloseDue() { Reach(closing_, Closing::kCloseDue); }
  void OnClosed() { closing_ = Closing::kClosed; }

  int32_t in_flight() const { return in_flight_; }
  int32_t ready() const { return ready_; }
  int32_t operations() const { return operations_; }
  Receiving receiving() const {
    if (receive_ >= Receive::kProvided) return Receiving::kProvided;
    return receive_ == Receive::kDirect ? Receiving::kDirect : Receiving::kNone;
  }
  MuteState mute() const { return mute_; }
  bool send_busy() const { return send_busy_; }
  bool output_dead() const { return output_dead_; }
  bool peer_finished() const { return peer_ != Peer::kSending; }
  // Also true while the peer's last bytes lie unread in the socket, and after the shutdown.
  bool peer_sends_no_more() const { return peer_finished() || hangup_told() || shutdown_done(); }
  // As of the last OnInput.
  bool mid_frame() const { return frame_ != Frame::kNone; }
  bool draining() const { return drain_ != Drain::kNone; }
  bool closing() const { return closing_ != Closing::kOpen; }
  bool lingering() const { return closing_ == Closing::kLingering; }
  bool shutdown_done() const { return closing_ >= Closing::kShutDown; }
  bool closed() const { return closing_ == Closing::kClosed; }
  bool hangup_watch() const { return hangup_watch_ == HangupWatch::kArmed; }
  bool hangup_told() const { return hangup_watch_ == HangupWatch::kReported; }
  // Whether the connection wants a receive to be armed.
  bool TakesBytes() const;
  bool migrating() const { return migration_ != Migration::kNone; }
  bool detached() const { return migration_ == Migration::kDetached; }
  // Nothing is under way in either direction, so the idle limit applies.
  bool idle() const { return in_flight_ == 0 && !send_busy_ && !parked_ && !throttled(); }
  // Unlike idle(), this holds while pushes are under way.
  bool awaits_request() const { return in_flight_ == 0 && !throttled() && !closing(); }

  // --- released forms --------------------------------------------------------------
  void OnInput(int64_t unparsed_bytes, bool wants_direct, bool in_large_frame, bool mid_frame,
               bool news);
  void OnParcelDone() { OnPushBatchDone(); }

 private:
  using Closing = connection_states::Closing;
  using Drain = connection_states::Drain;
  using HangupWatch = connection_states::HangupWatch;
  using Memory = connection_states::Memory;
  using Migration = connection_states::Migration;
  using Peer = connection_states::Peer;
  using Pipelining = connection_states::Pipelining;
  using Pushes = connection_states::Pushes;
  using Receive = connection_states::Receive;
  using Stream = connection_states::Stream;

  ConnectionStep DecideWhileEnding() const;
  ConnectionStep DecideAfterShutdown() const;
  ConnectionStep DecideMigration() const;
  ConnectionStep DecideNotice() const;
  bool MayMigrate() const {
    return migrating() && !migration_held_ && in_flight_ == 0 && !run_active_ && !parked_ &&
           zero_copy_pending_ == 0;
  }
  // Every request is answered, and no other will be taken.
  bool RequestsAreOver() const;
  void NoteFailure(CloseReason reason) {
    // A peer that has closed answers the stream's goodbye with a reset.
    if (!output_dead_ && !shutdown_done() && stream_ != Stream::kEnded) close_reason_ = reason;
  }
  bool ShouldEnd() const;
  bool WantsCancel() const;
  // Whether a drain has every byte that it will serve.
  bool DrainHasItsBytes() const {
    return draining() && (!mid_frame() || unseen_input_ || drain_ == Drain::kLastFrameTaken);
  }
  bool receives_multishot() const {
    return receive_ >= Receive::kProvided && limits_->receive_is_multishot;
  }
  int64_t ahead_limit() const {
    if (memory_ == Memory::kCompleting) return limits_->complete_ahead_bytes;
    return expects_large_frames_ ? 0 : limits_->receive_ahead_bytes;
  }
  int32_t in_flight_limit() const {
    return pipelining_ != Pipelining::kOn || alone_in_flight_ ? 1 : limits_->max_in_flight;
  }
  bool response_pending() const {
    return mute_ == MuteState::kMutedAndResponsePending ||
           mute_ == MuteState::kMutedAndThrottledAndResponsePending;
  }
  void ApplyMute(MuteEvent event);
  // No more requests are taken until the pending responses have left.
  void MuteUntilAnswered();
  // The pending state ends with the response that makes room.
  void MaybeEndPending();

  const Limits* limits_;
  int64_t unparsed_bytes_ = 0;
  int64_t in_flight_bytes_ = 0;
  int32_t in_flight_ = 0;  // requests that were handed over, until their responses have left
  int32_t ready_ = 0;      // responses and push batches that may be sent now
  int32_t zero_copy_pending_ = 0;
  int32_t throttles_ = 0;   // started and not ended
  int16_t operations_ = 0;  // in the kernel

  Receive receive_ = Receive::kNone;
  Frame frame_ = Frame::kNone;
  Peer peer_ = Peer::kSending;
  Memory memory_ = Memory::kAtHand;
  MuteState mute_ = MuteState::kNotMuted;
  Pipelining pipelining_ = Pipelining::kOn;
  Stream stream_ = Stream::kNone;
  Pushes pushes_ = Pushes::kNone;
  Migration migration_ = Migration::kNone;
  Drain drain_ = Drain::kNone;
  Closing closing_ = Closing::kOpen;
  CloseReason close_reason_ = CloseReason::kPeerClosed;
  HangupWatch hangup_watch_ : 2 = HangupWatch::kNone;

  bool quiet_ : 1 = false;
  bool starved_ : 1 = false;
  bool unseen_input_ : 1 = false;
  bool expects_large_frames_ : 1 = false;
  bool parked_ : 1 = false;
  bool run_active_ : 1 = false;  // the notice that the run has started is still to come
  bool next_alone_ : 1 = false;
  bool alone_in_flight_ : 1 = false;
  bool yielded_ : 1 = false;
  bool send_busy_ : 1 = false;
  bool output_dead_ : 1 = false;
  bool stream_output_ : 1 = false;
  bool migration_held_ : 1 = false;
};
static_assert(sizeof(Connection) <= 56, "every connection's slot pays for this size");

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_CONNECTION_CONNECTION_H_
