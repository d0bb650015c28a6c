// Outgoing connections on one ring: connect with a deadline, send, receive, frames cut
// by the same decoder as a server's. One thread drives thousands of them.
//
// Bytes arrive by (multishot) receives into provided buffers, and ConnectorInput cuts the frames.
// ConnectorOutput queues and gathers the bytes to send, with one send under way per connection. A
// failed send is reported after the bytes that the peer had sent, which often tell the reason.
//
// Threads: the one that called Attach(), except through ring().Wake().
// Owns: its sockets and receive buffers.  Borrows: ring, clock, decoder, events.
// Invariant: each Connect that succeeded ends in one OnClosed or in one Close; a slot is
// used again only with nothing in flight.
#ifndef GYRE_ENGINE_NETWORK_CONNECTOR_H_
#define GYRE_ENGINE_NETWORK_CONNECTOR_H_

#include <sys/socket.h>
#include <sys/uio.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/clock.h"
#include "engine/base/fifo.h"
#include "engine/network/connect_attempts.h"
#include "engine/network/connector_input.h"
#include "engine/network/connector_layer.h"
#include "engine/network/connector_output.h"
#include "engine/network/endpoint.h"
#include "engine/network/frame_decoder.h"
#include "engine/network/host_addresses.h"
#include "engine/uring/ring.h"

namespace gyre {

struct ConnectionHandle {
  uint32_t slot = UINT32_MAX;
  uint32_t generation = 0;

  friend constexpr bool operator==(const ConnectionHandle&, const ConnectionHandle&) = default;
};

// What happens to connections. Each call may connect, send and close, also the
// connection that it is about.
class ConnectorEvents {
 public:
  virtual void OnConnected(ConnectionHandle connection) = 0;
  // One frame's payload, valid during the call.
  virtual void OnFrame(ConnectionHandle connection, absl::string_view payload) = 0;
  // A piece of the streamed body behind the last frame (Verdict::WithBody), valid during the call.
  virtual void OnBodyPiece(ConnectionHandle /*connection*/, absl::string_view /*piece*/,
                           int64_t /*remaining_body_bytes*/) {}
  // The kernel has taken every byte that Send queued.
  virtual void OnFlushed(ConnectionHandle /*connection*/) {}
  // It is gone: UNAVAILABLE (refused, closed, reset), DEADLINE_EXCEEDED (the connect), or
  // DATA_LOSS (what came is no frame). The message begins with an address of the peer.
  virtual void OnClosed(ConnectionHandle connection, const absl::Status& why) = 0;

 protected:
  ~ConnectorEvents() = default;
};

struct ConnectorOptions {
  int64_t connect_timeout_ns = 10'000'000'000;
  uint32_t receive_buffer_bytes = 32 << 10;
  uint32_t receive_buffer_count = 256;  // a power of two
  // A connection keeps the memory of a frame for the next frame, up to this size.
  size_t kept_frame_bytes = 4 << 20;
};

class Connector {
 public:
  Connector(uring::Ring& ring, const Clock& clock, const FrameDecoder& decoder,
            ConnectorEvents& events, const ConnectorOptions& options);
  // On the owner's thread: closes what is open and waits until the kernel has let go.
  ~Connector();
  Connector(const Connector&) = delete;
  Connector& operator=(const Connector&) = delete;

  // Attaches the ring to this thread, makes its sends non-blocking and provides the receive
  // buffers.
  absl::Status Attach();

  // Starts connecting. RESOURCE_EXHAUSTED: no descriptor left; nothing was started.
  absl::StatusOr<ConnectionHandle> Connect(const SocketAddress& peer);
  // The same through `layer`, unless that is null. The connect's deadline lasts until the layer is
  // established, and OnClosed may carry the layer's failure.
  absl::StatusOr<ConnectionHandle> Connect(const SocketAddress& peer,
                                           std::unique_ptr<ConnectorLayer> layer);
  // The same to the first address of `host` that accepts. All addresses share the connect's
  // deadline. If the connection fails before its first frame, the next one begins with another
  // address. A Close counts as such a failure after a Send, and before the layer is established.
  absl::StatusOr<ConnectionHandle> ConnectToOneOf(std::shared_ptr<HostAddresses> host,
                                                  std::unique_ptr<ConnectorLayer> layer);
  // The address that has accepted, or that is being tried. Empty if the connection is gone.
  SocketAddress peer(ConnectionHandle connection) const;
  // A larger frame ends the connection with DATA_LOSS, unless the frame arrives in one piece.
  void LimitFrames(ConnectionHandle connection, int64_t max_payload_bytes);
  // Within OnFrame: returns `payload` as a part of `storage`. A frame that came in pieces is not
  // copied; the connection takes the memory of `storage` in exchange.
  absl::string_view KeepFrame(absl::string_view payload, std::string& storage);
  // Queues bytes, also before OnConnected. False: the connection is gone.
  bool Send(ConnectionHandle connection, std::string bytes);
  // Queued and not yet taken by the kernel.
  size_t unsent_bytes(ConnectionHandle connection) const;
  // Ends the sending side behind the queued bytes. Send refuses from now on; receiving goes on.
  void FinishSending(ConnectionHandle connection);
  // A paused connection leaves the peer's bytes and its close in the socket, which holds the peer
  // back. Bytes that have reached the receive buffers are still delivered.
  void SetPaused(ConnectionHandle connection, bool paused);
  // Drops what is queued and closes without an OnClosed; with `reset`, by a RST, which
  // leaves no TIME_WAIT behind. Nothing happens to a connection that is gone.
  void Close(ConnectionHandle connection, bool reset = false);

