// The operations that change the cluster, asynchronous and with Kafka's meanings and errors.
// MetadataStore carries them out on a single node. Handlers know only this interface. A member of a
// cluster has no MetadataController, because the member forwards these requests.
//
// Threads: any. `done` runs exactly once, possibly before the call returns, on a handler thread or
// the caller's. By then the change is durable, and the metadata image and this broker's partitions
// show it.
#ifndef GYRE_ENGINE_BROKER_CONTROLLER_METADATA_CONTROLLER_H_
#define GYRE_ENGINE_BROKER_CONTROLLER_METADATA_CONTROLLER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "engine/base/uuid.h"
#include "engine/broker/config/config_resource.h"
#include "engine/broker/config/server_flags.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/controller/provisioner.h"
#include "engine/broker/controller/requester.h"
#include "engine/broker/metadata/security_records.h"
#include "engine/broker/quotas/mutation_gate.h"
#include "engine/broker/quotas/quota_rules.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/wire/error_code.h"

namespace gyre {

struct NewTopicResult {
  std::string name;
  ErrorCode error = ErrorCode::kNone;
  std::string message;  // empty when ok
  // The remaining fields are valid when `error` is kNone. With `validate_only` the result has an id
  // too, which no topic gets.
  Uuid id;
  int32_t num_partitions = -1;
  int16_t replication_factor = -1;
  std::vector<ConfigValue> configs;
};

// A topic by name or by id (the other one is null or zero).
struct TopicSelector {
  std::optional<std::string> name;
  Uuid id;
};

struct DeleteTopicResult {
  std::optional<std::string> name;
  Uuid id;
  ErrorCode error = ErrorCode::kNone;
  std::string message;
};

struct NewPartitions {
  std::string topic;
  int32_t total_count = 0;
  // The replicas of each new partition. Null lets the controller choose.
  std::optional<std::vector<std::vector<int32_t>>> assignments;
};

struct NewPartitionsResult {
  std::string name;
  ErrorCode error = ErrorCode::kNone;
  std::string message;
};

struct ConfigEdit {
  // The protocol's numbers. A request may carry any other number.
  enum class Operation : int8_t { kSet = 0, kDelete = 1, kAppend = 2, kSubtract = 3 };
  std::string key;
  Operation operation = Operation::kSet;
  std::optional<std::string> value;
};

struct ConfigChange {
  ConfigResource resource;
  std::vector<ConfigEdit> edits;
  // Deletes the resource's configs that no edit names.
  bool replaces_all = false;
  // An error says why the client must not change live flags.
  absl::Status flag_permission;
};

struct ConfigChangeResult {
  ConfigResource resource;
  ErrorCode error = ErrorCode::kNone;
  std::string message;
  // The live flags among the changed configs. Valid when `error` is kNone.
  std::vector<FlagChange> flags;
};

struct QuotaChange {
  struct Edit {
    std::string key;
    std::optional<double> value;  // null removes the quota
  };
  QuotaEntity entity;
  std::vector<Edit> edits;
};

struct QuotaChangeResult {
  QuotaEntity entity;
  ErrorCode error = ErrorCode::kNone;
  std::string message;
};

struct AclChangeResult {
  ErrorCode error = ErrorCode::kNone;
  std::string message;
  // The ACLs that were added or removed. Valid when `error` is kNone.
  std::vector<Acl> acls;
};

struct ScramChange {
  ScramUser user;
  std::optional<StoredScramCredential> credential;  // null removes the credential
};

struct ScramChangeResult {
  std::string name;
  ErrorCode error = ErrorCode::kNone;
  std::string message;
};

// The periods of the two token operations are in milliseconds from now.
struct NewToken {
  std::string owner;
  std::string requester;
  std::vector<std::string> renewers;
  int64_t expiry_period_ms = 0;
  int64_t max_period_ms = 0;
};

struct TokenExpiryChange {
  std::string token_id;
  std::string requester;
  std::optional<int64_t> period_ms;  // null removes the token
  bool is_renewal = false;
};

struct TokenResult {
  ErrorCode error = ErrorCode::kNone;
  std::string message;
  DelegationToken token;  // valid when `error` is kNone
};

struct FeatureUpdate {
  // The protocol's numbers. A request may carry any other number.
  enum class Type : int8_t { kUpgrade = 1, kSafeDowngrade = 2, kUnsafeDowngrade = 3 };
  int16_t level = 0;
  Type type = Type::kUpgrade;
};

// By the feature's name.
using FeatureUpdates = std::map<std::string, FeatureUpdate>;

struct FeatureUpdateResult {
  ErrorCode error = ErrorCode::kNone;
  std::string message;
};

class MetadataController : public Provisioner {
 public:
  using CreateTopicsDone = absl::AnyInvocable<void(std::vector<NewTopicResult>)>;
  using DeleteTopicsDone = absl::AnyInvocable<void(std::vector<DeleteTopicResult>)>;
  using CreatePartitionsDone = absl::AnyInvocable<void(std::vector<NewPartitionsResult>)>;
  using AlterConfigsDone = absl::AnyInvocable<void(std::vector<ConfigChangeResult>)>;
  using AlterQuotasDone = absl::AnyInvocable<void(std::vector<QuotaChangeResult>)>;
  using ChangeAclsDone = absl::AnyInvocable<void(std::vector<AclChangeResult>)>;
  using AlterScramDone = absl::AnyInvocable<void(std::vector<ScramChangeResult>)>;
  using TokenDone = absl::AnyInvocable<void(TokenResult)>;
  using UpdateFeaturesDone = absl::AnyInvocable<void(FeatureUpdateResult)>;

