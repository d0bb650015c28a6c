#include "engine/broker/quotas/quota_budget.h"

#include <algorithm>
#include <cstdint>

#include "engine/concurrent/mutex.h"

namespace gyre {

void QuotaBudget::Drain() {
  const int64_t now_ns = clock_.NowNs();
  used_seconds_ = std::max(0.0, used_seconds_ - static_cast<double>(now_ns - drained_at_ns_) / 1e9);
  drained_at_ns_ = now_ns;
}

void QuotaBudget::SetRate(double rate) {
  MutexLock lock(mutex_);
  if (rate > rate_) {
    Drain();
    used_seconds_ *= rate_ / rate;
  }
  rate_ = rate;
}

void QuotaBudget::Charge(double units) {
  // Keeps every debt within the 32 bits of throttle_time_ms.
  constexpr double kMaxDebtSeconds = 2'000'000;
  MutexLock lock(mutex_);
  Drain();
  const double carried_seconds = std::min(used_seconds_, burst_seconds_ + kMaxCarriedDebtSeconds);
  used_seconds_ = std::min(carried_seconds + units / rate_, burst_seconds_ + kMaxDebtSeconds);
  charged_ += units;
}

double QuotaBudget::Allowance(double least_seconds) {
  const Usage usage = Read();
  return std::max(burst_seconds_ - usage.used_seconds, least_seconds) * usage.rate;
}

QuotaBudget::Usage QuotaBudget::Read() {
  MutexLock lock(mutex_);
  Drain();
  return {rate_, charged_, used_seconds_, std::max(0.0, used_seconds_ - burst_seconds_)};
}

}  // namespace gyre
