// The fetching half of one ShareFetch. The operation acquires at once if its share-partitions have
// min_bytes to offer. Otherwise it waits in their queues, and in purgatory for its deadline.
//
// Records are acquired only in the turn that answers, and only from the batches that the answer
// carries. So a client that leaves during the wait costs no record a delivery.
//
// Threads: handoff between handlers, and the request's processor if the request started there.
// Owns: the call, until the answer.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_SHARE_SHARE_FETCH_OPERATION_H_
#define GYRE_ENGINE_BROKER_HANDLERS_SHARE_SHARE_FETCH_OPERATION_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "engine/base/ref_ptr.h"
#include "engine/broker/handlers/records/outgoing_records.h"
#include "engine/broker/handlers/share/share_call.h"
#include "engine/broker/partitions/partition.h"
#include "engine/broker/share/leader/loaded_share_partition.h"
#include "engine/broker/share/leader/share_leader.h"
#include "engine/broker/share/leader/share_watches.h"
#include "engine/broker/share/partition/share_partition_messages.h"
#include "engine/network/request/network_send.h"
#include "engine/purgatory/delayed_operation.h"
#include "proto/share_fetch.h"

namespace gyre {

class ShareFetchOperation final : public DelayedOperation {
 public:
  // The limits are those of all partitions together.
  struct Wish {
    bool wants_records() const { return limits.max_records > 0 && max_bytes > 0; }

    AcquireLimits limits;
    int32_t min_bytes = 0;
    int32_t max_bytes = 0;
    int64_t deadline_ms = 0;
  };

  // Precondition: the call's acknowledgements have their results.
  ShareFetchOperation(RefPtr<ShareCall> call, const Wish& wish, ShareLeader::Visit visit);

  // Leads to the answer, now or later. Call once.
  void Start();

 private:
  class Handover;
  class SourceOrder;
  // A partition of the session whose watch this fetch has taken.
  struct Source {
    const TopicIdPartition& id() const { return watch->id(); }
    bool has_offer() const { return offer.has_records(); }
    bool has_records_left() const {
      return (acquired.empty() ? offer.from_offset : acquired.back().last_offset + 1) <
             offer.bound_offset;
    }

    ShareWatches::Watch* watch = nullptr;
    ShareError error;
    PartitionRef partition;
    ShareLeader::PartitionPtr loaded;   // null: nothing is fetched
    LoadedSharePartition::Offer offer;  // of the latest poll
    std::vector<AcquiredRange> acquired;
    OutgoingRecords records;
  };

  ~ShareFetchOperation() override = default;
  bool TryComplete() override;
  void OnComplete() override;
  void OnDrop() override;

  int64_t NowMs() const;
  void AnswerOrWait();
  // Acquires if at least `min_bytes` are ready. Returns whether to answer now: with records, with
  // errors that should not wait, or because the session has ended. Sets awaits_handler_.
  bool TryAcquire(int64_t min_bytes);
  // Whether a processor has the time for this fetch with so many sources.
  bool IsBrief(size_t source_count) const;
  // Renews the offers, and adds the due partitions. Returns whether any records may be available.
  bool CollectOffers();
  void AddSource(ShareWatches::Due due);
  // Appends the next partition of the backlog, unless `rival` has its turn earlier.
  bool TryAddFromBacklog(const ShareWatches::Watch* rival = nullptr);
  void SortSources();
  static void Poll(Source& source);
  // Whether `min_bytes` are ready. Like AcquireOffered, adds as much of the backlog as it needs.
  bool TryFindBytes(int64_t min_bytes);
  bool HasUrgentError() const;
  void AcquireOffered();
  // If the source of that turn has old records, preloads them and those of the next turns.
  void MaybePreload(SourceOrder& order, size_t first_turn);
  // The source offers nothing from now on, and passes a wake-up on.
  static void Fail(Source& source, const ShareError& error);
  // The sources must not be used afterwards.
  void GiveWatchesBack();

  // Acquires the records that are too few for min_bytes or have needed a handler, and answers.
  void AnswerWithLess();
  void Answer();
  proto::ShareFetchResponse::Partition& AddAcknowledged(const ShareCall::Result& result,
                                                        proto::ShareFetchResponse& response);
  void Describe(Source& source, proto::ShareFetchResponse::Partition& partition,
                std::vector<NetworkSend::Part>& parts) const;

  const RefPtr<ShareCall> call_;
  const Wish wish_;
  ShareLeader::Visit visit_;
  std::vector<Source> sources_;  // ascending after SortSources; additions move them
  int64_t preloaded_bytes_ = 0;  // from the disk
  bool has_records_ = false;
  bool awaits_handler_ = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_SHARE_SHARE_FETCH_OPERATION_H_
