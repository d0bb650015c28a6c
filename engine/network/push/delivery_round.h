// Takes a processor's pushes to their recipients. A round covers up to kPushes pushes and
// walks the connection table once, a few slots at a step. So a connection gets all its pushes of
// the round at once and needs one send for them, and a large broadcast spreads over many turns.
//
// Threads: owner (the processor).
// Owns: the collected pushes.
// Invariant: a connection gets its pushes in the order of their numbers.
#ifndef GYRE_ENGINE_NETWORK_PUSH_DELIVERY_ROUND_H_
#define GYRE_ENGINE_NETWORK_PUSH_DELIVERY_ROUND_H_

#include <cstddef>
#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/types/span.h"
#include "engine/network/push/connection_link.h"
#include "engine/network/push/push.h"

namespace gyre {

class DeliveryRound {
 public:
  static constexpr size_t kPushes = 64;
  static constexpr uint32_t kSlotsPerStep = 64;
  using Deliver = absl::FunctionRef<void(const Push& push, uint64_t number, SlotAddress slot)>;

  explicit DeliveryRound(uint64_t first_number) : delivered_(first_number) {}

  // The pushes with smaller numbers have reached all their recipients.
  uint64_t delivered() const { return delivered_; }
  bool has_pushes() const { return next_entry_ < pushes_.entries.size(); }
  // The list for the caller to refill. Requires !has_pushes().
  PostedPushes* PushesToFill() {
    next_entry_ = 0;
    return &pushes_;
  }
  // Serves the next slots that have pushes. Requires has_pushes().
  void Step(Deliver deliver);

  // Released names.
  static constexpr size_t kLetters = kPushes;
  bool has_letters() const { return has_pushes(); }
  PostedPushes* BagToFill() { return PushesToFill(); }

 private:
  void Begin();
  void End();

  PostedPushes pushes_;
  size_t next_entry_ = 0;                  // the first of the round
  absl::Span<PostedPushes::Entry> round_;  // empty between rounds
  uint32_t next_slot_ = 0;                 // the lowest that the round has yet to serve
  uint64_t delivered_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PUSH_DELIVERY_ROUND_H_
