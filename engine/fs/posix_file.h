// A File that is a descriptor.
//
// Threads: any.
// Owns: the descriptor.
#ifndef GYRE_ENGINE_FS_POSIX_FILE_H_
#define GYRE_ENGINE_FS_POSIX_FILE_H_

#include <atomic>
#include <string>

#include "engine/fs/direct_descriptor.h"
#include "engine/fs/file.h"
#include "engine/fs/residency_map.h"
#include "engine/fs/sync_gate.h"

namespace gyre {

// Asks the kernel which pages of a file are cached: cachestat(2) where there is
// one (6.5), else mincore(2) over a mapping. The first counts pages that are still being read, and
// mincore counts all of them where the process neither owns the file nor may write it, so a
// yes is worth a look at a page. One per file system, shared by its files.
class ResidencyProbe {
 public:
  explicit ResidencyProbe(bool use_cachestat) : has_cachestat_(use_cachestat) {}

  bool IsResident(int fd, int64_t position, size_t size_bytes);

  // After OnNowaitRefused no file of this probe tries RWF_NOWAIT. The engine never calls that
  // function: one probe serves many mounts, so each file remembers its own refusal.
  bool nowait_works() const { return nowait_works_.load(std::memory_order_relaxed); }
  void OnNowaitRefused() { nowait_works_.store(false, std::memory_order_relaxed); }

 private:
  // Relaxed: hints on which call to try; no data hangs on them.
  std::atomic<bool> has_cachestat_;
  std::atomic<bool> nowait_works_{true};
};

class PosixFile final : public File {
 public:
  // `probe` and `direct_count` outlive the file.
  PosixFile(int fd, std::string path, ResidencyProbe* probe,
            std::atomic<int>* direct_count = nullptr, bool may_be_on_overlay = true);
  ~PosixFile() override;

  int fd() const override { return fd_; }
  const std::string& path() const override { return path_; }
  IoResult ReadAt(int64_t position, void* to, size_t size_bytes) const override;
  IoResult ReadResident(int64_t position, void* to, size_t size_bytes) const override;
  IoResult WriteVAt(int64_t position, const iovec* parts, int part_count) override;
  IoResult WriteDirect(int64_t position, const iovec* parts, int part_count) override {
    return direct_.Write(fd_, position, parts, part_count);
  }
  void EndDirectWrites() override { direct_.Close(); }
  absl::Status Truncate(int64_t size_bytes) override;
  absl::Status Sync() override;
  bool TryBeginSync() override { return sync_gate_.TryBegin(); }
  int EndSync(int error) override { return sync_gate_.End(error); }
  bool TryStartWriteback(int64_t end_position) override;
  bool DropCached(int64_t position) override;
  void AdviseSequential() const override;
  void StartReading(int64_t position, int64_t size_bytes) const override;
  absl::StatusOr<int64_t> SizeBytes() const override;
  bool IsResident(int64_t position, size_t size_bytes) const override;
  size_t ResidentBytes(int64_t position, size_t min_bytes, size_t max_bytes) const override;

 private:
  // preadv2(2) with RWF_NOWAIT. EOPNOTSUPP, at once from the second time on, where the file
  // system has none.
  IoResult ReadNoWait(int64_t position, void* to, size_t size_bytes) const;

  const int fd_;
  // An overlay passes neither cachestat(2) nor sync_file_range(2) on to its layers, and reports
  // success for both.
  const bool is_on_overlay_;
  const std::string path_;
  ResidencyProbe* const probe_;
  // Relaxed: as the probe's.
  mutable std::atomic<bool> nowait_works_{true};
  mutable ResidencyMap residency_;
  SyncGate sync_gate_;
  DirectDescriptor direct_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_FS_POSIX_FILE_H_
