#include "engine/broker/metadata/security_records.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "engine/base/status_macros.h"
#include "engine/broker/metadata/metadata_record.h"
#include "proto/access_control_entry_record.h"
#include "proto/delegation_token_record.h"
#include "proto/remove_access_control_entry_record.h"
#include "proto/remove_delegation_token_record.h"
#include "proto/remove_user_scram_credential_record.h"
#include "proto/user_scram_credential_record.h"

namespace gyre {
namespace {

using AclRecord = proto::AccessControlEntryRecord;
using AclRemoval = proto::RemoveAccessControlEntryRecord;
using ScramRecord = proto::UserScramCredentialRecord;
using ScramRemoval = proto::RemoveUserScramCredentialRecord;
using TokenRecord = proto::DelegationTokenRecord;
using TokenRemoval = proto::RemoveDelegationTokenRecord;

}  // namespace

bool DelegationToken::IsManagedBy(absl::string_view principal) const {
  return principal == owner || principal == requester ||
         std::ranges::find(renewers, principal) != renewers.end();
}

std::string EncodeAclRecord(const Uuid& id, const Acl& acl) {
  const AclRecord record{.id = id,
                         .resource_type = static_cast<int8_t>(acl.resource_type),
                         .resource_name = acl.resource_name,
                         .pattern_type = static_cast<int8_t>(acl.pattern),
                         .principal = acl.principal,
                         .host = acl.host,
                         .operation = static_cast<int8_t>(acl.operation),
                         .permission_type = static_cast<int8_t>(acl.permission)};
  return EncodeMetadataRecord(record, 0);
}

std::string EncodeAclRemoval(const Uuid& id) {
  return EncodeMetadataRecord(AclRemoval{.id = id}, 0);
}

std::string EncodeScramRecord(const ScramUser& user, const StoredScramCredential& credential) {
  const ScramRecord record{.name = user.name,
                           .mechanism = user.mechanism,
                           .salt = credential.salt,
                           .stored_key = credential.stored_key,
                           .server_key = credential.server_key,
                           .iterations = credential.iterations};
  return EncodeMetadataRecord(record, 0);
}

std::string EncodeScramRemoval(const ScramUser& user) {
  return EncodeMetadataRecord(ScramRemoval{.name = user.name, .mechanism = user.mechanism}, 0);
}

std::string EncodeTokenRecord(const DelegationToken& token) {
  TokenRecord record{.owner = token.owner,
                     .requester = token.requester,
                     .issue_timestamp = token.issue_time_ms,
                     .max_timestamp = token.max_time_ms,
                     .expiration_timestamp = token.expiry_time_ms,
                     .token_id = token.id};
  for (const std::string& renewer : token.renewers) record.renewers.push_back(renewer);
  return EncodeMetadataRecord(record, 0);
}

std::string EncodeTokenRemoval(absl::string_view id) {
  return EncodeMetadataRecord(TokenRemoval{.token_id = id}, 0);
}

absl::Status ApplyAclRecord(const MetadataRecordFrame& frame, AclTable& table) {
  if (frame.type == AclRemoval::kRecordType) {
    GYRE_ASSIGN_OR_RETURN(const AclRemoval removal, DecodeMetadataRecord<AclRemoval>(frame));
    table.erase(removal.id);
    return absl::OkStatus();
  }
  GYRE_ASSIGN_OR_RETURN(const AclRecord record, DecodeMetadataRecord<AclRecord>(frame));
  table[record.id] = {.resource_type = AclResourceType{record.resource_type},
                      .resource_name = std::string(record.resource_name),
                      .pattern = AclPattern{record.pattern_type},
                      .principal = std::string(record.principal),
                      .host = std::string(record.host),
                      .operation = AclOperation{record.operation},
                      .permission = AclPermission{record.permission_type}};
  return absl::OkStatus();
}

absl::Status ApplyScramRecord(const MetadataRecordFrame& frame, ScramTable& table) {
  if (frame.type == ScramRemoval::kRecordType) {
    GYRE_ASSIGN_OR_RETURN(const ScramRemoval removal, DecodeMetadataRecord<ScramRemoval>(frame));
    table.erase({std::string(removal.name), removal.mechanism});
    return absl::OkStatus();
  }
  GYRE_ASSIGN_OR_RETURN(const ScramRecord record, DecodeMetadataRecord<ScramRecord>(frame));
  table[{std::string(record.name), record.mechanism}] = {
      std::string(record.salt), std::string(record.stored_key), std::string(record.server_key),
      record.iterations};
  return absl::OkStatus();
}

absl::Status ApplyTokenRecord(const MetadataRecordFrame& frame, DelegationTokenTable& table) {
  if (frame.type == TokenRemoval::kRecordType) {
    GYRE_ASSIGN_OR_RETURN(const TokenRemoval removal, DecodeMetadataRecord<TokenRemoval>(frame));
    table.erase(std::string(removal.token_id));
    return absl::OkStatus();
  }
  GYRE_ASSIGN_OR_RETURN(const TokenRecord record, DecodeMetadataRecord<TokenRecord>(frame));
  table[std::string(record.token_id)] = {
      .id = std::string(record.token_id),
      .owner = std::string(record.owner),
      .requester = std::string(record.requester),
      .renewers = std::vector<std::string>(record.renewers.begin(), record.renewers.end()),
      .issue_time_ms = record.issue_timestamp,
      .expiry_time_ms = record.expiration_timestamp,
      .max_time_ms = record.max_timestamp};
  return absl::OkStatus();
}

}  // namespace gyre
