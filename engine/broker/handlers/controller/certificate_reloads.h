// Kafka's way to reload a certificate (KIP-226): a config call sets a listener's store location.
// Here the location must be the configured one, so a client cannot make the broker open another
// file, and no TLS setting or password reaches the metadata log (decision 0031).
//
// Threads: a handler, which waits for the files.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CERTIFICATE_RELOADS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CERTIFICATE_RELOADS_H_

#include <vector>

#include "engine/broker/config/broker_config.h"
#include "engine/broker/controller/metadata_controller.h"

namespace gyre {

// Takes the edits of TLS settings out of `change`. Deletions stay, because Kafka may have stored
// such settings in the data directory.
std::vector<ConfigEdit> TakeTlsEdits(ConfigChange& change);

// Serves the edits that were taken out of `change`. Precondition: the ACLs allow the change.
ConfigChangeResult ReloadCertificates(const BrokerConfig& config, const ConfigChange& change,
                                      const std::vector<ConfigEdit>& edits, bool validate_only);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CERTIFICATE_RELOADS_H_
