// Blocks and inodes that a directory holds in files of its own, where no other program can take
// them. A start and the work that frees space need a little space first. On a full disk they get
// that space from the ballast, in small steps (decision 0040).
//
// Threads: any.
// Borrows: the FileSystem.
#ifndef GYRE_ENGINE_FS_BALLAST_H_
#define GYRE_ENGINE_FS_BALLAST_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "engine/concurrent/mutex.h"
#include "engine/fs/file_system.h"

namespace gyre {

class Ballast {
 public:
  // The empty files beside the file that holds the blocks.
  static constexpr int kInodeCount = 16;

  // The half refers to the most that this process has seen in the ballast. A half never includes
  // the last 64 KiB and four inodes, however many processes take their half.
  enum class Share : uint8_t { kHalf, kAll };
  struct EndPermit {
    void operator()(Ballast* ballast) const;
    Share share;
  };
  // While a permit lives, TryRelease serves every thread, since the permitted work may use several.
  using Permit = std::unique_ptr<Ballast, EndPermit>;

  Ballast(FileSystem& file_system, std::string directory)
      : file_system_(file_system), directory_(std::move(directory)) {}

  [[nodiscard]] Permit Allow(Share share) ABSL_LOCKS_EXCLUDED(mutex_);

  // For a write of `size_bytes` that has found no space. True: the write should be repeated.
  bool TryRelease(int64_t size_bytes) ABSL_LOCKS_EXCLUDED(mutex_);
  // The same for a call that adds a name to a directory.
  bool TryReleaseForName() ABSL_LOCKS_EXCLUDED(mutex_);

  int64_t SizeBytes() ABSL_LOCKS_EXCLUDED(mutex_);
  // Brings the ballast to `size_bytes`, but takes no more than `room_bytes` from the file system.
  // Does nothing while a permit lives.
  absl::Status Resize(int64_t size_bytes, int64_t room_bytes) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  std::string BlocksPath() const;
  std::string InodePath(int index) const;
  // Reads the sizes, unless they are known.
  void Load() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool is_permitted() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return half_permit_count_ + full_permit_count_ > 0;
  }
  // The part of `most` that the present permits leave alone.
  int64_t KeptOf(int64_t most, int64_t min_kept) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status CutTo(int64_t size_bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status RemoveInode() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  int64_t UsableInodes() const;

  FileSystem& file_system_;
  const std::string directory_;

  // Held over the I/O.
  Mutex mutex_;
  int half_permit_count_ ABSL_GUARDED_BY(mutex_) = 0;
  int full_permit_count_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_loaded_ ABSL_GUARDED_BY(mutex_) = false;
  // A copy of the directory may have holes in the place of the blocks.
  bool may_have_holes_ ABSL_GUARDED_BY(mutex_) = true;
  bool has_warned_ ABSL_GUARDED_BY(mutex_) = false;
  int64_t size_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t most_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  int inode_count_ ABSL_GUARDED_BY(mutex_) = 0;
  int most_inodes_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_FS_BALLAST_H_
