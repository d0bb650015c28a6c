// Plans a change of delegation tokens against the stored ones, with Kafka's errors (KIP-48).
//
// Threads: one at a time.
// Borrows: the image and the random numbers.
#ifndef GYRE_ENGINE_BROKER_CONTROLLER_TOKEN_PLANNER_H_
#define GYRE_ENGINE_BROKER_CONTROLLER_TOKEN_PLANNER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/random.h"
#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/controller/planned_batch.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

class TokenPlanner {
 public:
  // Every user may create tokens, so these limits bound the memory. A token with one renewer counts
  // about 600 bytes.
  static constexpr size_t kMaxTokenBytes = size_t{16} << 10;
  static constexpr size_t kMaxTableBytes = size_t{16} << 20;

  TokenPlanner(const MetadataImage& image, int64_t wall_time_ms, Random& random)
      : image_(image), now_ms_(wall_time_ms), random_(random) {}

  // Removes the expired tokens too if the table is full.
  TokenResult Create(NewToken request);
  TokenResult ChangeExpiry(const TokenExpiryChange& change);
  // Leaves the tokens that do not fit into the batch to the next call.
  TokenResult RemoveExpired();

  // The frames of the records, for one batch.
  const std::vector<std::string>& records() const { return batch_.records(); }

 private:
  int64_t TimeAfter(int64_t period_ms) const;

  const MetadataImage& image_;
  const int64_t now_ms_;
  Random& random_;
  PlannedBatch batch_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONTROLLER_TOKEN_PLANNER_H_
