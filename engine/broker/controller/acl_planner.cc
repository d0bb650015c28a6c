#include "engine/broker/controller/acl_planner.h"

#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/broker/controller/topic_planner.h"
#include "engine/broker/metadata/security_records.h"
#include "engine/broker/security/acl/acl_checks.h"
#include "proto/wire/error_code.h"

namespace gyre {
namespace {

std::vector<AclChangeResult> RefuseAsTooLarge(size_t count) {
  const AclChangeResult refusal = {
      ErrorCode::kInvalidRequest,
      "A request may change at most 10,000 ACLs of 8 MiB in all. Split the request."};
  std::vector<AclChangeResult> results(count, refusal);
  return results;
}

AclChangeResult ResultOfCheck(const char* why_invalid) {
  if (why_invalid == nullptr) return {};
  return {ErrorCode::kInvalidRequest, why_invalid};
}

}  // namespace

Uuid AclPlanner::NewId() {
  Uuid id = RandomUuid(random_);
  // A start with the seed of an earlier start repeats its ids.
  while (table_.contains(id)) id = RandomUuid(random_);
  return id;
}

std::vector<AclChangeResult> AclPlanner::Create(const std::vector<Acl>& acls) {
  if (acls.size() > PlannedBatch::kMaxRecords) return RefuseAsTooLarge(acls.size());
  std::set<Acl> missing(acls.begin(), acls.end());
  for (const auto& [id, stored] : table_) missing.erase(stored);
  std::vector<AclChangeResult> results;
  std::vector<std::string> records;
  for (const Acl& acl : acls) {
    AclChangeResult& result = results.emplace_back(ResultOfCheck(WhyAclIsInvalid(acl)));
    if (result.error != ErrorCode::kNone || missing.erase(acl) == 0) continue;
    result.acls.push_back(acl);
    records.push_back(EncodeAclRecord(NewId(), acl));
  }
  if (!batch_.TryAdd(std::move(records))) return RefuseAsTooLarge(acls.size());
  return results;
}

std::vector<AclChangeResult> AclPlanner::Delete(const std::vector<AclFilter>& filters) {
  if (filters.size() > PlannedBatch::kMaxRecords) return RefuseAsTooLarge(filters.size());
  std::vector<AclChangeResult> results;
  std::vector<std::string> records;
  std::set<Uuid> removed;
  size_t match_count = 0;
  for (const AclFilter& filter : filters) {
    AclChangeResult& result = results.emplace_back(ResultOfCheck(WhyFilterIsInvalid(filter)));
    if (result.error != ErrorCode::kNone) continue;
    for (const auto& [id, acl] : table_) {
      if (!filter.Matches(acl)) continue;
      if (++match_count > PlannedBatch::kMaxRecords) return RefuseAsTooLarge(filters.size());
      result.acls.push_back(acl);
      if (removed.insert(id).second) records.push_back(EncodeAclRemoval(id));
    }
  }
  if (!batch_.TryAdd(std::move(records))) return RefuseAsTooLarge(filters.size());
  return results;
}

}  // namespace gyre
