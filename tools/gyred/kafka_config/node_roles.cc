#include "tools/gyred/kafka_config/node_roles.h"

#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/broker/config/broker_settings.h"
#include "engine/broker/config/cluster_flags.h"
#include "engine/broker/config/security_flags.h"
#include "engine/broker/config/setting.h"
#include "engine/config/properties.h"
#include "tools/gyred/kafka_config/other_settings.h"

namespace gyre {
namespace {

constexpr char kChooseRole[] =
    ", and gyred cannot be a controller for other nodes; run the controllers with Kafka and give "
    "gyred process.roles=broker, or remove the line and give gyred empty log.dirs for a new single "
    "node";

std::vector<std::string> RolesOf(const FlagValues& given, const ServerProperties& file) {
  return ItemsOf(given.contains("process_roles") ? given.at("process_roles")
                                                 : file.Get("process.roles").value);
}

void CheckRoles(const FlagValues& given, ServerProperties& file) {
  if (given.contains("process_roles")) return;
  const Property setting = file.Get("process.roles");
  const std::vector<std::string> roles = ItemsOf(setting.value);
  if (roles.empty()) return;
  if (absl::c_linear_search(roles, "broker") && absl::c_linear_search(roles, "controller")) {
    return file.Put({setting.key, "broker,controller", setting.line});
  }
  file.Refuse(setting, absl::StrCat("the node is no broker", kChooseRole));
}

void CheckQuorum(ServerProperties& file) {
  for (const char* key : {"controller.quorum.voters", "controller.quorum.bootstrap.servers"}) {
    const Property setting = file.Get(key);
    const auto count = ItemsOf(setting.value).size();
    if (count > 1)
      file.Refuse(setting, absl::StrCat("the cluster has ", count, " controllers", kChooseRole));
  }
  const Property voter = file.Get("controller.quorum.voters");
  const std::string node = file.Get("node.id").value;
  if (!voter.value.empty() && !node.empty() && !absl::StartsWith(voter.value, node + "@")) {
    file.Refuse(voter, absl::StrCat("the controller is not node ", node,
                                    "; to join that controller, set process.roles=broker"));
  }
}

void CheckReplicas(const FlagValues& given, ServerProperties& file) {
  for (const char* key : {"default.replication.factor", "offsets.topic.replication.factor"}) {
    const Property setting = file.Get(key);
    if (setting.line == 0 || setting.value == "1" || given.contains(FlagNameOfConfig(key)))
      continue;
    file.Refuse(setting,
                absl::StrCat("a single node keeps one copy of the data; if that is enough, write ",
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

// A first start makes the metadata log in the first directory.
void PutFirst(const std::string& directory, ServerProperties& file) {
  const Property setting = file.Get("log.dirs");
  std::vector<std::string> directories = ItemsOf(setting.value);
  const auto is_it = [&](const std::string& each) { return ShareDirectory(each, directory); };
  const auto found = absl::c_find_if(directories, is_it);
  if (found == directories.begin() || found == directories.end()) return;
  std::rotate(directories.begin(), found, found + 1);
  file.Put({setting.key, absl::StrJoin(directories, ","), setting.line});
}

void DropSettings(const std::vector<Setting>& rows, absl::string_view advice,
                  ServerProperties& file) {
  for (const Property& setting : file.All()) {
    const auto is_its_row = [&](const Setting& row) {
      return BareKey(setting.key) == ConfigNameOfFlag(row.name);
    };
    if (setting.key != "process.roles" && absl::c_any_of(rows, is_its_row)) {
      file.Ignore(setting, advice);
    }
  }
}

}  // namespace

bool DescribesMember(const FlagValues& given, const ServerProperties& file) {
  const std::vector<std::string> roles = RolesOf(given, file);
  if (!roles.empty()) return roles.size() == 1 && roles.front() == "broker";
  return absl::c_any_of(given, [](const auto& flag) {
    return !flag.second.empty() && (flag.first == "controller_quorum_voters" ||
                                    flag.first == "controller_quorum_bootstrap_servers");
  });
}

void KeepSingleNodeSettings(const FlagValues& given, ServerProperties& file) {
  CheckRoles(given, file);
  CheckQuorum(file);
  CheckReplicas(given, file);
  DropSettings(MembershipFlags(), "a single node is its own controller; nothing to do", file);
  DropSettings(ReplicationFlags(), "a single node holds the only replica; nothing to do", file);
  DropSettings(NodeSecurityFlags(), "a single node connects to no other node; nothing to do", file);
}

// Without its metadata log, the broker would not know the topics in log.dirs.
void CheckMetadataDirectory(const FlagValues& given, ServerProperties& file) {
  const Property setting = file.Get("metadata.log.dir");
  const bool is_flag = given.contains("log_dirs");
  const std::string directories = is_flag ? given.at("log_dirs") : file.Get("log.dirs").value;
  if (setting.value.empty() || directories.empty()) return;
  if (ShareDirectory(directories, setting.value)) {
    if (!is_flag) PutFirst(setting.value, file);
    return;
  }
  // A flag that replaces all of the file's directories also replaces the metadata log among them.
  const std::string written = file.Get("log.dirs").value;
  if (ShareDirectory(written, setting.value) && !ShareDirectory(written, directories)) return;
  file.Refuse(setting,
              absl::StrCat("gyred looks for the metadata log only in its data directories, which "
                           "all get partitions; write ",
                           is_flag ? "--log_dirs=" : "log.dirs=", setting.value, ",", directories));
}

}  // namespace gyre
