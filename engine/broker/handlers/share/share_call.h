// The part that ShareFetch and ShareAcknowledge have in common: the checks before the session, the
// lookup of partitions, and the acknowledgements. The call goes on once all of these are stored.
//
// Threads: handoff; each write's end fills in its own result on any thread.
// Owns: the right to answer.  Borrows: the services, which its destructor does not use.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_SHARE_SHARE_CALL_H_
#define GYRE_ENGINE_BROKER_HANDLERS_SHARE_SHARE_CALL_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "engine/base/ref_ptr.h"
#include "engine/base/uuid.h"
#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"
#include "engine/broker/handlers/records/leader_hints.h"
#include "engine/broker/partitions/partition.h"
#include "engine/broker/share/leader/loaded_share_partition.h"
#include "engine/broker/share/leader/share_sessions.h"
#include "engine/broker/share/partition/share_partition_messages.h"
#include "engine/concurrent/counted_continuation.h"
#include "proto/wire/error_code.h"

namespace gyre {

// The lists point into the decoded request.
using AcknowledgementLists = std::map<TopicIdPartition, std::vector<Acknowledgement>>;

template <typename Request>
AcknowledgementLists AcknowledgementsOf(const Request& request) {
  AcknowledgementLists lists;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.acknowledgement_batches.empty()) continue;
      std::vector<Acknowledgement>& list = lists[{topic.topic_id, partition.partition_index}];
      for (const auto& batch : partition.acknowledgement_batches) {
        list.push_back({batch.first_offset, batch.last_offset, batch.acknowledge_types});
      }
    }
  }
  return lists;
}

// Partitions must come in ascending order.
template <typename Response>
Response::Partition& AddSharePartition(const TopicIdPartition& id, Response& response) {
  if (response.responses.empty() || response.responses.back().topic_id != id.topic_id) {
    response.responses.emplace_back().topic_id = id.topic_id;
  }
  auto& partition = response.responses.back().partitions.emplace_back();
  partition.partition_index = id.index;
  return partition;
}

inline std::optional<absl::string_view> MessageOf(const ShareError& error) {
  return error.message.empty() ? std::nullopt : std::optional(error.message);
}

// Opening or closing a session may visit all partitions of the group, which takes a processor too
// long. True spends the context.
inline bool TryLeaveToHandler(int32_t epoch, RequestContext& context) {
  return epoch <= kOpeningShareEpoch && context.starts_on_processor() &&
         context.TryRestartOnHandler();
}

class ShareCall final : public CountedContinuation {
 public:
  using Next = absl::AnyInvocable<void(RefPtr<ShareCall> call)>;
  struct Result {
    TopicIdPartition id;
    ShareError error;
  };

  ShareCall(const BrokerServices& services, RequestContext context);

  // Checks share.version, the right to read the group, and the ids, which the call then keeps.
  ShareError Admit(std::optional<absl::string_view> group_id,
                   std::optional<absl::string_view> member_id);
  // Applies the acknowledgements, closes the session if `epoch` says so, and releases the request's
  // bytes. `next` runs on a handler or on the request's processor, once every result is known.
  void Acknowledge(const AcknowledgementLists& lists, int32_t epoch, bool may_renew, Next next);
  // Sets `partition` if the client may read the partition and this broker leads it.
  ErrorCode FindLedPartition(const TopicIdPartition& id, PartitionRef& partition);
  // Whether the client lacks the right to read the topic. The decision leaves no trace.
  bool WouldRefuse(const Uuid& topic_id) const;

  // Adds the leader to the response's last partition, if `error` is about leadership.
  template <typename Response>
  void MaybeTellLeader(ErrorCode error, Response& response) {
    if (error != ErrorCode::kNotLeaderOrFollower) return;
    auto& topic = response.responses.back();
    auto& partition = topic.partitions.back();
    const Partition::Leader leader = FindLeader({topic.topic_id, partition.partition_index});
    partition.current_leader.leader_id = leader.id;
    partition.current_leader.leader_epoch = leader.epoch;
    hints_.TellAddress(leader.id, response.node_endpoints);
  }
  // Answers with an error of the whole request.
  template <typename Response>
  void Refuse(const ShareError& error) {
    context_.Reply(Response{.error_code = error.code, .error_message = MessageOf(error)});
  }

  const BrokerServices& services() const { return services_; }
  RequestContext& context() { return context_; }
  ShareSessionKey key() const { return {group_id_, member_id_}; }
  // Ascending; one for each list.
  const std::vector<Result>& results() const { return results_; }

 private:
  ~ShareCall() override;

  void StartWrites(const AcknowledgementLists& lists, bool may_renew);
  // The partitions of a topic come one after the other, so one decision serves them all.
  bool MayRead(const Uuid& topic_id, absl::string_view name);
  Partition::Leader FindLeader(const TopicIdPartition& id);
  // True for the last of the acknowledgements and of the starting thread.
  bool CountDown() { return pending_count_.fetch_sub(1, std::memory_order_acq_rel) == 1; }
  // Runs `next_`.
  void Run() override;

  const BrokerServices& services_;
  RequestContext context_;
  LeaderHints hints_{services_, context_};
  std::string group_id_;
  std::string member_id_;
  std::optional<std::pair<Uuid, bool>> last_right_;  // a topic, and whether the client may read it
  std::vector<Result> results_;
  std::atomic<int64_t> pending_count_{1};
  Next next_;  // null unless the call waits for writes
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_SHARE_SHARE_CALL_H_
