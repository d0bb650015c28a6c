#include "tools/gyred/kafka_config/one_node.h"

#include <filesystem>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/broker/config/broker_settings.h"
#include "engine/config/properties.h"

namespace gyre {
namespace {

constexpr char kStartAlone[] =
    ", but gyred runs alone and joins no cluster; for a new broker with these settings, remove the "
    "line and give gyred empty log.dirs";

void CheckRoles(ServerProperties& file) {
  const Property setting = file.Get("process.roles");
  const std::vector<std::string> roles = ItemsOf(setting.value);
  if (roles.empty() ||
      (absl::c_linear_search(roles, "broker") && absl::c_linear_search(roles, "controller")))
    return;
  file.Refuse(setting,
              absl::StrCat("a node that is not broker,controller needs other nodes", kStartAlone));
}

void CheckQuorum(ServerProperties& file) {
  for (const char* key : {"controller.quorum.voters", "controller.quorum.bootstrap.servers"}) {
    const Property setting = file.Get(key);
    const auto count = ItemsOf(setting.value).size();
    if (count > 1)
      file.Refuse(setting, absl::StrCat("the cluster has ", count, " controllers", kStartAlone));
  }
  const Property voter = file.Get("controller.quorum.voters");
  const std::string node = file.Get("node.id").value;
  if (!voter.value.empty() && !node.empty() && !absl::StartsWith(voter.value, node + "@")) {
    file.Refuse(voter, absl::StrCat("the controller is not node ", node, kStartAlone));
  }
}

void CheckReplicas(const FlagValues& given, ServerProperties& file) {
  for (const char* key : {"default.replication.factor", "offsets.topic.replication.factor"}) {
    const Property setting = file.Get(key);
    if (setting.line == 0 || setting.value == "1" || given.contains(FlagNameOfConfig(key)))
      continue;
    file.Refuse(setting, absl::StrCat("gyred keeps one copy of the data; if that is enough, write ",
                                      key, "=1"));
  }
}

bool ShareDirectory(const std::string& list, const std::string& other_list) {
  const auto normal = [](const std::string& path) {
    return std::filesystem::path(path + "/").lexically_normal();
  };
  for (const std::string& directory : ItemsOf(list)) {
    for (const std::string& other : ItemsOf(other_list)) {
      if (normal(directory) == normal(other)) return true;
    }
  }
  return false;
}

// Without its metadata log, the broker would not know the topics in log.dirs.
void CheckMetadataDirectory(const FlagValues& given, ServerProperties& file) {
  const Property setting = file.Get("metadata.log.dir");
  const bool is_flag = given.contains("log_dirs");
  const std::string directories = is_flag ? given.at("log_dirs") : file.Get("log.dirs").value;
  if (setting.value.empty() || directories.empty()) return;
  if (ShareDirectory(directories, setting.value)) return;
  // A flag that replaces all of the file's directories also replaces the metadata log among them.
  const std::string written = file.Get("log.dirs").value;
  if (ShareDirectory(written, setting.value) && !ShareDirectory(written, directories)) return;
  file.Refuse(setting,
              absl::StrCat("gyred looks for the metadata log only in its data directories, which "
                           "all get partitions; write ",
                           is_flag ? "--log_dirs=" : "log.dirs=", setting.value, ",", directories));
}

}  // namespace

void RefuseClusters(const FlagValues& given, ServerProperties& file) {
  CheckRoles(file);
  CheckQuorum(file);
  CheckReplicas(given, file);
  CheckMetadataDirectory(given, file);
}

}  // namespace gyre
