#include "engine/network/push/delivery_round.h"

#include <algorithm>
#include <utility>

namespace gyre {
namespace {

constexpr uint32_t kNoSlot = UINT32_MAX;

}  // namespace

void DeliveryRound::Step(Deliver deliver) {
  if (round_.empty()) Begin();
  const uint32_t end_slot = std::exchange(next_slot_, kNoSlot) + kSlotsPerStep;
  uint64_t number = delivered_;
  for (PostedPushes::Entry& entry : round_) {
    for (; entry.begin < entry.end; ++entry.begin) {
      const SlotAddress slot = pushes_.recipients[entry.begin];
      if (slot.index >= end_slot) {
        next_slot_ = std::min(next_slot_, slot.index);
        break;
      }
      deliver(entry.letter, number, slot);
    }
    ++number;
  }
  if (next_slot_ == kNoSlot) End();
}

void DeliveryRound::Begin() {
  const auto by_index = [](SlotAddress a, SlotAddress b) { return a.index < b.index; };
  round_ = absl::MakeSpan(pushes_.entries).subspan(next_entry_, kPushes);
  next_slot_ = kNoSlot;
  for (const PostedPushes::Entry& entry : round_) {
    SlotAddress* const begin = pushes_.recipients.data() + entry.begin;
    SlotAddress* const end = pushes_.recipients.data() + entry.end;
    if (!std::is_sorted(begin, end, by_index)) std::sort(begin, end, by_index);
    next_slot_ = std::min(next_slot_, begin->index);
  }
}

void DeliveryRound::End() {
  for (PostedPushes::Entry& entry : round_) entry.letter.parts.clear();
  next_entry_ += round_.size();
  delivered_ += round_.size();
  round_ = {};
}

}  // namespace gyre
