// Reads the file of --client_config, for gyre_load and gyred --doctor: a Kafka client's security
// properties under Java's or librdkafka's names. Errors and notes quote no secret.
//
// Threads: any.
#ifndef GYRE_ENGINE_CLIENT_SECURITY_CLIENT_CONFIG_H_
#define GYRE_ENGINE_CLIENT_SECURITY_CLIENT_CONFIG_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/client/security/client_security.h"
#include "engine/config/properties.h"

namespace gyre {

struct ClientProperties {
  ClientSecurityOptions security;
  std::vector<size_t> unused_lines;
};

absl::StatusOr<ClientProperties> InterpretClientProperties(const std::vector<Property>& properties);

struct ClientConfig {
  std::shared_ptr<const ClientSecurity> security;
  std::string summary;  // the protocol, and the lines that have no effect
};

// Also reads the stores and the token that the file names.
absl::StatusOr<ClientConfig> ReadClientConfig(const std::string& path);

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_SECURITY_CLIENT_CONFIG_H_
