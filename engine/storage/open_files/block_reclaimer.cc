#include "engine/storage/open_files/block_reclaimer.h"

#include <algorithm>

#include "absl/status/statusor.h"
#include "engine/base/status_macros.h"
#include "engine/concurrent/thread_priority.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// The wait for a file's readers doubles within these bounds.
constexpr int64_t kMinReaderWaitNs = 10'000'000;
constexpr int64_t kMaxReaderWaitNs = 5'000'000'000;
// A turn takes one more step for each such time that its file is late, so that the thread keeps up
// with any rate of removals.
constexpr int64_t kLatenessPerStepNs = 60'000'000'000;

}  // namespace

absl::Status BlockReclaimer::Remove(const std::string& path,
                                    absl::FunctionRef<absl::Status()> unlink) {
  std::optional<Held> held = MaybeHold(path);
  GYRE_RETURN_IF_ERROR(unlink());
  if (!held.has_value()) return absl::OkStatus();
  held_bytes_.fetch_add(held->size_bytes, std::memory_order_relaxed);
  {
    MutexLock lock(mutex_);
    files_.emplace(held->removed_at_ns, *std::move(held));
  }
  wakeup_.NotifyOne();
  return absl::OkStatus();
}

std::optional<BlockReclaimer::Held> BlockReclaimer::MaybeHold(const std::string& path) {
  if (!is_running_.load(std::memory_order_relaxed)) return std::nullopt;
  {
    // Concurrent removers may exceed the bound by one file each.
    MutexLock lock(mutex_);
    if (files_.size() >= options_.max_files) return std::nullopt;
  }
  const int64_t size_bytes = disk_.Stamp(path).value_or(FileStamp()).size_bytes;
  if (size_bytes < kMinFileBytes || IsSpaceShort()) return std::nullopt;
  absl::StatusOr<FileRef> file = disk_.Open(path, OpenMode::kReadWrite);
  if (!file.ok()) return std::nullopt;
  return Held{RemovedFile(*std::move(file)), size_bytes, options_.clock->NowNs(),
              options_.discards};
}

bool BlockReclaimer::IsSpaceShort() const {
  const absl::StatusOr<DiskSpace> space = disk_.Space(options_.directory);
  return !space.ok() || space->usable_bytes - space->total_bytes / 10 < options_.reserved_bytes;
}

bool BlockReclaimer::RunOnce(int64_t now_ns) {
  ByDueNs::iterator first;
  {
    MutexLock lock(mutex_);
    first = files_.begin();
    if (first == files_.end() || first->first > now_ns) return false;
  }
  // Freeing the cached pages of a large file takes much CPU time. OnThreadStart cannot lower the
  // priority, because a simulation calls that function on its only thread.
  if (std::exchange(is_priority_due_, false)) LowerToBackground();
  const std::optional<int64_t> next_ns = Step(first->second, first->first, now_ns);
  if (next_ns == first->first) return true;
  ByDueNs::node_type node;
  {
    MutexLock lock(mutex_);
    node = files_.extract(first);
    if (next_ns.has_value()) {
      node.key() = *next_ns;
      files_.insert(std::move(node));
      return true;
    }
  }
  const int64_t size_bytes = node.mapped().size_bytes;
  node = {};
  held_bytes_.fetch_sub(size_bytes, std::memory_order_relaxed);
  return true;
}

std::optional<int64_t> BlockReclaimer::Step(Held& held, int64_t due_ns, int64_t now_ns) {
  DCHECK_LE(due_ns, now_ns);
  if (IsSpaceShort()) return std::nullopt;
  switch (held.file.OtherUsers()) {
    case RemovedFile::Users::kUnknown:
      return std::nullopt;
    case RemovedFile::Users::kReaders:
      return now_ns + std::clamp(now_ns - held.removed_at_ns, kMinReaderWaitNs, kMaxReaderWaitNs);
    case RemovedFile::Users::kNone:
      break;
  }
  if (!held.is_discarded.has_value()) held.is_discarded = held.file.IsDiscarded();
  if (!*held.is_discarded) return std::nullopt;
  // After a failure the close frees the rest.
  const int64_t left_bytes =
      held.file.Shrink(1 + (now_ns - due_ns) / kLatenessPerStepNs).value_or(0);
  if (left_bytes == 0) return std::nullopt;
  held_bytes_.fetch_sub(std::exchange(held.size_bytes, left_bytes) - left_bytes,
                        std::memory_order_relaxed);
  return due_ns;
}

int64_t BlockReclaimer::NextDeadlineNs() const {
  MutexLock lock(mutex_);
  return files_.empty() ? kNever : files_.begin()->first;
}

}  // namespace gyre
