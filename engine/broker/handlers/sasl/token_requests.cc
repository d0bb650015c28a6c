#include "engine/broker/handlers/sasl/token_requests.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "engine/base/log_every.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/handlers/sasl/login_gate.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/security_records.h"
#include "engine/broker/security/acl/acl_text.h"
#include "engine/broker/security/sasl/authenticator.h"
#include "engine/broker/security/sasl/delegation_tokens.h"
#include "glog/logging.h"
#include "proto/create_delegation_token.h"
#include "proto/describe_delegation_token.h"
#include "proto/expire_delegation_token.h"
#include "proto/renew_delegation_token.h"

namespace gyre {
namespace {

using CreateTokenRequest = proto::CreateDelegationTokenRequest;
using PrincipalSet = std::set<std::string, std::less<>>;

// Null while no secret key is set.
const DelegationTokens* EnabledTokens(const BrokerServices& services) {
  if (services.authenticator == nullptr) return nullptr;
  const DelegationTokens& tokens = services.authenticator->delegation_tokens();
  return tokens.settings().enabled() ? &tokens : nullptr;
}

template <typename Named>
std::string PrincipalOf(const Named& named) {
  return absl::StrCat(named.principal_type, ":", named.principal_name);
}

std::pair<absl::string_view, absl::string_view> TypeAndName(absl::string_view principal) {
  return absl::StrSplit(principal, absl::MaxSplits(':', 1));
}

template <typename Answer>
void NamePrincipals(absl::string_view owner, absl::string_view requester, Answer& answer) {
  std::tie(answer.principal_type, answer.principal_name) = TypeAndName(owner);
  std::tie(answer.token_requester_principal_type, answer.token_requester_principal_name) =
      TypeAndName(requester);
}

std::string OwnerOf(const CreateTokenRequest& request, const Session& session) {
  const absl::string_view name = request.owner_principal_name.value_or("");
  if (name.empty()) return std::string(session.principal());
  return absl::StrCat(request.owner_principal_type.value_or(""), ":", name);
}

// A client asks for the longest period with any number below 1.
int64_t GrantedPeriod(int64_t asked_ms, int64_t longest_ms) {
  return asked_ms > 0 ? std::min(asked_ms, longest_ms) : longest_ms;
}

// The metadata log holds every change but not its author, and the answers have no room for a
// message.
void LogTokenResult(const BrokerServices& services, const Session& session, const char* verb,
                    const TokenResult& result) {
  static LogEvery refusals;
  if (result.error == ErrorCode::kNone) {
    LOG(INFO) << "audit: " << AclNameText(session.principal()) << " from "
              << session.peer.ToString() << " " << verb << " delegation token " << result.token.id
              << " of " << AclNameText(result.token.owner);
  } else if (uint64_t held = 0;
             !result.message.empty() && refusals.TryTake(services.clock.NowNs(), &held)) {
    LOG(WARNING) << "refused a request of " << AclNameText(session.principal())
                 << " about a delegation token: " << result.message << HeldBackSuffix(held);
  }
}

// `period_of(settings)` gives TokenExpiryChange::period_ms.
template <typename Request, typename PeriodOf>
void ChangeExpiry(const BrokerServices& services, RequestContext context, const Request& request,
                  const char* verb, PeriodOf period_of) {
  using Response = Request::Response;
  const auto refuse = [&](ErrorCode error) {
    context.Reply(Response{.error_code = error, .expiry_timestamp_ms = -1});
  };
  const ErrorCode error = AdmitTokenRequest(context.session());
  if (error != ErrorCode::kNone) return refuse(error);
  const DelegationTokens* const tokens = EnabledTokens(services);
  if (tokens == nullptr) return refuse(ErrorCode::kDelegationTokenAuthDisabled);
  const std::optional<std::string> id = tokens->FindId(request.hmac);
  if (!id.has_value())
    return context.Reply(Response{.error_code = ErrorCode::kDelegationTokenNotFound});
  TokenExpiryChange change{*id, std::string(context.session().principal()),
                           period_of(tokens->settings())};
  change.is_renewal = Request::kApiKey == ApiKey::kRenewDelegationToken;
  services.controller->ChangeTokenExpiry(
      std::move(change),
      [&services, verb, context = std::move(context)](const TokenResult& result) mutable {
        LogTokenResult(services, context.session(), verb, result);
        context.Reply(Response{.error_code = result.error,
                               .expiry_timestamp_ms = result.token.expiry_time_ms});
      });
}

bool IsManagedByAny(const DelegationToken& token, const PrincipalSet& principals) {
  const auto is_named = [&](const std::string& principal) {
    return principals.contains(principal);
  };
  return is_named(token.owner) || is_named(token.requester) ||
         std::ranges::any_of(token.renewers, is_named);
}

bool MayDescribe(const Rights& rights, const Session& session, const DelegationToken& token) {
  return token.IsManagedBy(session.principal()) ||
         rights.WouldAllow(AclOperation::kDescribe,
                           {AclResourceType::kDelegationToken, token.id}) ||
         rights.WouldAllow(AclOperation::kDescribeTokens, {AclResourceType::kUser, token.owner});
}

proto::DescribeDelegationTokenResponse::Token DescribeToken(const DelegationToken& token,
                                                            absl::string_view hmac) {
  proto::DescribeDelegationTokenResponse::Token answer{.issue_timestamp = token.issue_time_ms,
                                                       .expiry_timestamp = token.expiry_time_ms,
                                                       .max_timestamp = token.max_time_ms,
                                                       .token_id = token.id,
                                                       .hmac = hmac};
  NamePrincipals(token.owner, token.requester, answer);
  for (const std::string& renewer : token.renewers) {
    const auto [type, name] = TypeAndName(renewer);
    answer.renewers.push_back({.principal_type = type, .principal_name = name});
  }
  return answer;
}

}  // namespace

ErrorCode AdmitTokenRequest(const Session& session) {
  const bool is_refused =
      session.principal() == Session::kAnonymous || IsLoggedInByDelegationToken(session);
  return is_refused ? ErrorCode::kDelegationTokenRequestNotAllowed : ErrorCode::kNone;
}

ErrorCode AdmitTokenCreation(const BrokerServices& services, const RequestContext& context,
                             const CreateTokenRequest& request) {
  const ErrorCode error = AdmitTokenRequest(context.session());
  if (error != ErrorCode::kNone) return error;
  const std::string owner = OwnerOf(request, context.session());
  if (owner != context.session().principal() &&
      !Rights(services, context)
           .Allows(AclOperation::kCreateTokens, {AclResourceType::kUser, owner})) {
    return ErrorCode::kDelegationTokenAuthorizationFailed;
  }
  const bool names_only_users = absl::StartsWith(owner, "User:") &&
                                std::ranges::all_of(request.renewers, [](const auto& renewer) {
                                  return renewer.principal_type == "User";
                                });
  return names_only_users ? ErrorCode::kNone : ErrorCode::kInvalidPrincipalType;
}

void HandleCreateDelegationToken(const BrokerServices& services, RequestContext context) {
  CreateTokenRequest request;
  if (!context.Decode(request)) return;
  const DelegationTokens* const tokens = EnabledTokens(services);
  NewToken token{OwnerOf(request, context.session()), std::string(context.session().principal())};
  const ErrorCode error = AdmitTokenCreation(services, context, request);
  if (error != ErrorCode::kNone || tokens == nullptr) {
    CreateTokenRequest::Response refusal{
        .error_code = error != ErrorCode::kNone ? error : ErrorCode::kDelegationTokenAuthDisabled,
        .issue_timestamp_ms = -1,
        .expiry_timestamp_ms = -1,
        .max_timestamp_ms = -1};
    NamePrincipals(token.owner, token.requester, refusal);
    return context.Reply(refusal);
  }
  for (const auto& renewer : request.renewers) token.renewers.push_back(PrincipalOf(renewer));
  token.expiry_period_ms = tokens->settings().expiry_time_ms;
  token.max_period_ms = GrantedPeriod(request.max_lifetime_ms, tokens->settings().max_lifetime_ms);
  auto reply = [&services, tokens,
                context = std::move(context)](const TokenResult& result) mutable {
    LogTokenResult(services, context.session(), "created", result);
    CreateTokenRequest::Response response{.error_code = result.error};
    if (result.error != ErrorCode::kNone) return context.Reply(response);
    const std::string hmac = tokens->HmacOf(result.token.id);
    NamePrincipals(result.token.owner, result.token.requester, response);
    response.issue_timestamp_ms = result.token.issue_time_ms;
    response.expiry_timestamp_ms = result.token.expiry_time_ms;
    response.max_timestamp_ms = result.token.max_time_ms;
    response.token_id = result.token.id;
    response.hmac = hmac;
    context.Reply(response);
  };
  services.controller->CreateToken(std::move(token), std::move(reply));
}

void HandleRenewDelegationToken(const BrokerServices& services, RequestContext context) {
  proto::RenewDelegationTokenRequest request;
  if (!context.Decode(request)) return;
  ChangeExpiry(services, std::move(context), request, "renewed",
               [&](const DelegationTokenSettings& settings) {
                 return GrantedPeriod(request.renew_period_ms, settings.expiry_time_ms);
               });
}

void HandleExpireDelegationToken(const BrokerServices& services, RequestContext context) {
  proto::ExpireDelegationTokenRequest request;
  if (!context.Decode(request)) return;
  const int64_t period_ms = request.expiry_time_period_ms;
  ChangeExpiry(services, std::move(context), request,
               period_ms < 0 ? "removed" : "set the expiry of",
               [&](const DelegationTokenSettings&) {
                 return period_ms < 0 ? std::nullopt : std::optional(period_ms);
               });
}

void HandleDescribeDelegationToken(const BrokerServices& services, RequestContext context) {
  proto::DescribeDelegationTokenRequest request;
  if (!context.Decode(request)) return;
  proto::DescribeDelegationTokenResponse response{.error_code =
                                                      AdmitTokenRequest(context.session())};
  if (response.error_code != ErrorCode::kNone) return context.Reply(response);
  const DelegationTokens* const tokens = EnabledTokens(services);
  if (tokens == nullptr) {
    response.error_code = ErrorCode::kDelegationTokenAuthDisabled;
    return context.Reply(response);
  }
  PrincipalSet owners;
  if (request.owners.has_value()) {
    for (const auto& owner : *request.owners) owners.insert(PrincipalOf(owner));
  }
  const Rights rights(services, context);
  const std::shared_ptr<const MetadataImage> image = services.metadata.Current();
  std::deque<std::string> hmacs;  // The response points into them.
  for (const auto& [id, token] : image->delegation_tokens()) {
    if (request.owners.has_value() && !IsManagedByAny(token, owners)) continue;
    if (!MayDescribe(rights, context.session(), token)) continue;
    response.tokens.push_back(DescribeToken(token, hmacs.emplace_back(tokens->HmacOf(id))));
  }
  context.Reply(response);
}

}  // namespace gyre
