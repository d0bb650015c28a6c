// One run of a command over any number of targets, with its progress, summary and exit code. A
// partition that fails does not stop the other partitions.
//
// Threads: one at a time.
// Borrows: the file system and the console.
#ifndef GYRE_TOOLS_LOG_SESSION_H_
#define GYRE_TOOLS_LOG_SESSION_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "engine/broker/config/topic_config.h"
#include "engine/fs/file_system.h"
#include "tools/log/console.h"
#include "tools/log/examination.h"
#include "tools/log/file_dump.h"
#include "tools/log/target.h"

namespace gyre::log_tool {

enum class Command : uint8_t { kDump, kVerify, kRepair };
enum class ExitCode : uint8_t { kSound = 0, kDamaged = 1, kFailed = 2 };

struct Options {
  Command command = Command::kVerify;
  int64_t now_ms = 0;
  // For dump.
  Detail detail = Detail::kSegments;
  std::string metadata_directory;  // empty: the target's data directory
  TopicConfigOverrides of_flags;
  bool trusts_future_timestamps = false;
};

class Session {
 public:
  Session(FileSystem& file_system, Console& console, Options options);

  void Run(const Target& target);
  // Reports and counts an error. DATA_LOSS counts as damage, and OK is ignored.
  void Report(const absl::Status& status);
  // Prints the summary.
  ExitCode Finish();

 private:
  void Dump(const Target& target);
  absl::Status DumpFiles(const PartitionDirectory& partition, const std::string& only_file);
  absl::Status Check(const Target& target);
  absl::Status CheckPartition(const PartitionDirectory& partition, const std::string& only_file,
                              const std::string& progress);
  absl::Status Handle(const PartitionDirectory& partition, const Finding& finding);

  FileSystem& file_system_;
  Console& console_;
  const Options options_;
  Counts counts_;
  int64_t partition_count_ = 0;
  int64_t fault_count_ = 0;
  int64_t repaired_count_ = 0;
  int64_t error_count_ = 0;
};

}  // namespace gyre::log_tool

#endif  // GYRE_TOOLS_LOG_SESSION_H_
