#include "engine/network/processor/connection_lister.h"

#include <string>

#include "engine/network/processor/login_limits.h"

namespace gyre {

namespace {

constexpr uint32_t kListedPerTurn = 64;

const char* StateOf(const ConnectionSlot& slot) {
  const Connection& connection = slot.connection;
  if (connection.closing()) return "closing";
  if (connection.peer_finished()) return "half-closed";
  if (AwaitsLogin(slot)) return "logging in";
  if (connection.throttled()) return "throttled";
  if (connection.send_busy()) return "sending";
  if (connection.waiting_for_memory()) return "waiting for memory";
  if (connection.parked()) return "waiting for a handler";
  if (connection.in_flight() > 0) return "in flight";
  return connection.mid_frame() ? "receiving" : "idle";
}

ConnectionInfo InfoOf(const ConnectionSlot& slot, int processor, int64_t now_ns) {
  const Session& session = slot.session;
  ConnectionInfo info;
  info.peer = session.peer.ToString();
  info.listener = session.listener->bound.listener_name;
  info.principal = std::string(session.principal());
  info.client_id = std::string(session.client_id.view());
  info.client_software_name = std::string(session.software_name());
  info.client_software_version = std::string(session.software_version());
  info.state = StateOf(slot);
  info.processor = processor;
  info.in_flight = slot.connection.in_flight();
  info.age_ms = (now_ns - slot.traffic.opened_ns) / 1'000'000;
  info.idle_ms = (now_ns - slot.last_progress_ns) / 1'000'000;
  info.requests = slot.traffic.requests;
  info.received_bytes = slot.traffic.received_bytes;
  info.sent_bytes = slot.traffic.sent_bytes;
  return info;
}

}  // namespace

ConnectionLister::ConnectionLister(const Turn& turn, ConnectionTable& table, int processor_index)
    : turn_(turn), table_(table), processor_index_(processor_index) {}

void ConnectionLister::Continue() {
  ListUnderWay& under_way = lists_.front();
  ConnectionList& list = *under_way.list;
  uint32_t budget = kListedPerTurn;
  while (under_way.next_slot < table_.made() && budget-- > 0 && !list.full()) {
    const ConnectionSlot& slot = table_.At(under_way.next_slot++);
    if (slot.open && !slot.connection.closed())
      list.Add(InfoOf(slot, processor_index_, turn_.now_ns));
  }
  if (under_way.next_slot < table_.made() && !list.full()) return;
  list.OnProcessorDone();
  lists_.erase(lists_.begin());
}

void ConnectionLister::Stop() {
  for (const ListUnderWay& under_way : lists_) under_way.list->OnProcessorDone();
  lists_.clear();
}

}  // namespace gyre
