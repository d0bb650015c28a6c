#include "tools/load/group_check.h"

#include <algorithm>

namespace gyre::load {

void GroupCounts::Add(const GroupCounts& other) {
  generations = std::max(generations, other.generations);
  commits += other.commits;
  rewound += other.rewound;
  skipped += other.skipped;
  owned_twice += other.owned_twice;
  uncommitted += other.uncommitted;
}

void GroupCheck::OnAssigned(int32_t generation, int32_t member, int64_t offset) {
  // A stalled member may learn of its assignment after the group has moved on.
  if (generation < generation_) return;
  if (!was_assigned()) lowest_ = highest_ = offset;
  if (generation > generation_) {
    ++counts_.generations;
  } else if (member != owner_) {
    ++counts_.owned_twice;
  }
  generation_ = generation;
  owner_ = member;
  CheckStored(offset);
}

void GroupCheck::OnCommitSent(int64_t offset) { highest_ = std::max(highest_, offset); }

void GroupCheck::OnCommitted(int64_t offset) {
  lowest_ = std::max(lowest_, offset);
  ++counts_.commits;
}

void GroupCheck::OnEnd(int64_t stored_offset, int64_t consumed_offset) {
  if (!was_assigned()) return;
  counts_.uncommitted = std::max<int64_t>(consumed_offset - std::max(stored_offset, lowest_), 0);
  CheckStored(stored_offset);
}

void GroupCheck::CheckStored(int64_t offset) {
  counts_.rewound += std::max<int64_t>(lowest_ - offset, 0);
  counts_.skipped += std::max<int64_t>(offset - highest_, 0);
  // The range follows the answer, so that one fault is counted once.
  lowest_ = offset;
  highest_ = std::max(highest_, offset);
}

}  // namespace gyre::load
