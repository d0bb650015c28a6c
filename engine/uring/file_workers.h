// The threads that carry out the file operations of a ring on epoll, which may wait for the disk. A
// thread starts when an operation finds none idle, and lives as long as the ring.
//
// An owner that stops may abandon reads and splices, and free what they point to. So a job holds
// its file, reads into memory of its own, and delays the closing of its pipe.
//
// Threads: owner (the ring's), and the workers.
// Owns: the threads and the jobs.  Borrows: the epoll set, which a finished job interrupts.
#ifndef GYRE_ENGINE_URING_FILE_WORKERS_H_
#define GYRE_ENGINE_URING_FILE_WORKERS_H_

#include <sys/uio.h>

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/inlined_vector.h"
#include "engine/base/fifo.h"
#include "engine/concurrent/mutex.h"
#include "engine/concurrent/thread.h"
#include "engine/fs/file.h"
#include "engine/uring/completion.h"
#include "engine/uring/epoll_set.h"

namespace gyre::uring {

inline constexpr char kFileWorkerName[] = "gyre-file";

struct FileJob {
  enum class Kind : uint8_t { kRead, kWrite, kWriteDurably, kSync, kSyncPrefix, kSplice };

  Kind kind = Kind::kSync;
  Token token;
  FileRef file;
  int fd = -1;  // of `file`, whose fd() may be for the ring's thread only
  int64_t position = 0;
  absl::InlinedVector<iovec, 1> parts;  // reads and writes
  int pipe_fd = -1;                     // kSplice
  size_t size_bytes = 0;                // kRead, kSyncPrefix and kSplice

  IoResult result;
  std::vector<char> read_bytes;
};

class FileWorkers {
 public:
  FileWorkers(EpollSet& epoll, size_t max_threads) : epoll_(epoll), max_threads_(max_threads) {}
  // Waits for the jobs that have begun, and drops the others.
  ~FileWorkers();

  // False when there is no thread and the system allows none.
  bool TrySubmit(FileJob job);
  void TakeFinished(Fifo<Completion>* out);
  // Returns when no job writes to the pipe any more.
  void AwaitPipe(int pipe_fd);

 private:
  void MaybeStartThread();
  void Work();
  // Waits for a job and moves it to `running_`. Empty when the ring ends.
  std::optional<std::list<FileJob>::iterator> BeginJob();
  void EndJob(std::list<FileJob>::iterator job);

  EpollSet& epoll_;
  const size_t max_threads_;
  std::vector<Thread> threads_;

  Mutex mutex_;
  CondVar job_queued_;
  CondVar job_finished_;
  std::list<FileJob> queued_ ABSL_GUARDED_BY(mutex_);
  std::list<FileJob> running_ ABSL_GUARDED_BY(mutex_);
  std::list<FileJob> finished_ ABSL_GUARDED_BY(mutex_);
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace gyre::uring

#endif  // GYRE_ENGINE_URING_FILE_WORKERS_H_
