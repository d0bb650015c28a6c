// One thread's view of the cluster: the router of its channels, and the partitions' leaders, which
// the client refreshes on request.
//
// Threads: its connector's owner.
#ifndef GYRE_TOOLS_LOAD_KAFKA_CLIENT_H_
#define GYRE_TOOLS_LOAD_KAFKA_CLIENT_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "engine/client/channel.h"
#include "engine/client/cluster.h"
#include "engine/concurrent/mutex.h"
#include "engine/record/record_batch.h"
#include "tools/load/group_check.h"
#include "tools/load/kafka/incidents.h"
#include "tools/load/kafka/partition_reader.h"
#include "tools/load/workload.h"

namespace gyre::load {

inline constexpr int8_t kReadCommitted = 1;  // a Fetch's isolation level

// A producer's identity, where the broker gave one.
struct ProducerIdentity {
  int64_t id = kNoProducerId;
  int16_t epoch = kNoProducerEpoch;
};

// The checks of one partition. They are shared because a group moves partitions between threads.
struct CheckedPartition {
  CheckedPartition(int32_t partition, int64_t first_offset) : reader(partition, first_offset) {}

  Mutex mutex;
  PartitionReader reader ABSL_GUARDED_BY(mutex);
  GroupCheck group ABSL_GUARDED_BY(mutex);
  bool is_unreadable ABSL_GUARDED_BY(mutex) = false;  // a Fetch met a final error
  // The acknowledged end at the sending of the latest Fetch, if that reached the log's end.
  int64_t searched_end ABSL_GUARDED_BY(mutex) = 0;
};

// The state that all threads of a part share.
struct KafkaShared {
  Cluster cluster;  // as it was before the run
  bool idempotent = false;
  std::vector<ProducerIdentity> identities;  // one for each producer, if idempotent
  std::vector<int64_t> start_offsets;        // by partition: where reading begins
  std::vector<int64_t> end_offsets;          // consume: where the log ended before the run
  // By partition: the offset after the last acknowledged record. Relaxed: the values are final once
  // `writing_threads` was seen at 0.
  std::unique_ptr<std::atomic<int64_t>[]> acknowledged_end;
  // transactions: the broker's feature level, and by partition the input's end before the run.
  bool has_transactions_2 = false;
  std::vector<int64_t> input_start_offsets;
  std::vector<std::string> notes;
  Incidents incidents;
  // Threads with producers that are not done. Release at the end pairs with the acquire
  // of consumers.
  std::atomic<int32_t> writing_threads{0};
  std::deque<CheckedPartition> partitions;
  // By member of --group: the generation of its latest assignment, or 0. Relaxed: no other data
  // depends on the values.
  std::deque<std::atomic<int32_t>> generations;

  void NoteAcknowledged(int32_t partition, int64_t end_offset);
  int64_t AcknowledgedEnd(int32_t partition) const {
    return acknowledged_end[static_cast<size_t>(partition)].load(std::memory_order_relaxed);
  }
  // The offset at which a group reads on, given its committed offset, which is negative if absent.
  int64_t ResumeOffset(int32_t partition, int64_t committed) const {
    return committed < 0 ? start_offsets[static_cast<size_t>(partition)] : committed;
  }
  // True when every partition was read up to its entry of `ends`, or is unreadable.
  bool AllReadTo(const std::vector<int64_t>& ends);
  // True when no acknowledged record of the partition can lie beyond the records that were read.
  bool IsReadToEnd(const CheckedPartition& checked) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(checked.mutex);
  // The sum of the offsets up to which the partitions were read.
  int64_t SumReadOffsets();
  // True when all members have their assignment of the same generation.
  bool GroupIsFormed() const;
};

class KafkaClient final : public ChannelEvents {
 public:
  KafkaClient(Part& part, KafkaShared& shared, Connector& connector)
      : part_(part), shared_(shared), connector_(connector), cluster_(shared.cluster) {}

  Part& part() { return part_; }
  const Options& options() const { return part_.options; }
  KafkaShared& shared() { return shared_; }
  Connector& connector() { return connector_; }
  ChannelRouter& router() { return router_; }
  const Cluster& cluster() const { return cluster_; }
  int64_t NowNs() const { return part_.clock->NowNs(); }

  // Schedules a Metadata request, because leaders may have moved.
  void AskForMetadata() { metadata_wanted_ = true; }
  void Turn(int64_t now_ns);
  void LetGo() { control_ = nullptr; }

  // ChannelEvents, of the connection for metadata.
  bool OnResponse(Channel& channel, uint64_t tag, wire::Reader& reader) override;
  void OnBroken(Channel& channel, const absl::Status& why,
                const std::vector<uint64_t>& tags) override;

 private:
  Part& part_;
  KafkaShared& shared_;
  Connector& connector_;
  ChannelRouter router_;
  Cluster cluster_;
  std::unique_ptr<Channel> control_;
  size_t next_address_ = 0;
  bool metadata_wanted_ = false;
  bool metadata_asked_ = false;
  bool move_on_ = false;  // to the next address
  int64_t ask_at_ns_ = 0;
};

// A thread's load whose connections are the channels of a KafkaClient, which Open makes.
class ClientLoad : public ThreadLoad {
 public:
  ClientLoad(Part& part, KafkaShared& shared, int32_t thread)
      : part_(part), shared_(shared), thread_(thread) {}

  void OnConnected(ConnectionHandle connection) final { client_->router().OnConnected(connection); }
  void OnFrame(ConnectionHandle connection, absl::string_view payload) final {
    client_->router().OnFrame(connection, payload);
  }
  void OnClosed(ConnectionHandle connection, const absl::Status& why) override {
    client_->router().OnClosed(connection, why);
  }

 protected:
  // The longest time between two turns, and so between two chances to reconnect.
  static constexpr int64_t kIdleTurnNs = 10'000'000;

  Part& part_;
  KafkaShared& shared_;
  const int32_t thread_;
  std::unique_ptr<KafkaClient> client_;
};

// The channels of one producer or consumer, one for each broker it talks to.
class ChannelSet {
 public:
  ChannelSet(KafkaClient& client, ChannelEvents& events) : client_(client), events_(events) {}

  // The channel to the partition's leader; nullptr while there is none.
  Channel* ToLeader(int32_t partition);
  // Nullptr while the broker's address is unknown.
  Channel* ToNode(int32_t node);
  void Turn(int64_t now_ns);
  // Closes and forgets all channels.
  void LetGo();
  LostConnections lost_connections() const;
  bool HasUnsentBytes() const;

 private:
  KafkaClient& client_;
  ChannelEvents& events_;
  std::map<int32_t, std::unique_ptr<Channel>> by_node_;
  LostConnections lost_before_;  // of the channels that LetGo closed
};

}  // namespace gyre::load

#endif  // GYRE_TOOLS_LOAD_KAFKA_CLIENT_H_
