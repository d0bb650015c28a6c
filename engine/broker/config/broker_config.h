// The broker's own settings, as its flags gave them. The rows in flag_settings.cc take
// their defaults from the initial values here.
//
// Threads: immutable value.
#ifndef GYRE_ENGINE_BROKER_CONFIG_BROKER_CONFIG_H_
#define GYRE_ENGINE_BROKER_CONFIG_BROKER_CONFIG_H_

#include <cstdint>
#include <string>

#include "engine/broker/config/cluster_config.h"
#include "engine/broker/config/group_config.h"
#include "engine/broker/config/security_settings.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/config/transaction_config.h"
#include "engine/storage/cleaning/cleaner_config.h"
#include "engine/storage/producers/producer_budget.h"

namespace gyre {

class CertificateReloader;
class ServerFlags;

// The settings for creating a topic that holds the broker's own state.
struct InternalTopicConfig {
  int32_t num_partitions = 50;
  int32_t segment_bytes = 104857600;
  // These two apply in a cluster only.
  int16_t replication_factor = 3;
  int32_t min_isr = 2;  // The offsets topic takes the cluster's default instead.
};

// When the metadata log gets a snapshot, and how much history stays behind the newest snapshot.
struct MetadataLogSettings {
  int64_t bytes_between_snapshots = 20 << 20;
  int64_t snapshot_interval_ms = 3'600'000;  // 0: age alone causes no snapshot
  int64_t retention_bytes = 100 << 20;       // -1: no limit
  int64_t retention_ms = 604'800'000;        // -1: no limit
  // Small, because only whole segments are removed; the largest batch still fits.
  int64_t segment_bytes = 16 << 20;
};

// The windows that determine the bursts of client quotas.
struct QuotaWindows {
  int32_t count = 11;
  int32_t size_seconds = 1;
};

struct BrokerConfig {
  int32_t node_id = 1;
  std::string cluster_id;  // as in the data directory's meta.properties
  // Borrowed. Null for a broker that no flags configure; its flags are then no broker configs.
  ServerFlags* server_flags = nullptr;
  CertificateReloader* certificates = nullptr;  // borrowed; null without a server
  int32_t num_partitions = 1;
  int16_t default_replication_factor = 1;
  bool auto_create_topics_enable = true;
  // The most bytes of records in one Fetch response (Kafka's fetch.max.bytes).
  // The first batch may exceed the limit.
  int32_t fetch_max_bytes = 57671680;
  int32_t fetch_session_cache_slots = 1000;
  int32_t fetch_session_cache_bytes = 32 << 20;
  // No flag: only simulations, whose readers have few partitions, change it (decision 0083).
  int32_t implicit_session_min_partitions = 16;
  ClusterConfig cluster;
  ProducerLimits producers;
  CleanerConfig cleaner;
  TopicConfigDefaults topic_defaults;
  GroupConfig groups;
  ShareCoordinatorConfig share_coordinator;
  TransactionConfig transactions;
  SecuritySettings security;
  MetadataLogSettings metadata_log;
  QuotaWindows quota_windows;
  InternalTopicConfig offsets_topic;
  InternalTopicConfig transactions_topic;
  InternalTopicConfig share_groups_topic;
  // Every topic has metrics of its own while the broker has at most this many partitions.
  int32_t metrics_max_partitions = 5000;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_BROKER_CONFIG_H_
