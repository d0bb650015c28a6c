// The calls of the LogManager for moves between data directories.
#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/storage/directory/future_name.h"
#include "engine/storage/directory/partition_metadata.h"
#include "engine/storage/log_manager.h"
#include "engine/storage/moving/future_log.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// About 3 MB with the longest names.
constexpr size_t kMaxPreferredDirectories = 10'000;

// None when the directory at `path` is gone.
std::optional<FoundFuture> ReadFuture(DataDirectory& directory, const std::string& path) {
  std::optional<TopicPartition> partition = ParseFutureName(path.substr(path.rfind('/') + 1));
  FileSystem& file_system = directory.file_system();
  if (!partition.has_value() || !file_system.Exists(path).value_or(true)) return std::nullopt;
  return FoundFuture{*std::move(partition), ReadTopicId(file_system, path).value_or(Uuid()),
                     &directory, path};
}

}  // namespace

void LogManager::PreferDirectory(const TopicPartition& topic_partition, const Uuid& directory_id) {
  MutexLock lock(lookup_mutex_);
  // No event ends the wish for a replica that never comes. A replica whose wish is lost is moved
  // when the client repeats its request.
  if (preferred_directories_.size() >= kMaxPreferredDirectories) preferred_directories_.clear();
  preferred_directories_[topic_partition] = directory_id;
}

LogDirectory* LogManager::TakePreferredDirectory(const TopicPartition& topic_partition) {
  MutexLock lock(lookup_mutex_);
  const auto wish = preferred_directories_.extract(topic_partition);
  LogDirectory* const directory = wish.empty() ? nullptr : FindDirectory(wish.mapped());
  return directory != nullptr && directory->is_fit_for_new_logs() ? directory : nullptr;
}

std::vector<FoundFuture> LogManager::FoundFutures() const {
  std::vector<FoundFuture> futures;
  for (const auto& directory : directories_) {
    if (!directory->failure().ok()) continue;
    for (const std::string& path : directory->found_futures()) {
      std::optional<FoundFuture> future = ReadFuture(directory->data(), path);
      if (future.has_value()) futures.push_back(*std::move(future));
    }
  }
  return futures;
}

absl::Status LogManager::CheckNoFuture(const TopicPartition& topic_partition, const Uuid& topic_id,
                                       const Uuid& directory_id) const {
  const LogDirectory* const directory = FindDirectory(directory_id);
  if (directory == nullptr) return absl::OkStatus();
  const std::string prefix =
      absl::StrCat(directory->data().path(), "/", topic_partition.ToString(), ".");
  // The paths are sorted.
  const std::vector<std::string>& paths = directory->found_futures();
  for (auto path = std::ranges::lower_bound(paths, prefix);
       path != paths.end() && path->starts_with(prefix); ++path) {
    const std::optional<FoundFuture> future = ReadFuture(directory->data(), *path);
    if (!future.has_value() || future->topic_partition != topic_partition) continue;
    if (future->topic_id != topic_id) continue;
    return absl::UnavailableError(absl::StrCat(
        "the partition was moving, and only its copy ", *path,
        " is left, which may lack the newest records; bring the other data directory back and "
        "restart, or stop the broker and rename the copy to ",
        topic_partition.ToString()));
  }
  return absl::OkStatus();
}

void LogManager::SetNextDirectory(const PartitionLog& log, DataDirectory* target) {
  MutexLock lock(lookup_mutex_);
  next_directories_.erase(&log);
  if (target != nullptr) next_directories_.emplace(&log, target);
}

DataDirectory* LogManager::NextDirectoryOf(const PartitionLog& log) const {
  MutexLock lock(lookup_mutex_);
  const LogDirectory* const home = HomeOf(log);
  if (home == nullptr) return nullptr;
  const auto next = next_directories_.find(&log);
  return next == next_directories_.end() || log.is_offline() ? &home->data() : next->second;
}

absl::StatusOr<std::string> LogManager::FinishMove(FutureLog& future) {
  MutexLock lock(removal_mutex_);
  const DataDirectory* const source = DirectoryOf(*future.log());
  if (source == nullptr) return absl::NotFoundError("the partition was deleted");
  DCHECK_NE(source, &future.target());
  return FindDirectory(future.target().directory_id())
      ->MoveHere(future.log(), future, *FindDirectory(source->directory_id()), lookup_mutex_);
}

void LogManager::ForgetMovedAway(const DataDirectory& source,
                                 const TopicPartition& topic_partition) {
  FindDirectory(source.directory_id())->ForgetMovedAway(topic_partition);
}

}  // namespace gyre
