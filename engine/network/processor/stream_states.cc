#include "engine/network/processor/stream_states.h"

#include <tuple>
#include <utility>

#include "engine/network/processor/login_limits.h"

namespace gyre {
namespace {

// A sweep frees this part of the processor's own bytes too, so that not every newcomer causes one.
constexpr int64_t kSlackPart = 64;
// Unfinished logins beyond this part go first, so that unknown peers cannot push known clients out.
constexpr int64_t kLoginStatesPart = 4;

}  // namespace

void StreamStates::Count(SlotStream& stream, int64_t bytes) {
  const int64_t change = bytes - std::exchange(stream.counted_state_bytes, bytes);
  if (change == 0) return;
  own_bytes_ += change;
  threads_.stream_state_bytes.fetch_add(change, std::memory_order_relaxed);
}

std::vector<ConnectionSlot*> StreamStates::TakeVictims(int64_t answers_bytes,
                                                       ConnectionTable& table) {
  const int64_t most_bytes = kFreeBytes + answers_bytes / 2;
  if (own_bytes_ == 0 || total_bytes() <= most_bytes) return {};
  // A processor keeps its equal part, so that a crowded listener cannot empty another listener.
  const int64_t fair_bytes = most_bytes / std::max<int64_t>(1, threads_.processor_count());
  if (own_bytes_ <= fair_bytes) return {};
  const int64_t kept_bytes =
      std::max(fair_bytes, own_bytes_ - (total_bytes() - most_bytes)) - own_bytes_ / kSlackPart;

  std::vector<ConnectionSlot*> slots;
  int64_t login_bytes = 0;
  table.ForEach([&](ConnectionSlot& slot) {
    if (slot.stream == nullptr || slot.stream->counted_state_bytes == 0) return;
    slots.push_back(&slot);
    if (AwaitsLogin(slot)) login_bytes += slot.stream->counted_state_bytes;
  });
  const bool logins_go_first = login_bytes > own_bytes_ / kLoginStatesPart;
  std::ranges::sort(slots, {}, [logins_go_first](const ConnectionSlot* slot) {
    return std::make_tuple(!slot->connection.shutdown_done(),
                           !(logins_go_first && AwaitsLogin(*slot)), slot->last_progress_ns);
  });
  size_t count = 0;
  while (count < slots.size() && own_bytes_ > kept_bytes) {
    SlotStream& stream = *slots[count++]->stream;
    stream.state_bytes = 0;
    Count(stream, 0);
  }
  slots.resize(count);
  return slots;
}

}  // namespace gyre
