#include "engine/storage/directory/directory_set.h"

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <map>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "engine/base/status_macros.h"
#include "engine/storage/directory/foreign_entry.h"
#include "engine/storage/directory/topic_partition.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr size_t kMinOpenFiles = 8;

// Paths by directory id.
using Roster = std::map<Uuid, std::string>;

std::string RosterPath(const DataDirectory& directory) {
  return absl::StrCat(directory.path(), "/.gyre-directories");
}

// A damaged roster loses no data: the metadata log knows the directory of each partition too.
Roster ReadRoster(const DataDirectory& directory) {
  const std::string text = directory.file_system().ReadFile(RosterPath(directory)).value_or("");
  Roster roster;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const std::pair<std::string, std::string> words = absl::StrSplit(line, absl::MaxSplits(' ', 1));
    if (const std::optional<Uuid> id = Uuid::Parse(words.first)) roster[*id] = words.second;
  }
  return roster;
}

// One spelling for "data", "./data" and "data/".
std::string Normalize(const std::string& path) {
  std::error_code ignored;
  return (std::filesystem::absolute(path, ignored) / "").lexically_normal().parent_path().string();
}

bool IsSameDirectory(const std::string& one, const std::string& other) {
  std::error_code ignored;
  return Normalize(one) == Normalize(other) || std::filesystem::equivalent(one, other, ignored);
}

bool IsSameOrInside(const std::string& inner, const std::string& outer) {
  return IsSameDirectory(inner, outer) || Normalize(inner).starts_with(Normalize(outer) + "/");
}

absl::Status CheckSiblings(const DataDirectory& one, const DataDirectory& other) {
  // A directory of Kafka before 3.7 has no id until it is opened.
  const bool is_copy = !one.directory_id().is_zero() && one.directory_id() == other.directory_id();
  if (!is_copy && one.cluster_id() == other.cluster_id()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("data directories ", one.path(), " and ", other.path(),
                   is_copy ? " have the same directory.id" : " belong to different clusters",
                   "; take one of them out of --log_dirs"));
}

std::vector<std::unique_ptr<const DataDirectory>> InspectAll(FileSystem& file_system,
                                                             const DirectorySetOptions& options) {
  std::vector<std::unique_ptr<const DataDirectory>> directories;
  for (const std::string& path : options.paths) {
    auto directory = DataDirectory::Inspect(file_system, path, options.directory);
    if (directory.ok()) directories.push_back(*std::move(directory));
  }
  return directories;
}

Roster MergeRosters(const auto& directories) {
  Roster merged;
  for (const auto& directory : directories) merged.merge(ReadRoster(*directory));
  return merged;
}

bool HasPartitions(FileSystem& file_system, const std::string& path) {
  const absl::StatusOr<std::vector<std::string>> names = file_system.List(path);
  return names.ok() && absl::c_any_of(*names, [&](const std::string& name) {
           return TopicPartition::Parse(name).has_value() &&
                  !IsForeignEntry(file_system, absl::StrCat(path, "/", name));
         });
}

class Opener {
 public:
  Opener(FileSystem& file_system, const DirectorySetOptions& options,
         absl::FunctionRef<Uuid()> draw_id)
      : file_system_(file_system), options_(options), draw_id_(draw_id) {}

  absl::StatusOr<DirectorySet> Run() && {
    std::vector<std::string> blank;
    for (const std::string& path : options_.paths) {
      if (DataDirectory::IsFormatted(file_system_, path).value_or(true)) {
        GYRE_RETURN_IF_ERROR(Add(path));
      } else {
        blank.push_back(path);
      }
    }
    FindAbsent();
    GYRE_RETURN_IF_ERROR(PutEssentialFirst());
    RefuseReplacedDirectories();
    const bool is_first_start = set_.online.empty();
    for (const std::string& path : blank) {
      GYRE_RETURN_IF_ERROR(AddBlank(path));
      if (is_first_start && !set_.offline.empty()) return set_.offline.front().reason;
    }
    WriteRosters();
    return std::move(set_);
  }

