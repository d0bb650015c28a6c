// The ".deleted" files that wait for their file.delete.delay.ms. A start removes the files that
// were still waiting.
//
// Threads: any.
// Borrows: the clock, and the file systems of the logs.
#ifndef GYRE_ENGINE_STORAGE_CLEANING_DELETED_FILES_H_
#define GYRE_ENGINE_STORAGE_CLEANING_DELETED_FILES_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "engine/base/clock.h"
#include "engine/concurrent/mutex.h"
#include "engine/fs/file_system.h"
#include "engine/storage/cleaning/cleaner_config.h"
#include "engine/storage/log/partition_log.h"

namespace gyre {

class DeletedFiles {
 public:
  explicit DeletedFiles(const Clock& clock) : clock_(clock) {}

  void Add(const PartitionLog& log, const std::vector<std::string>& paths);
  // Removes one file; false when none is due.
  bool TryRemoveOne(CleanerCpu cpu = CleanerCpu::kShare);
  // By Clock::NowMs; INT64_MAX when no file waits.
  int64_t next_due_ms() const;

 private:
  struct Waiting {
    FileSystem* file_system = nullptr;
    std::string path;
  };

  const Clock& clock_;
  mutable Mutex mutex_;
  std::multimap<int64_t, Waiting> by_due_ms_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_CLEANING_DELETED_FILES_H_
