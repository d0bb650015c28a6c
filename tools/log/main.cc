// gyre_log: the command line. engine/docs/gyre-log.md is the manual.
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <iostream>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "engine/base/version.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/config/topic_config_keys.h"
#include "engine/broker/config/topic_settings.h"
#include "engine/fs/file_system.h"
#include "gflags/gflags.h"
#include "glog/logging.h"
#include "tools/log/console.h"
#include "tools/log/session.h"
#include "tools/log/target.h"

DEFINE_bool(batches, false, "Print each file of a directory, with a line for each batch.");
DEFINE_bool(deep_iteration, false, "Also print a line for each record.");
DEFINE_bool(print_data_log, false, "Also print keys and values; a terminal gets them escaped.");
DEFINE_bool(log_retention_trust_future_timestamps, false, "Assume that gyred runs with this flag.");
DEFINE_string(metadata_dir, "", "Read topic configs from this data directory's metadata log.");

namespace gyre::log_tool {
namespace {

constexpr char kUsage[] = R"(Usage: gyre_log dump|verify|repair [FLAG]... PATH...

A PATH is a data directory of gyred or Apache Kafka, a partition, a file of a partition, or
a write-ahead log (.gyre-wal).

  dump     For a directory, list the segments and say why each segment is still there.
           For a file, print the lines of kafka-dump-log.sh. Writes nothing.
  verify   Check all batches, indexes and snapshots, and that the segments hold all entries
           of the write-ahead log. Writes nothing.
  repair   Replay the write-ahead log. Then keep all whole batches, and move damaged bytes
           to *.aside files. Name all data directories of the broker.
           The broker must be stopped. A repair may be interrupted and run again.

Flags of repair:
  --allow_gaps
      Also drop records of a partition that has replicas on other brokers.

Flags of dump:
)";

constexpr char kUsageEnd[] = R"(  --log_retention_ms=N, --log_cleanup_policy=LIST, ...
      Assume the defaults for topics that gyred gets from these flags.

Examples:
  gyre_log dump data/orders-0
  gyre_log dump --print_data_log data/orders-0/00000000000000000000.log
  gyre_log verify data
  gyre_log repair disk1/data disk2/data
  gyre_log --version

Exit codes: 0 no damage is left, 1 damage or pending entries are left, 2 the command could not
do all its work.
)";

void PrintHelp() {
  std::vector<gflags::CommandLineFlagInfo> flags;
  gflags::GetAllFlags(&flags);
  std::cout << kUsage;
  for (const gflags::CommandLineFlagInfo& flag : flags) {
    if (flag.filename != __FILE__) continue;
    std::cout << absl::StrFormat("  --%s\n      %s\n",
                                 flag.name + (flag.type == "bool" ? "" : "=DIR"), flag.description);
  }
  std::cout << kUsageEnd;
}

// gflags' own parser would exit with 1, the code for damage.
absl::Status SetFlag(absl::string_view argument, Options& options) {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(argument, absl::MaxSplits('=', 1));
  const std::string& value = parts.second;
  const std::string name = absl::StartsWith(argument, "--") ? parts.first.substr(2) : "";
  const std::string config = absl::StrReplaceAll(name, {{"_", "."}, {"-", "."}});
  for (const Setting& row : TopicSettings()) {
    if (row.broker_name == nullptr || config != row.broker_name) continue;
    GYRE_RETURN_IF_ERROR(ValidateTopicDefault(row, value));
    for (const auto& [key, set] : ToTopicConfigs({{config, value}})) options.of_flags[key] = set;
    return absl::OkStatus();
  }
  gflags::CommandLineFlagInfo flag;
  if (!gflags::GetCommandLineFlagInfo(name.c_str(), &flag) || flag.filename != __FILE__) {
    return absl::InvalidArgumentError(parts.first + " is no flag of dump");
  }
  const std::string meant = flag.type == "bool" && value.empty() ? "true" : value;
  if (meant.empty() || gflags::SetCommandLineOption(name.c_str(), meant.c_str()).empty()) {
    return absl::InvalidArgumentError(
        parts.first + (flag.type == "bool" ? " takes true or false" : " needs a value after ="));
  }
  return absl::OkStatus();
}

absl::StatusOr<Command> ParseCommand(const std::string& word) {
  if (word == "dump") return Command::kDump;
  if (word == "verify") return Command::kVerify;
  if (word == "repair") return Command::kRepair;
  return absl::InvalidArgumentError("the first argument must be dump, verify or repair");
}

