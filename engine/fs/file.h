// One open file, positional calls only. Blocking: never called on a processor,
// except through the ring. Ref-counted, because a response that is being sent
// keeps the segment it points into open after the segment was deleted.
//
// Threads: any; positional calls do not share a cursor.
#ifndef GYRE_ENGINE_FS_FILE_H_
#define GYRE_ENGINE_FS_FILE_H_

#include <sys/uio.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/io_result.h"
#include "engine/base/working_set.h"

namespace gyre {

class FileRef;

class File {
 public:
  // The alignment of the positions, addresses and lengths of direct writes.
  static constexpr int64_t kPageBytes = 4096;

  File(const File&) = delete;
  File& operator=(const File&) = delete;

  // The descriptor, for ring operations; -1 where there is none (simulation).
  virtual int fd() const = 0;
  virtual const std::string& path() const = 0;
  // This file with a descriptor that stays valid for as long as the result is held. A file of a
  // cache of open files needs this call before a ring reads, writes or sends it. Null when the
  // cache has no descriptor to spare; the calls below work even then. May block; where blocking is
  // forbidden, the result is null instead.
  virtual FileRef Pin();
  // Null if a cache of open files has closed this file. Otherwise the cache leaves the file open
  // while the result is held, which must be brief. Never blocks.
  virtual FileRef KeepOpen();
  // The same, but opens a closed file. May block. RESOURCE_EXHAUSTED: no descriptor is free.
  virtual absl::StatusOr<FileRef> OpenAndKeep();

  // Up to `size_bytes` at `position`; fewer only at the end of the file or on
  // a short read of the device. 0 at the end.
  virtual IoResult ReadAt(int64_t position, void* to, size_t size_bytes) const = 0;
  // The same without waiting for the disk: EAGAIN where the first page is not in
  // the page cache, short where a later one is not. It may start reading them.
  virtual IoResult ReadResident(int64_t position, void* to, size_t size_bytes) const;
  // One pwritev; may be short.
  virtual IoResult WriteVAt(int64_t position, const iovec* parts, int part_count) = 0;
  // One pwritev past the page cache (O_DIRECT), which waits for the device and may be short. The
  // bytes are durable only after a Sync. One thread at a time. Two errors leave the file unchanged:
  // EOPNOTSUPP where the file has no direct I/O, and EAGAIN while descriptors are short.
  virtual IoResult WriteDirect(int64_t position, const iovec* parts, int part_count);
  // Closes the second descriptor that WriteDirect may have kept. Not beside a WriteDirect.
  virtual void EndDirectWrites() {}
  virtual absl::Status Truncate(int64_t size_bytes) = 0;
  // fdatasync, one at a time for an open file. After one that failed every later one fails, too:
  // the kernel has given up what was to be written, and would answer OK.
  virtual absl::Status Sync() = 0;
  // As Sync, but only the first `size_bytes` are sure to become durable.
  virtual absl::Status SyncPrefix(int64_t size_bytes) { return Sync(); }
  // For whoever has the fdatasync carried out through a ring: takes the turn, false when another
  // has it (ask again), and then tells its errno, or 0. The answer is what Sync would say.
  virtual bool TryBeginSync() { return true; }
  virtual int EndSync(int error) { return error; }
  // TryBeginSync for the sync of a prefix, after which the file may still be dirty.
  virtual bool TryBeginPrefixSync() { return TryBeginSync(); }
  // Starts writing the dirty pages that lie wholly below `end_position`. Nothing becomes
  // durable, and the next Sync reports a failed write. May wait for room in the disk's queue. False
  // when only a Sync would write the pages.
  virtual bool TryStartWriteback(int64_t end_position) { return false; }
  // Makes reads from `position` on ask the disk for what was synced: after a failed fdatasync
  // the cache has bytes that the disk has not. False when some of it may stay in the cache, and the
  // caller must write those bytes again.
  virtual bool DropCached(int64_t position) { return false; }
  // A hint that the file will be read in order, which lets the kernel read further ahead.
  virtual void AdviseSequential() const {}
  // Starts reading the range into the page cache, and nothing beyond it. A hint that may block.
  virtual void StartReading(int64_t position, int64_t size_bytes) const {}
  virtual absl::StatusOr<int64_t> SizeBytes() const = 0;
  // True when every page of [position, position + size) is in the page cache
  // (cachestat, else mincore). A hint: it may be stale at once.
  virtual bool IsResident(int64_t position, size_t size_bytes) const = 0;
  // 0 unless IsResident(position, min_bytes). Else a count of resident bytes from `position` on,
  // which exceeds `min_bytes`, up to `max_bytes`, where the same system call can tell.
  virtual size_t ResidentBytes(int64_t position, size_t min_bytes, size_t max_bytes) const {
    return IsResident(position, min_bytes) ? min_bytes : 0;
  }

  // Adds the memory that a write touches, by default only the start of this object. Never blocks.
  virtual void AddToWorkingSet(WorkingSet::Recorder& set) const { set.Add(this); }

  // Loops over short calls until everything is read or written; a file that
  // ends early is OUT_OF_RANGE.
  absl::Status ReadExactly(int64_t position, void* to, size_t size_bytes) const;
  absl::Status WriteAll(int64_t position, const void* from, size_t size_bytes);

  // Gauge: how many FileRefs name it.
  int32_t reference_count() const { return references_.load(std::memory_order_relaxed); }

 protected:
  File() = default;
  virtual ~File() = default;

 private:
  friend class FileRef;
  std::atomic<int32_t> references_{0};
};

// One reference to a File; null when default-made. The last one closes it.
class FileRef {
 public:
  FileRef() = default;
  explicit FileRef(File* file) : file_(file) { Acquire(); }
  FileRef(const FileRef& other) : file_(other.file_) { Acquire(); }
  FileRef(FileRef&& other) noexcept : file_(std::exchange(other.file_, nullptr)) {}
  FileRef& operator=(FileRef other) noexcept {
    std::swap(file_, other.file_);
    return *this;
  }
  ~FileRef() {
    if (file_ != nullptr && file_->references_.fetch_sub(1, std::memory_order_acq_rel) == 1) {
      delete file_;
    }
  }

  File* get() const { return file_; }
  File* operator->() const { return file_; }
  File& operator*() const { return *file_; }
  explicit operator bool() const { return file_ != nullptr; }

 private:
  void Acquire() {
    if (file_ != nullptr) file_->references_.fetch_add(1, std::memory_order_relaxed);
  }
  File* file_ = nullptr;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_FS_FILE_H_
