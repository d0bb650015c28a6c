#include "engine/broker/controller/quota_planner.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/base/status_macros.h"
#include "engine/broker/metadata/quota_record.h"
#include "proto/wire/error_code.h"

namespace gyre {

std::optional<double> QuotaPlanner::StoredValue(const QuotaEntity& entity,
                                                absl::string_view key) const {
  const auto values = rules_.find(entity);
  if (values == rules_.end()) return std::nullopt;
  const auto value = values->second.find(key);
  if (value == values->second.end()) return std::nullopt;
  return value->second;
}

absl::Status QuotaPlanner::Alter(const QuotaChange& change) {
  GYRE_RETURN_IF_ERROR(CheckQuotaEntity(change.entity));
  std::set<absl::string_view> keys;
  std::vector<std::string> records;
  for (const QuotaChange::Edit& edit : change.edits) {
    if (!keys.insert(edit.key).second) {
      return absl::InvalidArgumentError("The entry names a quota twice.");
    }
    if (edit.value.has_value()) {
      GYRE_RETURN_IF_ERROR(CheckQuota(change.entity, edit.key, *edit.value));
    }
    if (edit.value == StoredValue(change.entity, edit.key)) continue;
    records.push_back(EncodeQuotaRecord(change.entity, edit.key, edit.value));
  }
  if (batch_.TryAdd(std::move(records))) return absl::OkStatus();
  return absl::InvalidArgumentError("The request changes too many quotas. Split the request.");
}

std::vector<QuotaChangeResult> QuotaPlanner::AlterAll(const std::vector<QuotaChange>& changes) {
  std::map<QuotaEntity, int> occurrences;
  for (const QuotaChange& change : changes) ++occurrences[change.entity];
  std::vector<QuotaChangeResult> results;
  for (const QuotaChange& change : changes) {
    const int count = std::exchange(occurrences[change.entity], 0);
    if (count == 0) continue;
    const absl::Status altered =
        count == 1 ? Alter(change)
                   : absl::InvalidArgumentError("The request names the entity twice.");
    results.push_back({change.entity, altered.ok() ? ErrorCode::kNone : ErrorCode::kInvalidRequest,
                       std::string(altered.message())});
  }
  return results;
}

}  // namespace gyre
