#include "engine/network/processor/migrator.h"

#include <cstdint>
#include <cstring>
#include <memory>
#include <utility>

#include "engine/network/request/request_run.h"

namespace gyre {

Migrator::Migrator(ConnectionDriver& driver, const Turn& turn, ConnectionTable& table,
                   ProcessorSeat& seat, const Connection::Limits& limits,
                   RequestMemory& request_memory, ResponseMemory& response_memory,
                   Responder& responder, Dispatcher& dispatcher, Deadlines& deadlines,
                   Closer& closer, NetworkMetrics& metrics)
    : driver_(driver),
      turn_(turn),
      table_(table),
      seat_(seat),
      limits_(limits),
      request_memory_(request_memory),
      response_memory_(response_memory),
      responder_(responder),
      dispatcher_(dispatcher),
      deadlines_(deadlines),
      closer_(closer),
      metrics_(metrics),
      push_sender_(responder.push_sender()) {}

void Migrator::Retire(ProcessorSet* others) {
  retiring_ = true;
  others_ = others;
  table_.ForEach([this](ConnectionSlot& slot) {
    slot.connection.BeginMigration();
    driver_.Advance(slot);
  });
}

void Migrator::GiveSurplus(ProcessorSet* set) {
  others_ = set;
  int64_t surplus = set->Surplus(seat_);
  table_.ForEach([this, &surplus](ConnectionSlot& slot) {
    // A connection with requests in flight would pause until their answers. Balance is not worth
    // that pause.
    const Connection& connection = slot.connection;
    if (surplus == 0 || !connection.idle() || connection.closing()) return;
    --surplus;
    slot.connection.BeginMigration();
    driver_.Advance(slot);
  });
}

void Migrator::PassOn(NewConnection connection) {
  others_->Place(std::move(connection));
  seat_.OnConnectionLeft();
}

void Migrator::Detach(ConnectionSlot& slot) {
  slot.connection.OnDetached();
  if (push_sender_ != nullptr) push_sender_->Depart(slot);
  closer_.CallOff(slot);
}

void Migrator::Migrate(ConnectionSlot& slot) {
  metrics_.connections_migrated.Increment();
  deadlines_.Cancel(slot);
  // The last receive may have found no buffer.
  closer_.StopWaiting(slot);
  request_memory_.ReturnGrant(slot);
  responder_.Abandon(slot);
  if (push_sender_ != nullptr) push_sender_->ReturnUnsent(slot);

  NewConnection moved;
  moved.fd = std::exchange(slot.fd, -1);
  moved.quota = std::move(slot.quota);
  moved.migration = std::make_unique<ConnectionMigration>(slot.connection);
  ConnectionMigration& migration = *moved.migration;
  migration.stream = response_memory_.TakeStream(slot);
  PackInput(slot, migration);
  migration.session = std::move(slot.session);
  migration.last_progress_ns = slot.last_progress_ns;
  migration.traffic = slot.traffic;
  migration.lead = slot.lead;
  migration.gets_quick_acks = slot.gets_quick_acks;
  migration.frame_late = slot.frame_late;
  migration.frame_started_ns = slot.frame_started_ns;
  migration.throttle_end_ns = slot.throttle_end_ns;
  // The next processor counts the connection as throttled.
  deadlines_.EndThrottling(slot);
  table_.Release(&slot);
  PassOn(std::move(moved));
}

void Migrator::PackInput(ConnectionSlot& slot, ConnectionMigration& migration) {
  RequestMemory::Account memory(request_memory_, slot);
  slot.receive.MoveTo(&migration.receive, memory);
  response_memory_.CountAhead(slot);
  if (ConnectionRequest* next = slot.next_request) {
    // The frame may lie in a buffer of this ring.
    migration.has_next_frame = true;
    migration.next_frame.payload = memory.Allocate(next->frame_bytes());
    std::memcpy(migration.next_frame.payload.data(), next->frame().data(), next->frame().size());
    migration.next_frame.charged_bytes = next->TakeCharge();
    migration.next_frame.remaining_body_bytes = next->remaining_body_bytes();
    migration.next_frame.is_body_piece = next->is_body_piece();
    if (slot.decoder().keeps_state()) {
      migration.next_parse.TakeFrom(*next->parse());
      migration.next_frame.parse = &migration.next_parse;
    }
    dispatcher_.DropNextRequest(slot);
  }
}

void Migrator::Arrive(ConnectionSlot& slot, ConnectionMigration& migration) {
  slot.connection = migration.connection.Migrated(limits_);
  slot.last_progress_ns = migration.last_progress_ns;
  slot.session = std::move(migration.session);
  RequestMemory::Account memory(request_memory_, slot);
  migration.receive.MoveTo(&slot.receive, memory);
  slot.stream = std::move(migration.stream);
  response_memory_.CountAhead(slot);
  if (migration.has_next_frame) {
    slot.next_request = dispatcher_.MakeRequest(slot, migration.next_frame);
  }
  slot.traffic = migration.traffic;
  slot.lead = migration.lead;
  slot.gets_quick_acks = migration.gets_quick_acks;
  slot.frame_late = migration.frame_late;
  slot.frame_started_ns = migration.frame_started_ns;
  slot.receive_pace.Begin(turn_.now_ns);
  slot.throttle_end_ns = migration.throttle_end_ns;
  deadlines_.ReportThrottled(slot);
  deadlines_.Arm(slot);
  if (push_sender_ != nullptr) push_sender_->Arrive(slot);
}

}  // namespace gyre
