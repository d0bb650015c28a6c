#include "engine/broker/metadata/security_records.h"

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "engine/base/status_macros.h"
#include "engine/broker/metadata/metadata_record.h"
#include "proto/access_control_entry_record.h"
#include "proto/remove_access_control_entry_record.h"
#include "proto/remove_user_scram_credential_record.h"
#include "proto/user_scram_credential_record.h"

namespace gyre {
namespace {

using AclRecord = proto::AccessControlEntryRecord;
using AclRemoval = proto::RemoveAccessControlEntryRecord;
using ScramRecord = proto::UserScramCredentialRecord;
using ScramRemoval = proto::RemoveUserScramCredentialRecord;

}  // namespace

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

}  // namespace gyre
