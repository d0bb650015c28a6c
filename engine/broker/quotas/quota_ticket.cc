#include "engine/broker/quotas/quota_ticket.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>

namespace gyre {

void QuotaTicket::Charge(QuotaType type, double units) const {
  if (budgets_[type] != nullptr) budgets_[type]->Charge(units);
}

double QuotaTicket::DebtSeconds(QuotaType type) const {
  return budgets_[type] == nullptr ? 0 : budgets_[type]->Read().debt_seconds;
}

void QuotaTicket::ChargeRequest(size_t size_bytes) const {
  Charge(kProduceQuota, static_cast<double>(size_bytes));
}

void QuotaTicket::ChargeHandlerTime(int64_t duration_ns) const {
  constexpr double kPercentOfSecondNs = 1e7;
  if (is_exempt_.load(std::memory_order_relaxed)) return;
  Charge(kRequestQuota, static_cast<double>(duration_ns) / kPercentOfSecondNs);
}

int32_t QuotaTicket::LimitFetchBytes(int32_t max_bytes) const {
  if (budgets_[kFetchQuota] == nullptr) return max_bytes;
  return static_cast<int32_t>(
      std::min<double>(max_bytes, budgets_[kFetchQuota]->Allowance(window_seconds_)));
}

bool QuotaTicket::TryChargeMutations(int64_t partition_count, bool may_refuse) {
  const bool refuses = may_refuse && DebtSeconds(kMutationQuota) > 0;
  if (!refuses) Charge(kMutationQuota, static_cast<double>(partition_count));
  if (refuses || !may_refuse) mutations_throttle_ = true;
  return !refuses;
}

int32_t QuotaTicket::ChargeResponse(size_t answer_bytes) const {
  Charge(kFetchQuota, static_cast<double>(answer_bytes));
  ByQuotaType<double> seconds = {};
  seconds[kProduceQuota] = DebtSeconds(kProduceQuota);
  seconds[kFetchQuota] = DebtSeconds(kFetchQuota);
  // Heartbeats and the request that lifts the quota must still get through.
  if (answer_bytes > 0)
    seconds[kRequestQuota] = std::min(DebtSeconds(kRequestQuota), window_seconds_);
  if (mutations_throttle_) seconds[kMutationQuota] = DebtSeconds(kMutationQuota);

  const QuotaType longest =
      std::ranges::max(kQuotaTypes, {}, [&](QuotaType type) { return seconds[type]; });
  const auto time_ms = static_cast<int32_t>(std::llround(seconds[longest] * 1000));
  if (time_ms > 0) {
    totals_[longest].count.fetch_add(1, std::memory_order_relaxed);
    totals_[longest].time_ms.fetch_add(time_ms, std::memory_order_relaxed);
  }
  return time_ms;
}

}  // namespace gyre
