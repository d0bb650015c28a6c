#include "engine/network/processor/response_memory.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/network/processor/login_limits.h"
#include "engine/network/processor/shared_pushes.h"
#include "engine/network/processor/slot_steps.h"
#include "glog/logging.h"

namespace gyre {

namespace {

constexpr int64_t kStallCheckNs = 100'000'000;
// A tolerated excess is checked again after this time, or when the excess grows.
constexpr int64_t kShedCheckNs = 20'000'000;
// Handshakes and logins keep a quarter of the budget, so that slow readers cannot lock clients out.
constexpr int64_t kLoginsPart = 4;

constexpr int64_t kPeersPart = 2;

bool IsPeer(const ConnectionSlot& slot) { return slot.session.marks.Has(SessionMarks::kPeer); }

// An answer with thousands of file slices has more bytes in its list of parts than in its buffers.
int64_t HeldBytes(const NetworkSend& response) {
  const size_t part_count = response.parts().capacity();
  const size_t list_bytes = part_count > kGatherParts ? part_count * sizeof(NetworkSend::Part) : 0;
  return response.memory_bytes() + static_cast<int64_t>(list_bytes);
}

// Takes peers out of the candidates for closing, as long as the peers fit into their part.
void SparePeers(int64_t capacity_bytes, std::vector<ReaderHolder>& holders) {
  int64_t room_bytes = capacity_bytes / kPeersPart;
  std::erase_if(holders, [&room_bytes](const ReaderHolder& holder) {
    if (!IsPeer(*holder.slot) || holder.held_bytes() > room_bytes) return false;
    room_bytes -= holder.held_bytes();
    return true;
  });
}

}  // namespace

ResponseMemory::ResponseMemory(ConnectionDriver& driver, const Turn& turn, ConnectionTable& table,
                               const ProcessorOptions& options, MemoryShortage& shortage,
                               CloseLog& close_log, NetworkMetrics& metrics)
    : driver_(driver),
      turn_(turn),
      table_(table),
      options_(options),
      shortage_(shortage),
      close_log_(close_log),
      metrics_(metrics),
      budget_(options.connection.response_budget_bytes),
      stream_states_(metrics.threads) {}

bool ResponseMemory::TryAdmit(ConnectionSlot& slot) {
  // A connection with large answers would immediately take the memory that it has just released,
  // ahead of connections that wait for that memory.
  const bool is_its_turn =
      std::exchange(served_waiter_, nullptr) == &slot || large_waiters_.empty();
  const bool must_wait =
      slot.large_responses ? !is_its_turn || budget_.IsExhausted() : budget_.IsOverdrawn();
  if (!must_wait || IsPeer(slot)) return true;
  metrics_.memory_waits.Increment();
  shortage_.Note();
  if (!has_waiters()) stall_check_ns_ = turn_.now_ns + kStallCheckNs;
  slot.connection.SetWaitingForMemory(true);
  (slot.large_responses ? large_waiters_ : small_waiters_).PushBack(&slot);
  return false;
}

void ResponseMemory::CountRequests(ConnectionSlot& slot, ConnectionRequest* first) {
  if (!budget_.bounded() || !slot.large_responses) return;
  for (ConnectionRequest* request = first; request != nullptr; request = request->next_in_run) {
    request->counts_in_budget = true;
    budget_.OnRequest();
  }
}

void ResponseMemory::CountAnswer(ConnectionSlot& slot, ConnectionRequest* request) {
  if (!budget_.bounded()) return;
  if (std::exchange(request->counts_in_budget, false)) budget_.OnAnswered();
  const int64_t bytes = HeldBytes(request->response());
  budget_.Learn(bytes);
  slot.large_responses = bytes > ResponseBudget::kSmallBytes;
  Hold(slot, request, bytes);
}

void ResponseMemory::Hold(ConnectionSlot& slot, ConnectionRequest* request, int64_t bytes) {
  ChangeAnswers(slot, bytes - std::exchange(request->budget_bytes, bytes));
}

void ResponseMemory::ChangeAnswers(ConnectionSlot& slot, int64_t change) {
  if (change == 0) return;
  slot.held_answer_bytes += change;
  budget_.ChangeAnswers(change, slot.closed_for_memory);
  metrics_.response_memory_bytes.Add(change);
}

int64_t ResponseMemory::AheadBytes(const ConnectionSlot& slot) const {
  int64_t bytes = slot.receive.unparsed_bytes();
  if (slot.reserves_buffer) bytes += options_.receive_buffer_bytes;
  if (slot.stream == nullptr) return bytes;
  const SlotStream& stream = *slot.stream;
  return bytes + stream.held_bytes + stream.reserved_bytes + stream.direct_wire.size_bytes();
}

void ResponseMemory::CountAhead(ConnectionSlot& slot) {
  if (slot.stream != nullptr) stream_states_.Count(*slot.stream, slot.stream->state_bytes);
  const int64_t bytes = AheadBytes(slot);
  const int64_t change = bytes - std::exchange(slot.counted_ahead_bytes, bytes);
  if (change == 0 || !budget_.bounded()) return;
  budget_.ChangeAhead(change, slot.closed_for_memory);
  metrics_.response_memory_bytes.Add(change);
}

void ResponseMemory::CountSent(ConnectionSlot& slot) {
  if (!budget_.bounded()) return;
  const int64_t sent = slot.traffic.sent_bytes - slot.paced_sent_bytes;
  if (sent > 0) {
    slot.paced_sent_bytes += sent;
    slot.send_pace.Move(turn_.now_ns, sent);
  }
  // Parts leave, and pieces of files are read into memory.
  ConnectionRequest* const front = slot.output.front();
  if (front != nullptr) Hold(slot, front, HeldBytes(front->response()));
  if (slot.stream == nullptr) return;
  const int64_t unsent_bytes =
      std::max<int64_t>(slot.stream->piece_bytes, slot.stream->unsent.size_bytes());
  ChangeAnswers(slot,
                unsent_bytes - std::exchange(slot.stream->counted_unsent_bytes, unsent_bytes));
}

std::unique_ptr<SlotStream> ResponseMemory::TakeStream(ConnectionSlot& slot) {
  if (slot.stream == nullptr) return nullptr;
  ChangeAnswers(slot, -std::exchange(slot.stream->counted_unsent_bytes, 0));
  stream_states_.Count(*slot.stream, 0);
  return std::move(slot.stream);
}

void ResponseMemory::ServeWaiters() {
  const auto serve = [this](ConnectionSlot* slot) {
    slot->connection.SetWaitingForMemory(false);
    RestartFrameClock(*slot, turn_.now_ns);
    served_waiter_ = slot;
    driver_.Advance(*slot);
    served_waiter_ = nullptr;
  };
  while (!small_waiters_.empty() && !budget_.IsOverdrawn()) {
    serve(small_waiters_.PopFront());
  }
  while (!large_waiters_.empty() && !budget_.IsExhausted()) {
    serve(large_waiters_.PopFront());
  }
  if (has_waiters()) MaybeReclaim();
}

void ResponseMemory::MaybeReclaim() {
  if (turn_.now_ns < stall_check_ns_) return;
  stall_check_ns_ = turn_.now_ns + kStallCheckNs;
  table_.ForEach([this](ConnectionSlot& slot) {
    MaybeReleaseLongPoll(slot);
    MaybeCloseStalledReader(slot);
  });
}

// A long poll may last for minutes, and must not keep room for its answer from the others.
void ResponseMemory::MaybeReleaseLongPoll(ConnectionSlot& slot) {
  ConnectionRequest* const oldest = slot.output.oldest_unanswered();
  if (oldest == nullptr || !oldest->waits_long()) return;
  if (std::exchange(oldest->counts_in_budget, false)) budget_.OnAnswered();
}

void ResponseMemory::MaybeCloseStalledReader(ConnectionSlot& slot) {
  const bool waits_for_peer = slot.sending == ConnectionSlot::SendOperation::kSend ||
                              slot.sending == ConnectionSlot::SendOperation::kZeroCopy ||
                              slot.sending == ConnectionSlot::SendOperation::kWritable;
  if (slot.connection.shutdown_done() || !waits_for_peer || slot.held_answer_bytes == 0 ||
      IsPeer(slot) ||
      slot.send_pace.BehindNs(turn_.now_ns) < options_.response_stall_ms * 1'000'000) {
    return;
  }
  metrics_.responses_stalled.Increment();
  Close(slot, "it hardly reads its answers, and others wait for their memory");
}

// Unknown peers must not push known clients out. The oldest logins are the likeliest to be stalled.
void ResponseMemory::CloseOldestLogins() {
  std::vector<ConnectionSlot*> logins;
  int64_t held_bytes = 0;
  table_.ForEach([&](ConnectionSlot& slot) {
    if (slot.connection.shutdown_done() || slot.counted_ahead_bytes == 0 || !AwaitsLogin(slot)) {
      return;
    }
    logins.push_back(&slot);
    held_bytes += slot.counted_ahead_bytes;
  });
  std::ranges::sort(logins, {}, [](const ConnectionSlot* slot) { return slot->traffic.opened_ns; });
  const int64_t kept_bytes = std::max(budget_.capacity_bytes() / kLoginsPart,
                                      held_bytes - budget_.excess_bytes() - budget_.slack_bytes());
  for (ConnectionSlot* const slot : logins) {
    if (held_bytes <= kept_bytes) return;
    held_bytes -= slot->counted_ahead_bytes;
    metrics_.responses_shed.Increment();
    Close(*slot,
          "unfinished handshakes and logins take too much memory; raise memory_limit_bytes, or "
          "lower max_connection_creation_rate");
  }
}

void ResponseMemory::CloseForExcess(bool has_pushes) {
  const int64_t slack_bytes = budget_.slack_bytes();
  if (budget_.excess_bytes() <= tolerated_bytes_ + slack_bytes && turn_.now_ns < shed_check_ns_) {
    return;
  }
  CloseOldestLogins();
  const int64_t excess_bytes = budget_.excess_bytes();
  if (excess_bytes == 0) return;
  reader_holders_.clear();
  table_.ForEach([this](ConnectionSlot& slot) {
    if (slot.connection.shutdown_done() || slot.closed_for_memory) return;
    if (slot.held_answer_bytes + slot.counted_ahead_bytes == 0) return;
    reader_holders_.push_back({&slot, slot.held_answer_bytes, slot.counted_ahead_bytes,
                               slot.send_pace.BehindNs(turn_.now_ns)});
  });
  SparePeers(budget_.capacity_bytes(), reader_holders_);
  const auto spare_sharing = [&](std::vector<ReaderHolder>* holders) -> int64_t {
    if (!has_pushes) return 0;
    return SpareSharingReaders(excess_bytes, options_.response_stall_ms * 1'000'000, holders);
  };
  const size_t count = ChooseVictims(budget_, spare_sharing, &reader_holders_);
  int64_t held_bytes = 0;
  for (size_t i = 0; i < count; ++i) {
    const ReaderHolder& holder = reader_holders_[i];
    held_bytes += holder.held_bytes();
    metrics_.responses_shed.Increment();
    Close(*holder.slot, nullptr);
  }
  tolerated_bytes_ = std::max<int64_t>(0, excess_bytes - held_bytes);
  shed_check_ns_ = turn_.now_ns + kShedCheckNs;
  if (count == 0) return;
  close_log_.LogSweep(
      absl::StrCat("closed ", count, " connections that held ", held_bytes,
                   " bytes of answers they do not read, or of requests sent ahead, beyond "
                   "what memory_limit_bytes leaves for them"));
}

void ResponseMemory::Close(ConnectionSlot& slot, const char* reason) {
  if (reason != nullptr) close_log_.Log(slot, reason);
  shortage_.Note();
  if (!slot.closed_for_memory) {
    slot.closed_for_memory = true;
    budget_.OnLeaving(slot.held_answer_bytes + slot.counted_ahead_bytes);
  }
  slot.connection.Abort(CloseReason::kTooSlow);
  driver_.Advance(slot);
}

// The memory of processors that were added after the limit was divided comes out of the answers'
// part, and so does the state of many streams.
void ResponseMemory::UpdateShare(int64_t lent_bytes) {
  const int64_t sharers = std::max<int64_t>(1, metrics_.threads.processor_count());
  const Share share = {
      .total_bytes = std::max<int64_t>(
          0, options_.connection.response_budget_bytes - AddedProcessorsBytes(options_, sharers)),
      .sharers = sharers,
      .lent_bytes = lent_bytes,
      .stream_bytes = stream_states_.taken_bytes(),
  };
  if (share == share_) return;
  share_ = share;
  // The streams' excess is closed for, and must not close other connections too.
  const int64_t left_bytes =
      share.total_bytes - std::min(share.stream_bytes, share.total_bytes / 2);
  budget_.SetCapacity(std::max<int64_t>(0, left_bytes / sharers - lent_bytes));
  CloseForStreamStates();
}

void ResponseMemory::CloseForStreamStates() {
  const std::vector<ConnectionSlot*> victims =
      stream_states_.TakeVictims(share_.total_bytes, table_);
  if (victims.empty()) return;
  for (ConnectionSlot* const slot : victims) {
    metrics_.connections_shed.Increment();
    slot->connection.Abort(CloseReason::kShed);
    driver_.Advance(*slot);
  }
  shortage_.Note();
  close_log_.LogSweep(absl::StrCat("closed the ", victims.size(),
                                   " least recently used connections, because memory_limit_bytes "
                                   "has no room for the state of more TLS connections; raise that "
                                   "limit, or set max_connections"));
}

void ResponseMemory::CheckInvariants() const {
  ResponseBudget sum(budget_.capacity_bytes());
  int64_t state_bytes = 0;
  table_.ForEach([&](const ConnectionSlot& slot) {
    int64_t held_bytes = 0;
    for (const ConnectionRequest* entry = slot.output.oldest(); entry != nullptr;
         entry = entry->next_in_order) {
      held_bytes += entry->budget_bytes;
      if (entry->counts_in_budget) sum.OnRequest();
    }
    if (slot.stream != nullptr) {
      held_bytes += slot.stream->counted_unsent_bytes;
      state_bytes += slot.stream->counted_state_bytes;
    }
    CHECK_EQ(slot.held_answer_bytes, held_bytes);
    CHECK_EQ(slot.counted_ahead_bytes, AheadBytes(slot));
    sum.ChangeAnswers(held_bytes, slot.closed_for_memory);
    sum.ChangeAhead(slot.counted_ahead_bytes, slot.closed_for_memory);
  });
  CHECK_EQ(state_bytes, stream_states_.own_bytes());
  if (!budget_.bounded()) return;
  CHECK_EQ(sum.answer_bytes(), budget_.answer_bytes());
  CHECK_EQ(sum.ahead_bytes(), budget_.ahead_bytes());
  CHECK_EQ(sum.leaving_bytes(), budget_.leaving_bytes());
  CHECK_EQ(sum.under_way(), budget_.under_way());
}

}  // namespace gyre
