#include "engine/broker/handlers/logs/listed_directories.h"

#include <filesystem>
#include <memory>
#include <system_error>

#include "absl/algorithm/container.h"
#include "engine/broker/directories/directory_rules.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/stored_configs.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/storage/log_manager.h"

namespace gyre {
namespace {

std::string AbsolutePath(const std::string& path) {
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(path, error);
  return error ? path : absolute.string();
}

}  // namespace

std::vector<ListedDirectory> ListDirectories(const BrokerServices& services) {
  const LogManager& logs = services.replicas.logs();
  const std::shared_ptr<const MetadataImage> image = services.metadata.Current();
  const TopicConfigOverrides& configs = image->ConfigsOf(ThisBrokerResource(services.config));
  const std::vector<DataDirectory*> working = logs.directories();
  std::vector<ListedDirectory> listed;
  for (const DirectoryState& state : logs.DirectoryStates()) {
    const auto found = absl::c_find(working, state.directory);
    listed.push_back({AbsolutePath(state.path),
                      state.status.ok() && found != working.end() ? *found : nullptr,
                      IsCordoned(configs, state.path)});
  }
  return listed;
}

}  // namespace gyre
