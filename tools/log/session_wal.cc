// The part of a session that concerns write-ahead logs: their findings, and the replay.
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/storage/recovery/set_aside.h"
#include "engine/storage/wal/wal_format.h"
#include "tools/log/replay.h"
#include "tools/log/session.h"
#include "tools/log/wal_survey.h"

namespace gyre::log_tool {
namespace {

absl::StatusOr<WalSurvey> Survey(FileSystem& file_system, const std::string& directory,
                                 const std::vector<std::string>& others,
                                 const std::string& only_partition = "") {
  absl::StatusOr<WalSurvey> survey = SurveyWal(file_system, directory, others, only_partition);
  if (!absl::IsDataLoss(survey.status())) return survey;
  return absl::DataLossError(absl::StrCat(survey.status().message(),
                                          "; mend the file, or give up the entries by moving ",
                                          WalPathOf(directory), " out of the directory"));
}

// The replay removes the file, with whatever records the damage hides.
absl::StatusOr<std::string> CopyWalAside(FileSystem& file_system, const std::string& directory) {
  GYRE_ASSIGN_OR_RETURN(const FileRef file,
                        file_system.Open(WalPathOf(directory), OpenMode::kRead));
  GYRE_ASSIGN_OR_RETURN(const int64_t size_bytes, file->SizeBytes());
  return CopyAside(file_system, *file, 0, size_bytes);
}

}  // namespace

int64_t Session::PrintFaults(const WalSurvey& survey) {
  for (const std::string& line : survey.damage) console_.Print("damaged: " + line);
  for (const std::string& line : survey.pending) console_.Print("pending: " + line);
  const int64_t count = std::ssize(survey.damage) + std::ssize(survey.pending);
  fault_count_ += count;
  return count;
}

absl::Status Session::VerifyWal(const Target& target) {
  if (target.scope == Scope::kFile) return absl::OkStatus();
  const std::string directory = target.WalDirectory();
  if (directory.empty()) return absl::OkStatus();
  const std::string only = target.scope == Scope::kPartition ? target.path : "";
  GYRE_ASSIGN_OR_RETURN(const WalSurvey survey,
                        Survey(file_system_, directory, data_directories_, only));
  PrintFaults(survey);
  if (survey.pending.empty() && survey.entry_count > 0 && only.empty()) {
    console_.Print(absl::StrCat("note: ", WalPathOf(directory), ": the segments hold all ",
                                survey.entry_count, " entries"));
  }
  return absl::OkStatus();
}

absl::Status Session::ReplayFirst(const std::vector<std::string>& directories,
                                  std::vector<UnreplayedWal>& wals) {
  for (const std::string& directory : directories) {
    // A running broker's file would show false damage.
    GYRE_ASSIGN_OR_RETURN(const auto lock, Lock(directory));
    GYRE_ASSIGN_OR_RETURN(const WalSurvey survey, Survey(file_system_, directory, directories));
    if (!survey.needs_replay()) continue;
    // The entries of a partition that was moved to a mistyped directory would be set aside.
    if (!are_targets_complete_) {
      return absl::FailedPreconditionError(
          directory + ": nothing is replayed or repaired here while another path is refused");
    }
    wals.push_back({directory, PrintFaults(survey)});
    if (survey.damage.empty()) continue;
    GYRE_RETURN_IF_ERROR(CopyWalAside(file_system_, directory).status());
  }
  return ReplayAgain(directories, wals);
}

absl::Status Session::ReplayAgain(const std::vector<std::string>& directories,
                                  std::vector<UnreplayedWal>& wals) {
  if (wals.empty()) return absl::OkStatus();
  GYRE_RETURN_IF_ERROR(Replay(file_system_, directories));
  std::erase_if(wals, [&](const UnreplayedWal& wal) {
    const std::string path = WalPathOf(wal.directory);
    if (file_system_.Exists(path).value_or(true)) return false;
    repaired_count_ += wal.fault_count;
    console_.Print(absl::StrCat("replayed: ", path,
                                ": every readable entry is synced in its segment or set aside"));
    return true;
  });
  return absl::OkStatus();
}

void Session::ReportKept(const UnreplayedWal& wal) {
  if (wal.fault_count == 0) ++fault_count_;
  console_.Print(absl::StrCat(
      "not replayed: ", WalPathOf(wal.directory),
      " has entries for a partition that cannot be opened or written; repair or restore that "
      "partition and name all data directories, or give up its entries by moving the file out of "
      "the directory"));
}

void Session::NoteAsideFiles(const std::string& directory) {
  const absl::StatusOr<std::vector<std::string>> names = file_system_.List(directory);
  if (!names.ok()) return;
  for (const std::string& name : *names) {
    if (!absl::EndsWith(name, ".aside")) continue;
    console_.Print(absl::StrCat("note: ", directory, "/", name,
                                absl::StartsWith(name, wal::kFileName)
                                    ? ": a repair kept this copy of a damaged write-ahead log"
                                    : ": a replay set these records aside; they continue no log"));
  }
}

}  // namespace gyre::log_tool
