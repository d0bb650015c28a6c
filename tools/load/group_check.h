// Checks a coordinator's answers about one partition against the commits of the group's members.
// A new owner must resume between the highest acknowledged commit and the highest commit sent.
// Below that range committed records are delivered again; above it records are passed over that
// the group never committed.
//
// Threads: one at a time.
#ifndef GYRE_TOOLS_LOAD_GROUP_CHECK_H_
#define GYRE_TOOLS_LOAD_GROUP_CHECK_H_

#include <cstdint>

namespace gyre::load {

struct GroupCounts {
  int64_t generations = 0;  // in which the partitions were assigned
  int64_t commits = 0;      // acknowledged, each partition counted
  int64_t rewound = 0;      // records by which a committed offset went back
  int64_t skipped = 0;      // records by which a committed offset was ahead of every commit
  int64_t owned_twice = 0;  // times that a partition had two owners in one generation
  int64_t uncommitted = 0;  // records that were consumed, but not committed at the end

  // Adds the counts of another partition of the same group.
  void Add(const GroupCounts& other);
};

class GroupCheck {
 public:
  // `member` owns the partition and was told to resume at `offset`. The first offset is trusted,
  // because the group may be older than the run.
  void OnAssigned(int32_t generation, int32_t member, int64_t offset);
  void OnCommitSent(int64_t offset);
  void OnCommitted(int64_t offset);
  // After all members have left: the group's stored offset, and the end of the consumed records.
  void OnEnd(int64_t stored_offset, int64_t consumed_offset);

  bool was_assigned() const { return counts_.generations > 0; }
  const GroupCounts& counts() const { return counts_; }

 private:
  void CheckStored(int64_t offset);

  int32_t generation_ = -1;
  int32_t owner_ = -1;
  // The range in which the stored offset must lie, both ends included.
  int64_t lowest_ = 0;
  int64_t highest_ = 0;
  GroupCounts counts_;
};

}  // namespace gyre::load

#endif  // GYRE_TOOLS_LOAD_GROUP_CHECK_H_
