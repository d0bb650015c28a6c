// The metadata log as the quorum's leader holds it: batches with their epochs, a high watermark, a
// tail that an election may take back, and snapshots. The image behind each batch is kept, so the
// controller's state goes back with the tail.
//
// Threads: one.
// Invariant: start_offset <= high_watermark <= end_offset, and all three lie between batches.
#ifndef GYRE_TESTS_SIMULATION_CLUSTER_QUORUM_LOG_H_
#define GYRE_TESTS_SIMULATION_CLUSTER_QUORUM_LOG_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "engine/base/clock.h"
#include "engine/broker/metadata/metadata_image.h"
#include "proto/fetch.h"

namespace gyre::sim {

class QuorumLog {
 public:
  using Image = std::shared_ptr<const MetadataImage>;

  explicit QuorumLog(const Clock& clock) : clock_(clock) {}

  int32_t epoch() const { return epoch_; }
  int64_t end_offset() const { return latest()->offset() + 1; }
  int64_t high_watermark() const { return committed()->offset() + 1; }
  size_t uncommitted_count() const { return batches_.size() - committed_count_; }
  // The active controller decides on the latest image. Brokers may know only the committed image.
  const Image& latest() const { return ImageAfter(batches_.size()); }
  const Image& committed() const { return ImageAfter(committed_count_); }

  // Makes one batch of the framed records, unless there are none.
  void Append(const std::vector<std::string>& records);
  void Commit(size_t batch_count) { committed_count_ += batch_count; }
  // A new leader, which lacks the last `lost_count` uncommitted batches, writes its LeaderChange.
  void BeginEpoch(int32_t leader_id, size_t lost_count);

  // Takes a snapshot at the high watermark, and keeps the newest `kept_count` snapshots. The log
  // then starts at the oldest of them.
  void TakeSnapshot(size_t kept_count);
  // Null when the snapshot is gone.
  const std::string* FindSnapshot(int64_t end_offset, int32_t epoch) const;

  // Fills in the snapshot or the diverging epoch that an observer at this place needs. False: the
  // observer's log matches.
  bool Redirect(int64_t fetch_offset, int32_t last_fetched_epoch,
                proto::FetchResponse::Partition& answer) const;
  // Whole batches from the one that holds `offset`, also above the high watermark; at least one.
  std::string Read(int64_t offset, size_t max_bytes) const;

 private:
  struct Batch {
    std::string bytes;
    Image image;  // has the batch's last offset and epoch
  };
  struct Snapshot {
    int64_t end_offset = 0;
    int32_t epoch = 0;
    std::string bytes;
  };

  const Image& ImageAfter(size_t batch_count) const {
    return batch_count == 0 ? empty_image_ : batches_[batch_count - 1].image;
  }

  const Clock& clock_;
  const Image empty_image_ = std::make_shared<const MetadataImage>();
  std::vector<Batch> batches_;  // also those below the log start
  size_t committed_count_ = 0;
  int32_t epoch_ = 0;
  std::vector<Snapshot> snapshots_;
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_CLUSTER_QUORUM_LOG_H_
