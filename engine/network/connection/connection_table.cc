#include "engine/network/connection/connection_table.h"

#include <algorithm>
#include <memory>
#include <new>

#include "glog/logging.h"

namespace gyre {
namespace {

template <typename Tag>
bool IsInLine(const ConnectionSlot& slot) {
  return static_cast<const IntrusiveListNode<Tag>&>(slot).linked();
}

// Each wait has a line or an operation that will end the wait.
void CheckWaits(const ConnectionSlot& slot) {
  const Connection& connection = slot.connection;
  CHECK(connection.starved() == IsInLine<StarvedTag>(slot));
  CHECK(connection.yielded() == IsInLine<YieldTag>(slot));
  CHECK(connection.parked() == (slot.parked_run != nullptr));
  CHECK(connection.send_busy() == (slot.sending != ConnectionSlot::SendOperation::kNone));
  CHECK(IsInLine<TurnTag>(slot) == (slot.sending == ConnectionSlot::SendOperation::kTurn));
  if (slot.sending == ConnectionSlot::SendOperation::kWritable && slot.stream == nullptr) {
    CHECK(slot.output.front() != nullptr && !slot.output.front_done());
  }
  if (connection.waiting_for_memory()) {
    // A frame that exceeds the whole budget waits for the close.
    CHECK(IsInLine<RangeTag>(slot) || slot.memory_wait != nullptr || connection.closing());
  } else {
    CHECK(!IsInLine<RangeTag>(slot));
  }
  CHECK(slot.memory_wait == nullptr || slot.memory_wait->slot == &slot);
}

// Cancels and the mark of a migration count too, so the sum is only a lower bound.
void CheckOperations(const ConnectionSlot& slot) {
  const Connection& connection = slot.connection;
  const Connection::Receiving receiving = connection.receiving();
  const bool sends = connection.send_busy() && !IsInLine<TurnTag>(slot);
  CHECK(connection.operations() >= (receiving != Connection::Receiving::kNone) + sends +
                                       connection.hangup_watch() + connection.in_handshake_step() +
                                       (slot.memory_wait != nullptr));
  CHECK(!slot.receiving_direct || receiving == Connection::Receiving::kDirect);
  CHECK(!slot.reserves_buffer || receiving == Connection::Receiving::kProvided);
}

}  // namespace

void ConnectionSlot::CheckInvariants() const {
  if (!open || connection.closed()) {
    CHECK(fd < 0 && stream == nullptr && transfer == nullptr && next_request == nullptr);
    CHECK(granted_bytes == 0 && counted_ahead_bytes == 0 && memory_wait == nullptr && !in_wheel());
    CHECK(!IsInLine<StarvedTag>(*this) && !IsInLine<RangeTag>(*this) && !IsInLine<TurnTag>(*this) &&
          !IsInLine<YieldTag>(*this));
    if (!open) return;
  } else {
    CHECK(fd >= 0);
  }
  connection.CheckInvariants();
  output.CheckInvariants(connection.in_flight(), connection.ready());
  if (stream != nullptr && !connection.in_handshake_step()) stream->protocol->CheckInvariants();
  CheckWaits(*this);
  CheckOperations(*this);
}

void ConnectionTable::CheckInvariants() const {
  uint32_t open_count = 0;
  for (uint32_t index = 0; index < made_; ++index) {
    const ConnectionSlot& slot = chunks_[index / kChunkSlots]->At(index % kChunkSlots);
    CHECK(slot.index == index);
    slot.CheckInvariants();
    open_count += slot.open;
  }
  CHECK_EQ(open_count, used_);
}

ConnectionSlot* ConnectionTable::Acquire() {
  ConnectionSlot* slot = nullptr;
  if (used_ < made_) {
    slot = &At(first_free_);
    first_free_ = slot->next_free;
  } else {
    if (made_ == max_slots_) return nullptr;
    // A chunk is not zeroed, so that its unused pages are not resident.
    if (made_ % kChunkSlots == 0) chunks_.push_back(std::make_unique_for_overwrite<Chunk>());
    Chunk& chunk = *chunks_.back();
    slot =
        new (&chunk.storage[size_t{chunk.made} * sizeof(ConnectionSlot)]) ConnectionSlot(limits_);
    slot->index = made_++;
    slot->generation = first_generation_;
    ++chunk.made;
  }
  slot->generation = (slot->generation + 1) & ((1u << (32 - kOperationBits)) - 1);
  last_generation_ = std::max(last_generation_, slot->generation);
  slot->open = true;
  slot->connection = Connection(limits_);
  ++used_;
  return slot;
}

void ConnectionTable::Release(ConnectionSlot* slot) {
  DCHECK(slot->open);
  DCHECK(slot->output.empty());
  DCHECK(slot->transfer == nullptr);
  DCHECK(slot->stream == nullptr);
  DCHECK(slot->next_request == nullptr);
  DCHECK_EQ(slot->zero_copy_pinned_bytes, 0u);
  DCHECK_EQ(slot->zero_copy_held_bytes, 0U);
  DCHECK_EQ(slot->counted_ahead_bytes, 0);
  DCHECK_EQ(slot->held_answer_bytes, 0);
  slot->closed_for_memory = false;
  slot->open = false;
  slot->fd = -1;
  slot->socket_readable = false;
  slot->has_unread_bytes = false;
  slot->gets_quick_acks = false;
  slot->owes_quick_ack = false;
  DCHECK(!slot->reserves_buffer);
  slot->sending = ConnectionSlot::SendOperation::kNone;
  slot->large_responses = false;
  slot->zero_copy_off = false;
  slot->zero_copy_copied = 0;
  slot->lead = LeadSegment();
  slot->turn_bytes = 0;
  slot->throttle_end_ns = 0;
  slot->answer_bytes = 0;
  DCHECK(!slot->counted_as_throttled);
  slot->frame_late = false;
  std::destroy_at(&slot->session);
  std::construct_at(&slot->session);
  slot->next_free = first_free_;
  first_free_ = slot->index;
  --used_;
}

}  // namespace gyre
