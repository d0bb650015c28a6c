#include "engine/storage/planned_appends.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "engine/base/prefetch_list.h"
#include "engine/storage/preload.h"

namespace gyre {
namespace {

// Each roll holds descriptors, all handlers may roll at once, and only added threads share a limit.
constexpr int kMaxInitialThreadCount = 8;

void PreloadIdleLogs(absl::Span<const PlannedAppend> appends, int64_t now_ms) {
  std::vector<PartitionLog*> idle;
  for (const PlannedAppend& append : appends) {
    if (append.log->ages().IsIdle(now_ms)) idle.push_back(append.log);
  }
  PreloadAppends(idle);
}

void RollDueLogs(absl::Span<const PlannedAppend> appends, int64_t now_ms, ThreadRange threads) {
  std::vector<PlannedAppend> due;
  PrefetchList logs;
  for (const PlannedAppend& append : appends) logs.Add(append.log->working_set());
  for (const PlannedAppend& append : appends) {
    logs.Advance();
    if (append.log->ExpectsRollFor(append.records, now_ms)) due.push_back(append);
  }
  if (due.size() < 2) return;
  threads.initial_count = std::min(threads.initial_count, kMaxInitialThreadCount);
  ParallelFor(due.size(), threads,
              [&](size_t i) { due[i].log->MaybeRollAheadOf(due[i].records, now_ms); });
}

}  // namespace

void PrepareLogsFor(absl::Span<const PlannedAppend> appends, int64_t now_ms, ThreadRange threads) {
  if (appends.size() < 2) return;
  // The preload comes first, because it reads the timestamps that tell the segments' ages.
  PreloadIdleLogs(appends, now_ms);
  RollDueLogs(appends, now_ms, threads);
}

}  // namespace gyre
