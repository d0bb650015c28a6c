#include "engine/broker/follower/follower_rules.h"

#include <cstddef>

#include "engine/record/batch_walker.h"

namespace gyre {

FetchedBatches TakeBatches(absl::string_view records, int32_t leader_epoch) {
  FetchedBatches taken;
  size_t size_bytes = 0;
  BatchWalker walker(records);
  while (walker.Next() && walker.header().leader_epoch() <= leader_epoch) {
    if (size_bytes == 0) taken.base_offset = Offset(walker.header().base_offset());
    // The offsets of one segment differ by at most this much.
    if (walker.header().last_offset() - taken.base_offset.value() > INT32_MAX) break;
    taken.end_offset = Offset(walker.header().next_offset());
    size_bytes += walker.bytes().size();
  }
  taken.bytes = records.substr(0, size_bytes);
  taken.rest = walker.shape();
  return taken;
}

}  // namespace gyre
