// The ids of the share groups and streams groups in one partition of `__consumer_offsets`. Kafka's
// brokers have written these groups, and will load them again when they lead the partition.
//
// Kafka fails the load of the whole partition when a record meets a group of another type. So
// nothing may be written under these ids, not even a tombstone.
//
// Threads: the shard's turn.
// Owns: the ids, and during the load the keys of their live records.  Borrows: the memory's count.
#ifndef GYRE_ENGINE_BROKER_GROUPS_FOREIGN_GROUPS_H_
#define GYRE_ENGINE_BROKER_GROUPS_FOREIGN_GROUPS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/broker/coordinator/coordinator_memory.h"

namespace gyre {

class ForeignGroups {
 public:
  static bool IsRecordType(int16_t type);

  explicit ForeignGroups(CoordinatorMemory& memory) : memory_(memory) {}
  ForeignGroups(const ForeignGroups&) = delete;
  ForeignGroups& operator=(const ForeignGroups&) = delete;
  ~ForeignGroups() { memory_.Add(-size_bytes_); }

  // `key` is the whole key of a record with IsRecordType. False: the key is unreadable.
  bool TryReplay(absl::string_view key, bool is_tombstone);
  // Forgets the keys, since no further record of these types can come.
  void OnLoaded();

  bool Contains(absl::string_view group_id) const { return keys_by_group_.contains(group_id); }
  // As Contains, and logs that a client's request is refused.
  bool Refuses(absl::string_view group_id) const;
  int64_t count() const { return std::ssize(keys_by_group_); }

 private:
  void Count(absl::string_view text, int64_t sign);

  CoordinatorMemory& memory_;
  std::map<std::string, std::set<std::string>, std::less<>> keys_by_group_;
  int64_t size_bytes_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_FOREIGN_GROUPS_H_
