// Makes the small appends to all logs of one data directory durable with one write (decision 0037).
// A log writes a run into its segment's page cache, and adds a copy here. The copies gather in a
// frame until somebody waits for them. Segments are synced lazily (lazy_syncs.h), and only then
// does the tail pass their entries.
//
// A run that finds the frames or the file full waits in the backlog (backlog.h). The WAL may refuse
// any run: while it is off or has failed, or serves too many logs. The log then syncs its own
// segment.
//
// Threads: any; completions run on log-io or a processor. The lock covers the copy of a run, but
// no I/O and no call that a client acts on.
// Owns: the file, its frames, and a reference to each log with entries.
// Borrows: the directory, the FileIo, the lane and the clock.
// Invariant: at most one write is outstanding. After a failure none follows, so the next start
// finds every entry whose segment is not synced.
#ifndef GYRE_ENGINE_STORAGE_WAL_WRITE_AHEAD_LOG_H_
#define GYRE_ENGINE_STORAGE_WAL_WRITE_AHEAD_LOG_H_

#include <sys/uio.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/types/span.h"
#include "engine/base/clock.h"
#include "engine/base/ref_ptr.h"
#include "engine/concurrent/continuation.h"
#include "engine/concurrent/mutex.h"
#include "engine/fs/disk_watch.h"
#include "engine/fs/file_io.h"
#include "engine/fs/write_plug.h"
#include "engine/storage/directory/data_directory.h"
#include "engine/storage/wal/backlog.h"
#include "engine/storage/wal/lazy_syncs.h"
#include "engine/storage/wal/retired_entries.h"
#include "engine/storage/wal/step_choice.h"
#include "engine/storage/wal/sync_choice.h"
#include "engine/storage/wal/wal_buffers.h"
#include "engine/storage/wal/wal_client.h"
#include "engine/storage/wal/wal_config.h"
#include "engine/storage/wal/wal_file.h"
#include "engine/storage/wal/wal_reader.h"
#include "engine/storage/wal/wal_space.h"
#include "engine/storage/wal/writeback.h"

namespace gyre {

struct WalOptions {
  WalConfig config;
  FileIo* file_io = nullptr;
  const Clock* clock = nullptr;
  wal::Buffers buffers;
  uint64_t seed = 0;  // of the salt; secret
  // Allows inline writes and more lazy syncs. Beside other directories, a slow disk would stall a
  // processor that holds another disk's write, or would take the others' workers.
  bool is_only_directory = false;
  // Null: the segments' write-back is left to the kernel, and a run without room is refused.
  ContinuationLane* lane = nullptr;
};

struct WalStats {
  bool is_running = false;
  int64_t file_bytes = 0;
  int64_t used_bytes = 0;  // between the tail and the head
  int64_t write_count = 0;
  int64_t written_bytes = 0;
  int64_t deferral_count = 0;  // runs that went to the backlog
  int64_t overflow_count = 0;  // runs, and ranges of the backlog, that were left to a sync
  int64_t writeback_count = 0;
  int64_t separate_sync_count = 0;  // writes with an fdatasync instead of RWF_DSYNC
};

class WriteAheadLog : public std::enable_shared_from_this<WriteAheadLog>, public WritePlug::Writer {
 public:
  // The bytes of one entry, as its log has stored them: whole batches with right checksums, and
  // without a gap in their offsets.
  struct Run {
    absl::Span<const iovec> parts;
    int64_t size_bytes = 0;
    uint32_t previous_crc = 0;
    wal::Coverage coverage;
  };

  WriteAheadLog(DataDirectory& directory, WalOptions options);

  // --- The start, after the replay of `found`. Both calls block.

  // Gives up the old entries and begins anew, or removes the file if the WAL is disabled. After a
  // failure the WAL refuses all runs.
  void Start(wal::Contents found);
  // Leaves the file to the next start, because some entries could not be replayed.
  void Keep(wal::Contents found);

  // --- For the logs. No call blocks.

