// Reads the configs and replicas of topics from the files of a metadata log. Opening the log as the
// broker does would recover the log, and so write to it.
//
// Threads: immutable.
#ifndef GYRE_TOOLS_LOG_TOPIC_CONFIGS_H_
#define GYRE_TOOLS_LOG_TOPIC_CONFIGS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/fs/file_system.h"

namespace gyre::log_tool {

class TopicConfigs {
 public:
  // `of_flags` holds the broker's default flags under the names of topic configs.
  TopicConfigs(FileSystem& file_system, const std::string& data_directory,
               TopicConfigOverrides of_flags);

  // The error says why the configs of "<topic>-<n>" are unknown.
  absl::StatusOr<TopicConfig> Of(absl::string_view partition_name) const;
  // Empty if the metadata log does not tell.
  std::vector<int32_t> ReplicasOf(absl::string_view partition_name) const;

 private:
  const absl::StatusOr<std::shared_ptr<const MetadataImage>> image_;
  const TopicConfigOverrides of_flags_;
};

}  // namespace gyre::log_tool

#endif  // GYRE_TOOLS_LOG_TOPIC_CONFIGS_H_
