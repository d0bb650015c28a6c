#include "engine/broker/groups/group_memory.h"

#include <algorithm>

#include "engine/broker/groups/log_words.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr char kRemedy[] = "; delete unused groups, or raise memory_limit_bytes";

}  // namespace

int64_t GroupMemory::MaxBytes() const {
  const int64_t share_bytes = limits_.share_bytes;
  const int64_t stored_bytes = stored_bytes_.load(std::memory_order_relaxed);
  // Concurrent changes pass a bound a little, and the next start must still load every group.
  const int64_t slack_bytes = share_bytes / 8;
  if (stored_bytes <= share_bytes + slack_bytes) return share_bytes;
  return std::max(share_bytes,
                  std::min(stored_bytes + share_bytes / 4, limits_.loaded_bytes - slack_bytes));
}

void GroupMemory::MaybeWarn() const {
  if (used_bytes() < limits_.share_bytes / 2) return;
  LOG_EVERY_T(WARNING, 600) << "groups and offsets take " << used_bytes()
                            << " bytes, and new groups are refused from " << NewGroupsBytes()
                            << kRemedy;
}

bool GroupMemory::AdmitsNewGroup(absl::string_view group_id) {
  MaybeWarn();
  if (used_bytes() < NewGroupsBytes()) return true;
  refusal_count_.fetch_add(1, std::memory_order_relaxed);
  LOG_EVERY_T(WARNING, 10) << "the new group " << QuotedForLog(group_id)
                           << " is refused, because groups and offsets take " << used_bytes()
                           << " bytes, and the bound for new groups is " << NewGroupsBytes()
                           << kRemedy;
  return false;
}

bool GroupMemory::AdmitsGrowth(absl::string_view group_id, int64_t bytes) {
  if (HasRoomFor(bytes)) return true;
  refusal_count_.fetch_add(1, std::memory_order_relaxed);
  LOG_EVERY_T(WARNING, 10) << "group " << QuotedForLog(group_id) << " may not grow by " << bytes
                           << " bytes, because groups and offsets take " << used_bytes() << " of "
                           << MaxBytes() << " bytes" << kRemedy;
  return false;
}

void GroupMemory::OnLoaded() {
  stored_bytes_.store(std::min(used_bytes(), limits_.loaded_bytes), std::memory_order_relaxed);
  MaybeWarn();
}

void GroupMemory::Collect(MetricSink& sink) const {
  sink.Gauge("gyre_group_memory_bytes", "Memory of all groups and offsets.", "",
             static_cast<double>(used_bytes()));
  if (limits_.share_bytes != GroupMemoryLimits::kUnbounded) {
    sink.Gauge("gyre_group_memory_max_bytes",
               "The memory of groups and offsets from which new groups are refused.", "",
               static_cast<double>(NewGroupsBytes()));
  }
  sink.Counter("gyre_group_memory_refusals_total",
               "Groups, members, assignments and offsets that were refused for lack of memory.", "",
               static_cast<double>(refusal_count_.load(std::memory_order_relaxed)));
}

}  // namespace gyre
