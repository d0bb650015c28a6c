// The state of the cluster at one offset of the metadata log: topics with their partitions and
// configs, brokers, quotas, ACLs, users, feature levels. An image never changes; only MetadataDelta
// makes the next image, from records in log order.
//
// Successive images share their unchanged parts. A delta copies only the shards of the topic tables
// that it touches, so a change of one topic costs a 64th of a full copy.
//
// Threads: immutable.
#ifndef GYRE_ENGINE_BROKER_METADATA_METADATA_IMAGE_H_
#define GYRE_ENGINE_BROKER_METADATA_METADATA_IMAGE_H_

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/config/config_resource.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/metadata/kept_records.h"
#include "engine/broker/metadata/security_records.h"
#include "engine/broker/quotas/quota_rules.h"
#include "engine/broker/security/acl/acl.h"

namespace gyre {

namespace proto {
struct BrokerRegistrationChangeRecord;
struct ClientQuotaRecord;
struct PartitionChangeRecord;
struct PartitionRecord;
struct RegisterBrokerRecord;
}  // namespace proto

struct MetadataRecordFrame;

inline constexpr int32_t kNoLeader = -1;
// No controller gives out a higher partition number. The limit bounds the allocation that a damaged
// record can cause.
inline constexpr int32_t kMaxPartitionNumber = 1'000'000;

struct PartitionImage {
  int32_t leader = kNoLeader;
  int32_t leader_epoch = -1;
  int32_t partition_epoch = -1;
  std::vector<int32_t> replicas;
  std::vector<int32_t> isr;
  std::vector<int32_t> removing_replicas;
  std::vector<int32_t> adding_replicas;
  std::vector<Uuid> directories;
  // Replicas that may become leader without being in sync (KIP-966). Only Kafka adds any.
  std::vector<int32_t> eligible_leader_replicas;
  std::vector<int32_t> last_known_elr;
  int8_t leader_recovery_state = 0;

  bool operator==(const PartitionImage&) const = default;
};

struct TopicImage {
  std::string name;
  Uuid id;
  // Index = partition number. An element without replicas has no record yet.
  std::vector<PartitionImage> partitions;
  TopicConfigOverrides configs;
};

struct BrokerEndpointImage {
  std::string name;
  std::string host;
  uint16_t port = 0;
  int16_t security_protocol = 0;
};

struct BrokerImage {
  int32_t id = -1;
  int64_t epoch = -1;
  Uuid incarnation_id;
  bool fenced = true;
  std::string rack;
  bool has_rack = false;
  std::vector<BrokerEndpointImage> endpoints;
  std::map<std::string, int16_t> max_feature_levels;
  // The broker is handing its partitions over before it stops, and must join no ISR (KIP-841). Only
  // a new registration ends this state.
  bool in_controlled_shutdown = false;
  // The ids of the broker's data directories that are online; empty before KIP-858.
  std::vector<Uuid> directories;
};

using ConfigTable = std::map<ConfigResource, TopicConfigOverrides>;
// Pairs of a resource and the name of one of its configs.
using ConfigKeys = std::set<std::pair<ConfigResource, std::string>>;

class MetadataImage {
 public:
  static constexpr size_t kShardCount = 64;
  using TopicPtr = std::shared_ptr<const TopicImage>;

  MetadataImage();

  // Null when there is none.
  TopicPtr FindTopic(absl::string_view name) const;
  TopicPtr FindTopic(const Uuid& id) const;
  // The name of a topic that `name` collides with ('.' against '_'), itself
  // excepted; empty when there is none.
  std::string FindCollision(absl::string_view name) const;
  // Sorted by name.
  std::vector<TopicPtr> Topics() const;
  // Cheaper than Topics. The pointers are valid as long as the image.
  std::vector<const TopicImage*> UnsortedTopics() const;
  size_t topic_count() const { return topic_count_; }

  const std::map<int32_t, BrokerImage>& brokers() const { return brokers_; }
  const std::map<std::string, int16_t, std::less<>>& features() const { return features_; }
  // 0 for a feature that is off. features.h has the names.
  int16_t FeatureLevel(absl::string_view name) const;
  // Configs of everything but topics. A resource without configs has no entry.
  const ConfigTable& other_configs() const { return *other_configs_; }
  // The configs that are set on any resource; empty for an unknown resource.
  const TopicConfigOverrides& ConfigsOf(const ConfigResource& resource) const;
  // Never null. Images share the object until a quota changes.
  const std::shared_ptr<const QuotaRules>& quotas() const { return quotas_; }
  // Never null. Images share the object until an ACL changes.
  const std::shared_ptr<const AclTable>& acls() const { return acls_; }
  const ScramTable& scram_credentials() const { return *scram_credentials_; }
  const DelegationTokenTable& delegation_tokens() const { return *delegation_tokens_; }
  const KeptRecords& kept_records() const { return *kept_records_; }
  // One past the highest producer id that any block handed out; 0 = none yet.
  int64_t next_producer_id() const { return next_producer_id_; }

  // The offset and epoch of the last record applied. The offset is -1 before the first record.
  int64_t offset() const { return offset_; }
  int32_t epoch() const { return epoch_; }

  // Ends the process if the image's tables contradict each other, which no records can cause.
  void CheckInvariants() const;

