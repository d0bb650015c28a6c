// The share-partitions of one partition of `__share_group_state`: the share coordinator's state
// machine (decision 0067).
//
// The log is never compacted, because updates are differences. Once most of its records are
// outdated, the table notes the log's end and writes a snapshot of every share-partition. Some time
// after those snapshots are committed, the table deletes the records before the noted offset.
//
// Threads: one at a time.
// Owns: the states.  Borrows: all that the context refers to.
// Invariant: a replay of the log from its start gives the states.
#ifndef GYRE_ENGINE_BROKER_SHARE_STATE_SHARE_STATE_TABLE_H_
#define GYRE_ENGINE_BROKER_SHARE_STATE_SHARE_STATE_TABLE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>

#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/config/group_config.h"
#include "engine/broker/coordinator/coordinator_memory.h"
#include "engine/broker/coordinator/state_machine.h"
#include "engine/broker/share/state/share_state.h"
#include "engine/broker/share/state/share_state_messages.h"

namespace gyre {

// The sums over all tables of a broker. The counts publish nothing.
struct ShareStateCounts {
  std::atomic<int64_t> share_partitions{0};
  std::atomic<int64_t> writes{0};
  std::atomic<int64_t> snapshots{0};
  std::atomic<int64_t> prunings{0};
};

struct ShareStateContext {
  const ShareCoordinatorConfig& config;
  StateMachineHost& host;
  CoordinatorMemory& memory;
  ShareStateCounts& counts;
  // Whether the broker's present metadata has the partition.
  std::function<bool(const Uuid& topic_id, int32_t partition)> has_partition;
};

class ShareStateTable final : public StateMachine {
 public:
  explicit ShareStateTable(ShareStateContext context);
  ~ShareStateTable() override;

  // The result may be shown once the records so far are committed.
  ShareStateResult Handle(const ShareStateRequest& request);
  void DeleteStateOfDeletedTopics();

  // StateMachine.
  bool TryReplay(absl::string_view key, std::optional<absl::string_view> value) override;
  void OnLoaded() override;
  int64_t next_deadline_ms() const override;
  void OnDeadline() override;
  void DismissWaiting() override {}
  void CheckInvariants() const override;

 private:
  struct Stored {
    ShareState state;
    int32_t snapshot_epoch = -1;
    int64_t update_count = 0;  // since the last snapshot
    int64_t create_time_ms = 0;
  };
  using Entries = std::map<SharePartitionKey, Stored>;
  using Entry = Entries::value_type;
  struct Pruning {
    int64_t at_ms;
    Offset start_offset;
  };

  // `entry` is null for a share-partition without state.
  ShareStateResult Judge(const ShareStateRequest& request, const Entry* entry) const;
  ShareStateResult Initialize(const ShareStateRequest& request, Entry* entry);
  ShareStateResult Read(int32_t leader_epoch, Entry& entry);
  ShareStateResult Write(const ShareState& change, int32_t leader_epoch, Entry& entry);

  Entry& FindOrAdd(const SharePartitionKey& key);
  void SetState(ShareState state, Entry& entry);
  Entries::iterator Erase(Entries::iterator entry);
  Entries::iterator Delete(Entries::iterator entry);
  void Charge(int64_t bytes);
  void Append(absl::string_view key, std::optional<absl::string_view> value);
  void AppendSnapshot(Entry& entry);
  bool FitsRecord(const SharePartitionKey& key, size_t range_count) const;

  int64_t NextSnapshotsMs() const;
  // Writes the snapshots from `first` on, a slice for each commit, and then plans the pruning.
  void SnapshotFrom(const SharePartitionKey& first, Offset start_offset);

  const ShareStateContext context_;
  StateMachineHost& host_;
  Entries entries_;  // ordered, so that snapshots can go on behind a key
  int64_t charged_bytes_ = 0;
  int64_t record_count_ = 0;  // the records that no pruning is under way for
  int64_t snapshots_at_ms_ = kNoDeadline;
  std::deque<Pruning> prunings_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_STATE_SHARE_STATE_TABLE_H_
