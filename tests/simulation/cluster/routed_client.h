// Runs a worker against a cluster, as a Kafka client does: each request goes to the leader or the
// coordinator that the client knows, reads name that leader's epoch, and a request without an
// answer times out. The client's knowledge is an old copy of the committed metadata, so deposed
// leaders get requests too.
//
// The internal topics must have one partition each.
//
// Threads: one.  Owns: the worker.  Borrows: the clock and the log.
#ifndef GYRE_TESTS_SIMULATION_CLUSTER_ROUTED_CLIENT_H_
#define GYRE_TESTS_SIMULATION_CLUSTER_ROUTED_CLIENT_H_

#include <cstdint>
#include <memory>

#include "absl/strings/string_view.h"
#include "engine/base/clock.h"
#include "engine/base/random.h"
#include "proto/wire/reader.h"
#include "tests/simulation/cluster/quorum_log.h"
#include "tests/simulation/sim_host.h"
#include "tests/simulation/sim_workload.h"

namespace gyre::sim {

inline Address AddressOfBroker(int32_t id) {
  return {NumberedHost(static_cast<uint8_t>(id)), 9092};
}

struct RouteOptions {
  int64_t request_timeout_ms = 500;
  int64_t max_metadata_age_ms = 300;  // each age is drawn below this
  int64_t max_pause_ms = 40;          // between an answer and the next request; drawn too
  bool fetches_from_followers = false;
};

class RoutedClient {
 public:
  RoutedClient(uint64_t seed, std::unique_ptr<SimWorker> worker, const RouteOptions& options,
               const Clock& clock, const QuorumLog& log);

  bool done() const { return worker_->done(); }
  // An actor's step and deadline.
  bool Step();
  int64_t NextDeadlineNs() const;

 private:
  void Ask();
  // Returns the broker for the request that the worker has made, or kNoLeader.
  int32_t Route();
  int32_t RouteFetch(wire::Reader& body, int16_t version);
  int32_t RouteListOffsets(wire::Reader& body, int16_t version);
  template <typename Request>
  int32_t RouteById(wire::Reader& body, int16_t version) const;
  // Has no leader if the client does not know the partition.
  const PartitionImage& Find(absl::string_view topic, int32_t index) const;
  void GiveUp();

  Random random_;
  const std::unique_ptr<SimWorker> worker_;
  SimClient& client_;  // the worker's
  const RouteOptions options_;
  const Clock& clock_;
  const QuorumLog& log_;
  QuorumLog::Image metadata_;
  int64_t refresh_ms_ = 0;
  int64_t due_ms_ = 0;  // the end of the pause, or the timeout of the request under way
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_CLUSTER_ROUTED_CLIENT_H_
