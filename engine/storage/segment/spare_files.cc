#include "engine/storage/segment/spare_files.h"

#include "absl/strings/str_cat.h"
#include "engine/storage/segment/log_segment.h"

namespace gyre {
namespace {

constexpr absl::string_view kSuffixes[] = {".log", ".index", ".timeindex"};

}  // namespace

std::string SpareFiles::PathOf(absl::string_view suffix) const {
  return absl::StrCat(directory_, "/next", suffix, ".tmp");
}

void SpareFiles::Run() {
  MutexLock lock(mutex_);
  if (state_ != State::kWanted) return;
  state_ = State::kMade;
  // The roll meets any lasting error again, and reports the error.
  for (const absl::string_view suffix : kSuffixes) {
    if (!file_system_.Open(PathOf(suffix), OpenMode::kCreate).ok()) return;
  }
  file_system_.SyncDirectory(directory_).IgnoreError();
}

bool SpareFiles::TryUse(int64_t base_offset) {
  if (!mutex_.TryLock()) return false;
  const State state = std::exchange(state_, State::kSpent);
  mutex_.Unlock();
  if (state != State::kMade) return true;
  for (const absl::string_view suffix : kSuffixes) {
    const std::string name = LogSegment::FileName(base_offset, suffix);
    file_system_.Rename(PathOf(suffix), absl::StrCat(directory_, "/", name)).IgnoreError();
  }
  return true;
}

void SpareFiles::Discard() {
  MutexLock lock(mutex_);
  if (std::exchange(state_, State::kSpent) != State::kMade) return;
  for (const absl::string_view suffix : kSuffixes) {
    file_system_.Remove(PathOf(suffix)).IgnoreError();
  }
}

}  // namespace gyre
