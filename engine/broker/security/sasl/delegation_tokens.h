// The delegation tokens with their secrets (KIP-48). A token's HMAC follows from the token's id and
// the key that all nodes share. The HMAC names the token in a renewal, and its base64 form is the
// password of a SCRAM login.
//
// Threads: any.
// Borrows: the clock.
#ifndef GYRE_ENGINE_BROKER_SECURITY_SASL_DELEGATION_TOKENS_H_
#define GYRE_ENGINE_BROKER_SECURITY_SASL_DELEGATION_TOKENS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/clock.h"
#include "engine/broker/metadata/security_records.h"
#include "engine/concurrent/mutex.h"
#include "engine/sasl/scram.h"

namespace gyre {

struct DelegationTokenSettings {
  bool enabled() const { return !secret_key.empty(); }

  std::string secret_key;
  int64_t max_lifetime_ms = 604'800'000;
  int64_t expiry_time_ms = 86'400'000;
  int64_t expiry_check_interval_ms = 3'600'000;
};

class DelegationTokens {
 public:
  struct Login {
    std::string user;
    int64_t lifetime_ms = 0;  // positive
    ScramKeys keys;
  };

  DelegationTokens(DelegationTokenSettings settings, const Clock& clock)
      : settings_(std::move(settings)), clock_(clock) {}

  const DelegationTokenSettings& settings() const { return settings_; }

  // Cheap if the table is the previous object. One call at a time.
  void Set(std::shared_ptr<const DelegationTokenTable> table) ABSL_LOCKS_EXCLUDED(mutex_);

  std::string HmacOf(absl::string_view id) const;
  // Null if no token has this HMAC.
  std::optional<std::string> FindId(absl::string_view hmac) const ABSL_LOCKS_EXCLUDED(mutex_);

  // Every id has a salt, so the salt does not tell whether the token exists.
  std::string SaltOf(absl::string_view id) const;
  // The first login with a token takes milliseconds. An error is for the log.
  absl::StatusOr<Login> FindLogin(ScramHash hash, const std::string& id) const
      ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  ScramKeys KeysOf(ScramHash hash, const std::string& id) const ABSL_LOCKS_EXCLUDED(mutex_);

  const DelegationTokenSettings settings_;
  const Clock& clock_;
  mutable Mutex mutex_;
  std::shared_ptr<const DelegationTokenTable> table_ ABSL_GUARDED_BY(mutex_) =
      std::make_shared<const DelegationTokenTable>();
  absl::flat_hash_map<std::string, std::string> ids_by_hmac_ ABSL_GUARDED_BY(mutex_);
  // By the ids of the tokens that were used. A job may log in with one token thousands of times.
  mutable std::map<std::string, std::map<ScramHash, ScramKeys>> keys_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_SASL_DELEGATION_TOKENS_H_
