#include "engine/storage/planned_appends.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "engine/storage/parallel_for.h"
#include "engine/storage/preload.h"

namespace gyre {
namespace {

// More threads would share more commits of the file system, but each roll holds descriptors.
constexpr int kRollsPerRecoveryThread = 2;
constexpr int kMaxRollThreadCount = 16;

void PreloadIdleLogs(absl::Span<const PlannedAppend> appends, int64_t now_ms) {
  std::vector<PartitionLog*> idle;
  for (const PlannedAppend& append : appends) {
    if (append.log->ages().IsIdle(now_ms)) idle.push_back(append.log);
  }
  PreloadAppends(idle);
}

void RollDueLogs(absl::Span<const PlannedAppend> appends, int64_t now_ms, int thread_count) {
  std::vector<PlannedAppend> due;
  for (const PlannedAppend& append : appends) {
    if (append.log->ExpectsRollFor(append.records, now_ms)) due.push_back(append);
  }
  if (due.size() < 2) return;
  ParallelFor(due.size(), thread_count,
              [&](size_t i) { due[i].log->MaybeRollAheadOf(due[i].records, now_ms); });
}

}  // namespace

void PrepareLogsFor(absl::Span<const PlannedAppend> appends, int64_t now_ms,
                    int recovery_thread_count) {
  if (appends.size() < 2) return;
  // The preload comes first, because it reads the timestamps that tell the segments' ages.
  PreloadIdleLogs(appends, now_ms);
  RollDueLogs(appends, now_ms,
              std::min(recovery_thread_count * kRollsPerRecoveryThread, kMaxRollThreadCount));
}

}  // namespace gyre