  // False for a run that TryAdd would refuse for its size or the WAL's state.
  bool Takes(int64_t size_bytes) const {
    return size_bytes < options_.config.bypass_bytes && is_running_.load(std::memory_order_relaxed);
  }
  // Whether the directory's busy segments gain from zeros behind the runs that this log takes.
  bool allows_padding() const { return has_large_folios_ && !reserve_->is_full(); }
  // Adds a run that lies at `position` of `segment`, and returns the number for RequestWrite. A run
  // in the backlog is written without a request. A log adds its runs in order.
  std::optional<uint64_t> TryAdd(const std::shared_ptr<wal::Client>& log, const Run& run,
                                 const FileRef& segment, int64_t position);
  // Has the next StartWrite write the entries below the number `end_entry`.
  void RequestWrite(uint64_t end_entry);
  // Starts the requested write, or leaves that to the thread's WritePlug. Behind an outstanding
  // write, the write starts by itself.
  void StartWrite();
  // Brings the lazy sync of `log` forward.
  void SyncSoon(const wal::Client& log);
  void OnSynced(wal::Client& log);
  // Adds the memory that TryAdd touches for this log alone. Never waits.
  void AddToWorkingSet(WorkingSet::Recorder& set, const wal::Client& log);
  // Stops the WAL for good if `log` needs any entry.
  void OnOffline(wal::Client& log);

  // --- These calls block.

  // Ensures that no start replays the present entries of `logs`. No append to them may run.
  // Calls that wait at the same time share one write.
  absl::Status Retire(absl::Span<wal::Client* const> logs);
  // Repeats the write of a failed Retire. Entries that were added since are not retired.
  absl::Status RepeatRetire();
  // Starts the syncs that are due by time, and measures the room for growth. Called periodically.
  void Maintain();
  // Marks the file as empty, unless the WAL has failed. Precondition: every log is closed.
  absl::Status Close();

  // Starts no further write, and leaves the file as it is. An outstanding write keeps the WAL
  // alive, but no longer needs the directory.
  void Abandon();

  WalStats stats() const;
  // Ends the process if an entry could be lost, or if a frame is due after StartWrite but no write
  // runs. Precondition: no other call is under way, and no WritePlug holds this log.
  void CheckInvariants() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  class BacklogStep;
  enum class Write : uint8_t { kNone, kFrame, kZeros, kHeader };
  struct Frame {
    struct Member {
      std::shared_ptr<wal::Client> log;
      wal::Coverage coverage;
    };

    char* bytes = nullptr;
    wal::Mark mark;
    int64_t size_bytes = 0;
    int64_t room_bytes = 0;
    uint64_t entry_count = 0;
    uint32_t entries_crc = 0;
    std::vector<Member> members;
  };

