// The files and buffers of the bare loops that write to a disk.
#ifndef GYRE_BENCHMARKS_PEERS_FILES_H_
#define GYRE_BENCHMARKS_PEERS_FILES_H_

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include "benchmarks/sockets.h"
#include "engine/base/round_up.h"
#include "engine/fs/page_cache.h"
#include "engine/storage/direct/growth_meter.h"
#include "engine/storage/direct/padding.h"

namespace gyre::bench {

inline constexpr size_t kBlockBytes = 4096;
inline constexpr size_t kHugePageBytes = 2 << 20;

inline size_t RoundUpToBlock(size_t size) { return RoundUp(size, kBlockBytes); }

// A direct write pins its pages, and a huge page is pinned at once. std::free frees the page.
inline char* HugePage() {
  void* page = aligned_alloc(kHugePageBytes, kHugePageBytes);
  if (page == nullptr) Die("aligned_alloc");
  madvise(page, kHugePageBytes, MADV_HUGEPAGE);
  return static_cast<char*>(page);
}

inline int OpenUnnamed(const std::string& directory, int flags = 0) {
  return Checked(open(directory.c_str(), O_TMPFILE | O_RDWR | O_NOATIME | flags, 0600),
                 directory.c_str());
}

inline void WriteAt(int file, const char* from, size_t size, size_t position) {
  if (pwrite(file, from, size, static_cast<off_t>(position)) != static_cast<ssize_t>(size)) {
    Die("pwrite");
  }
}

// A partition's file in the page cache. A busy one is padded on the file systems where gyred pads.
class SegmentFile {
 public:
  SegmentFile(const std::string& directory, bool is_busy)
      : file_(OpenUnnamed(directory)), is_padded_(is_busy && WritesGetLargeFolios(directory)) {}

  void Append(const char* from, size_t size) {
    static char zeros[kPaddedFolioBytes];
    const off_t start = std::exchange(end_, end_ + static_cast<off_t>(size));
    const bool needs_zeros = is_padded_ && end_ > RoundUp(start, kPaddedFolioBytes);
    const off_t zeros_end = needs_zeros ? RoundUp(end_, kPaddedFolioBytes) : end_;
    const iovec parts[] = {{const_cast<char*>(from), size},
                           {zeros, static_cast<size_t>(zeros_end - end_)}};
    if (pwritev(file_, parts, needs_zeros ? 2 : 1, start) != zeros_end - start) Die("pwritev");
  }

  void StartWriteback() const {
    const off_t folio_bytes = is_padded_ ? kPaddedFolioBytes : off_t{kBlockBytes};
    Checked(sync_file_range(file_, 0, end_ - end_ % folio_bytes, SYNC_FILE_RANGE_WRITE),
            "sync_file_range");
  }

  int fd() const { return file_; }
  size_t size() const { return static_cast<size_t>(end_); }

 private:
  int file_;
  bool is_padded_;
  off_t end_ = 0;
};

// The files of `count` among `all_count` partitions, which are synced or written back in turn.
class SegmentFiles {
 public:
  SegmentFiles(const std::string& directory, size_t count, size_t all_count, bool may_pad)
      : sync_bytes_(kSyncAllBytes / all_count) {
    const bool is_busy = may_pad && all_count <= GrowthMeter::kMaxBusyFiles;
    while (files_.size() < count) files_.emplace_back(directory, is_busy);
  }

  void Append(size_t index, const char* from, size_t size) {
    files_[index].Append(from, size);
    due_bytes_ += size;
  }

  // gyred both syncs and writes back. This class makes only the more frequent of the two calls.
  void SyncDueFiles() {
    const size_t step_bytes = std::min(kWritebackBytes, sync_bytes_);
    for (; due_bytes_ >= step_bytes; due_bytes_ -= step_bytes) {
      const SegmentFile& file = files_[sync_count_++ % files_.size()];
      if (step_bytes == kWritebackBytes) {
        file.StartWriteback();
      } else {
        Checked(fdatasync(file.fd()), "fdatasync");
      }
    }
  }

  const SegmentFile& operator[](size_t index) const { return files_[index]; }

 private:
  // gyred writes a segment back after this many bytes of its own.
  static constexpr size_t kWritebackBytes = 1 << 20;
  // gyred syncs a segment after this many bytes of all partitions.
  static constexpr size_t kSyncAllBytes = 192 << 20;

  const size_t sync_bytes_;
  std::vector<SegmentFile> files_;
  size_t due_bytes_ = 0;
  size_t sync_count_ = 0;
};

}  // namespace gyre::bench

#endif  // GYRE_BENCHMARKS_PEERS_FILES_H_
