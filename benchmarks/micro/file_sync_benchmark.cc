// How long do the syncs of 64 partitions take that come at once, by the number of the kernel's
// workers that serve them? Each file has one new page.
//
// GYRE_SYNC_DIR=DIR measures the disk of that directory.
#include <sys/stat.h>

#include <atomic>
#include <chrono>
#include <cstdlib>
#include <string>
#include <vector>

#include "benchmark/benchmark.h"
#include "engine/base/clock.h"
#include "engine/concurrent/thread_runner.h"
#include "engine/fs/file_system.h"
#include "engine/uring/features.h"
#include "engine/uring/file_ring.h"
#include "engine/uring/uring_ring.h"

namespace gyre {
namespace {

constexpr int kPartitions = 64;
constexpr int64_t kPageBytes = 4096;

void BM_SyncPartitions(benchmark::State& state) {
  const char* const disk = std::getenv("GYRE_SYNC_DIR");
  if (disk == nullptr) return state.SkipWithError("set GYRE_SYNC_DIR to a directory");
  const std::string directory = std::string(disk) + "/partitions";
  const auto features = uring::ProbeFeatures(uring::FeatureSet());
  uring::RingOptions options;
  options.bounded_workers = static_cast<uint32_t>(state.range(0));
  auto ring = uring::CreateUringRing(*features, options);
  if (!ring.ok()) return state.SkipWithError("no ring");
  if (mkdir(directory.c_str(), 0755) != 0) return state.SkipWithError("no directory");
  uring::FileRing file_ring(*std::move(ring), 256);
  ThreadRunner thread("log-io", file_ring, static_cast<ThreadWaiter&>(file_ring), Clock::Real());
  if (!thread.Start().ok()) return state.SkipWithError("no thread");

  std::atomic<int> waiting{0};
  std::vector<FileOperation> syncs(kPartitions);
  for (int i = 0; i < kPartitions; ++i) {
    syncs[i].file =
        *FileSystem::Real().Open(directory + "/" + std::to_string(i), OpenMode::kCreate);
    syncs[i].context = &waiting;
    syncs[i].on_done = [](FileOperation* operation) {
      auto& left = *static_cast<std::atomic<int>*>(operation->context);
      if (left.fetch_sub(1) == 1) left.notify_all();
    };
  }
  const std::string page(kPageBytes, 'x');
  int64_t position = 0;
  while (state.KeepRunning()) {
    for (FileOperation& sync : syncs) {
      sync.file->WriteAll(position, page.data(), page.size()).IgnoreError();
    }
    position += kPageBytes;
    const auto start = std::chrono::steady_clock::now();
    waiting = kPartitions;
    for (FileOperation& sync : syncs) file_ring.Submit(&sync);
    for (int left = waiting; left > 0; left = waiting) waiting.wait(left);
    const std::chrono::duration<double> taken = std::chrono::steady_clock::now() - start;
    state.SetIterationTime(taken.count());
  }
  state.SetItemsProcessed(state.iterations() * kPartitions);
  thread.Stop();
  syncs.clear();
  FileSystem::Real().RemoveRecursively(directory).IgnoreError();
}
BENCHMARK(BM_SyncPartitions)->Arg(1)->Arg(4)->Arg(16)->Arg(64)->UseManualTime();

}  // namespace
}  // namespace gyre

BENCHMARK_MAIN();