 private:
  absl::Status Add(const std::string& path) {
    DataDirectoryOptions options = options_.directory;
    options.fresh_directory_id = draw_id_();
    options.max_open_files =
        std::max(options.max_open_files / options_.paths.size(), kMinOpenFiles);
    if (!set_.online.empty()) options.sibling_cluster_id = set_.online.front()->cluster_id();
    auto directory = DataDirectory::Open(file_system_, path, options);
    // The flags are wrong, not the disk.
    if (absl::IsFailedPrecondition(directory.status())) return directory.status();
    if (!directory.ok()) {
      set_.offline.push_back({path, directory.status()});
      return absl::OkStatus();
    }
    for (const auto& other : set_.online) GYRE_RETURN_IF_ERROR(CheckSiblings(*other, **directory));
    set_.online.push_back(*std::move(directory));
    return absl::OkStatus();
  }

  void FindAbsent() {
    absent_ = MergeRosters(set_.online);
    for (const auto& directory : set_.online) absent_.erase(directory->directory_id());
    for (const Uuid& id : options_.lost_ids) set_.lacks_records |= absent_.erase(id) > 0;
  }

  absl::Status PutEssentialFirst() {
    const auto others = absl::c_stable_partition(set_.online, [&](const auto& directory) {
      return file_system_.Exists(absl::StrCat(directory->path(), "/", options_.essential_name))
          .value_or(false);
    });
    if (others - set_.online.begin() > 1) {
      return absl::FailedPreconditionError(
          absl::StrCat("data directories ", set_.online[0]->path(), " and ", set_.online[1]->path(),
                       " both hold ", options_.essential_name, "; move the outdated copy away"));
    }
    if (others != set_.online.begin()) return absl::OkStatus();
    if (!set_.offline.empty()) return set_.offline.front().reason;
    if (absent_.empty()) return absl::OkStatus();
    const auto& [id, path] = *absent_.begin();
    return absl::FailedPreconditionError(
        absl::StrCat("no data directory holds ", options_.essential_name, ", and data directory ",
                     path, " is missing; mount or restore that directory and name it in --log_dirs",
                     options_.is_essential_a_copy
                         ? ", or give up its records with --log_dirs_lost=" + id.ToString()
                         : ""));
  }

  // A disk that was given up may come back in the place of its replacement, as after a late mount.
  // Its partitions would pass for partitions that an operator has moved.
  void RefuseReplacedDirectories() {
    if (set_.online.empty()) return;
    const Roster current = ReadRoster(*set_.online.front());
    std::erase_if(set_.online, [&](const std::unique_ptr<DataDirectory>& directory) {
      // A directory without a roster comes from Kafka's tools, and is the newer one.
      if (current.contains(directory->directory_id()) || ReadRoster(*directory).empty())
        return false;
      const auto replacement = absl::c_find_if(current, [&](const auto& entry) {
        return absent_.contains(entry.first) && entry.second == Normalize(directory->path());
      });
      if (replacement == current.end()) return false;
      set_.offline.push_back(
          {directory->path(),
           absl::NotFoundError(absl::StrCat(
               "data directory ", directory->path(),
               ": is not the directory that was here at the last start; mount that directory's "
               "disk and restart, or give that directory up and serve this one with "
               "--log_dirs_lost=",
               replacement->first.ToString()))});
      return true;
    });
  }

  absl::Status AddBlank(const std::string& path) {
    for (const auto& [id, known_path] : absent_) {
      if (known_path != Normalize(path)) continue;
      set_.offline.push_back(
          {path, absl::NotFoundError(absl::StrCat(
                     "data directory ", path,
                     ": was in use, but is missing or empty; mount its disk and restart, "
                     "or give up its records with --log_dirs_lost=",
                     id.ToString()))});
      return absl::OkStatus();
    }
    return Add(path);
  }

