// Reads the TLS and SASL settings with which a member of a cluster calls other nodes. As in Kafka,
// a call has the settings of the listener that it goes to: the controllers' listener, or the
// inter-broker listener.
//
// Threads: any; reads files.
#ifndef GYRE_TOOLS_GYRED_NODE_SECURITY_H_
#define GYRE_TOOLS_GYRED_NODE_SECURITY_H_

#include <memory>

#include "absl/status/statusor.h"
#include "engine/broker/config/broker_config.h"
#include "engine/client/security/client_security.h"

namespace gyre {

// Null: plain text without a login.
struct NodeSecurity {
  std::shared_ptr<const ClientSecurity> to_controllers;
  std::shared_ptr<const ClientSecurity> to_brokers;
};

// A single node calls nobody, and gets two nulls. An error names the setting to change.
absl::StatusOr<NodeSecurity> ReadNodeSecurity(const BrokerConfig& config);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_NODE_SECURITY_H_
