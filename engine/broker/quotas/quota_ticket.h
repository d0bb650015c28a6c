// The budgets that apply to one request, and the rules by which the request is charged and
// throttled. A request without any quota has no ticket.
//
// Threads: handoff, with the request; ChargeHandlerTime any.
// Owns: references to the budgets.  Borrows: the totals.
#ifndef GYRE_ENGINE_BROKER_QUOTAS_QUOTA_TICKET_H_
#define GYRE_ENGINE_BROKER_QUOTAS_QUOTA_TICKET_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "engine/broker/quotas/quota_budget.h"
#include "engine/broker/quotas/quota_rules.h"

namespace gyre {

// Sums over all clients, for the metrics. Relaxed: nothing is ordered by them.
struct ThrottleTotals {
  std::atomic<int64_t> count{0};
  std::atomic<int64_t> time_ms{0};
};

class QuotaTicket {
 public:
  // Null where the request has no quota of that type.
  using Budgets = ByQuotaType<std::shared_ptr<QuotaBudget>>;

  QuotaTicket(Budgets budgets, double window_seconds, ByQuotaType<ThrottleTotals>& totals)
      : budgets_(std::move(budgets)), window_seconds_(window_seconds), totals_(totals) {}

  void ChargeRequest(size_t size_bytes) const;
  // The answer may have left by now, so this time throttles the client's next request.
  void ChargeHandlerTime(int64_t duration_ns) const;
  // ChargeHandlerTime charges nothing from now on.
  void Exempt() { is_exempt_.store(true, std::memory_order_relaxed); }

  // Lowers a Fetch's max_bytes to the rest of the burst, but not below the quota of one window.
  int32_t LimitFetchBytes(int32_t max_bytes) const;
  // Charges the creation or deletion of partitions (KIP-599). With `may_refuse`, a budget in debt
  // refuses and throttles. Otherwise the charge is made, and the resulting debt throttles.
  bool TryChargeMutations(int64_t partition_count, bool may_refuse);

  // Charges the answer and returns the longest throttle time of all budgets, in milliseconds.
  // `answer_bytes` is 0 for a Produce with acks=0, which only its bytes can throttle.
  int32_t ChargeResponse(size_t answer_bytes) const;

 private:
  void Charge(QuotaType type, double units) const;
  double DebtSeconds(QuotaType type) const;

  const Budgets budgets_;
  const double window_seconds_;
  ByQuotaType<ThrottleTotals>& totals_;
  bool mutations_throttle_ = false;
  std::atomic<bool> is_exempt_{false};  // only a value; it orders nothing
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_QUOTAS_QUOTA_TICKET_H_
