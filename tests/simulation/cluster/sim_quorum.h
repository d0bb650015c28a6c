// Three KRaft controllers on the simulated network, as brokers see them. The election and the
// replication between the controllers are not carried out but drawn: a batch commits after a delay,
// and a new leader keeps any prefix of the uncommitted tail. All voters learn of an election at
// once, so no deposed leader goes on answering.
//
// A request that a real controller would reject as malformed, or that would unseat the controller,
// fails the test.
//
// Threads: one.  Borrows: clock, network and counts.
#ifndef GYRE_TESTS_SIMULATION_CLUSTER_SIM_QUORUM_H_
#define GYRE_TESTS_SIMULATION_CLUSTER_SIM_QUORUM_H_

#include <array>
#include <cstdint>
#include <functional>
#include <list>
#include <string>

#include "engine/base/clock.h"
#include "engine/base/random.h"
#include "proto/fetch.h"
#include "proto/fetch_snapshot.h"
#include "proto/request_header.h"
#include "proto/wire/reader.h"
#include "tests/simulation/cluster/quorum_log.h"
#include "tests/simulation/cluster/sim_controller.h"
#include "tests/simulation/sim_host.h"
#include "tests/simulation/sim_network.h"
#include "tests/simulation/sim_seeds.h"

namespace gyre::sim {

class SimQuorum {
 public:
  static constexpr int kVoterCount = 3;
  // The voter's node id is kFirstControllerId + `voter`.
  static Address AddressOf(int voter) {
    return {NumberedHost(static_cast<uint8_t>(200 + voter)), 9093};
  }
  static bool HasHost(Host host) {
    return host >= AddressOf(0).host && host < AddressOf(kVoterCount).host;
  }

  SimQuorum(uint64_t seed, const ControllerOptions& options, const Clock& clock,
            SimNetwork& network, Outcome& total);

  // An actor's step and deadline.
  bool Step();
  int64_t NextDeadlineNs() const;

  // Nothing commits for a while, as when the leader has lost its followers.
  void StallCommits(int64_t ms);
  // The leader resigns, or its process restarts. The quorum has a leader again after `election_ms`.
  void FailOver(int64_t election_ms);

  QuorumLog& log() { return log_; }
  // Null while there is no active controller.
  SimController* controller() { return is_active_ ? &controller_ : nullptr; }

 private:
  struct Connection {
    int voter = 0;
    int fd = -1;
    std::string incoming;
    std::string outgoing;
    std::string request;  // the frame being served, without its size
    // Returns the answer to `request`, or nothing while the answer has to wait.
    std::function<std::string()> answer;
    int64_t deadline_ms = INT64_MAX;  // of a waiting Fetch
  };

  bool RunTimers();
  void Elect();
  void Commit();
  bool Accept();
  bool Serve(Connection& connection);
  void Close(Connection& connection);
  void Dispatch(Connection& connection);

  template <typename Request>
  void ServeWithController(Connection& connection, const proto::RequestHeader& header,
                           wire::Reader& body);
  void ServeFetch(Connection& connection, const proto::RequestHeader& header, wire::Reader& body);
  std::string TryAnswerFetch(const Connection& connection, const proto::RequestHeader& header,
                             const proto::FetchRequest& request, int64_t first_high_watermark);
  proto::FetchSnapshotResponse ReadSnapshot(int voter, const proto::FetchSnapshotRequest& request);
  ErrorCode JudgeEpoch(int voter, int32_t epoch) const;
  // -1 until the leader has committed a batch of its own epoch.
  int64_t KnownHighWatermark() const;

  Random random_;
  const Clock& clock_;
  SimNetwork& network_;
  Outcome& total_;
  QuorumLog log_;
  SimController controller_;
  const int64_t no_op_interval_ms_;
  const size_t max_answer_bytes_;
  std::array<int, kVoterCount> listen_fds_ = {};
  std::list<Connection> connections_;
  int leader_ = -1;        // a voter; -1 during an election
  int named_leader_ = -1;  // the voter that the answers name, which may have died
  bool is_active_ = false;
  int64_t election_end_ms_ = 0;
  int64_t next_commit_ms_ = INT64_MAX;
  int64_t stall_end_ms_ = 0;
  int64_t next_no_op_ms_ = 0;
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_CLUSTER_SIM_QUORUM_H_
