#include "tools/log/session.h"

#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/storage/directory/data_directory.h"
#include "engine/storage/recovery/interrupted_compaction.h"
#include "tools/log/repair.h"
#include "tools/log/segment_list.h"
#include "tools/log/topic_configs.h"

namespace gyre::log_tool {
namespace {

absl::StatusOr<std::unique_ptr<FileLock>> Lock(FileSystem& file_system, const Target& target) {
  // Without the data directory there is neither a lock nor a recovery point.
  if (target.data_directory.empty()) {
    return absl::FailedPreconditionError(target.partitions.front().path +
                                         " lies in no data directory; copy meta.properties and "
                                         "recovery-point-offset-checkpoint beside the partition");
  }
  auto lock = file_system.Lock(DataDirectory::LockPathOf(target.data_directory));
  if (!absl::IsFailedPrecondition(lock.status())) return lock;
  return absl::FailedPreconditionError(
      target.data_directory + " is in use by another process; stop the broker, or repair a copy");
}

}  // namespace

Session::Session(FileSystem& file_system, Console& console, Options options)
    : file_system_(file_system), console_(console), options_(std::move(options)) {}

void Session::Run(const Target& target) {
  if (options_.command == Command::kDump) {
    Dump(target);
  } else {
    Report(Check(target));
  }
}

void Session::Report(const absl::Status& status) {
  if (status.ok()) return;
  ++(absl::IsDataLoss(status) ? fault_count_ : error_count_);
  console_.Complain(status.message());
}

void Session::Dump(const Target& target) {
  if (!target.file_name.empty()) {
    Report(DumpFiles(target.partitions.front(), target.file_name));
    return;
  }
  for (const std::string& line : target.damage) Report(absl::DataLossError(line));
  const std::string& given = options_.metadata_directory;
  const TopicConfigs configs(file_system_, given.empty() ? target.data_directory : given,
                             options_.of_flags);
  for (const PartitionDirectory& partition : target.partitions) {
    ++partition_count_;
    Report(ListSegments(file_system_, partition, configs, options_.now_ms,
                        options_.trusts_future_timestamps, counts_, console_));
    if (options_.detail != Detail::kSegments) Report(DumpFiles(partition, ""));
  }
}

absl::Status Session::DumpFiles(const PartitionDirectory& partition, const std::string& only_file) {
  GYRE_ASSIGN_OR_RETURN(const std::vector<std::string> names, file_system_.List(partition.path));
  for (const std::string& name : names) {
    const FileName parsed = FileName::Parse(name);
    if (only_file.empty() ? !parsed.is_live : name != only_file) continue;
    Report(DumpFile(file_system_, partition.PathOf(name), parsed, options_.detail, console_));
  }
  return absl::OkStatus();
}

absl::Status Session::Check(const Target& target) {
  std::unique_ptr<FileLock> lock;
  if (options_.command == Command::kRepair) {
    GYRE_ASSIGN_OR_RETURN(lock, Lock(file_system_, target));
  }
  for (const std::string& line : target.damage) {
    ++fault_count_;
    console_.Print("damaged: " + line);
  }
  int64_t number = 0;
  for (const PartitionDirectory& partition : target.partitions) {
    ++partition_count_;
    const std::string progress = absl::StrCat("partition ", ++number, " of ",
                                              target.partitions.size(), " (", partition.name, ")");
    Report(CheckPartition(partition, target.file_name, progress));
  }
  return absl::OkStatus();
}

absl::Status Session::CheckPartition(const PartitionDirectory& partition,
                                     const std::string& only_file, const std::string& progress) {
  if (options_.command == Command::kRepair) {
    GYRE_RETURN_IF_ERROR(FinishInterruptedCompaction(file_system_, partition.path));
  }
  const auto show_progress = [&] {
    console_.MaybeShowProgress(
        absl::StrCat(progress, ": ", counts_.bytes >> 20, " MiB read so far"));
  };
  GYRE_ASSIGN_OR_RETURN(const std::vector<Finding> findings,
                        Examine(file_system_, partition, only_file, counts_, show_progress));
  for (const Finding& finding : findings) GYRE_RETURN_IF_ERROR(Handle(partition, finding));
  return absl::OkStatus();
}

absl::Status Session::Handle(const PartitionDirectory& partition, const Finding& finding) {
  const bool is_note = finding.remedy == Remedy::kNotNeeded;
  for (const std::string& line : finding.lines)
    console_.Print((is_note ? "note: " : "damaged: ") + line);
  if (is_note) return absl::OkStatus();
  ++fault_count_;
  if (options_.command != Command::kRepair) return absl::OkStatus();
  const absl::StatusOr<std::string> change =
      Repair(file_system_, partition, finding, options_.now_ms);
  if (absl::IsDataLoss(change.status())) {
    console_.Print(absl::StrCat("  not repaired: ", change.status().message()));
    return absl::OkStatus();
  }
  GYRE_RETURN_IF_ERROR(change.status());
  ++repaired_count_;
  console_.Print("  repaired: " + *change);
  return absl::OkStatus();
}

ExitCode Session::Finish() {
  std::string summary = absl::StrCat(
      "partitions: ", partition_count_, ", segments: ", counts_.segments,
      ", batches: ", counts_.batches, ", records: ", counts_.records, ", bytes: ", counts_.bytes);
  if (options_.command != Command::kDump) absl::StrAppend(&summary, ", faults: ", fault_count_);
  if (options_.command == Command::kRepair)
    absl::StrAppend(&summary, ", repaired: ", repaired_count_);
  if (error_count_ > 0) absl::StrAppend(&summary, ", errors: ", error_count_);
  if (partition_count_ > 0) console_.Print(summary);
  if (error_count_ > 0) return ExitCode::kFailed;
  return fault_count_ > repaired_count_ ? ExitCode::kDamaged : ExitCode::kSound;
}

}  // namespace gyre::log_tool