  // One result per topic, in order; topics fail one by one, or all where the request is
  // too large. Precondition: names differ. With `validate_only` nothing is changed.
  virtual void CreateTopics(std::vector<NewTopic> topics, bool validate_only,
                            const MutationGate& gate, CreateTopicsDone done) = 0;
  // One result per distinct topic, even if `topics` names the topic several times.
  virtual void DeleteTopics(std::vector<TopicSelector> topics, const MutationGate& gate,
                            DeleteTopicsDone done) = 0;
  // One result per topic, in order. Precondition: names differ.
  virtual void CreatePartitions(std::vector<NewPartitions> topics, bool validate_only,
                                const MutationGate& gate, CreatePartitionsDone done) = 0;
  // One result per change, in order; each change is made whole or not at all. Precondition:
  // resources differ, and ServerFlags::Check has passed the values of live flags. If live flags
  // change, `done` waits until the server has applied them, and may run on any thread.
  virtual void AlterConfigs(std::vector<ConfigChange> changes, bool validate_only,
                            AlterConfigsDone done) = 0;
  // One result per distinct entity; each change is made whole or not at all.
  virtual void AlterQuotas(std::vector<QuotaChange> changes, bool validate_only,
                           AlterQuotasDone done) = 0;
  // One result per ACL, in order. An ACL that exists already is a success.
  virtual void CreateAcls(std::vector<Acl> acls, ChangeAclsDone done) = 0;
  // One result per filter, in order. An ACL is listed under every filter that matches.
  virtual void DeleteAcls(std::vector<AclFilter> filters, ChangeAclsDone done) = 0;
  // One result per distinct user name. A user who is named twice stays unchanged.
  virtual void AlterScramCredentials(std::vector<ScramChange> changes, AlterScramDone done) = 0;
  virtual void CreateToken(NewToken token, TokenDone done) = 0;
  // The expiry stays within the token's maximum lifetime.
  virtual void ChangeTokenExpiry(TokenExpiryChange change, TokenDone done) = 0;
  // Makes all updates or none.
  virtual void UpdateFeatures(FeatureUpdates updates, bool validate_only,
                              UpdateFeaturesDone done) = 0;

  // Provisioner, by CreateTopics.
  void CreateInternalTopic(NewTopic topic, TopicDone done) final;
  void CreateTopicsFor(Requester client, const MutationGate& gate,
                       std::vector<NewTopic> topics) final;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONTROLLER_METADATA_CONTROLLER_H_