absl::StatusOr<Options> Parse(const std::vector<std::string>& arguments,
                              std::vector<std::string>& paths) {
  Options options;
  GYRE_ASSIGN_OR_RETURN(options.command, ParseCommand(arguments.empty() ? "" : arguments[0]));
  for (size_t i = 1; i < arguments.size(); ++i) {
    if (!absl::StartsWith(arguments[i], "-")) {
      paths.push_back(arguments[i]);
    } else if (options.command == Command::kDump) {
      GYRE_RETURN_IF_ERROR(SetFlag(arguments[i], options));
    } else if (options.command == Command::kRepair && arguments[i] == "--allow_gaps") {
      options.allows_gaps = true;
    } else {
      const char* const but = options.command == Command::kRepair ? " except --allow_gaps" : "";
      return absl::InvalidArgumentError(
          absl::StrCat(arguments[0], " takes no flags", but, ", but got ", arguments[i]));
    }
  }
  if (paths.empty()) return absl::InvalidArgumentError(arguments[0] + " needs a path");
  if (FLAGS_batches) options.detail = Detail::kBatches;
  if (FLAGS_deep_iteration) options.detail = Detail::kRecords;
  if (FLAGS_print_data_log) options.detail = Detail::kData;
  options.metadata_directory = FLAGS_metadata_dir;
  options.trusts_future_timestamps = FLAGS_log_retention_trust_future_timestamps;
  options.now_ms = Clock::Real().WallTimeMs();
  return options;
}

// A partition may be a symbolic link out of its data directory, so the path as typed comes first.
absl::StatusOr<Target> Resolve(const std::string& path) {
  std::error_code error;
  const std::filesystem::path real = std::filesystem::canonical(path, error);
  if (error) return absl::NotFoundError(absl::StrCat(path, ": ", error.message()));
  std::filesystem::path typed = std::filesystem::absolute(path, error).lexically_normal();
  if (!typed.has_filename()) typed = typed.parent_path();
  if (typed != real && std::filesystem::equivalent(typed, real, error)) {
    absl::StatusOr<Target> target = FindTarget(FileSystem::Real(), typed);
    if (target.ok() && !target->data_directory.empty()) return target;
  }
  return FindTarget(FileSystem::Real(), real);
}

absl::Status CheckOwner(const std::string& path) {
  struct stat info;
  if (stat(path.c_str(), &info) != 0 || info.st_uid == geteuid()) return absl::OkStatus();
  return absl::PermissionDeniedError(
      absl::StrCat(path, " belongs to user ", info.st_uid,
                   ", who could not write the repaired files; run the repair as that user"));
}

absl::Status AddTarget(const std::string& path, Command command, std::vector<Target>& targets) {
  GYRE_ASSIGN_OR_RETURN(Target target, Resolve(path));
  if (command == Command::kRepair) {
    for (const PartitionDirectory& each : target.partitions) {
      GYRE_RETURN_IF_ERROR(CheckOwner(each.path));
    }
    if (!target.data_directory.empty()) {
      GYRE_RETURN_IF_ERROR(CheckOwner(WalPathOf(target.data_directory)));
    }
  }
  targets.push_back(std::move(target));
  return absl::OkStatus();
}

ExitCode Main(const std::vector<std::string>& arguments) {
  if (absl::c_linear_search(arguments, "--help") || absl::c_linear_search(arguments, "-h")) {
    PrintHelp();
    return ExitCode::kSound;
  }
  if (absl::c_linear_search(arguments, "--version")) {
    std::cout << "gyre_log " << kGyreVersion << "\n";
    return ExitCode::kSound;
  }
  Console console(std::cout, std::cerr, Clock::Real(), isatty(STDOUT_FILENO) != 0);
  std::vector<std::string> paths;
  const absl::StatusOr<Options> options = Parse(arguments, paths);
  if (!options.ok()) {
    console.Complain(absl::StrCat(options.status().message(), "; see gyre_log --help"));
    return ExitCode::kFailed;
  }
  // The lines about lost offsets must reach a file even when the repair is killed.
  if (options->command == Command::kRepair) std::cout << std::unitbuf;
  Session session(FileSystem::Real(), console, *options);
  std::vector<Target> targets;
  for (const std::string& path : paths) session.Report(AddTarget(path, options->command, targets));
  session.Run(targets);
  const ExitCode code = session.Finish();
  if (std::cout.flush()) return code;
  console.Complain("the standard output could not be written, and is incomplete");
  return ExitCode::kFailed;
}

}  // namespace
}  // namespace gyre::log_tool

int main(int argc, char** argv) {
  FLAGS_logtostderr = true;
  google::InitGoogleLogging(argv[0]);
  return static_cast<int>(gyre::log_tool::Main(std::vector<std::string>(argv + 1, argv + argc)));
}
