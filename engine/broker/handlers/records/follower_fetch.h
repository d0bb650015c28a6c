// The part of a Fetch that only a follower has: its identity, the report of its offsets to the
// partitions, the throttle, and the counts of its faults.
//
// Threads: those of the FetchOperation.
// Owns: a reference to the image of the request's start.  Borrows: the services.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_RECORDS_FOLLOWER_FETCH_H_
#define GYRE_ENGINE_BROKER_HANDLERS_RECORDS_FOLLOWER_FETCH_H_

#include <cstdint>
#include <memory>

#include "absl/strings/string_view.h"
#include "engine/broker/api/broker_services.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/partitions/follower_counts.h"
#include "engine/broker/partitions/partition.h"
#include "engine/broker/partitions/replica_state.h"
#include "engine/storage/log/offset.h"

namespace gyre {

class FollowerFetch {
 public:
  // `broker_epoch` is -1 when the request names none.
  FollowerFetch(const BrokerServices& services, std::shared_ptr<const MetadataImage> image,
                int32_t replica_id, int64_t broker_epoch);

  // Whether the image has the broker, and no later registration of it.
  bool is_registered() const { return is_registered_; }
  // False, with a log line, for a fetch of an earlier registration. That process may have had
  // records which the broker has lost since (KIP-903).
  bool CheckBrokerEpoch(const Partition& partition) const;

  // Tells the partition that the follower has the records below `fetch_offset`, and logs a refusal.
  // Precondition: the follower's log does not diverge from the log of `leader_epoch`.
  FollowerStanding Report(Partition& partition, int32_t leader_epoch, Offset fetch_offset,
                          Offset log_start) const;
  // Whether the follower is in the ISR, and the partition knows that it has reached `fetch_offset`.
  bool IsInSyncAt(const Partition& partition, Offset fetch_offset) const;
  void NoteImpossibleOffset(const Partition& partition, Offset fetch_offset,
                            int32_t last_fetched_epoch) const;

  bool IsThrottled(const Partition& partition) const;
  void CountSent(const Partition& partition, int64_t size_bytes) const;

 private:
  bool MayJoin(const Partition& partition) const;
  void NoteFault(FollowerCounts::Fault& fault, const Partition& partition,
                 absl::string_view what) const;
  void NoteOldBrokerEpoch(const Partition& partition) const;

  const BrokerServices& services_;
  const std::shared_ptr<const MetadataImage> image_;
  const int32_t replica_id_;
  const int64_t broker_epoch_;
  const int64_t now_ms_;
  bool is_registered_ = false;
  bool is_superseded_ = false;
  bool is_eligible_ = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_RECORDS_FOLLOWER_FETCH_H_