  void WriteRosters() {
    Roster roster;
    // A directory that was taken out of the list is forgotten.
    for (const OfflineDirectory& offline : set_.offline) {
      for (const auto& [id, path] : absent_) {
        if (path == Normalize(offline.path)) roster[id] = path;
      }
    }
    set_.lacks_records |= roster.size() < absent_.size();
    for (const auto& directory : set_.online)
      roster[directory->directory_id()] = Normalize(directory->path());
    if (roster.size() == 1) roster.clear();
    std::string text;
    for (const auto& [id, path] : roster) absl::StrAppend(&text, id.ToString(), " ", path, "\n");
    for (const auto& directory : set_.online) {
      if (ReadRoster(*directory) == roster) continue;
      const absl::Status written =
          directory->file_system().WriteFileAtomically(RosterPath(*directory), text);
      LOG_IF(WARNING, !written.ok()) << written;
    }
  }

  FileSystem& file_system_;
  const DirectorySetOptions& options_;
  const absl::FunctionRef<Uuid()> draw_id_;
  DirectorySet set_;
  Roster absent_;  // the directories that a roster names and that were not found
};

}  // namespace

absl::StatusOr<DirectorySet> DirectorySet::Open(FileSystem& file_system,
                                                const DirectorySetOptions& options,
                                                absl::FunctionRef<Uuid()> draw_id) {
  GYRE_RETURN_IF_ERROR(CheckPaths(options.paths));
  return Opener(file_system, options, draw_id).Run();
}

absl::Status DirectorySet::CheckIds(FileSystem& file_system, const DirectorySetOptions& options) {
  const auto directories = InspectAll(file_system, options);
  for (size_t i = 0; i < directories.size(); ++i) {
    for (size_t earlier = 0; earlier < i; ++earlier) {
      GYRE_RETURN_IF_ERROR(CheckSiblings(*directories[earlier], *directories[i]));
    }
  }
  return absl::OkStatus();
}

std::vector<std::string> DirectorySet::FindOmitted(FileSystem& file_system,
                                                   const DirectorySetOptions& options) {
  std::vector<std::string> omitted;
  for (const auto& entry : MergeRosters(InspectAll(file_system, options))) {
    const auto is_it = [&](const std::string& path) { return IsSameDirectory(path, entry.second); };
    if (absl::c_none_of(options.paths, is_it) &&
        !absl::c_linear_search(options.lost_ids, entry.first) &&
        HasPartitions(file_system, entry.second)) {
      omitted.push_back(entry.second);
    }
  }
  return omitted;
}

bool DirectorySet::was_clean_stop() const {
  return absl::c_all_of(online, [](const auto& directory) { return directory->was_clean_stop(); });
}

int64_t DirectorySet::last_broker_epoch() const {
  const int64_t epoch = online.front()->last_broker_epoch();
  const auto agrees = [epoch](const auto& each) { return each->last_broker_epoch() == epoch; };
  return !lacks_records && absl::c_all_of(online, agrees) ? epoch : -1;
}

bool DirectorySet::IsAnyFormatted(FileSystem& file_system, const std::vector<std::string>& paths) {
  return absl::c_any_of(paths, [&](const std::string& path) {
    return DataDirectory::IsFormatted(file_system, path).value_or(true);
  });
}

std::vector<std::string> DirectorySet::SplitPaths(absl::string_view list) {
  std::vector<std::string> paths = absl::StrSplit(list, ',');
  if (paths.size() == 1) return paths;
  for (std::string& path : paths) absl::StripAsciiWhitespace(&path);
  return paths;
}

absl::Status DirectorySet::CheckPaths(const std::vector<std::string>& paths) {
  if (paths.empty() || absl::c_linear_search(paths, "")) {
    return absl::InvalidArgumentError(
        "--log_dirs has an empty entry; give directories with commas between them");
  }
  for (const std::string& outer : paths) {
    for (const std::string& inner : paths) {
      if (&inner == &outer || !IsSameOrInside(inner, outer)) continue;
      return absl::InvalidArgumentError(absl::StrCat(
          "--log_dirs: ", inner, " repeats or lies inside ", outer, "; give separate directories"));
    }
  }
  return absl::OkStatus();
}

}  // namespace gyre
