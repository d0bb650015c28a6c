// The records of `__share_group_state`. A snapshot replaces a share-partition's state, an update is
// merged into the state, and a snapshot's tombstone deletes the state.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_SHARE_STATE_SHARE_RECORDS_H_
#define GYRE_ENGINE_BROKER_SHARE_STATE_SHARE_RECORDS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/broker/share/state/share_state.h"

namespace gyre {

struct ShareRecord {
  enum class Kind : uint8_t { kSnapshot, kUpdate, kTombstone };

  Kind kind = Kind::kSnapshot;
  SharePartitionKey key;
  // Counts a share-partition's snapshots. An update repeats the epoch of the last snapshot.
  int32_t snapshot_epoch = 0;
  // The time of the snapshot; a snapshot that only repeats an idle state keeps the earlier time.
  int64_t create_time_ms = 0;
  // An update has no state epoch, and -1 in place of a start offset or leader epoch that stays.
  ShareState state;
};

std::string EncodeShareSnapshotKey(const SharePartitionKey& key);
std::string EncodeShareSnapshot(const ShareState& state, int32_t snapshot_epoch,
                                int64_t create_time_ms, int64_t write_time_ms);
std::string EncodeShareUpdateKey(const SharePartitionKey& key);
std::string EncodeShareUpdate(const ShareState& change, int32_t snapshot_epoch);

// No record of `key` with that many ranges is larger, key and value together.
size_t MaxShareRecordBytes(const SharePartitionKey& key, size_t range_count);

// None for a malformed record, or one of an unknown type or version. The ranges are as written.
std::optional<ShareRecord> DecodeShareRecord(absl::string_view key,
                                             std::optional<absl::string_view> value);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_STATE_SHARE_RECORDS_H_
