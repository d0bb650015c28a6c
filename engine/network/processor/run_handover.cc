#include "engine/network/processor/run_handover.h"

namespace gyre {

RunHandover::RunHandover(ConnectionTable& table, ProcessorSeat& seat, RequestChannel& channel,
                         NetworkMetrics& metrics, ConnectionDriver* driver)
    : table_(table), seat_(seat), channel_(channel), metrics_(metrics), driver_(driver) {}

void RunHandover::Park(ConnectionSlot& slot, ConnectionRequest* first) {
  metrics_.requests_parked.Increment();
  slot.parked_run = first;
  slot.connection.SetParked(true);
  parked_runs_[first->lane].PushBack(&first->run);
  channel_.WaitForRoom(&seat_, first->lane);
  // Room that came before the FIFO knew of this processor was told to nobody.
  SendParked(first->lane, &slot);
}

ConnectionRequest* RunHandover::Unpark(ConnectionSlot& slot) {
  ConnectionRequest* const first = std::exchange(slot.parked_run, nullptr);
  static_cast<IntrusiveListNode<ParkedTag>&>(first->run).Unlink();
  slot.connection.SetParked(false);
  return first;
}

void RunHandover::SendParked(int lane, const ConnectionSlot* advancing) {
  while (RequestRun* run = parked_runs_[lane].PopFront()) {
    // Once handed over, the run is a handler's.
    ConnectionSlot& slot = table_.At(run->first->slot());
    if (!TrySend(run->first)) {
      channel_.WaitForRoom(&seat_, lane);
      if (!TrySend(run->first)) {
        parked_runs_[lane].PushFront(run);
        return;
      }
    }
    slot.parked_run = nullptr;
    slot.connection.SetParked(false);
    // A reset connection has kept its socket only for the parked run.
    if (driver_ != nullptr && &slot != advancing &&
        slot.connection.Decide() == ConnectionStep::kShutdown) {
      driver_->Advance(slot);
    }
  }
  channel_.PassRoomOn(lane);
}

void RunHandover::OnRoom(uint32_t lanes) {
  for (int lane = 0; lane < kMaxLanes; ++lane) {
    if ((lanes >> lane & 1) != 0) SendParked(lane, nullptr);
  }
}

void RunHandover::Stop() {
  channel_.ForgetWaiter(&seat_);
  const uint32_t lanes = seat_.TakeRoom();
  for (int lane = 0; lane < kMaxLanes; ++lane) {
    if ((lanes >> lane & 1) != 0) channel_.PassRoomOn(lane);
  }
}

}  // namespace gyre
