#include "tools/log/session.h"

#include <memory>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/storage/directory/data_directory.h"
#include "engine/storage/recovery/interrupted_compaction.h"
#include "tools/log/repair.h"
#include "tools/log/replay.h"
#include "tools/log/segment_list.h"
#include "tools/log/wal_dump.h"

namespace gyre::log_tool {

Session::Session(FileSystem& file_system, Console& console, Options options)
    : file_system_(file_system), console_(console), options_(std::move(options)) {}

void Session::Run(const std::vector<Target>& targets) {
  are_targets_complete_ = error_count_ == 0;
  for (const Target& target : targets) {
    const std::string& directory = target.data_directory;
    if (directory.empty() || absl::c_linear_search(data_directories_, directory)) continue;
    data_directories_.push_back(directory);
  }
  brokers_ = GroupByBroker(file_system_, data_directories_);
  for (const Target& target : targets) {
    if (options_.command != Command::kRepair) {
      Report(DumpOrVerify(target));
    } else if (target.data_directory.empty()) {
      // Without the data directory there is neither a lock nor a recovery point.
      Report(absl::FailedPreconditionError(
          target.scope == Scope::kWal
              ? target.path + " lies in no data directory"
              : target.partitions.front().path +
                    " lies in no data directory; copy meta.properties and "
                    "recovery-point-offset-checkpoint beside the partition"));
    }
  }
  if (options_.command != Command::kRepair) return;
  for (const std::vector<std::string>& broker : brokers_) Report(RepairBroker(broker, targets));
}

absl::Status Session::DumpOrVerify(const Target& named) {
  GYRE_ASSIGN_OR_RETURN(const Target target, FindAgain(named));
  if (options_.command == Command::kDump) {
    Dump(target);
    return absl::OkStatus();
  }
  Report(VerifyWal(target));
  Report(Check(target));
  if (target.scope == Scope::kDataDirectory) NoteAsideFiles(target.path);
  return absl::OkStatus();
}

std::vector<std::string> Session::SiblingsOf(const Target& target) const {
  const auto identity_of = [&](const std::string& directory) {
    return file_system_.ReadFile(directory + "/meta.properties").value_or("");
  };
  for (std::vector<std::string> directories : brokers_) {
    if (!absl::c_linear_search(directories, target.data_directory)) continue;
    const std::string own = identity_of(target.data_directory);
    std::erase_if(directories, [&](const std::string& each) { return identity_of(each) == own; });
    return directories;
  }
  return {};
}

absl::StatusOr<Target> Session::FindAgain(const Target& target) const {
  return FindTarget(file_system_, target.path, SiblingsOf(target));
}

std::string Session::MetadataDirectoryOf(const Target& target) const {
  if (!options_.metadata_directory.empty()) return options_.metadata_directory;
  const auto has_log = [&](const std::string& directory) {
    return file_system_.Exists(absl::StrCat(directory, "/", kMetadataPartition)).value_or(false);
  };
  if (has_log(target.data_directory)) return target.data_directory;
  const std::vector<std::string> siblings = SiblingsOf(target);
  const auto found = absl::c_find_if(siblings, has_log);
  return found == siblings.end() ? target.data_directory : *found;
}

absl::StatusOr<std::unique_ptr<FileLock>> Session::Lock(const std::string& data_directory) {
  auto lock = file_system_.Lock(DataDirectory::LockPathOf(data_directory));
  if (!absl::IsFailedPrecondition(lock.status())) return lock;
  return absl::FailedPreconditionError(
      data_directory + " is in use by another process; stop the broker, or repair a copy");
}

absl::Status Session::RepairBroker(const std::vector<std::string>& directories,
                                   const std::vector<Target>& targets) {
  // The replay comes first: a repair would keep the batches behind a hole that the replay can fill.
  std::vector<UnreplayedWal> wals;
  GYRE_RETURN_IF_ERROR(ReplayFirst(directories, wals));
  const int64_t repaired_before = repaired_count_;
  for (const Target& target : targets) {
    if (target.scope == Scope::kWal) continue;
    if (!absl::c_linear_search(directories, target.data_directory)) continue;
    // The replay may have changed checkpoints and removed directories.
    const absl::StatusOr<Target> current = FindAgain(target);
    Report(current.ok() ? Check(*current) : current.status());
  }
  // A repaired partition can take its entries now.
  if (repaired_count_ > repaired_before) GYRE_RETURN_IF_ERROR(ReplayAgain(directories, wals));
  for (const UnreplayedWal& wal : wals) ReportKept(wal);
  for (const std::string& directory : directories) NoteAsideFiles(directory);
  return absl::OkStatus();
}

void Session::Report(const absl::Status& status) {
  if (status.ok()) return;
  ++(absl::IsDataLoss(status) ? fault_count_ : error_count_);
  console_.Complain(status.message());
}

void Session::Dump(const Target& target) {
  if (target.scope == Scope::kWal) {
    const PartitionsById partitions = IdentifyPartitions(file_system_, data_directories_);
    Report(DumpWal(file_system_, target.WalDirectory(), partitions, options_.detail, console_));
    return;
  }
  if (target.scope == Scope::kFile) {
    Report(DumpFiles(target.partitions.front(), target.file_name));
    return;
  }
  for (const std::string& line : target.damage) Report(absl::DataLossError(line));
  const TopicConfigs configs(file_system_, MetadataDirectoryOf(target), options_.of_flags);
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
    GYRE_ASSIGN_OR_RETURN(lock, Lock(target.data_directory));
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
    Report(CheckPartition(partition, target, progress));
  }
  return absl::OkStatus();
}

absl::Status Session::CheckPartition(const PartitionDirectory& partition, const Target& target,
                                     const std::string& progress) {
  if (options_.command == Command::kRepair) {
    GYRE_RETURN_IF_ERROR(FinishInterruptedCompaction(file_system_, partition.path));
  }
  const auto show_progress = [&] {
    console_.MaybeShowProgress(
        absl::StrCat(progress, ": ", counts_.bytes >> 20, " MiB read so far"));
  };
  GYRE_ASSIGN_OR_RETURN(const std::vector<Finding> findings,
                        Examine(file_system_, partition, target.file_name, counts_, show_progress));
  for (const Finding& finding : findings) GYRE_RETURN_IF_ERROR(Handle(partition, target, finding));
  return absl::OkStatus();
}

bool Session::IsReplicated(const PartitionDirectory& partition, const Target& target) {
  const std::string directory = MetadataDirectoryOf(target);
  const TopicConfigs& topics =
      metadata_.try_emplace(directory, file_system_, directory, options_.of_flags).first->second;
  const std::vector<int32_t> replicas = topics.ReplicasOf(partition.name);
  return replicas.empty() ? partition.has_high_watermark : replicas.size() > 1;
}

absl::Status Session::Handle(const PartitionDirectory& partition, const Target& target,
                             const Finding& finding) {
  const bool is_note = finding.remedy == Remedy::kNotNeeded;
  for (const std::string& line : finding.lines)
    console_.Print((is_note ? "note: " : "damaged: ") + line);
  if (is_note) return absl::OkStatus();
  ++fault_count_;
  if (options_.command != Command::kRepair) return absl::OkStatus();
  const absl::StatusOr<std::string> change =
      Repair(file_system_, partition, finding,
             !options_.allows_gaps && IsReplicated(partition, target), options_.now_ms);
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
