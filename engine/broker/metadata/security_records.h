// ACLs, SCRAM credentials and delegation tokens as the metadata log stores them. Records are taken
// as they are, since Kafka stores some values that this broker would refuse; the users of a table
// check its values.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_METADATA_SECURITY_RECORDS_H_
#define GYRE_ENGINE_BROKER_METADATA_SECURITY_RECORDS_H_

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/security/acl/acl.h"

namespace gyre {

struct MetadataRecordFrame;

struct ScramUser {
  std::string name;
  int8_t mechanism = 0;  // 1: SCRAM-SHA-256, 2: SCRAM-SHA-512

  std::strong_ordering operator<=>(const ScramUser&) const = default;
};

// The keys (RFC 5802) allow guessing the password offline, so no log line or answer may show them.
struct StoredScramCredential {
  std::string salt;
  std::string stored_key;
  std::string server_key;
  int32_t iterations = 0;
};
using ScramTable = std::map<ScramUser, StoredScramCredential>;

// A token without its HMAC, which each broker computes from the id and the cluster's secret.
struct DelegationToken {
  // True for the owner, the requester and the renewers.
  bool IsManagedBy(absl::string_view principal) const;
  bool HasExpired(int64_t wall_time_ms) const {
    return expiry_time_ms < wall_time_ms || max_time_ms < wall_time_ms;
  }

  std::string id;
  std::string owner;  // "User:alice", like the other principals
  std::string requester;
  std::vector<std::string> renewers;
  int64_t issue_time_ms = 0;
  int64_t expiry_time_ms = 0;
  int64_t max_time_ms = 0;  // no renewal goes beyond this time
};
using DelegationTokenTable = std::map<std::string, DelegationToken, std::less<>>;  // by id

// Each function returns the frame of one record.
std::string EncodeAclRecord(const Uuid& id, const Acl& acl);
std::string EncodeAclRemoval(const Uuid& id);
std::string EncodeScramRecord(const ScramUser& user, const StoredScramCredential& credential);
std::string EncodeScramRemoval(const ScramUser& user);
std::string EncodeTokenRecord(const DelegationToken& token);
std::string EncodeTokenRemoval(absl::string_view id);

// Precondition: `frame` is a record or a removal of the table's kind. Errors are those of
// DecodeMetadataRecord.
absl::Status ApplyAclRecord(const MetadataRecordFrame& frame, AclTable& table);
absl::Status ApplyScramRecord(const MetadataRecordFrame& frame, ScramTable& table);
absl::Status ApplyTokenRecord(const MetadataRecordFrame& frame, DelegationTokenTable& table);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_METADATA_SECURITY_RECORDS_H_
