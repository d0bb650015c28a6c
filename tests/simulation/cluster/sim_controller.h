// The decisions of Kafka's active controller, at metadata.version 33: registration, sessions,
// fencing, controlled shutdown, in-sync sets, topics, reassignments and producer ids. Each decision
// is one batch of the log. The caller holds an answer back until that batch is committed.
//
// A request that no correct broker sends fails the test.
//
// Threads: one.  Borrows: the log, the clock and the counts.
#ifndef GYRE_TESTS_SIMULATION_CLUSTER_SIM_CONTROLLER_H_
#define GYRE_TESTS_SIMULATION_CLUSTER_SIM_CONTROLLER_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/base/clock.h"
#include "engine/base/random.h"
#include "engine/base/uuid.h"
#include "proto/allocate_producer_ids.h"
#include "proto/alter_partition.h"
#include "proto/broker_heartbeat.h"
#include "proto/broker_registration.h"
#include "proto/create_topics.h"
#include "tests/simulation/cluster/partition_rules.h"
#include "tests/simulation/cluster/quorum_log.h"
#include "tests/simulation/sim_seeds.h"

namespace gyre::sim {

inline constexpr Uuid kSimClusterId = {0x0123456789abcdef, 0x0fedcba987654321};
inline constexpr int32_t kFirstControllerId = 3000;

struct ControllerOptions {
  int64_t session_timeout_ms = 9000;
  int32_t min_isr = 2;  // the cluster's default
  bool has_elr = true;
};

class SimController {
 public:
  SimController(uint64_t seed, const ControllerOptions& options, QuorumLog& log, const Clock& clock,
                Outcome& total)
      : random_(seed), options_(options), log_(log), clock_(clock), total_(total) {}

  // Takes over after an election. Sessions are not in the log, so they begin anew.
  void Activate();
  // When the next session of an unfenced broker ends; INT64_MAX without such a broker.
  int64_t NextExpiryMs() const;
  void FenceExpiredBrokers();

  // --- Requests of brokers.

  proto::BrokerRegistrationResponse Serve(const proto::BrokerRegistrationRequest& request);
  proto::BrokerHeartbeatResponse Serve(const proto::BrokerHeartbeatRequest& request);
  proto::AlterPartitionResponse Serve(const proto::AlterPartitionRequest& request);
  proto::AllocateProducerIdsResponse Serve(const proto::AllocateProducerIdsRequest& request);
  proto::CreateTopicsResponse Serve(const proto::CreateTopicsRequest& request);

  // --- Requests of an operator.

  void EnableShareAndStreamsGroups();
  void SetGroupConfig(absl::string_view group_id, absl::string_view name, absl::string_view value);
  void ElectPreferredLeaders();
  // Does nothing while the partition is being reassigned. Precondition: the brokers are registered.
  void Reassign(const TopicImage& topic, int32_t index, const BrokerIds& replicas);

 private:
  using Records = std::vector<std::string>;
  struct Session {
    int64_t end_ms = 0;
    int64_t metadata_offset = -1;
    int64_t shutdown_offset = -1;  // the last record of a controlled shutdown under way
  };

  const MetadataImage& image() const { return *log_.latest(); }
  // Null unless the broker is registered under this epoch.
  const BrokerImage* FindBroker(int32_t id, int64_t epoch) const;
  BrokerIds ActiveBrokers() const;
  bool LeadsAnything(int32_t id) const;
  std::vector<Uuid> DirectoriesOf(const BrokerIds& replicas) const;

  void Bootstrap();
  bool IsAcceptable(const proto::BrokerRegistrationRequest& request) const;
  void Fence(const BrokerImage& broker);
  void Unfence(const BrokerImage& broker);
  // True when the broker may stop.
  bool ContinueShutdown(const BrokerImage& broker, Session& session);
  ErrorCode JudgeIsrChange(int32_t broker_id, const PartitionImage& partition,
                           const proto::AlterPartitionRequest::Partition& asked,
                           const BrokerIds& isr) const;
  proto::AlterPartitionResponse::Partition ChangeIsr(
      int32_t broker_id, const TopicImage& topic,
      const proto::AlterPartitionRequest::Partition& asked, Records& records);
  ErrorCode CreateTopic(const proto::CreateTopicsRequest::Topic& topic, const Uuid& id);

  ElectionRules Rules() const;
  void RemoveFromPartitions(int32_t id, bool is_unclean, Records& records);
  // Adds the records of the partitions for which `want` returns true.
  void ChangeEach(const ElectionRules& rules, absl::FunctionRef<bool(PartitionImage&)> want,
                  Records& records);
  // Adds a record if the partition changes, and returns the partition's next state.
  PartitionImage Change(const TopicImage& topic, int32_t index, PartitionImage wanted,
                        ElectionRules rules, Records& records);

  Random random_;
  const ControllerOptions options_;
  QuorumLog& log_;
  const Clock& clock_;
  Outcome& total_;
  std::map<int32_t, Session> sessions_;
  std::map<int64_t, int64_t> registration_offsets_;  // by broker epoch
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_CLUSTER_SIM_CONTROLLER_H_
