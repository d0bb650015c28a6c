// Builds AlterClientQuotas requests for tests.
#ifndef GYRE_TESTS_UNIT_BROKER_QUOTAS_QUOTA_CALLS_H_
#define GYRE_TESTS_UNIT_BROKER_QUOTAS_QUOTA_CALLS_H_

#include <optional>

#include "absl/strings/string_view.h"
#include "engine/broker/metadata/quota_record.h"
#include "proto/alter_client_quotas.h"

namespace gyre {

// The request points into `entity` and `key`. A null value removes the quota.
inline proto::AlterClientQuotasRequest QuotaRequest(const QuotaEntity& entity,
                                                    absl::string_view key,
                                                    std::optional<double> value) {
  proto::AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  WriteQuotaEntity(entity, entry);
  entry.ops.push_back({.key = key, .value = value.value_or(0), .remove = !value.has_value()});
  return request;
}

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BROKER_QUOTAS_QUOTA_CALLS_H_
