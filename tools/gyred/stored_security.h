// Compares the security settings that Kafka's config calls left in the metadata log with the
// settings of this start. Kafka obeys the stored settings and gyred does not (decision 0031), so a
// difference could admit a client that the operator has shut out.
//
// Threads: any; no state.
#ifndef GYRE_TOOLS_GYRED_STORED_SECURITY_H_
#define GYRE_TOOLS_GYRED_STORED_SECURITY_H_

#include <vector>

#include "absl/status/status.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/network/server_options.h"

namespace gyre {

// Names each stored setting with which Kafka would secure one of `listeners` differently. With
// --ignore_stored_security_configs the names only go to the log. No secret is quoted.
absl::Status CheckStoredSecurity(const BrokerConfig& config, const MetadataImage& image,
                                 const std::vector<ListenerOptions>& listeners);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_STORED_SECURITY_H_
