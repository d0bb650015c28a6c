#include "engine/uring/file_workers.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace gyre::uring {
namespace {

// Only msync offers the fdatasync of a range without io_uring. The kernel syncs the range of the
// file, whoever wrote its pages, but skips the mapping of a descriptor that cannot write.
// PROT_WRITE refuses such a descriptor. No page is touched, and O_NOATIME keeps mmap from waiting
// for the journal.
int SyncPrefix(int fd, size_t size_bytes) {
  void* const mapping = mmap(nullptr, size_bytes, PROT_WRITE, MAP_SHARED, fd, 0);
  if (mapping == MAP_FAILED) return fdatasync(fd);
  const int result = msync(mapping, size_bytes, MS_SYNC);
  const int error = errno;
  munmap(mapping, size_bytes);
  errno = error;
  return result;
}

// Makes the job's system call, and returns as that call does.
ssize_t CallFor(FileJob& job) {
  const int fd = job.fd;
  const auto part_count = static_cast<int>(job.parts.size());
  loff_t position = job.position;
  switch (job.kind) {
    case FileJob::Kind::kRead:
      job.read_bytes.resize(job.size_bytes);
      return pread(fd, job.read_bytes.data(), job.size_bytes, position);
    case FileJob::Kind::kWrite:
      return pwritev(fd, job.parts.data(), part_count, position);
    case FileJob::Kind::kWriteDurably:
      return pwritev2(fd, job.parts.data(), part_count, position, RWF_DSYNC);
    case FileJob::Kind::kSync:
      return fdatasync(fd);
    case FileJob::Kind::kSyncPrefix:
      return SyncPrefix(fd, job.size_bytes);
    case FileJob::Kind::kSplice:
      return splice(fd, &position, job.pipe_fd, nullptr, job.size_bytes,
                    SPLICE_F_MOVE | SPLICE_F_NONBLOCK);
  }
  __builtin_unreachable();
}

void ScatterReadBytes(const FileJob& job) {
  const char* from = job.read_bytes.data();
  auto left_bytes = static_cast<size_t>(job.result.bytes());
  for (const iovec& part : job.parts) {
    const size_t size_bytes = std::min(left_bytes, part.iov_len);
    std::copy_n(from, size_bytes, static_cast<char*>(part.iov_base));
    from += size_bytes;
    left_bytes -= size_bytes;
  }
}

}  // namespace

FileWorkers::~FileWorkers() {
  {
    const MutexLock lock(mutex_);
    stopping_ = true;
  }
  job_queued_.NotifyAll();
  for (Thread& thread : threads_) thread.Join();
}

bool FileWorkers::TrySubmit(FileJob job) {
  {
    const MutexLock lock(mutex_);
    if (queued_.size() + running_.size() >= threads_.size()) MaybeStartThread();
    if (threads_.empty()) return false;
    queued_.push_back(std::move(job));
  }
  job_queued_.NotifyOne();
  return true;
}

void FileWorkers::TakeFinished(Fifo<Completion>* out) {
  if (threads_.empty()) return;
  std::list<FileJob> jobs;
  {
    const MutexLock lock(mutex_);
    jobs.swap(finished_);
  }
  for (const FileJob& job : jobs) {
    if (job.kind == FileJob::Kind::kRead) ScatterReadBytes(job);
    out->PushBack({job.token, job.result});
  }
}

void FileWorkers::AwaitPipe(int pipe_fd) {
  const auto uses_pipe = [pipe_fd](const FileJob& job) { return job.pipe_fd == pipe_fd; };
  const MutexLock lock(mutex_);
  while (std::any_of(queued_.begin(), queued_.end(), uses_pipe) ||
         std::any_of(running_.begin(), running_.end(), uses_pipe)) {
    job_finished_.Wait(mutex_);
  }
}

void FileWorkers::MaybeStartThread() {
  if (threads_.size() == max_threads_) return;
  absl::StatusOr<Thread> thread = Thread::Start([this] { Work(); });
  if (thread.ok()) threads_.push_back(*std::move(thread));
}

void FileWorkers::Work() {
  pthread_setname_np(pthread_self(), kFileWorkerName);
  while (const auto job = BeginJob()) {
    const ssize_t ret = CallFor(**job);
    (*job)->result = IoResult::FromSyscall(ret, errno);
    EndJob(*job);
  }
}

std::optional<std::list<FileJob>::iterator> FileWorkers::BeginJob() {
  const MutexLock lock(mutex_);
  while (!stopping_ && queued_.empty()) job_queued_.Wait(mutex_);
  if (stopping_) return std::nullopt;
  running_.splice(running_.begin(), queued_, queued_.begin());
  return running_.begin();
}

void FileWorkers::EndJob(std::list<FileJob>::iterator job) {
  bool is_first;
  {
    const MutexLock lock(mutex_);
    is_first = finished_.empty();
    finished_.splice(finished_.end(), running_, job);
  }
  // The owner takes all finished jobs at once, so only the first has to interrupt it.
  if (is_first) epoll_.Interrupt();
  job_finished_.NotifyOne();
}

}  // namespace gyre::uring
