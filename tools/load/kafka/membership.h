// Makes one consumer a member of --group: gives the consumer the member's partitions, commits the
// consumer's positions, and reports both to the partitions' checks.
//
// Threads: its client's.  Borrows: the client and the consumer.
#ifndef GYRE_TOOLS_LOAD_KAFKA_MEMBERSHIP_H_
#define GYRE_TOOLS_LOAD_KAFKA_MEMBERSHIP_H_

#include <cstdint>

#include "engine/client/group_channel.h"
#include "engine/client/group_client.h"
#include "tools/load/kafka/client.h"
#include "tools/load/kafka/consumer.h"
#include "tools/load/options.h"
#include "tools/load/result.h"
#include "tools/load/schedule.h"

namespace gyre::load {

// The longest wait for a rebalance, which may have to outlast the session of a dead member.
int64_t RebalancePatienceNs(const Options& options);

class Membership final : private GroupEvents {
 public:
  // `index` numbers the members of the part.
  Membership(KafkaClient& client, Consumer& consumer, int32_t index);

  void Turn(int64_t now_ns) { channel_.Turn(now_ns); }
  // True while --rebalance_every keeps this member out of the group.
  bool IsOnLeave(const Window& window, int64_t now_ns) const;
  GroupClient& member() { return member_; }
  void LetGo() { channel_.Disconnect(); }
  void Collect(PartResult* result) const;

 private:
  void OnAssigned(int32_t generation, const PartitionOffsets& committed) override;
  void OnRevoked() override { consumer_.Assign({}); }
  void OnCommitSent(const PartitionOffsets& offsets) override {
    Report(&GroupCheck::OnCommitSent, offsets);
  }
  void OnCommitted(const PartitionOffsets& offsets) override {
    Report(&GroupCheck::OnCommitted, offsets);
  }
  void Report(void (GroupCheck::*event)(int64_t), const PartitionOffsets& offsets);

  KafkaClient& client_;
  Consumer& consumer_;
  const int32_t index_;
  GroupClient member_;
  GroupChannel channel_;
};

}  // namespace gyre::load

#endif  // GYRE_TOOLS_LOAD_KAFKA_MEMBERSHIP_H_
