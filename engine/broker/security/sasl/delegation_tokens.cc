#include "engine/broker/security/sasl/delegation_tokens.h"

#include <algorithm>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace gyre {

void DelegationTokens::Set(std::shared_ptr<const DelegationTokenTable> table) {
  MutexLock lock(mutex_);
  if (!settings_.enabled() || table == table_) return;
  for (const auto& [id, token] : *table_) {
    if (table->contains(id)) continue;
    ids_by_hmac_.erase(HmacOf(id));
    keys_.erase(id);
  }
  for (const auto& [id, token] : *table) {
    if (!table_->contains(id)) ids_by_hmac_[HmacOf(id)] = id;
  }
  table_ = std::move(table);
}

std::string DelegationTokens::HmacOf(absl::string_view id) const {
  return Hmac(ScramHash::kSha512, settings_.secret_key, id);
}

std::optional<std::string> DelegationTokens::FindId(absl::string_view hmac) const {
  MutexLock lock(mutex_);
  const auto found = ids_by_hmac_.find(hmac);
  return found == ids_by_hmac_.end() ? std::nullopt : std::optional(found->second);
}

std::string DelegationTokens::SaltOf(absl::string_view id) const {
  // Strangers choose the id and see the salt, so the salt must not depend on the key.
  return Hmac(ScramHash::kSha256, "the salt of a delegation token", id);
}

absl::StatusOr<DelegationTokens::Login> DelegationTokens::FindLogin(ScramHash hash,
                                                                    const std::string& id) const {
  std::shared_ptr<const DelegationTokenTable> table;
  {
    MutexLock lock(mutex_);
    table = table_;
  }
  const auto found = table->find(id);
  if (found == table->end()) return absl::NotFoundError("unknown delegation token");
  const DelegationToken& token = found->second;
  const int64_t now_ms = clock_.WallTimeMs();
  if (token.HasExpired(now_ms)) {
    return absl::FailedPreconditionError(absl::StrCat("delegation token ", id, " has expired"));
  }
  // Kafka's controllers store an owner of any type, which must not pass for the user of that name.
  absl::string_view user = token.owner;
  if (!absl::ConsumePrefix(&user, "User:") || user.empty()) {
    return absl::FailedPreconditionError(absl::StrCat("no user owns delegation token ", id));
  }
  // A longer session ends early, and the client logs in again.
  const int64_t lifetime_ms =
      std::clamp<int64_t>(token.expiry_time_ms - now_ms, 1, settings_.max_lifetime_ms);
  return Login{std::string(user), lifetime_ms, KeysOf(hash, id)};
}

ScramKeys DelegationTokens::KeysOf(ScramHash hash, const std::string& id) const {
  {
    MutexLock lock(mutex_);
    const auto known = keys_.find(id);
    if (known != keys_.end() && known->second.contains(hash)) return known->second.at(hash);
  }
  const std::string password = absl::Base64Escape(HmacOf(id));
  ScramKeys keys =
      DeriveScramKeys(hash, SaltPassword(hash, password, SaltOf(id), kMinScramIterations));
  MutexLock lock(mutex_);
  if (table_->contains(id)) keys_[id][hash] = keys;
  return keys;
}

}  // namespace gyre
