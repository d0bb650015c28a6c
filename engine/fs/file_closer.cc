#include "engine/fs/file_closer.h"

#include <pthread.h>
#include <sys/stat.h>

#include <cstdint>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "engine/concurrent/mutex.h"
#include "engine/concurrent/thread.h"

namespace gyre {
namespace {

thread_local bool frees_files_in_background = false;

bool IsLargeAndRemoved(int fd) {
  // Freeing a smaller file costs little more than starting a thread.
  constexpr int64_t kMinFreedBytes = 1 << 20;
  struct stat info;
  return fstat(fd, &info) == 0 && info.st_nlink == 0 && info.st_size >= kMinFreedBytes;
}

class BackgroundCloser {
 public:
  void Close(UniqueFd fd) ABSL_LOCKS_EXCLUDED(mutex_) {
    const MutexLock lock(mutex_);
    has_thread_ = has_thread_ || TryStartThread();
    if (has_thread_) waiting_.push_back(std::move(fd));
  }

 private:
  bool TryStartThread() {
    absl::StatusOr<Thread> thread = Thread::Start([this] {
      pthread_setname_np(pthread_self(), "gyre-close");
      // Each result closes its files, outside the lock.
      while (!TakeOrEnd().empty()) {
      }
    });
    if (thread.ok()) thread->Detach();
    return thread.ok();
  }

  std::vector<UniqueFd> TakeOrEnd() ABSL_LOCKS_EXCLUDED(mutex_) {
    const MutexLock lock(mutex_);
    has_thread_ = !waiting_.empty();
    return std::exchange(waiting_, {});
  }

  Mutex mutex_;
  bool has_thread_ ABSL_GUARDED_BY(mutex_) = false;
  std::vector<UniqueFd> waiting_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

void SetFreesFilesInBackground(bool value) { frees_files_in_background = value; }

void CloseFile(UniqueFd fd) {
  if (!frees_files_in_background || !IsLargeAndRemoved(fd.get())) return;
  // Never destroyed, because its thread may outlast main.
  static auto* const closer = new BackgroundCloser;
  closer->Close(std::move(fd));
}

}  // namespace gyre