 private:
  friend class MetadataDelta;
  using NameShard = absl::flat_hash_map<std::string, TopicPtr>;
  using IdShard = absl::flat_hash_map<Uuid, TopicPtr>;
  // Collision key to the names that share it; only names with '.' or '_'.
  using CollisionShard = absl::flat_hash_map<std::string, std::vector<std::string>>;

  static size_t ShardOf(absl::string_view name);
  static size_t ShardOf(const Uuid& id);

  std::array<std::shared_ptr<const NameShard>, kShardCount> by_name_;
  std::array<std::shared_ptr<const IdShard>, kShardCount> by_id_;
  std::array<std::shared_ptr<const CollisionShard>, kShardCount> collisions_;
  size_t topic_count_ = 0;
  std::map<int32_t, BrokerImage> brokers_;
  std::map<std::string, int16_t, std::less<>> features_;
  std::shared_ptr<const ConfigTable> other_configs_ = std::make_shared<const ConfigTable>();
  std::shared_ptr<const QuotaRules> quotas_ = std::make_shared<const QuotaRules>();
  std::shared_ptr<const AclTable> acls_ = std::make_shared<const AclTable>();
  std::shared_ptr<const ScramTable> scram_credentials_ = std::make_shared<const ScramTable>();
  std::shared_ptr<const DelegationTokenTable> delegation_tokens_ =
      std::make_shared<const DelegationTokenTable>();
  std::shared_ptr<const KeptRecords> kept_records_ = std::make_shared<const KeptRecords>();
  int64_t next_producer_id_ = 0;
  int64_t offset_ = -1;
  int32_t epoch_ = 0;
};

// Records since an image, applied one by one; Finish() gives the image that
// includes them.
//
// Threads: one at a time.
// Owns: the base image and copies of the topics it changed.
class MetadataDelta {
 public:
  explicit MetadataDelta(std::shared_ptr<const MetadataImage> base);

  // `value` is a whole metadata record (frame and body, see metadata_record.h).
  // INVALID_ARGUMENT when it is malformed or names something that does not
  // exist, UNIMPLEMENTED when its type or version is newer than this program;
  // the delta is then not to be used further.
  absl::Status Apply(absl::string_view value);

  const std::shared_ptr<const MetadataImage>& base() const { return base_; }
  // Topics that exist now and were created or changed by the delta. MetadataChanges names their
  // partitions.
  std::vector<MetadataImage::TopicPtr> ChangedTopics() const;
  // Topics of the base image that the delta removed.
  const std::vector<MetadataImage::TopicPtr>& removed_topics() const { return removed_; }
  // The ids of removed_topics(), and of topics that the delta both created and removed.
  const std::vector<Uuid>& removed_topic_ids() const { return removed_ids_; }
  // The configs, other than those of topics, that a record has set or deleted.
  const ConfigKeys& written_configs() const { return written_configs_; }

  // `offset` and `epoch` of the last record. Only the const methods may be called afterwards.
  std::shared_ptr<const MetadataImage> Finish(int64_t offset, int32_t epoch);

 private:
  // A copy that may be changed; null when there is no such topic.
  TopicImage* Mutable(const Uuid& id);
  MetadataImage::TopicPtr Find(absl::string_view name) const;
  TopicImage* AddChanged(std::shared_ptr<TopicImage> topic);

  absl::Status ApplyTopic(absl::string_view name, const Uuid& id);
  absl::Status RemoveTopic(const Uuid& id);
  absl::Status SetConfig(int8_t resource_type, absl::string_view resource, absl::string_view name,
                         const absl::string_view* value);
  absl::Status ApplyPartition(const proto::PartitionRecord& record);
  absl::Status ApplyPartitionChange(const proto::PartitionChangeRecord& record);
  absl::Status ApplyRegisterBroker(const proto::RegisterBrokerRecord& record);
  absl::Status ApplyBrokerChange(const proto::BrokerRegistrationChangeRecord& record);
  absl::Status SetFenced(int32_t broker_id, bool fenced);
  absl::Status ApplyQuota(const proto::ClientQuotaRecord& record);
  // An empty name stands for all topics.
  absl::Status ClearEligibleReplicas(absl::string_view topic_name);
  absl::Status Interpret(const MetadataRecordFrame& frame);

  template <typename Record, typename Function>
  absl::Status DecodeAndApply(const MetadataRecordFrame& frame, Function apply);

  std::shared_ptr<const MetadataImage> base_;
  std::map<Uuid, std::shared_ptr<TopicImage>> changed_;
  // Indexes changed_ by name. Each key points into its topic.
  absl::flat_hash_map<absl::string_view, std::shared_ptr<TopicImage>> changed_by_name_;
  std::vector<MetadataImage::TopicPtr> removed_;
  std::vector<Uuid> removed_ids_;
  absl::flat_hash_set<Uuid> is_removed_;  // of the base's topics
  ConfigKeys written_configs_;
  // Takes all changes but those of topics; its topic tables equal the base's until Finish.
  std::shared_ptr<MetadataImage> next_;
  // The copies that next_ points to, made at their first change.
  std::shared_ptr<ConfigTable> other_configs_;
  std::shared_ptr<QuotaRules> quotas_;
  std::shared_ptr<AclTable> acls_;
  std::shared_ptr<ScramTable> scram_credentials_;
  std::shared_ptr<DelegationTokenTable> delegation_tokens_;
  std::shared_ptr<KeptRecords> kept_records_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_METADATA_METADATA_IMAGE_H_