  // Submits, waits up to `wait_ns` (0: not; < 0: until something happens) and delivers
  // what came. Returns the number of completions.
  size_t RunOnce(int64_t wait_ns);

  size_t connection_count() const { return open_count_; }
  uring::Ring& ring() { return ring_; }

  // Ends the process if a connection could hang or leak. Not within an event.
  void CheckInvariants() const;

 private:
  enum class State : uint8_t { kFree, kConnecting, kOpen, kClosing };
  // A multishot receive may miss a reset (decision 0013), so a quiet connection gets a poll.
  enum class Watch : uint8_t {
    kNone,
    kTimed,  // has an entry in quiet_deadlines_
    kArmed,
    kOver,  // the peer's end is in the socket, and one-shot receives lead up to it
  };
  struct Slot {
    Slot(const FrameDecoder& decoder, size_t kept_frame_bytes) : input(decoder, kept_frame_bytes) {}

    uint32_t generation = 0;
    int fd = -1;
    State state = State::kFree;
    bool reset = false;
    bool paused = false;
    bool receiving = false;  // a receive is armed
    bool has_sent = false;   // Send was called
    bool finishes_sending = false;
    bool sending = false;  // a send is under way, or waits for room in the socket
    Watch watch = Watch::kNone;
    bool received_lately = false;  // since the entry in quiet_deadlines_ was made
    size_t send_bytes = 0;         // of the send under way
    absl::Status send_failure;     // waits for the end of the received bytes
    uint32_t in_flight_count = 0;  // operations that the kernel holds
    SocketAddress peer;
    std::unique_ptr<ConnectAttempts> attempts;  // with several addresses, until the first frame
    int64_t attempt_ends_ns = 0;                // its key in attempt_deadlines_
    bool is_silent = false;                     // the connect is cancelled for the next address
    std::unique_ptr<ConnectorLayer> layer;
    bool awaits_layer = false;  // OnConnected is still owed
    ConnectorInput input;
    ConnectorOutput output;
  };
  struct Deadline {
    ConnectionHandle connection;
    int64_t at_ns;
  };

  Slot* Find(ConnectionHandle connection);
  const Slot* Find(ConnectionHandle connection) const;
  uring::Token TokenFor(uring::OpKind kind, const Slot& slot, uint32_t index) const;
  void Cancel(uring::OpKind kind, Slot& slot, uint32_t index);
  void ArmReceive(Slot& slot, uint32_t index);
  absl::StatusOr<int> OpenSocket(const SocketAddress& peer);
  // Goes past the addresses that get no socket, as in a kernel that lacks one family.
  absl::StatusOr<int> OpenSocket(ConnectAttempts& attempts);
  // Takes a slot for the socket. The caller starts the connect.
  ConnectionHandle AddConnection(int fd, std::unique_ptr<ConnectorLayer> layer);
  void StartAttempt(Slot& slot, uint32_t index);
  void StartNextAttempt(Slot& slot, uint32_t index);
  void StartConnect(Slot& slot, uint32_t index);
  void Enqueue(Slot& slot, uint32_t index, std::string bytes);
  void StartSend(Slot& slot, uint32_t index);
  void MaybeFinishSending(Slot& slot);
  void WaitWritable(Slot& slot, uint32_t index);
  void OnWritable(Slot& slot, uint32_t index, IoResult polled);
  void OnSendFailed(Slot& slot, uint32_t index, absl::Status why);
  void TimeWatch(Slot& slot, uint32_t index);
  void ArmWatches(int64_t now_ns);
  void OnWatch(Slot& slot, uint32_t index, IoResult polled);
  void ReceiveToTheEnd(Slot& slot, uint32_t index);
  void Dispatch(const uring::Completion& completion);
  void OnConnect(Slot& slot, uint32_t index, IoResult result);
  void OnReceive(Slot& slot, uint32_t index, const uring::Completion& completion);
  void OnSend(Slot& slot, uint32_t index, IoResult result);
  void DeliverThroughLayer(Slot& slot, uint32_t index, absl::string_view wire);
  // Acts on the layer's output and state. False: the connection was closed.
  bool FollowLayer(Slot& slot, uint32_t index);
  // These two return false if the connection was closed meanwhile.
  bool Deliver(Slot& slot, uint32_t index, absl::string_view bytes);
  bool DeliverPart(Slot& slot, uint32_t index, const ConnectorInput::Part& part);
  // Tells the events, then closes.
  void Fail(uint32_t index, const absl::Status& why);
  void BeginClose(Slot& slot, uint32_t index);
  void FreeIfQuiet(Slot& slot, uint32_t index);
  void ExpireConnects(int64_t now_ns);
  void ExpireAttempts(int64_t now_ns);
  void CheckSlot(const Slot& slot, uint32_t index) const;

  uring::Ring& ring_;
  const Clock& clock_;
  const FrameDecoder& decoder_;
  ConnectorEvents& events_;
  const ConnectorOptions options_;
  std::unique_ptr<char[]> buffers_;
  std::vector<char> scratch_;                 // for layers
  std::vector<std::unique_ptr<Slot>> slots_;  // stable: the kernel reads `output`
  std::vector<uint32_t> free_slots_;
  // In the order of their deadlines: the timeout is one for all.
  std::deque<Deadline> connect_deadlines_;
  Fifo<Deadline> quiet_deadlines_;  // likewise
  std::multimap<int64_t, ConnectionHandle> attempt_deadlines_;
  std::vector<uring::Completion> completions_;
  size_t open_count_ = 0;             // slots that are not free
  std::string* assembled_ = nullptr;  // the frame that OnFrame shows, if it came in pieces
  bool attached_ = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_CONNECTOR_H_
