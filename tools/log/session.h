// One run of a command over any number of targets, with its progress, summary and exit code. A
// partition that fails does not stop the other partitions.
//
// Threads: one at a time.
// Borrows: the file system and the console.
#ifndef GYRE_TOOLS_LOG_SESSION_H_
#define GYRE_TOOLS_LOG_SESSION_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/broker/config/topic_config.h"
#include "engine/fs/file_system.h"
#include "tools/log/console.h"
#include "tools/log/examination.h"
#include "tools/log/file_dump.h"
#include "tools/log/target.h"
#include "tools/log/topic_configs.h"
#include "tools/log/wal_survey.h"

namespace gyre::log_tool {

enum class Command : uint8_t { kDump, kVerify, kRepair };
enum class ExitCode : uint8_t { kSound = 0, kDamaged = 1, kFailed = 2 };

struct Options {
  Command command = Command::kVerify;
  int64_t now_ms = 0;
  bool allows_gaps = false;  // for repair: also in partitions with other replicas
  // For dump.
  Detail detail = Detail::kSegments;
  std::string metadata_directory;  // empty: a named directory of the target's broker
  TopicConfigOverrides of_flags;
  bool trusts_future_timestamps = false;
};

class Session {
 public:
  Session(FileSystem& file_system, Console& console, Options options);

  // Call this once, with all targets: a replay needs every directory of a broker. An error that was
  // reported before stands for a missing target, and prevents a replay.
  void Run(const std::vector<Target>& targets);
  // Reports and counts an error. DATA_LOSS counts as damage, and OK is ignored.
  void Report(const absl::Status& status);
  // Prints the summary.
  ExitCode Finish();

 private:
  struct UnreplayedWal {
    std::string directory;
    int64_t fault_count = 0;
  };

  absl::StatusOr<std::unique_ptr<FileLock>> Lock(const std::string& data_directory);
  // Repairs the targets that lie in one broker's `directories`.
  absl::Status RepairBroker(const std::vector<std::string>& directories,
                            const std::vector<Target>& targets);
  absl::Status DumpOrVerify(const Target& named);
  // The other named data directories of the target's broker, without copies of the target's own.
  std::vector<std::string> SiblingsOf(const Target& target) const;
  // `target` as it is now, and with the partitions that were moved between the named directories.
  absl::StatusOr<Target> FindAgain(const Target& target) const;
  std::string MetadataDirectoryOf(const Target& target) const;
  void Dump(const Target& target);
  absl::Status DumpFiles(const PartitionDirectory& partition, const std::string& only_file);
  absl::Status Check(const Target& target);
  absl::Status CheckPartition(const PartitionDirectory& partition, const Target& target,
                              const std::string& progress);
  absl::Status Handle(const PartitionDirectory& partition, const Target& target,
                      const Finding& finding);
  bool IsReplicated(const PartitionDirectory& partition, const Target& target);

  // --- session_wal.cc
  // Returns the number of faults.
  int64_t PrintFaults(const WalSurvey& survey);
  absl::Status VerifyWal(const Target& target);
  // Both calls leave in `wals` the write-ahead logs that an offline partition keeps.
  absl::Status ReplayFirst(const std::vector<std::string>& directories,
                           std::vector<UnreplayedWal>& wals);
  absl::Status ReplayAgain(const std::vector<std::string>& directories,
                           std::vector<UnreplayedWal>& wals);
  void ReportKept(const UnreplayedWal& wal);
  void NoteAsideFiles(const std::string& directory);

  FileSystem& file_system_;
  Console& console_;
  const Options options_;
  std::vector<std::string> data_directories_;      // of all targets
  std::vector<std::vector<std::string>> brokers_;  // the same, grouped
  std::map<std::string, TopicConfigs> metadata_;   // by directory; read at the first repair
  bool are_targets_complete_ = true;
  Counts counts_;
  int64_t partition_count_ = 0;
  int64_t fault_count_ = 0;
  int64_t repaired_count_ = 0;
  int64_t error_count_ = 0;
};

}  // namespace gyre::log_tool

#endif  // GYRE_TOOLS_LOG_SESSION_H_
