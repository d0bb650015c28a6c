#include "engine/uring/ring_metrics.h"

#include <dirent.h>

#include <cstdio>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/uring/file_workers.h"
#include "engine/uring/io_backend.h"

namespace gyre::uring {

namespace {

// "iou-wrk-" and the id of the thread that has the ring.
constexpr char kWorkerName[] = "iou-wrk-";

bool IsWorker(const char* thread_id) {
  std::FILE* file = std::fopen(absl::StrCat("/proc/self/task/", thread_id, "/comm").c_str(), "re");
  if (file == nullptr) return false;  // it has ended
  char name[16] = {};
  const absl::string_view read(name, std::fread(name, 1, sizeof(name), file));
  std::fclose(file);
  return absl::StartsWith(read, kWorkerName) || absl::StartsWith(read, kFileWorkerName);
}

}  // namespace

int WorkerThreadCount() {
  DIR* directory = opendir("/proc/self/task");
  if (directory == nullptr) return 0;
  int count = 0;
  while (const dirent* entry = readdir(directory)) {
    if (entry->d_name[0] != '.' && IsWorker(entry->d_name)) ++count;
  }
  closedir(directory);
  return count;
}

void CollectWorkers(MetricSink& sink) {
  sink.Gauge("gyre_uring_worker_threads",
             "Threads for file operations that would block, of all rings. With io_uring they are "
             "the kernel's (io-wq), and an idle one ends after some seconds.",
             "", WorkerThreadCount());
}

void CollectIoBackends(MetricSink& sink) {
  for (const IoBackend backend : UsedIoBackends()) {
    sink.Gauge("gyre_io_backend_info", "1 for the back end of the rings: io_uring or epoll.",
               MetricLabel("backend", IoBackendName(backend)), 1);
  }
}

void CollectRingStats(const RingStats& stats, absl::string_view thread, MetricSink& sink) {
  const std::string labels = MetricLabel("thread", thread);
  const auto add = [&](const char* name, const char* help, uint64_t value) {
    sink.Counter(name, help, labels, static_cast<double>(value));
  };
  add("gyre_uring_enters_total", "Calls of io_uring_enter, or waits of an epoll ring.",
      stats.enters);
  add("gyre_uring_submissions_total", "Operations that the kernel took.", stats.submissions);
  add("gyre_uring_completions_total", "Completions; by enters: how many a call brings.",
      stats.completions);
  add("gyre_uring_batched_waits_total", "Waits for more than one completion.", stats.batched_waits);
  add("gyre_uring_receive_arms_total", "Receives armed; multishot ones arm again when they end.",
      stats.receive_arms);
  add("gyre_uring_accept_arms_total", "Accepts armed.", stats.accept_arms);
  add("gyre_uring_no_buffers_total", "Receives that ended for want of a buffer (ENOBUFS).",
      stats.no_buffers);
  add("gyre_uring_wakes_total", "Wake-ups by other threads.", stats.wakes);
  add("gyre_uring_full_submissions_total", "Times the submission queue was flushed early.",
      stats.full_submissions);
  add("gyre_uring_overflows_total", "Times the completion queue had overflown.", stats.overflows);
  add("gyre_uring_worker_operations_total",
      "Operations of kinds that the kernel hands to its workers (splice, sync), as they are "
      "submitted; gyre_uring_worker_threads says what they take.",
      stats.worker_operations);
  add("gyre_uring_unstarted_operations_total",
      "File operations that the kernel gave back because it could start no worker thread; the "
      "thread that asked did them itself and waited for the disk. Allow more threads (ulimit -u, "
      "systemd's TasksMax).",
      stats.unstarted_operations);
}

}  // namespace gyre::uring
