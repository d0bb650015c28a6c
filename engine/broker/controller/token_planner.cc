#include "engine/broker/controller/token_planner.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/uuid.h"
#include "engine/broker/controller/topic_planner.h"
#include "engine/broker/metadata/features.h"
#include "engine/broker/metadata/security_records.h"
#include "proto/wire/error_code.h"

namespace gyre {
namespace {

// Kafka 3.6 brought the record that removes a token.
constexpr int16_t kMetadataVersionWithTokens = 14;

// Includes the token's entries in the tables of DelegationTokens.
size_t SizeOfToken(const DelegationToken& token) {
  size_t size_bytes = 512 + token.id.size() + token.owner.size() + token.requester.size();
  for (const std::string& renewer : token.renewers) size_bytes += 32 + renewer.size();
  return size_bytes;
}

}  // namespace

TokenResult TokenPlanner::Create(NewToken request) {
  if (image_.FeatureLevel(kMetadataVersionFeature) < kMetadataVersionWithTokens) {
    return {ErrorCode::kUnsupportedVersion,
            "Tokens need metadata.version 3.6; raise it with kafka-features.sh."};
  }
  const int64_t max_time_ms = TimeAfter(request.max_period_ms);
  DelegationToken token{
      .id = RandomUuid(random_).ToString(),
      .owner = std::move(request.owner),
      .requester = std::move(request.requester),
      .renewers = std::move(request.renewers),
      .issue_time_ms = now_ms_,
      .expiry_time_ms = std::min(max_time_ms, TimeAfter(request.expiry_period_ms)),
      .max_time_ms = max_time_ms};
  if (SizeOfToken(token) > kMaxTokenBytes) {
    return {ErrorCode::kPolicyViolation,
            absl::StrCat("A token may take ", kMaxTokenBytes, " bytes; name fewer renewers.")};
  }
  size_t live_bytes = SizeOfToken(token);
  size_t expired_bytes = 0;
  for (const auto& [id, stored] : image_.delegation_tokens()) {
    (stored.HasExpired(now_ms_) ? expired_bytes : live_bytes) += SizeOfToken(stored);
  }
  if (live_bytes > kMaxTableBytes) {
    return {ErrorCode::kPolicyViolation,
            absl::StrCat("All tokens together may take ", kMaxTableBytes,
                         " bytes; expire unused tokens with kafka-delegation-tokens.sh.")};
  }
  batch_.TryAdd({EncodeTokenRecord(token)});
  if (live_bytes + expired_bytes > kMaxTableBytes) RemoveExpired();
  return {.token = std::move(token)};
}

TokenResult TokenPlanner::ChangeExpiry(const TokenExpiryChange& change) {
  const auto found = image_.delegation_tokens().find(change.token_id);
  if (found == image_.delegation_tokens().end()) return {ErrorCode::kDelegationTokenNotFound};
  DelegationToken token = found->second;
  if (change.is_renewal && token.HasExpired(now_ms_)) return {ErrorCode::kDelegationTokenExpired};
  if (!token.IsManagedBy(change.requester)) return {ErrorCode::kDelegationTokenOwnerMismatch};
  if (!change.period_ms.has_value()) {
    token.expiry_time_ms = now_ms_;
    batch_.TryAdd({EncodeTokenRemoval(token.id)});
    return {.token = std::move(token)};
  }
  if (token.HasExpired(now_ms_)) return {ErrorCode::kDelegationTokenExpired};
  token.expiry_time_ms = std::min(token.max_time_ms, TimeAfter(*change.period_ms));
  batch_.TryAdd({EncodeTokenRecord(token)});
  return {.token = std::move(token)};
}

TokenResult TokenPlanner::RemoveExpired() {
  for (const auto& [id, token] : image_.delegation_tokens()) {
    if (token.HasExpired(now_ms_) && !batch_.TryAdd({EncodeTokenRemoval(id)})) break;
  }
  return {};
}

int64_t TokenPlanner::TimeAfter(int64_t period_ms) const {
  return now_ms_ + std::min(period_ms, INT64_MAX - now_ms_);
}

}  // namespace gyre
