// The state machines that make up a Connection (decision 0046). Where a comment says "in order",
// the state never goes back, though it may skip values.
//
// Threads: immutable values.
#ifndef GYRE_ENGINE_NETWORK_CONNECTION_CONNECTION_STATES_H_
#define GYRE_ENGINE_NETWORK_CONNECTION_CONNECTION_STATES_H_

#include <cstdint>

namespace gyre::connection_states {

// The receive in the kernel. The three kinds of provided receive come last, in order.
enum class Receive : uint8_t {
  kNone,
  kDirect,
  kProvided,
  kProvidedOutdated,  // multishot, and armed before large frames were expected
  kProvidedCancelled,
};

// The frame under way. Each value implies those before it, except for kNone.
enum class Frame : uint8_t {
  kNone,
  kBegun,
  kLarge,        // has a range of its own
  kLargeDirect,  // no received byte waits, so the next bytes can go straight into the range
};

// The peer's sending side, in order.
enum class Peer : uint8_t {
  kSending,
  kFinished,
  kTold,         // the handler knows, and lets the connection close
  kToldAndKept,  // the handler knows, and goes on pushing
};

enum class HangupWatch : uint8_t { kNone, kArmed, kReported };

// The memory for the next frame or response.
enum class Memory : uint8_t {
  kAtHand,
  kAwaited,
  kCompleting,  // awaited while the rest of the frame is received
};

// Throttling suspends pipelining until a request has passed unthrottled.
enum class Pipelining : uint8_t {
  kOn,
  kSuspended,
  kOnTrial,  // one request is in flight, and has not been throttled so far
};

enum class Stream : uint8_t {
  kNone,  // plain text
  kOpen,
  kInHandshakeStep,
  kEnded,  // the goodbye is encoded
};

// In order.
enum class Pushes : uint8_t {
  kNone,  // the connection has no handles
  kOpen,
  kEnding,  // handles refuse pushes, and the last push is on its way
  kEnded,
  kCloseTold,
};

// In order, until the next processor has the connection.
enum class Migration : uint8_t { kNone, kWanted, kDetached };

// In order, until a migration.
enum class Drain : uint8_t {
  kNone,
  kBegun,
  kLastFrame,  // bytes have come for the frame that was under way
  kLastFrameTaken,
};

// In order.
enum class Closing : uint8_t {
  kOpen,
  kFlushing,
  kLingering,
  kAborting,
  kShutDown,
  kCloseDue,  // pinned bytes no longer delay the close
  kClosed,
};

// Moves an ordered state forward to `wanted`, unless the state is there or beyond already.
template <typename State>
constexpr void Reach(State& state, State wanted) {
  if (state < wanted) state = wanted;
}

}  // namespace gyre::connection_states

#endif  // GYRE_ENGINE_NETWORK_CONNECTION_CONNECTION_STATES_H_
