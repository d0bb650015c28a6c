#include "tools/log/replay.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "engine/config/properties.h"
#include "engine/fs/file_io.h"
#include "engine/storage/directory/data_directory.h"
#include "engine/storage/log_manager.h"

namespace gyre::log_tool {
namespace {

// For all directories together; well below the usual `ulimit -n` of a shell.
constexpr size_t kMaxOpenFiles = 512;

class BlockingFileIo final : public FileIo {
 public:
  void Submit(FileOperation* operation) override {
    operation->result = CarryOut(*operation);
    operation->on_done(operation);
  }
};

struct BrokerId {
  auto operator<=>(const BrokerId&) const = default;

  std::string cluster_id;
  int32_t node_id = -1;
};

absl::StatusOr<BrokerId> ReadBrokerId(FileSystem& file_system, const std::string& directory) {
  const std::string path = absl::StrCat(directory, "/meta.properties");
  GYRE_ASSIGN_OR_RETURN(const std::string text, file_system.ReadFile(path));
  GYRE_ASSIGN_OR_RETURN(const std::vector<Property> properties, ParseProperties(text), path);
  BrokerId id;
  for (const Property& property : properties) {
    if (property.key == "cluster.id") id.cluster_id = property.value;
    // DataDirectory::Open reports a missing or malformed id.
    if (property.key == "node.id" && !absl::SimpleAtoi(property.value, &id.node_id)) break;
  }
  return id;
}

}  // namespace

std::vector<std::vector<std::string>> GroupByBroker(FileSystem& file_system,
                                                    const std::vector<std::string>& directories) {
  std::map<BrokerId, std::vector<std::string>> by_id;
  for (const std::string& directory : directories) {
    const BrokerId id = ReadBrokerId(file_system, directory).value_or(BrokerId{directory});
    by_id[id].push_back(directory);
  }
  std::vector<std::vector<std::string>> groups;
  groups.reserve(by_id.size());
  for (auto& [id, group] : by_id) groups.push_back(std::move(group));
  return groups;
}

absl::Status Replay(FileSystem& file_system, const std::vector<std::string>& directories) {
  std::vector<std::unique_ptr<DataDirectory>> owned;
  std::vector<DataDirectory*> opened;
  for (const std::string& path : directories) {
    GYRE_ASSIGN_OR_RETURN(const BrokerId id, ReadBrokerId(file_system, path));
    const DataDirectoryOptions options = {.node_id = id.node_id,
                                          .max_open_files = kMaxOpenFiles / directories.size()};
    GYRE_ASSIGN_OR_RETURN(owned.emplace_back(), DataDirectory::Open(file_system, path, options));
    opened.push_back(owned.back().get());
  }
  BlockingFileIo file_io;
  LogManagerOptions options;
  options.accepts_damaged_wal = true;
  options.file_io = &file_io;
  options.clock = &Clock::Real();
  options.wal.is_enabled = false;
  // The manager is never closed, because Close would write the markers.
  GYRE_ASSIGN_OR_RETURN(const std::unique_ptr<LogManager> manager,
                        LogManager::Open(opened, options));
  for (const DirectoryState& state : manager->DirectoryStates()) GYRE_RETURN_IF_ERROR(state.status);
  return absl::OkStatus();
}

}  // namespace gyre::log_tool
