// The services that handlers work with. The broker builds them once and passes them to each.
//
// Threads: immutable; every service is safe from any thread.
#ifndef GYRE_ENGINE_BROKER_API_BROKER_SERVICES_H_
#define GYRE_ENGINE_BROKER_API_BROKER_SERVICES_H_

#include "absl/types/span.h"
#include "engine/broker/api/served_api.h"

namespace gyre {

class Authenticator;
class Authorizer;
class ClientQuotas;
class Clock;
class CodecMemory;
class DeadLetterSender;
class FetchSessionCache;
class Forwarder;
class GroupCoordinator;
class ItemMemory;
class MetadataCache;
class MetadataController;
class ProduceOrder;
class Provisioner;
class ReplicaManager;
class ReplicaMover;
class ReplicationThrottle;
class ShareCoordinator;
class ShareLeader;
class SharePeers;
class ShareStateChannel;
class TransactionChannel;
class TransactionCoordinator;
struct BrokerConfig;
struct BrokerMetrics;

struct BrokerServices {
  absl::Span<const ServedApi> apis;
  const BrokerConfig& config;
  const Clock& clock;
  MetadataCache& metadata;
  ReplicaManager& replicas;
  BrokerMetrics& metrics;
  MetadataController* controller;               // null in a cluster
  ClientQuotas* quotas = nullptr;               // never null while requests are served
  FetchSessionCache* fetch_sessions = nullptr;  // never null while requests are served
  GroupCoordinator* groups = nullptr;           // never null while requests are served
  Authenticator* authenticator = nullptr;       // null: no listener has SASL
  Authorizer* authorizer = nullptr;             // null: everything is allowed
  ItemMemory* item_memory = nullptr;            // null: each request is bounded on its own
  CodecMemory* codec_memory = nullptr;          // null: no bound
  // Never null while requests are served.
  TransactionCoordinator* transactions = nullptr;
  TransactionChannel* transaction_channel = nullptr;
  ProduceOrder* produce_order = nullptr;
  Provisioner* provisioner = nullptr;
  // Null on a single node.
  Forwarder* forwarder = nullptr;
  ReplicationThrottle* leader_throttle = nullptr;
  DeadLetterSender* dead_letters = nullptr;       // never null while requests are served
  ShareCoordinator* share_coordinator = nullptr;  // never null while requests are served
  ShareStateChannel* share_state = nullptr;       // never null while requests are served
  SharePeers* share_peers = nullptr;              // null on a single node
  ShareLeader* share_leader = nullptr;            // never null while requests are served
  ReplicaMover* mover = nullptr;                  // never null while requests are served
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_API_BROKER_SERVICES_H_
