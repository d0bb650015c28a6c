// The use of one quota by one client, or by all clients that share the quota. Every charge is
// converted to the time that the rate needs to pay for it, and the sum drains with the clock. The
// part of the sum beyond the burst is the debt, for which the client is throttled.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_QUOTAS_QUOTA_BUDGET_H_
#define GYRE_ENGINE_BROKER_QUOTAS_QUOTA_BUDGET_H_

#include <cstdint>

#include "absl/base/thread_annotations.h"
#include "engine/base/clock.h"
#include "engine/concurrent/mutex.h"

namespace gyre {

class QuotaBudget {
 public:
  // A charge forgives older debt beyond this bound. A client that ignores its throttling by
  // reconnecting would otherwise block its budget for hours.
  static constexpr double kMaxCarriedDebtSeconds = 60;

  struct Usage {
    double rate = 0;
    double charged = 0;  // since the budget was made
    double used_seconds = 0;
    double debt_seconds = 0;
  };

  // `rate` is in units a second, and positive.
  QuotaBudget(double rate, double burst_seconds, const Clock& clock)
      : burst_seconds_(burst_seconds), clock_(clock), rate_(rate), drained_at_ns_(clock.NowNs()) {}

  // A higher rate pays for earlier charges sooner. A lower rate applies only to later charges.
  void SetRate(double rate);
  void Charge(double units);
  // The units that can be charged without debt, but at least the units of `least_seconds`.
  double Allowance(double least_seconds);
  Usage Read();

 private:
  void Drain() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const double burst_seconds_;
  const Clock& clock_;

  Mutex mutex_;
  double rate_ ABSL_GUARDED_BY(mutex_);
  int64_t drained_at_ns_ ABSL_GUARDED_BY(mutex_);
  double used_seconds_ ABSL_GUARDED_BY(mutex_) = 0;
  double charged_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_QUOTAS_QUOTA_BUDGET_H_
