// Holds back a request about the ends of logs until their gathered appends are synced. A client
// that has its acks=1 answer would otherwise miss its own records for log_flush_gather_ms.
//
// Threads: handoff between handlers.
// Owns: the request, until the answer.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_LOGS_GATHERED_RECORDS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_LOGS_GATHERED_RECORDS_H_

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "engine/base/ref_ptr.h"
#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/partitions/partition.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/purgatory/delayed_operation.h"
#include "engine/record/codec_memory.h"

namespace gyre {

// `Message` has topics with a name, and their partitions with a partition_index.
template <typename Message>
class GatheredRecordsWait final : public DelayedOperation {
 public:
  using Answer = void (*)(const BrokerServices&, RequestContext, const Message&);

  // Decodes the request and leads to `answer`, now or later. The request waits only for topics on
  // which the client may do `operation`; `answer` refuses the other topics.
  static void Start(const BrokerServices& services, RequestContext context, AclOperation operation,
                    Answer answer) {
    const RefPtr<GatheredRecordsWait> wait(
        new GatheredRecordsWait(services, std::move(context), answer));
    if (!wait->context_.Decode(wait->request_)) return;
    const std::vector<WatchKey> keys = wait->StartSyncs(operation);
    if (keys.empty()) return wait->OnComplete();
    services.replicas.fetch_purgatory().TryCompleteElseWatch(wait, keys);
  }

 private:
  // After this time the answer goes by the records that are synced.
  static constexpr int64_t kMaxWaitMs = 1000;

  struct End {
    PartitionRef partition;
    Offset offset;
  };

  GatheredRecordsWait(const BrokerServices& services, RequestContext context, Answer answer)
      : DelayedOperation(kMaxWaitMs),
        services_(services),
        context_(std::move(context)),
        answer_(answer) {}

  std::vector<WatchKey> StartSyncs(AclOperation operation) {
    const Rights rights(services_, context_);
    std::vector<WatchKey> keys;
    for (const auto& topic : request_.topics) {
      // A huge name must not be hashed once for each partition.
      if (topic.name.size() > kMaxTopicNameLength) continue;
      if (!rights.WouldAllow(operation, TopicResource(topic.name))) continue;
      for (const auto& asked : topic.partitions) {
        const PartitionRef partition = services_.replicas.Find(topic.name, asked.partition_index);
        if (!partition) continue;
        const Offset end_offset(partition->log().answered_early_offset());
        if (partition->high_watermark() >= end_offset) continue;
        partition->log().OnReaderAtEnd();
        // With followers, acks=1 promises no visibility, and a follower may be the one that asks.
        if (partition->has_followers()) continue;
        keys.push_back(partition->watch_key());
        ends_.push_back({partition, end_offset});
      }
    }
    return keys;
  }

  bool TryComplete() override {
    const auto is_decided = [](const End& end) {
      return end.partition->high_watermark() >= end.offset ||
             end.partition->CheckLeader() != ErrorCode::kNone;
    };
    return std::all_of(ends_.begin(), ends_.end(), is_decided) && ForceComplete();
  }
  void OnComplete() override {
    // After a wait, the scope of the request's start is over.
    const CodecScope codecs(services_.codec_memory, CodecScope::kUnbounded);
    answer_(services_, std::move(context_), request_);
  }
  void OnDrop() override { context_.Close("the broker stops"); }

  const BrokerServices& services_;
  RequestContext context_;
  const Answer answer_;
  Message request_;
  std::vector<End> ends_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_LOGS_GATHERED_RECORDS_H_
