// A partition's log as the write-ahead log sees it.
//
// Threads: any. Only StartWriteback may block. The WAL holds its lock only over the first three
// getters.
#ifndef GYRE_ENGINE_STORAGE_WAL_WAL_CLIENT_H_
#define GYRE_ENGINE_STORAGE_WAL_WAL_CLIENT_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "engine/base/working_set.h"
#include "engine/storage/wal/wal_format.h"

namespace gyre::wal {

// The records that an entry makes durable. The client gets the value back after the write.
struct Coverage {
  // The records below this offset are not in the WAL, and need a sync of their segment.
  int64_t bypassed_offset = 0;
  int64_t end_offset = 0;
  uint64_t generation = 0;
};

class Client {
 public:
  virtual ~Client() = default;

  virtual PartitionId wal_id() const = 0;
  // Every record below this offset is on the disk in its segment.
  virtual int64_t synced_offset() const = 0;
  virtual bool is_offline() const = 0;
  // The memory that a recent append touched, also in the log's listeners.
  virtual const WorkingSet& working_set() const = 0;

  // WriteAheadLog::OnOffline follows.
  virtual void GoOffline(const absl::Status& reason) = 0;
  // Starts syncing the segments up to `offset`. WriteAheadLog::OnSynced or OnOffline follows.
  virtual void RequestSync(int64_t offset) = 0;
  virtual void OnEntryWritten(const Coverage& coverage) = 0;
  // Starts writing the active segment's dirty pages: the whole ones, and those that
  // RequestSync(sync_offset) will need. Calls WriteAheadLog::SyncSoon if the file system refuses or
  // ignores that request.
  virtual void StartWriteback(int64_t sync_offset) = 0;

 private:
  friend class Backlog;
  friend class LazySyncs;
  // The log's place in a list, if that place holds the log. Relaxed: a list changes the index under
  // its WAL's lock, but a late call may ask the WAL of the directory that the log has left.
  std::atomic<size_t> list_index_{0};
  // The end of the last range that the backlog has dropped. The lock of the log's WAL guards it.
  int64_t dropped_offset_ = 0;
};

struct DueWriteback {
  std::weak_ptr<Client> log;
  int64_t sync_offset = 0;  // 0: no sync is planned
};

}  // namespace gyre::wal

#endif  // GYRE_ENGINE_STORAGE_WAL_WAL_CLIENT_H_
