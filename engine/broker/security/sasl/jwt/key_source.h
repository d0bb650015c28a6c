// Keeps an identity provider's keys current, so that no login waits for a file or a download. A
// file is read every second. A URL is fetched at its interval, and at most every ten seconds after
// a failure or after a token with an unknown key. The last good keys stay through every failure.
//
// Threads: any; RunOnce runs on the source's own thread, "jwks", and blocks.
// Owns: the thread.  Borrows: the clock.
#ifndef GYRE_ENGINE_BROKER_SECURITY_SASL_JWT_KEY_SOURCE_H_
#define GYRE_ENGINE_BROKER_SECURITY_SASL_JWT_KEY_SOURCE_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "engine/base/clock.h"
#include "engine/broker/security/sasl/jwt/key_set.h"
#include "engine/concurrent/event_count.h"
#include "engine/concurrent/mutex.h"
#include "engine/concurrent/thread_runner.h"

namespace gyre {

struct KeySourceOptions {
  std::string url;      // file:, https:// or http://
  std::string ca_path;  // see Download
  int64_t refresh_ms = 3'600'000;
};

// Reads a file, but contacts no server.
absl::Status CheckKeySource(const KeySourceOptions& options);

class KeySource : public ThreadBody {
 public:
  // Makes the first attempt, and logs a failure: other mechanisms must work without the provider.
  KeySource(KeySourceOptions options, const Clock& clock);
  ~KeySource() override;

  absl::Status Start() { return thread_.Start(); }

  // Null until an attempt has succeeded.
  std::shared_ptr<const KeySet> keys() const ABSL_LOCKS_EXCLUDED(mutex_);
  void RequestRefresh();
  int64_t failure_count() const { return failure_count_.load(std::memory_order_relaxed); }

  // ThreadBody.
  bool RunOnce(int64_t now_ns) override;
  int64_t NextDeadlineNs() const override;

 private:
  void Refresh(int64_t now_ns);
  absl::Status Load() ABSL_LOCKS_EXCLUDED(mutex_);

  const KeySourceOptions options_;
  int64_t attempted_ns_ = 0;
  int64_t next_early_ns_ = 0;              // when RequestRefresh may cause the next attempt
  bool has_failed_ = false;                // the last attempt
  std::string json_;                       // of keys_
  std::atomic<bool> is_requested_{false};  // published by wakeup_
  std::atomic<bool> is_stopping_{false};
  std::atomic<int64_t> failure_count_{0};
  mutable Mutex mutex_;
  std::shared_ptr<const KeySet> keys_ ABSL_GUARDED_BY(mutex_);
  EventCount wakeup_;
  ThreadRunner thread_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_SASL_JWT_KEY_SOURCE_H_