  absl::Status Begin();
  bool MayList(const wal::Client& log) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return lazy_syncs_.Contains(log) || lazy_syncs_.size() < max_unsynced_logs_;
  }
  // Seals the open frame unless a run of that size fits. False when buffers or file are full.
  bool TryMakeRoom(int64_t run_bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Precondition: TryMakeRoom has just succeeded for at least the size of `run`.
  void AddEntry(const std::shared_ptr<wal::Client>& log, const Run& run)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void OpenFrame() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Frame& FrameAt(size_t age_rank) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return frames_[(first_frame_ + age_rank) % frames_.size()];
  }
  void SealOpenFrame() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Queues the syncs that are due, and finds the place to which the tail may move.
  void Review() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Starts the write-backs that are due after a frame, unless some are being started.
  void MaybeStartWritebacks(int64_t frame_bytes) ABSL_LOCKS_EXCLUDED(mutex_);
  // As TryMakeRoom, for the backlog's first range that can have an entry. Drops the ranges before.
  bool TryMakeRoomForBacklog() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void PostBacklogStep();
  void RunBacklogStep() ABSL_LOCKS_EXCLUDED(mutex_);
  void OnReadFailed(const wal::Backlog::Range& range, const absl::Status& status)
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Starts the next write, the backlog's next step and the syncs, as far as they are due.
  void Advance() ABSL_LOCKS_EXCLUDED(mutex_);
  // As Advance, but under a WritePlug the thread's next appends may join the write.
  void AdvanceSoon() ABSL_LOCKS_EXCLUDED(mutex_);
  void OnUnplugged() override { Advance(); }
  // Whether some work is under way whose end calls Advance.
  bool is_busy() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return has_backlog_step_ || outstanding_ != Write::kNone || lazy_syncs_.is_syncing();
  }
  int MaxRunningSyncs() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool IsFrameDue() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Fills in operation_ for the next write, unless the result is kNone.
  Write PrepareWrite() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void SetBytes(int64_t position, char* bytes, int64_t size_bytes);
  void OnWritten() ABSL_LOCKS_EXCLUDED(mutex_);
  void FinishWrite(const absl::Status& status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Refuses all runs from now on, and has every log sync its own segment.
  void Fail(const absl::Status& reason) ABSL_LOCKS_EXCLUDED(mutex_);

  const WalOptions options_;
  const std::shared_ptr<const DiskReserve> reserve_;
  const std::shared_ptr<DiskWatch> watch_;
  // A segment with unsynced records must keep its descriptor, or pay for a sync when it is closed.
  const size_t max_unsynced_logs_;
  const bool has_large_folios_;
  const RefPtr<wal::Writeback> writeback_;  // null without a lane

  // Held over the I/O of the blocking calls; before mutex_.
  Mutex file_mutex_;
  wal::WalFile file_ ABSL_GUARDED_BY(file_mutex_);
  wal::RetiredEntries retired_ ABSL_GUARDED_BY(file_mutex_);
  // Each write holds all of retired_, so the latest result answers the earlier calls too.
  absl::Status retired_write_ ABSL_GUARDED_BY(file_mutex_);
  // The logs of the calls of Retire that wait for file_mutex_.
  std::vector<wal::Client*> retiring_ ABSL_GUARDED_BY(mutex_);

  // Relaxed: changed under mutex_, and a hint without that lock.
  std::atomic<bool> is_running_{false};
  // RequestWrite raises the number and then sets the flag; StartWrite takes the flag with acquire.
  std::atomic<bool> is_write_requested_{false};
  std::atomic<uint64_t> requested_end_entry_{0};
  std::atomic<int64_t> last_frame_write_ns_{0};  // a duration; relaxed, since it is only a hint

  mutable Mutex mutex_;
  wal::Header header_ ABSL_GUARDED_BY(mutex_);  // as on the disk
  uint64_t end_entry_ ABSL_GUARDED_BY(mutex_) = 0;
  wal::Space space_ ABSL_GUARDED_BY(mutex_);
  wal::LazySyncs lazy_syncs_ ABSL_GUARDED_BY(mutex_);
  wal::Backlog backlog_ ABSL_GUARDED_BY(mutex_);
  bool has_backlog_step_ ABSL_GUARDED_BY(mutex_) = false;  // posted or running
  // A queue: sealed frames, oldest first, and then the open frame, which lies at the head.
  std::array<Frame, WalConfig::kBufferCount> frames_ ABSL_GUARDED_BY(mutex_);
  size_t first_frame_ ABSL_GUARDED_BY(mutex_) = 0;
  size_t sealed_count_ ABSL_GUARDED_BY(mutex_) = 0;
  bool has_open_frame_ ABSL_GUARDED_BY(mutex_) = false;
  int64_t reviewed_at_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t writeback_debt_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  wal::StepChoice step_choice_ ABSL_GUARDED_BY(mutex_);
  wal::Mark next_tail_ ABSL_GUARDED_BY(mutex_);
  bool is_tail_urgent_ ABSL_GUARDED_BY(mutex_) = false;  // even a small move is worth a write
  bool is_full_ ABSL_GUARDED_BY(mutex_) = false;         // the last run found no room in the file
  bool has_growth_failed_ ABSL_GUARDED_BY(mutex_) = false;
  Write outstanding_ ABSL_GUARDED_BY(mutex_) = Write::kNone;
  Write previous_ ABSL_GUARDED_BY(mutex_) = Write::kNone;
  WalStats stats_ ABSL_GUARDED_BY(mutex_);

  // Only the thread that set outstanding_ uses these, and then the write's completion.
  FileOperation operation_;
  DiskWatch::Call call_;
  iovec unwritten_ = {};
  int64_t write_bytes_ = 0;
  Frame* written_frame_ = nullptr;
  int64_t frame_submitted_at_ns_ = 0;
  wal::SyncChoice sync_choice_;
  wal::Mark written_tail_;
  std::vector<char> header_memory_;
  std::shared_ptr<WriteAheadLog> keep_alive_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_WAL_WRITE_AHEAD_LOG_H_
