#include "engine/broker/coordinator/coordinator_memory.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/base/limited_log.h"
#include "engine/broker/coordinator/quoted_for_log.h"

namespace gyre {
namespace {

constexpr char kOrRaiseTheLimit[] = ", or raise memory_limit_bytes";

}  // namespace

int64_t CoordinatorMemory::MaxBytes() const {
  const int64_t share_bytes = limits_.share_bytes;
  const int64_t stored_bytes = stored_bytes_.load(std::memory_order_relaxed);
  // Concurrent changes pass a bound a little, and the next start must still load every entry.
  const int64_t slack_bytes = share_bytes / 8;
  if (stored_bytes <= share_bytes + slack_bytes) return share_bytes;
  return std::max(share_bytes,
                  std::min(stored_bytes + share_bytes / 4, limits_.loaded_bytes - slack_bytes));
}

void CoordinatorMemory::MaybeWarn() const {
  if (used_bytes() < limits_.share_bytes / 2) return;
  GYRE_LOG_EVERY(WARNING, 600) << words_.state << " take " << used_bytes() << " bytes, and new "
                               << words_.entry << "s are refused from " << NewEntriesBytes() << "; "
                               << words_.remedy << kOrRaiseTheLimit;
}

bool CoordinatorMemory::AdmitsNewEntry(absl::string_view id) {
  MaybeWarn();
  if (HasRoomForNewEntry()) return true;
  refusal_count_.fetch_add(1, std::memory_order_relaxed);
  GYRE_LOG_EVERY(WARNING, 10) << "the new " << words_.entry << " " << QuotedForLog(id)
                              << " is refused, because " << words_.state << " take " << used_bytes()
                              << " bytes, and the bound for new " << words_.entry << "s is "
                              << NewEntriesBytes() << "; " << words_.remedy << kOrRaiseTheLimit;
  return false;
}

bool CoordinatorMemory::AdmitsGrowth(absl::string_view id, int64_t bytes) {
  if (HasRoomFor(bytes)) return true;
  refusal_count_.fetch_add(1, std::memory_order_relaxed);
  GYRE_LOG_EVERY(WARNING, 10) << words_.entry << " " << QuotedForLog(id) << " may not grow by "
                              << bytes << " bytes, because " << words_.state << " take "
                              << used_bytes() << " of " << MaxBytes() << " bytes; " << words_.remedy
                              << kOrRaiseTheLimit;
  return false;
}

void CoordinatorMemory::OnLoaded() {
  stored_bytes_.store(std::min(used_bytes(), limits_.loaded_bytes), std::memory_order_relaxed);
  MaybeWarn();
}

void CoordinatorMemory::Collect(MetricSink& sink) const {
  sink.Gauge(absl::StrCat(words_.metric_prefix, "_bytes"),
             absl::StrCat("Memory of all ", words_.state, "."), "",
             static_cast<double>(used_bytes()));
  if (limits_.share_bytes != CoordinatorMemoryLimits::kUnbounded) {
    sink.Gauge(absl::StrCat(words_.metric_prefix, "_max_bytes"),
               absl::StrCat("The memory of ", words_.state, " from which new ", words_.entry,
                            "s are refused."),
               "", static_cast<double>(NewEntriesBytes()));
  }
  sink.Counter(
      absl::StrCat(words_.metric_prefix, "_refusals_total"),
      absl::StrCat("Additions to ", words_.state, " that were refused for lack of memory."), "",
      static_cast<double>(refusal_count_.load(std::memory_order_relaxed)));
}

}  // namespace gyre
