// The logs that have records in the write-ahead log alone, and the schedule of their syncs and
// write-backs.
//
// A log is synced once in each cycle of two clocks: the WAL's progress and the time. Each log has
// one of 32 phases in the cycles, so the syncs of many logs that began together spread evenly.
// The time counts only while it runs ahead of the WAL's progress, whose sync otherwise comes soon
// enough.
//
// A sync has three steps, so that it forces no commit of the file system's journal (decision 0080):
//
//   phase: the log's end becomes the goal --> the goal's pages are written back --> they are synced
//
// Threads: one at a time.
// Owns: a reference to each listed log.
// Invariant: every entry that a listed log still needs lies at or after that log's `oldest` mark.
#ifndef GYRE_ENGINE_STORAGE_WAL_LAZY_SYNCS_H_
#define GYRE_ENGINE_STORAGE_WAL_LAZY_SYNCS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "absl/types/span.h"
#include "engine/base/working_set.h"
#include "engine/storage/wal/wal_client.h"
#include "engine/storage/wal/wal_config.h"
#include "engine/storage/wal/wal_space.h"

namespace gyre::wal {

class LazySyncs {
 public:
  // More syncs at once would take the disk and the kernel's workers from the WAL's own writes.
  static constexpr int kMaxRunning = 4;
  // While the syncs are behind, all writes are about to wait for them.
  static constexpr int kMaxRunningWhenBehind = 12;

  // The age at which a sync is due at the latest. A cycle and its three steps fit into a period.
  struct Periods {
    int64_t progress_bytes = 1;
    int64_t time_ns = 1;
  };
  struct Sync {
    std::shared_ptr<Client> log;
    int64_t offset = 0;
  };

  // Notes an entry of `size_bytes` in the frame at `mark`.
  void Add(const std::shared_ptr<Client>& log, const Mark& mark, int64_t end_offset,
           int64_t size_bytes);
  // The log's synced offset has risen.
  void OnSynced(Client& log);
  // Drops every reference to `logs`, which the caller keeps alive.
  void Forget(absl::Span<Client* const> logs);
  size_t size() const { return logs_.size(); }
  bool Contains(const Client& log) const {
    const size_t index = IndexOf(log);
    return index < logs_.size() && logs_[index].log.get() == &log;
  }
  void AddToWorkingSet(WorkingSet::Recorder& set, const Client& log) const {
    if (Contains(log)) set.Add(&logs_[IndexOf(log)]);
  }
  bool AreAllSynced() const;
  bool is_syncing() const { return running_count_ > 0; }

  // Takes each log to the step that is due, and returns the oldest mark that a log needs, or
  // `head`. Later entries go to frames from `head` on.
  Mark Review(const Periods& periods, const Mark& head, int64_t now_ns);
  int64_t reviewed_at_ns() const { return reviewed_at_ns_; }
  // From the Review that finds one to the next TakeWritebacks.
  bool has_due_writeback() const { return has_due_writeback_; }
  // Queues `log` for a sync of all its entries, if it has any. A log that is syncing joins the
  // queue when its sync ends.
  void Queue(const Client& log);
  // Moves queued logs to `syncs`, while fewer than `max_running` syncs run. Later entries go to
  // frames from `head` on.
  void TakeDue(const Mark& head, std::vector<Sync>& syncs, int max_running);
  // Returns the logs of one step of write-back, and counts them as clean: those with a goal, and
  // then the dirtiest.
  std::vector<DueWriteback> TakeWritebacks(const WritebackLimits& limits);
  // Moves every log to `syncs`, and empties the list.
  void TakeAll(std::vector<Sync>& syncs);

  // Ends the process if the schedule is inconsistent, or if a log needs an entry before `tail`.
  void CheckInvariants(const Mark& tail, const Mark& head) const;

 private:
  // In the order of a cycle. A log that is late goes to kQueued at once.
  enum class State : uint8_t { kWaiting, kPlanned, kWritebackDue, kWrittenBack, kQueued, kSyncing };
  // A sync covers the records below `offset`. The clocks are those at which the goal was set.
  struct Goal {
    int64_t offset = 0;  // 0: none
    Mark mark;
    int64_t since_ns = 0;
  };
  struct Listed {
    std::shared_ptr<Client> log;
    double phase = 0;  // in [0, 1)
    State state = State::kWaiting;
    bool is_due_again = false;  // only while kSyncing
    int64_t end_offset = 0;     // of the newest entry
    // The two clocks of the last goal that was reached, or at its first entry since.
    Mark oldest;
    int64_t since_ns = 0;
    int64_t dirty_bytes = 0;  // added since the last lazy sync or write-back began
    Goal goal;                // none while kWaiting, and perhaps none while kQueued
  };

  static size_t IndexOf(const Client& log) {
    return log.list_index_.load(std::memory_order_relaxed);
  }
  void Remove(Client& log);
  void Enqueue(Listed& listed);

  std::vector<Listed> logs_;
  std::deque<std::shared_ptr<Client>> queue_;  // may hold logs that are no longer kQueued
  int running_count_ = 0;
  int64_t reviewed_at_ns_ = 0;  // spares Add a reading of the clock
  bool has_due_writeback_ = false;
};

}  // namespace gyre::wal

#endif  // GYRE_ENGINE_STORAGE_WAL_LAZY_SYNCS_H_
