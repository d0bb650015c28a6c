#include "engine/storage/cleaning/deleted_files.h"

#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "engine/storage/cleaning/cleaning_plan.h"
#include "engine/storage/cleaning/low_priority.h"
#include "glog/logging.h"

namespace gyre {

void DeletedFiles::Add(const PartitionLog& log, const std::vector<std::string>& paths) {
  const int64_t due_ms = TimeAfter(clock_.NowMs(), log.config().file_delete_delay_ms);
  MutexLock lock(mutex_);
  for (const std::string& path : paths)
    by_due_ms_.emplace(due_ms, Waiting{&log.file_system(), path});
}

bool DeletedFiles::TryRemoveOne(CleanerCpu cpu) {
  Waiting file;
  {
    MutexLock lock(mutex_);
    if (by_due_ms_.empty() || by_due_ms_.begin()->first > clock_.NowMs()) return false;
    file = std::move(by_due_ms_.extract(by_due_ms_.begin()).mapped());
  }
  const auto remove = [&] { return file.file_system->Remove(file.path); };
  // Unless the BlockReclaimer takes the file, this call frees its pages, which takes much CPU time.
  const absl::Status removed =
      absl::EndsWith(file.path, ".log.deleted") ? RunAtLowPriority(cpu, remove) : remove();
  // The file's topic may have been deleted meanwhile.
  LOG_IF(WARNING, !removed.ok() && !absl::IsNotFound(removed))
      << removed << "; the next start removes the file";
  return true;
}

int64_t DeletedFiles::next_due_ms() const {
  MutexLock lock(mutex_);
  return by_due_ms_.empty() ? INT64_MAX : by_due_ms_.begin()->first;
}

}  // namespace gyre
