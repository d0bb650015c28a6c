// Finds the quotas of a user and a client id by Kafka's precedence, and keeps their budgets.
//
// A default rule gives each name a budget of its own, and clients choose their ids freely. When
// the table is full of busy budgets, all further names share one budget for each rule.
//
// Threads: any; SetRules one at a time.
// Owns: the budgets, and a reference to the rules.  Borrows: the clock.
// Invariant: the budgets take at most kMaxTableBytes, plus one budget for each rule.
#ifndef GYRE_ENGINE_BROKER_QUOTAS_CLIENT_QUOTAS_H_
#define GYRE_ENGINE_BROKER_QUOTAS_CLIENT_QUOTAS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "engine/base/clock.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/quotas/quota_budget.h"
#include "engine/broker/quotas/quota_rules.h"
#include "engine/broker/quotas/quota_ticket.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/exposition.h"
#include "proto/wire/api_key.h"

namespace gyre {

class ClientQuotas final : public MetricCollector {
 public:
  static constexpr size_t kMaxTableBytes = size_t{8} << 20;
  // Only the busiest budgets have series in the metrics.
  static constexpr size_t kMaxReportedBudgets = 100;

  using AssignAddressRates = std::function<void(AddressRates rates)>;

  // `assign_address_rates` hears of every change of the rules; the function may be empty.
  ClientQuotas(const QuotaWindows& windows, const Clock& clock,
               AssignAddressRates assign_address_rates)
      : windows_(windows), clock_(clock), assign_address_rates_(std::move(assign_address_rates)) {}

  // Does nothing when `rules` is the object of the previous call.
  void SetRules(std::shared_ptr<const QuotaRules> rules);
  // False when no user and no client id has a quota, so that TicketFor need not be called.
  bool has_rules() const { return has_rules_.load(std::memory_order_relaxed); }

  // Null when no quota applies. `principal` is Session::principal(), such as "User:ANONYMOUS".
  std::shared_ptr<QuotaTicket> TicketFor(ApiKey api, absl::string_view principal,
                                         absl::string_view client_id);

  void Collect(MetricSink& sink) override;

 private:
  // The ways in which a rule refers to users or to client ids.
  enum class Scope : uint8_t { kNamed, kDefault, kAll };
  struct Subject {
    Scope scope = Scope::kAll;
    absl::string_view name;  // empty unless kNamed

    static Subject Of(const QuotaEntity& entity, absl::string_view type);
    std::string Label(absl::string_view label) const;
    bool operator==(const Subject&) const = default;
  };
  // Names a rule or a budget.
  struct Key {
    QuotaType type = kProduceQuota;
    Subject user;
    Subject client;

    // The memory of a budget with this key.
    size_t size_bytes() const;
    bool operator==(const Key&) const = default;
    template <typename H>
    friend H AbslHashValue(H hash, const Key& key) {
      return H::combine(std::move(hash), key.type, key.user.scope, key.user.name, key.client.scope,
                        key.client.name);
    }
  };
  struct Account;

  // Null without a rule.
  std::shared_ptr<QuotaBudget> FindBudget(QuotaType type, absl::string_view user,
                                          absl::string_view client_id)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::shared_ptr<QuotaBudget> FindOrAddBudget(const Key& key, double rate)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Forgets idle budgets if the table is too full for `key`.
  bool TryMakeRoom(const Key& key) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void CollectBusiest(MetricSink& sink) ABSL_LOCKS_EXCLUDED(mutex_);

  const QuotaWindows windows_;
  const Clock& clock_;
  const AssignAddressRates assign_address_rates_;
  std::shared_ptr<const QuotaRules> rules_;  // used by SetRules alone
  std::atomic<bool> has_rules_{false};       // relaxed: mutex_ guards rates_
  ByQuotaType<ThrottleTotals> totals_;

  Mutex mutex_;  // before a budget's lock
  // The keys point into rules_.
  absl::flat_hash_map<Key, double> rates_ ABSL_GUARDED_BY(mutex_);
  // Each key points into its account.
  absl::flat_hash_map<Key, std::shared_ptr<Account>> accounts_ ABSL_GUARDED_BY(mutex_);
  size_t table_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t next_sweep_ms_ ABSL_GUARDED_BY(mutex_) = INT64_MIN;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_QUOTAS_CLIENT_QUOTAS_H_
