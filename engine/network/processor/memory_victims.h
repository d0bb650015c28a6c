// Whom a processor closes when memory is short and what is held does not come back by
// itself. Pure: candidates in, an order out.
//
// Threads: owner (the processor).
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_MEMORY_VICTIMS_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_MEMORY_VICTIMS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/network/processor/response_budget.h"

namespace gyre {

struct ConnectionSlot;

// One whose peer has yet to send the rest of a request.
struct PartialHolder {
  ConnectionSlot* slot = nullptr;
  int64_t held_bytes = 0;
  int64_t missing_bytes = 0;  // of the request
  int64_t behind_ns = 0;      // with sending, at the least rate (Pace)
  int64_t sending_ns = 0;     // since the request began, without the time it waited for us
  // Whatever it sends is received now. Else it is silent by our own choice.
  bool is_read = true;
};

// One whose peer has yet to take answers, or that sent requests ahead.
struct ReaderHolder {
  ConnectionSlot* slot = nullptr;
  int64_t answer_bytes = 0;
  int64_t ahead_bytes = 0;
  int64_t behind_ns = 0;  // with taking

  int64_t held_bytes() const { return answer_bytes + ahead_bytes; }
};

// Whether others, who wait for what it holds, need not wait for it any longer: it sends
// next to nothing, or so little that the whole request would take longer than clients wait
// for an answer. One that is not read is never silent, but may have been slow before.
bool IsTooSlow(const PartialHolder& holder);

// Moves those to be closed to the front, so that `wanted_bytes` come back or nobody is
// left; how many they are. First goes who needs most to finish, then who has been behind
// longest: an honest request is mostly nearly there.
size_t ChooseVictims(int64_t wanted_bytes, std::vector<PartialHolder>* holders);

// The same of readers, for what is held beyond the capacity. Those go first that have been
// behind with taking answers for some time, the longest before the others, and until there
// is `slack_bytes` of room; then those that sent most ahead; then those that take their
// answers. Where closing all that sent ahead would not be enough, they go last: it is not
// they who hold it. Of those that are not behind nobody goes whose bytes make no
// difference, and nobody for the last `slack_bytes` of the excess. One with answers stays
// in any case, so that an answer larger than the capacity can be had: the one least behind,
// of those with more than `slack_bytes` unless all of them are behind.
size_t ChooseVictims(int64_t excess_bytes, int64_t slack_bytes, std::vector<ReaderHolder>* holders);

// Takes readers out of the list, and returns the bytes of excess that need no victim.
using SpareReaders = absl::FunctionRef<int64_t(std::vector<ReaderHolder>* holders)>;

// The whole choice for the budget's excess. Takes out the senders that have not caused the excess,
// calls `spare`, and chooses among the rest as above.
size_t ChooseVictims(const ResponseBudget& budget, SpareReaders spare,
                     std::vector<ReaderHolder>* holders);

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_MEMORY_VICTIMS_H_
