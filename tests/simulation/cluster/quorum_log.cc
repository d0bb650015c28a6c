#include "tests/simulation/cluster/quorum_log.h"

#include <algorithm>
#include <optional>

#include "engine/broker/controller/snapshot_format.h"
#include "engine/broker/metadata/control_record.h"
#include "engine/record/batch_builder.h"
#include "glog/logging.h"
#include "proto/leader_change_message.h"

namespace gyre::sim {

void QuorumLog::Append(const std::vector<std::string>& records) {
  if (records.empty()) return;
  BatchBuilder builder({.base_offset = end_offset(), .leader_epoch = epoch_});
  MetadataDelta delta(latest());
  for (const std::string& record : records) {
    builder.Add(clock_.WallTimeMs(), std::nullopt, record);
    const absl::Status applied = delta.Apply(record);
    CHECK(applied.ok()) << applied;
  }
  batches_.push_back(
      {builder.Build(), delta.Finish(end_offset() + std::ssize(records) - 1, epoch_)});
}

void QuorumLog::BeginEpoch(int32_t leader_id, size_t lost_count) {
  CHECK_LE(lost_count, uncommitted_count());
  batches_.resize(batches_.size() - lost_count);
  ++epoch_;
  const proto::LeaderChangeMessage change = {.leader_id = leader_id};
  BatchBuilder builder({.base_offset = end_offset(), .leader_epoch = epoch_, .is_control = true});
  builder.Add(clock_.WallTimeMs(), EncodeControlKey(MetadataControl::kLeaderChange),
              EncodeControlValue(change, 0));
  batches_.push_back({builder.Build(), MetadataDelta(latest()).Finish(end_offset(), epoch_)});
}

void QuorumLog::TakeSnapshot(size_t kept_count) {
  const MetadataImage& image = *committed();
  if (image.features().empty() || FindSnapshot(high_watermark(), image.epoch()) != nullptr) return;
  snapshots_.push_back(
      {high_watermark(), image.epoch(), EncodeMetadataSnapshot(image, {}, clock_.WallTimeMs())});
  while (snapshots_.size() > kept_count) snapshots_.erase(snapshots_.begin());
}

const std::string* QuorumLog::FindSnapshot(int64_t end_offset, int32_t epoch) const {
  for (const Snapshot& snapshot : snapshots_) {
    if (snapshot.end_offset == end_offset && snapshot.epoch == epoch) return &snapshot.bytes;
  }
  return nullptr;
}

bool QuorumLog::Redirect(int64_t fetch_offset, int32_t last_fetched_epoch,
                         proto::FetchResponse::Partition& answer) const {
  if (!snapshots_.empty()) {
    const Snapshot& oldest = snapshots_.front();
    if (fetch_offset < oldest.end_offset || last_fetched_epoch < oldest.epoch ||
        (fetch_offset == oldest.end_offset && last_fetched_epoch != oldest.epoch)) {
      answer.snapshot_id = {snapshots_.back().end_offset, snapshots_.back().epoch};
      return true;
    }
  }
  if (fetch_offset == 0) return false;
  const auto later = std::ranges::partition_point(
      batches_, [&](const Batch& batch) { return batch.image->epoch() <= last_fetched_epoch; });
  const MetadataImage& last = *ImageAfter(static_cast<size_t>(later - batches_.begin()));
  if (last.epoch() == last_fetched_epoch && fetch_offset <= last.offset() + 1) return false;
  answer.diverging_epoch = {last.epoch(), last.offset() + 1};
  return true;
}

std::string QuorumLog::Read(int64_t offset, size_t max_bytes) const {
  std::string bytes;
  auto batch = std::ranges::partition_point(
      batches_, [offset](const Batch& each) { return each.image->offset() < offset; });
  for (; batch != batches_.end(); ++batch) {
    if (!bytes.empty() && bytes.size() + batch->bytes.size() > max_bytes) break;
    bytes += batch->bytes;
  }
  return bytes;
}

}  // namespace gyre::sim
