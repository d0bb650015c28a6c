#include "engine/storage/open_files/block_reclaimer.h"

#include <algorithm>

#include "absl/status/statusor.h"
#include "engine/base/status_macros.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// The wait for a file's readers doubles within these bounds.
constexpr int64_t kMinReaderWaitNs = 10'000'000;
constexpr int64_t kMaxReaderWaitNs = 5'000'000'000;
// A turn frees one more step for each such time in which the thread has not rested, so that the
// thread keeps up with any rate of removals.
constexpr int64_t kBusyNsPerStep = 60'000'000'000;

}  // namespace

absl::Status BlockReclaimer::Remove(const std::string& path,
                                    absl::FunctionRef<absl::Status()> unlink) {
  std::optional<Held> held = MaybeHold(path);
  GYRE_RETURN_IF_ERROR(unlink());
  if (!held.has_value() || held->file.HasName()) return absl::OkStatus();
  held_bytes_.fetch_add(held->size_bytes, std::memory_order_relaxed);
  {
    MutexLock lock(mutex_);
    files_.emplace(last_turn_ns_, *std::move(held));
  }
  wakeup_.NotifyOne();
  return absl::OkStatus();
}

std::optional<BlockReclaimer::Held> BlockReclaimer::MaybeHold(const std::string& path) {
  {
    // Concurrent removers may exceed the bound by one file each.
    MutexLock lock(mutex_);
    if (files_.size() >= options_.max_files) return std::nullopt;
  }
  const int64_t size_bytes = disk_.Stamp(path).value_or(FileStamp()).size_bytes;
  if (size_bytes < kMinFileBytes || IsSpaceShort()) return std::nullopt;
  absl::StatusOr<FileRef> file = disk_.Open(path, OpenMode::kReadWrite);
  if (!file.ok()) return std::nullopt;
  return Held{RemovedFile(*std::move(file)), size_bytes, options_.discards};
}

bool BlockReclaimer::IsSpaceShort() const {
  const absl::StatusOr<DiskSpace> space = disk_.Space(options_.directory);
  return !space.ok() || space->usable_bytes - space->total_bytes / 10 < options_.reserved_bytes;
}

bool BlockReclaimer::RunOnce(int64_t now_ns) {
  ByDueNs::iterator first;
  {
    MutexLock lock(mutex_);
    last_turn_ns_ = now_ns;
    first = files_.begin();
    if (first == files_.end() || first->first > now_ns) {
      busy_since_ns_.reset();
      return false;
    }
  }
  if (prepare_) std::exchange(prepare_, nullptr)();
  busy_since_ns_ = busy_since_ns_.value_or(now_ns);
  Held& held = first->second;
  const Next next = Work(held, now_ns - *busy_since_ns_);
  if (next == Next::kShrink) return true;
  ByDueNs::node_type node;
  {
    MutexLock lock(mutex_);
    node = files_.extract(first);
    if (next == Next::kAwaitReaders) {
      held.reader_wait_ns = std::clamp(2 * held.reader_wait_ns, kMinReaderWaitNs, kMaxReaderWaitNs);
      node.key() = now_ns + held.reader_wait_ns;
      files_.insert(std::move(node));
      return true;
    }
  }
  const int64_t size_bytes = held.size_bytes;
  node = {};  // Closes the file.
  held_bytes_.fetch_sub(size_bytes, std::memory_order_relaxed);
  return true;
}

BlockReclaimer::Next BlockReclaimer::Work(Held& held, int64_t busy_ns) {
  if (IsSpaceShort()) return Next::kClose;
  const RemovedFile::Users users = held.file.OtherUsers();
  if (users == RemovedFile::Users::kReaders) return Next::kAwaitReaders;
  if (users == RemovedFile::Users::kUnknown) return Next::kClose;
  if (!held.is_discarded.has_value()) held.is_discarded = held.file.IsDiscarded();
  if (!*held.is_discarded) return Next::kClose;
  const absl::StatusOr<int64_t> left_bytes = held.file.Shrink(1 + busy_ns / kBusyNsPerStep);
  LOG_IF(WARNING, !left_bytes.ok())
      << left_bytes.status().message() << "; the rest of that removed file is freed in one piece";
  if (left_bytes.value_or(0) == 0) return Next::kClose;
  held_bytes_.fetch_sub(std::exchange(held.size_bytes, *left_bytes) - *left_bytes,
                        std::memory_order_relaxed);
  return Next::kShrink;
}

int64_t BlockReclaimer::NextDeadlineNs() const {
  MutexLock lock(mutex_);
  return files_.empty() ? kNever : files_.begin()->first;
}

std::vector<RemovedFile> BlockReclaimer::TakeFiles() {
  std::vector<RemovedFile> files;
  MutexLock lock(mutex_);
  for (auto& [due_ns, held] : std::exchange(files_, {})) {
    held_bytes_.fetch_sub(held.size_bytes, std::memory_order_relaxed);
    files.push_back(std::move(held.file));
  }
  return files;
}

}  // namespace gyre
