// Group commit. Every log has at most one sync outstanding. Records that are appended during a sync
// are covered by the next sync, so under load one fdatasync acknowledges many appends and no
// request waits for a timer. sync_gatherer.h delays the syncs that nobody waits for.
//
// A sync that fails is final for its log: the kernel has dropped the dirty pages
// and a second fdatasync would succeed without them. The log goes offline.
//
// Threads: RequestFlush any; completions run on the thread of the FileIo.
// Owns: nothing.  Borrows: the FileIo, which outlives every log.
#ifndef GYRE_ENGINE_STORAGE_LOG_FLUSHER_H_
#define GYRE_ENGINE_STORAGE_LOG_FLUSHER_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/fs/file.h"
#include "engine/fs/file_io.h"

namespace gyre {

// --log_flush.
enum class FlushMode : uint8_t {
  kGroup,     // acks=all means synced, and readers see synced records only
  kInterval,  // synced at each LogManager::RequestFlushAll; Kafka's flush.ms
  kNone,      // left to the kernel, except at a roll and at a clean stop
};

absl::string_view FlushModeName(FlushMode mode);

class Flusher;

// A log as the flusher sees it, and the flusher's state in it.
class Flushable {
 public:
  struct Sync {
    FileRef file;              // null: nothing to sync
    int64_t end_offset = 0;    // synced with the file
    uint64_t generation = 0;   // given back to OnSynced
    int64_t prefix_bytes = 0;  // not 0: the file's further bytes need no sync
  };

  virtual ~Flushable() = default;

  // The oldest file with unsynced records, so that the synced offset never jumps over a gap. No
  // file when the log is synced up to `wanted_offset`, or offline.
  virtual Sync NextSync(int64_t wanted_offset) = 0;
  virtual void OnSynced(int64_t end_offset, uint64_t generation) = 0;
  virtual void OnSyncFailed(int error) = 0;
  // Starts the sync of the appends that have gathered, if there are any. Does not block.
  virtual void SyncGathered() = 0;
  // Keeps the log alive while an operation is outstanding.
  virtual std::shared_ptr<Flushable> KeepAlive() = 0;

 private:
  friend class Flusher;

  // The thread that takes the log out of kIdle has the turn. A request during the turn leaves
  // kRequested. wanted_offset_ could not show that request: it never falls, so after a truncation a
  // request does not change it.
  enum class Turn : uint8_t { kIdle, kTaken, kRequested };

  // seq_cst on both: RequestFlush stores wanted_offset_ and then turn_; the thread with the turn
  // stores turn_ and then reads wanted_offset_.
  std::atomic<int64_t> wanted_offset_{0};
  std::atomic<Turn> turn_{Turn::kIdle};

  // Only the thread with the turn uses these.
  FileOperation operation_;
  int64_t end_offset_ = 0;
  uint64_t generation_ = 0;
  Flusher* flusher_ = nullptr;
  std::shared_ptr<Flushable> keep_alive_;
};

class Flusher {
 public:
  Flusher(FileIo& file_io, FlushMode mode) : file_io_(file_io), mode_(mode) {}
  Flusher(const Flusher&) = delete;
  Flusher& operator=(const Flusher&) = delete;

  FlushMode mode() const { return mode_; }

  // Starts syncing `log` up to `offset`, without waiting. OnSynced reports the progress.
  void RequestFlush(Flushable& log, int64_t offset);

  uint64_t sync_count() const { return sync_count_.load(std::memory_order_relaxed); }
  uint64_t sync_error_count() const { return sync_error_count_.load(std::memory_order_relaxed); }

 private:
  // Precondition: the caller has the log's turn. Submits the next sync, or ends the turn when there
  // is nothing to do.
  void Continue(Flushable& log);
  static void OnDone(FileOperation* operation);

  FileIo& file_io_;
  const FlushMode mode_;
  std::atomic<uint64_t> sync_count_{0};
  std::atomic<uint64_t> sync_error_count_{0};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_LOG_FLUSHER_H_
