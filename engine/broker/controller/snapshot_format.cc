#include "engine/broker/controller/snapshot_format.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/config/config_resource.h"
#include "engine/broker/controller/feature_planner.h"
#include "engine/broker/controller/planned_batch.h"
#include "engine/broker/metadata/features.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/broker/metadata/quota_record.h"
#include "engine/broker/metadata/security_records.h"
#include "engine/record/batch_builder.h"
#include "engine/record/record.h"
#include "engine/record/record_batch.h"
#include "proto/partition_record.h"
#include "proto/producer_ids_record.h"
#include "proto/snapshot_footer_record.h"
#include "proto/snapshot_header_record.h"
#include "proto/topic_record.h"

namespace gyre {
namespace {

// Cuts records into batches whose offsets count from 0.
class SnapshotBuilder {
 public:
  SnapshotBuilder(int32_t epoch, int64_t timestamp_ms)
      : options_{.leader_epoch = epoch}, timestamp_ms_(timestamp_ms) {}

  void Add(absl::string_view frame) {
    Batch(/*is_control=*/false).Add(timestamp_ms_, std::nullopt, frame);
  }
  void AddControl(MetadataControl type, absl::string_view value) {
    Batch(/*is_control=*/true).Add(timestamp_ms_, EncodeControlKey(type), value);
  }
  void EndBatch() {
    if (batch_ == nullptr) return;
    options_.base_offset += batch_->record_count();
    bytes_ += std::exchange(batch_, nullptr)->Build();
  }
  std::string Finish() {
    EndBatch();
    return std::move(bytes_);
  }

 private:
  BatchBuilder& Batch(bool is_control) {
    constexpr int64_t kBatchBytes = 1 << 20;
    if (batch_ != nullptr && batch_->size_bytes() >= kBatchBytes) EndBatch();
    options_.is_control = is_control;
    if (batch_ == nullptr) batch_ = std::make_unique<BatchBuilder>(options_);
    return *batch_;
  }

  BatchOptions options_;
  const int64_t timestamp_ms_;
  std::unique_ptr<BatchBuilder> batch_;
  std::string bytes_;
};

void AddFeatures(const MetadataImage& image, SnapshotBuilder& snapshot) {
  // Kafka needs metadata.version before every other record.
  for (const bool is_first : {true, false}) {
    for (const auto& [name, level] : image.features()) {
      if ((name == kMetadataVersionFeature) != is_first) continue;
      snapshot.Add(EncodeFeatureLevelRecord(name, level));
    }
  }
}

// Uses the lowest version that holds the partition's state.
std::string EncodePartition(const TopicImage& topic, size_t index) {
  const PartitionImage& partition = topic.partitions[index];
  proto::PartitionRecord record;
  record.partition_id = static_cast<int32_t>(index);
  record.topic_id = topic.id;
  record.replicas = partition.replicas;
  record.isr = partition.isr;
  record.removing_replicas = partition.removing_replicas;
  record.adding_replicas = partition.adding_replicas;
  record.leader = partition.leader;
  record.leader_recovery_state = partition.leader_recovery_state;
  record.leader_epoch = partition.leader_epoch;
  record.partition_epoch = partition.partition_epoch;
  record.directories = partition.directories;
  if (partition.eligible_leader_replicas.empty() && partition.last_known_elr.empty()) {
    return EncodeMetadataRecord(record, partition.directories.empty() ? 0 : 1);
  }
  record.eligible_leader_replicas = partition.eligible_leader_replicas;
  record.last_known_elr = partition.last_known_elr;
  return EncodeMetadataRecord(record, 2);
}

void AddTopic(const TopicImage& topic, SnapshotBuilder& snapshot) {
  snapshot.Add(
      EncodeMetadataRecord(proto::TopicRecord{.name = topic.name, .topic_id = topic.id}, 0));
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    if (!topic.partitions[i].replicas.empty()) snapshot.Add(EncodePartition(topic, i));
  }
  for (const auto& [name, value] : topic.configs) {
    snapshot.Add(EncodeConfigRecord({ConfigResourceType::kTopic, topic.name}, name, value));
  }
}

void AddImage(const MetadataImage& image, SnapshotBuilder& snapshot) {
  AddFeatures(image, snapshot);
  for (const auto& [item, frame] : image.kept_records().table()) snapshot.Add(frame);
  for (const MetadataImage::TopicPtr& topic : image.Topics()) AddTopic(*topic, snapshot);
  for (const auto& [resource, configs] : image.other_configs()) {
    for (const auto& [name, value] : configs)
      snapshot.Add(EncodeConfigRecord(resource, name, value));
  }
  for (const auto& [entity, values] : *image.quotas()) {
    for (const auto& [key, value] : values) snapshot.Add(EncodeQuotaRecord(entity, key, value));
  }
  for (const auto& [id, acl] : *image.acls()) snapshot.Add(EncodeAclRecord(id, acl));
  for (const auto& [user, credential] : image.scram_credentials()) {
    snapshot.Add(EncodeScramRecord(user, credential));
  }
  for (const auto& [id, token] : image.delegation_tokens()) snapshot.Add(EncodeTokenRecord(token));
  if (image.next_producer_id() == 0) return;
  const proto::ProducerIdsRecord ids{.broker_id = -1, .next_producer_id = image.next_producer_id()};
  snapshot.Add(EncodeMetadataRecord(ids, 0));
}

bool BeginsWith(absl::string_view whole_batch, MetadataControl type) {
  const RecordBatchView batch(whole_batch);
  if (!batch.is_control() || batch.codec() != Codec::kNone) return false;
  Record record;
  return RecordReader(batch, batch.payload()).Next(&record) &&
         record.key.value_or("") == EncodeControlKey(type);
}

}  // namespace

std::string EncodeMetadataSnapshot(const MetadataImage& image, const QuorumRecords& quorum,
                                   int64_t timestamp_ms) {
  SnapshotBuilder snapshot(image.epoch(), timestamp_ms);
  const proto::SnapshotHeaderRecord header{.last_contained_log_timestamp = timestamp_ms};
  snapshot.AddControl(MetadataControl::kSnapshotHeader, EncodeControlValue(header, 0));
  for (const auto& [type, value] : quorum) snapshot.AddControl(type, value);
  snapshot.EndBatch();
  AddImage(image, snapshot);
  snapshot.EndBatch();
  snapshot.AddControl(MetadataControl::kSnapshotFooter,
                      EncodeControlValue(proto::SnapshotFooterRecord(), 0));
  return snapshot.Finish();
}

absl::Status CheckMetadataSnapshot(absl::string_view bytes) {
  absl::string_view batch;
  for (size_t position = 0; position < bytes.size(); position += batch.size()) {
    const auto damage = [position](absl::string_view what) {
      return absl::DataLossError(absl::StrCat("the batch at position ", position, ": ", what));
    };
    batch = bytes.substr(position);
    const BatchShape shape = CheckBatchShape(batch);
    if (shape != BatchShape::kOk) return damage(BatchShapeName(shape));
    batch = batch.substr(0, static_cast<size_t>(RecordBatchView(batch).size_bytes()));
    if (RecordBatchView(batch).crc() != ComputeBatchCrc(batch)) return damage("wrong checksum");
    if (position == 0 && !BeginsWith(batch, MetadataControl::kSnapshotHeader)) {
      return damage("no snapshot header");
    }
  }
  if (batch.empty() || !BeginsWith(batch, MetadataControl::kSnapshotFooter)) {
    return absl::DataLossError("the snapshot's footer is missing");
  }
  return absl::OkStatus();
}

}  // namespace gyre
