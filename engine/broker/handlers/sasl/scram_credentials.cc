#include "engine/broker/handlers/sasl/scram_credentials.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/security_records.h"
#include "engine/broker/security/acl/acl_text.h"
#include "engine/sasl/scram.h"
#include "glog/logging.h"
#include "proto/alter_user_scram_credentials.h"
#include "proto/describe_user_scram_credentials.h"
#include "proto/wire/error_code.h"

namespace gyre {
namespace {

using AlterScramRequest = proto::AlterUserScramCredentialsRequest;
using AlterScramResponse = proto::AlterUserScramCredentialsResponse;
using Description = proto::DescribeUserScramCredentialsResponse::Result;

Description Describe(const ScramTable& table, absl::string_view name, int mention_count) {
  if (mention_count > 1)
    return {name, ErrorCode::kDuplicateResource, "The request names the user twice."};
  Description result{name, ErrorCode::kNone, std::nullopt};
  for (auto it = table.lower_bound(ScramUser{std::string(name), INT8_MIN});
       it != table.end() && it->first.name == name; ++it) {
    result.credential_infos.push_back(
        {.mechanism = it->first.mechanism, .iterations = it->second.iterations});
  }
  if (!result.credential_infos.empty()) return result;
  return {name, ErrorCode::kResourceNotFound, "The user has no SCRAM credential."};
}

// The keys stay empty if the input is unusable; the controller then chooses the error.
StoredScramCredential CredentialOf(const AlterScramRequest::Upsertion& upsertion) {
  ScramKeys keys;
  for (const ScramHash hash : {ScramHash::kSha256, ScramHash::kSha512}) {
    if (upsertion.mechanism == static_cast<int8_t>(hash) && !upsertion.salted_password.empty()) {
      keys = DeriveScramKeys(hash, upsertion.salted_password);
    }
  }
  return {std::string(upsertion.salt), std::move(keys.stored_key), std::move(keys.server_key),
          upsertion.iterations};
}

AlterScramResponse RefusalOf(const AlterScramRequest& request) {
  std::set<absl::string_view> names;
  for (const auto& deletion : request.deletions) names.insert(deletion.name);
  for (const auto& upsertion : request.upsertions) names.insert(upsertion.name);
  AlterScramResponse response;
  for (const absl::string_view name : names) {
    response.results.push_back({name, ErrorCode::kClusterAuthorizationFailed, kClusterRefusal});
  }
  return response;
}

// The part of a change that the log may show.
struct AuditedChange {
  bool is_deletion = false;
  ScramHash hash = ScramHash::kSha256;
};
using AuditedChanges = std::map<std::string, AuditedChange>;  // by the user's name

// The metadata log holds every change, but not its author. A user who is named twice is refused,
// so each success has exactly one change.
void Audit(const Session& session, const AuditedChanges& changes,
           const std::vector<ScramChangeResult>& results) {
  constexpr size_t kMaxListed = 10;
  std::string listed;
  size_t count = 0;
  for (const ScramChangeResult& result : results) {
    if (result.error != ErrorCode::kNone || ++count > kMaxListed) continue;
    const AuditedChange& change = changes.at(result.name);
    absl::StrAppend(&listed, change.is_deletion ? " (deleted " : " (set ",
                    change.hash == ScramHash::kSha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512",
                    " of User:", AclNameText(result.name), ")");
  }
  if (count == 0) return;
  if (count > kMaxListed) absl::StrAppend(&listed, " and ", count - kMaxListed, " more");
  LOG(INFO) << "audit: " << AclNameText(session.principal()) << " from " << session.peer.ToString()
            << " changed credentials" << listed;
}

}  // namespace

void HandleDescribeUserScramCredentials(const BrokerServices& services, RequestContext context) {
  proto::DescribeUserScramCredentialsRequest request;
  if (!context.Decode(request)) return;
  proto::DescribeUserScramCredentialsResponse response;
  response.error_message.reset();
  if (!Rights(services, context).Allows(AclOperation::kDescribe, kClusterResource)) {
    response.error_code = ErrorCode::kClusterAuthorizationFailed;
    response.error_message = kClusterRefusal;
    return context.Reply(response);
  }
  const std::shared_ptr<const MetadataImage> image = services.metadata.Current();
  std::map<absl::string_view, int> mentions;
  if (request.users && !request.users->empty()) {
    for (const auto& user : *request.users) ++mentions[user.name];
  } else {
    for (const auto& [user, credential] : image->scram_credentials()) mentions[user.name] = 1;
  }
  for (const auto& [name, count] : mentions)
    response.results.push_back(Describe(image->scram_credentials(), name, count));
  context.Reply(response);
}

void HandleAlterUserScramCredentials(const BrokerServices& services, RequestContext context) {
  AlterScramRequest request;
  if (!context.Decode(request)) return;
  if (!Rights(services, context).Allows(AclOperation::kAlter, kClusterResource))
    return context.Reply(RefusalOf(request));
  std::vector<ScramChange> changes;
  changes.reserve(request.deletions.size() + request.upsertions.size());
  for (const auto& deletion : request.deletions) {
    changes.push_back({{std::string(deletion.name), deletion.mechanism}, std::nullopt});
  }
  for (const auto& upsertion : request.upsertions) {
    changes.push_back(
        {{std::string(upsertion.name), upsertion.mechanism}, CredentialOf(upsertion)});
  }
  context.ReleaseFrame();
  AuditedChanges audited;
  for (const ScramChange& change : changes) {
    audited[change.user.name] = {!change.credential.has_value(),
                                 static_cast<ScramHash>(change.user.mechanism)};
  }
  auto reply = [context = std::move(context), audited = std::move(audited)](
                   const std::vector<ScramChangeResult>& results) mutable {
    Audit(context.session(), audited, results);
    AlterScramResponse response;
    for (const ScramChangeResult& result : results) {
      response.results.push_back({result.name, result.error, std::nullopt});
      if (result.error != ErrorCode::kNone) response.results.back().error_message = result.message;
    }
    context.Reply(response);
  };
  services.controller->AlterScramCredentials(std::move(changes), std::move(reply));
}

}  // namespace gyre
