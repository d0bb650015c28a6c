// Takes a processor's letters to their recipients. A round covers up to kLetters letters and
// walks the connection table once, a few slots at a step. So a connection gets all its letters of
// the round at once and needs one send for them, and a large broadcast spreads over many turns.
//
// Threads: owner (the processor).
// Owns: the collected letters.
// Invariant: a connection gets its letters in the order of their numbers.
#ifndef GYRE_ENGINE_NETWORK_PUSH_DELIVERY_ROUND_H_
#define GYRE_ENGINE_NETWORK_PUSH_DELIVERY_ROUND_H_

#include <cstddef>
#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/types/span.h"
#include "engine/network/push/connection_link.h"
#include "engine/network/push/letter.h"

namespace gyre {

class DeliveryRound {
 public:
  static constexpr size_t kLetters = 64;
  static constexpr uint32_t kSlotsPerStep = 64;
  using Deliver = absl::FunctionRef<void(const Letter& letter, uint64_t number, SlotAddress slot)>;

  explicit DeliveryRound(uint64_t first_number) : delivered_(first_number) {}

  // The letters with smaller numbers have reached all their recipients.
  uint64_t delivered() const { return delivered_; }
  bool has_letters() const { return next_entry_ < bag_.entries.size(); }
  // The bag for the caller to refill. Requires !has_letters().
  Mailbag* BagToFill() {
    next_entry_ = 0;
    return &bag_;
  }
  // Serves the next slots that have letters. Requires has_letters().
  void Step(Deliver deliver);

 private:
  void Begin();
  void End();

  Mailbag bag_;
  size_t next_entry_ = 0;             // the first of the round
  absl::Span<Mailbag::Entry> round_;  // empty between rounds
  uint32_t next_slot_ = 0;            // the lowest that the round has yet to serve
  uint64_t delivered_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PUSH_DELIVERY_ROUND_H_
