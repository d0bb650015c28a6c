#include "engine/fs/ballast.h"

#include <algorithm>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/concurrent/blocking.h"
#include "engine/fs/file.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Another program may take whatever a step leaves unused, so the steps are small.
constexpr int64_t kMinStepBytes = 2 * File::kPageBytes;
constexpr int64_t kMinKeptBytes = 64 << 10;
constexpr int64_t kMinKeptInodes = 4;

}  // namespace

std::string Ballast::BlocksPath() const { return absl::StrCat(directory_, "/.gyre-ballast"); }

// With a dash before the number, the name would be that of a partition.
std::string Ballast::InodePath(int index) const { return absl::StrCat(BlocksPath(), ".", index); }

int64_t Ballast::UsableInodes() const {
  return file_system_.Space(directory_).value_or(DiskSpace()).usable_inodes;
}

Ballast::Permit Ballast::Allow(Share share) {
  MutexLock lock(mutex_);
  ++(share == Share::kAll ? full_permit_count_ : half_permit_count_);
  return Permit(this, EndPermit{share});
}

void Ballast::EndPermit::operator()(Ballast* ballast) const {
  MutexLock lock(ballast->mutex_);
  int& count = share == Share::kAll ? ballast->full_permit_count_ : ballast->half_permit_count_;
  DCHECK_GT(count, 0);
  --count;
}

int64_t Ballast::KeptOf(int64_t most, int64_t min_kept) const {
  return full_permit_count_ > 0 ? 0 : std::max(most / 2, min_kept);
}

void Ballast::Load() {
  if (std::exchange(is_loaded_, true)) return;
  size_bytes_ = file_system_.Stamp(BlocksPath()).value_or(FileStamp()).size_bytes;
  inode_count_ = 0;
  while (inode_count_ < kInodeCount && file_system_.Stamp(InodePath(inode_count_)).ok()) {
    ++inode_count_;
  }
  most_bytes_ = std::max(most_bytes_, size_bytes_);
  most_inodes_ = std::max(most_inodes_, inode_count_);
}

absl::Status Ballast::CutTo(int64_t size_bytes) {
  DCHECK(0 <= size_bytes && size_bytes < size_bytes_) << size_bytes << " of " << size_bytes_;
  GYRE_ASSIGN_OR_RETURN(const FileRef file, file_system_.Open(BlocksPath(), OpenMode::kReadWrite));
  GYRE_RETURN_IF_ERROR(file->Truncate(size_bytes));
  size_bytes_ = size_bytes;
  // A journaling file system hands freed blocks out only after its next commit.
  return file->Sync();
}

absl::Status Ballast::RemoveInode() {
  DCHECK_GT(inode_count_, 0);
  return file_system_.Remove(InodePath(--inode_count_));
}

bool Ballast::TryRelease(int64_t size_bytes) {
  if (!MayBlock()) return false;
  MutexLock lock(mutex_);
  if (!is_permitted()) return false;
  Load();
  const int64_t spare_bytes = size_bytes_ - KeptOf(most_bytes_, kMinKeptBytes);
  if (spare_bytes <= 0 || spare_bytes < size_bytes) return false;
  LOG_IF(WARNING, !std::exchange(has_warned_, true))
      << "the file system of " << directory_ << " has no free block, so the ballast makes room";
  const int64_t step_bytes = std::min(std::max(size_bytes, kMinStepBytes), spare_bytes);
  return CutTo((size_bytes_ - step_bytes) / File::kPageBytes * File::kPageBytes).ok();
}

bool Ballast::TryReleaseForName() {
  if (!MayBlock()) return false;
  if (UsableInodes() != 0 && TryRelease(0)) return true;
  MutexLock lock(mutex_);
  if (!is_permitted()) return false;
  Load();
  if (inode_count_ <= KeptOf(most_inodes_, kMinKeptInodes)) return false;
  LOG_IF(WARNING, !std::exchange(has_warned_, true))
      << "the file system of " << directory_ << " has no free inode, so the ballast makes room";
  return RemoveInode().ok();
}

int64_t Ballast::SizeBytes() {
  MutexLock lock(mutex_);
  Load();
  return size_bytes_;
}

absl::Status Ballast::Resize(int64_t size_bytes, int64_t room_bytes) {
  MutexLock lock(mutex_);
  if (is_permitted()) return absl::OkStatus();
  // An operator may have removed the file.
  is_loaded_ &= file_system_.Stamp(BlocksPath()).value_or(FileStamp()).size_bytes == size_bytes_;
  Load();
  if (size_bytes < size_bytes_) {
    GYRE_RETURN_IF_ERROR(CutTo(size_bytes));
    most_bytes_ = size_bytes;
  }
  const int64_t allowed_bytes = std::min(size_bytes, size_bytes_ + room_bytes);
  if (allowed_bytes <= 0 || room_bytes <= 0) return absl::OkStatus();
  if (allowed_bytes > size_bytes_ || may_have_holes_) {
    is_loaded_ = false;
    GYRE_RETURN_IF_ERROR(file_system_.Allocate(BlocksPath(), allowed_bytes));
    may_have_holes_ = has_warned_ = false;
    Load();
  }
  while (inode_count_ < kInodeCount) {
    // The last inodes are worth more to the logs.
    const int64_t usable_inodes = UsableInodes();
    if (usable_inodes >= 0 && usable_inodes <= kInodeCount) break;
    GYRE_RETURN_IF_ERROR(file_system_.Open(InodePath(inode_count_), OpenMode::kCreate).status());
    most_inodes_ = std::max(most_inodes_, ++inode_count_);
  }
  return absl::OkStatus();
}

}  // namespace gyre
