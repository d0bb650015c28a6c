// The settings that every connection of one Kafka client shares.
//
// Threads: a value.
#ifndef GYRE_ENGINE_CLIENT_CLIENT_OPTIONS_H_
#define GYRE_ENGINE_CLIENT_CLIENT_OPTIONS_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "engine/client/host_names.h"
#include "engine/network/connector.h"
#include "engine/network/connector_layer.h"

namespace gyre {

// security/client_security.h implements this, so a plain client links no OpenSSL.
class LayerFactory {
 public:
  virtual ~LayerFactory() = default;

  // `host` is the name that the server's certificate must have. Null means plain text.
  virtual std::unique_ptr<ConnectorLayer> NewLayer(const std::string& host,
                                                   const std::string& client_id) const = 0;
  virtual bool logs_in() const = 0;
};

struct ClientOptions {
  std::string client_id;                                   // sent in the header of every request
  int64_t timeout_ns = 0;                                  // the longest wait for one answer
  std::shared_ptr<const LayerFactory> security = nullptr;  // null: plain text without a login

  std::unique_ptr<ConnectorLayer> NewLayer(const std::string& host) const {
    return security == nullptr ? nullptr : security->NewLayer(host, client_id);
  }
  absl::StatusOr<ConnectionHandle> Connect(Connector& connector, const NamedAddress& peer) const {
    if (peer.addresses == nullptr) return connector.Connect(peer, NewLayer(peer.name));
    return connector.ConnectToOneOf(peer.addresses, NewLayer(peer.name));
  }
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_CLIENT_OPTIONS_H_
