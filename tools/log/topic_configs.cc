#include "tools/log/topic_configs.h"

#include <cstdint>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/broker/config/config_resource.h"
#include "engine/broker/metadata/metadata_replayer.h"
#include "engine/broker/metadata/upgrade_configs.h"
#include "engine/storage/directory/topic_partition.h"
#include "engine/storage/segment/batch_cursor.h"
#include "engine/storage/segment/log_segment.h"
#include "tools/log/file_window.h"
#include "tools/log/salvage.h"
#include "tools/log/target.h"

namespace gyre::log_tool {
namespace {

// Applies the file's batches from `offset` on, and returns the offset behind them.
absl::StatusOr<int64_t> Replay(FileSystem& file_system, const std::string& path,
                               int64_t base_offset, int64_t offset, MetadataReplayer& replayer) {
  GYRE_ASSIGN_OR_RETURN(const FileRef file, file_system.Open(path, OpenMode::kRead));
  GYRE_ASSIGN_OR_RETURN(const auto stretches, Salvage(*file, base_offset, INT64_MAX));
  FileWindow window(*file);
  for (const Stretch& stretch : stretches) {
    if (stretch.kind == Stretch::Kind::kPadding || stretch.kind == Stretch::Kind::kCutShort) break;
    if (!stretch.is_whole() || stretch.base_offset > offset) {
      return absl::DataLossError(path + " is damaged or follows a gap; run verify");
    }
    BatchCursor cursor(*file, stretch.position, stretch.end_position);
    while (cursor.Next()) {
      if (cursor.header().last_offset() < offset) continue;
      const absl::string_view bytes = window.At(cursor.position(), cursor.header().size_bytes());
      GYRE_RETURN_IF_ERROR(replayer.Apply(bytes), path);
      offset = cursor.header().next_offset();
    }
    GYRE_RETURN_IF_ERROR(cursor.status());
  }
  return offset;
}

absl::StatusOr<std::shared_ptr<const MetadataImage>> ReadImage(FileSystem& file_system,
                                                               const std::string& data_directory) {
  const PartitionDirectory log = {absl::StrCat(data_directory, "/", kMetadataPartition)};
  if (data_directory.empty() || !file_system.Exists(log.path).value_or(true)) {
    return absl::NotFoundError(
        absl::StrCat("no metadata log was found; give --metadata_dir the directory that holds ",
                     kMetadataPartition));
  }
  GYRE_ASSIGN_OR_RETURN(const std::vector<std::string> names, file_system.List(log.path));
  MetadataReplayer replayer;
  int64_t offset = 0;
  for (auto name = names.rbegin(); name != names.rend() && offset == 0; ++name) {
    const FileName parsed = FileName::Parse(*name);
    if (parsed.kind != FileKind::kMetadataSnapshot || parsed.offset == 0) continue;
    GYRE_RETURN_IF_ERROR(Replay(file_system, log.PathOf(*name), 0, 0, replayer).status());
    offset = parsed.offset;
  }
  for (const int64_t base : SegmentBases(names)) {
    const std::string path = log.PathOf(LogSegment::FileName(base, ".log"));
    GYRE_ASSIGN_OR_RETURN(offset, Replay(file_system, path, base, offset, replayer));
  }
  return replayer.Finish();
}

}  // namespace

TopicConfigs::TopicConfigs(FileSystem& file_system, const std::string& data_directory,
                           TopicConfigOverrides of_flags)
    : image_(ReadImage(file_system, data_directory)), of_flags_(std::move(of_flags)) {}

std::vector<int32_t> TopicConfigs::ReplicasOf(absl::string_view partition_name) const {
  if (!image_.ok()) return {};
  const TopicPartition key = TopicPartition::Parse(partition_name).value_or(TopicPartition());
  const MetadataImage::TopicPtr topic = (*image_)->FindTopic(key.topic);
  if (topic == nullptr || key.partition >= std::ssize(topic->partitions)) return {};
  return topic->partitions[key.partition].replicas;
}

absl::StatusOr<TopicConfig> TopicConfigs::Of(absl::string_view partition_name) const {
  if (partition_name == kMetadataPartition) {
    return absl::NotFoundError(
        "the metadata log keeps a segment until a snapshot covers the segment");
  }
  GYRE_RETURN_IF_ERROR(image_.status());
  const MetadataImage& image = **image_;
  const std::vector<int32_t> replicas = ReplicasOf(partition_name);
  if (replicas.empty()) return absl::NotFoundError("the metadata log has no such partition");
  const MetadataImage::TopicPtr topic =
      image.FindTopic(TopicPartition::Parse(partition_name).value_or(TopicPartition()).topic);
  const auto configs_of = [&](const std::string& broker) {
    return ToTopicConfigs(image.ConfigsOf({ConfigResourceType::kBroker, broker}));
  };
  const int32_t node_id = replicas.front();
  TopicConfigDefaults defaults;
  defaults.of_broker = configs_of(absl::StrCat(node_id));
  defaults.of_cluster = configs_of(kAllBrokersName);
  defaults.of_flags = of_flags_;
  const bool awaits_upgrade = WasRunWithoutRetention(image, node_id);
  return EffectiveTopicConfig(awaits_upgrade ? UpgradedConfigs(*topic, defaults) : topic->configs,
                              defaults);
}

}  // namespace gyre::log_tool
