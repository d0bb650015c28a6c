#include "engine/broker/quotas/client_quotas.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "engine/concurrent/mutex.h"
#include "glog/logging.h"

namespace gyre {
namespace {

bool Limits(QuotaType type, ApiKey api) {
  switch (type) {
    case kProduceQuota:
      return api == ApiKey::kProduce;
    case kFetchQuota:
      return api == ApiKey::kFetch || api == ApiKey::kShareFetch;
    case kRequestQuota:
      return true;
    case kMutationQuota:
      return api == ApiKey::kCreateTopics || api == ApiKey::kDeleteTopics ||
             api == ApiKey::kCreatePartitions || api == ApiKey::kMetadata;
  }
  return false;
}

std::string QuotaLabel(QuotaType type) { return MetricLabel("quota", kClientQuotaKeys[type].name); }

}  // namespace

// A budget with the names that its key points to.
struct ClientQuotas::Account {
  Account(const Key& of, double rate, double burst_seconds, const Clock& clock)
      : user(of.user.name),
        client_id(of.client.name),
        key{of.type, {of.user.scope, user}, {of.client.scope, client_id}},
        budget(rate, burst_seconds, clock) {}

  const std::string user;
  const std::string client_id;
  const Key key;
  QuotaBudget budget;
};

ClientQuotas::Subject ClientQuotas::Subject::Of(const QuotaEntity& entity, absl::string_view type) {
  const auto found = entity.find(type);
  if (found == entity.end()) return {Scope::kAll, ""};
  const std::optional<std::string>& name = found->second;
  if (!name.has_value()) return {Scope::kDefault, ""};
  return {Scope::kNamed, *name};
}

std::string ClientQuotas::Subject::Label(absl::string_view label) const {
  if (scope == Scope::kAll) return "";
  // A name may hold any bytes. No escaped name can equal one of the quoted words.
  if (scope == Scope::kDefault) return MetricLabel(label, "'others'");
  return MetricLabel(label, name.empty() ? "''" : absl::CEscape(name));
}

size_t ClientQuotas::Key::size_bytes() const {
  constexpr size_t kSlotAndHeapBytes = 192;
  return sizeof(Account) + kSlotAndHeapBytes + user.name.size() + client.name.size();
}

void ClientQuotas::SetRules(std::shared_ptr<const QuotaRules> rules) {
  if (rules == rules_) return;
  absl::flat_hash_map<Key, double> rates;
  for (const auto& [entity, values] : *rules) {
    for (const auto& [name, value] : values) {
      if (const absl::Status valid = CheckQuota(entity, name, value); !valid.ok()) {
        LOG(WARNING) << "a stored quota has no effect: " << valid.message();
        continue;
      }
      for (const QuotaType type : kQuotaTypes) {
        if (kClientQuotaKeys[type].name != name) continue;
        rates[Key{type, Subject::Of(entity, kUserEntity), Subject::Of(entity, kClientIdEntity)}] =
            value;
      }
    }
  }
  if (assign_address_rates_) assign_address_rates_(AddressRatesOf(*rules));
  MutexLock lock(mutex_);
  rates_.swap(rates);
  rules_.swap(rules);
  has_rules_.store(!rates_.empty(), std::memory_order_relaxed);
  if (!rates_.empty()) return;
  accounts_.clear();
  table_bytes_ = 0;
}

std::shared_ptr<QuotaTicket> ClientQuotas::TicketFor(ApiKey api, absl::string_view principal,
                                                     absl::string_view client_id) {
  const absl::string_view user = absl::StripPrefix(principal, "User:");
  QuotaTicket::Budgets budgets;
  {
    MutexLock lock(mutex_);
    for (const QuotaType type : kQuotaTypes) {
      if (Limits(type, api)) budgets[type] = FindBudget(type, user, client_id);
    }
  }
  if (budgets == QuotaTicket::Budgets()) return nullptr;
  return std::make_shared<QuotaTicket>(std::move(budgets), windows_.size_seconds, totals_);
}

std::shared_ptr<QuotaBudget> ClientQuotas::FindBudget(QuotaType type, absl::string_view user,
                                                      absl::string_view client_id) {
  const auto by_precedence = [](absl::string_view name) {
    return std::array<Subject, 3>{
        {{Scope::kNamed, name}, {Scope::kDefault, ""}, {Scope::kAll, ""}}};
  };
  for (const Subject& of_user : by_precedence(user)) {
    for (const Subject& of_client : by_precedence(client_id)) {
      const auto rule = rates_.find(Key{type, of_user, of_client});
      if (rule == rates_.end()) continue;
      Key own = rule->first;
      if (own.user.scope == Scope::kDefault) own.user = {Scope::kNamed, user};
      if (own.client.scope == Scope::kDefault) own.client = {Scope::kNamed, client_id};
      const bool has_room = accounts_.contains(own) || TryMakeRoom(own);
      return FindOrAddBudget(has_room ? own : rule->first, rule->second);
    }
  }
  return nullptr;
}

std::shared_ptr<QuotaBudget> ClientQuotas::FindOrAddBudget(const Key& key, double rate) {
  auto found = accounts_.find(key);
  if (found == accounts_.end()) {
    // Kafka allows mutations one window more than the other quotas.
    const double burst_windows = key.type == kMutationQuota ? windows_.count : windows_.count - 1;
    const auto account =
        std::make_shared<Account>(key, rate, burst_windows * windows_.size_seconds, clock_);
    found = accounts_.emplace(account->key, account).first;
    table_bytes_ += key.size_bytes();
  }
  found->second->budget.SetRate(rate);
  return {found->second, &found->second->budget};
}

bool ClientQuotas::TryMakeRoom(const Key& key) {
  // A sweep visits the whole table, so a flood of new names must not cause a sweep for each name.
  constexpr int64_t kSweepIntervalMs = 1000;
  if (table_bytes_ + key.size_bytes() <= kMaxTableBytes) return true;
  if (clock_.NowMs() < next_sweep_ms_) return false;
  next_sweep_ms_ = clock_.NowMs() + kSweepIntervalMs;
  size_t freed_bytes = 0;
  absl::erase_if(accounts_, [&freed_bytes](const auto& entry) {
    const bool is_idle =
        entry.second.use_count() == 1 && entry.second->budget.Read().used_seconds == 0;
    if (is_idle) freed_bytes += entry.first.size_bytes();
    return is_idle;
  });
  table_bytes_ -= freed_bytes;
  return table_bytes_ + key.size_bytes() <= kMaxTableBytes;
}

void ClientQuotas::Collect(MetricSink& sink) {
  for (const QuotaType type : kQuotaTypes) {
    sink.Counter("gyre_quota_throttled_requests_total",
                 "Requests after which a client was throttled.", QuotaLabel(type),
                 static_cast<double>(totals_[type].count.load(std::memory_order_relaxed)));
    sink.Counter("gyre_quota_throttle_seconds_total", "The sum of the throttle times of requests.",
                 QuotaLabel(type),
                 static_cast<double>(totals_[type].time_ms.load(std::memory_order_relaxed)) / 1000);
  }
  CollectBusiest(sink);
  MutexLock lock(mutex_);
  sink.Gauge("gyre_quota_table_bytes", "Memory of the budgets of users and client ids.", "",
             static_cast<double>(table_bytes_));
}

void ClientQuotas::CollectBusiest(MetricSink& sink) {
  constexpr size_t kMaxNameBytes = 512;
  std::vector<std::pair<std::shared_ptr<Account>, QuotaBudget::Usage>> rows;
  {
    MutexLock lock(mutex_);
    for (const auto& [key, account] : accounts_) {
      if (key.user.name.size() + key.client.name.size() > kMaxNameBytes) continue;
      rows.emplace_back(account, QuotaBudget::Usage());
    }
  }
  for (auto& [account, usage] : rows) usage = account->budget.Read();
  std::ranges::sort(rows, {}, [](const auto& row) { return -row.second.used_seconds; });
  rows.resize(std::min(rows.size(), kMaxReportedBudgets));
  for (const auto& [account, usage] : rows) {
    const Key& key = account->key;
    const std::string labels = MetricLabels(
        QuotaLabel(key.type), MetricLabels(key.user.Label("user"), key.client.Label("client_id")));
    sink.Gauge("gyre_quota_limit", "The quota at a budget's latest request.", labels, usage.rate);
    sink.Counter("gyre_quota_used_total", "The use of a budget; its rate has the quota's unit.",
                 labels, usage.charged);
    sink.Gauge("gyre_quota_debt_seconds", "The time until a budget is within its quota again.",
               labels, usage.debt_seconds);
  }
}

}  // namespace gyre
