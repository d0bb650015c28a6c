// The code for flags that need more than a copy into an option: values with a syntax of their
// own, and rules between flags. Apply… and Change… are the two halves of a FlagBinding.
// Every error names its flag.
//
// Threads: as for FlagRegistry, which calls these functions.
#ifndef GYRE_TOOLS_GYRED_FLAGS_FLAG_RULES_H_
#define GYRE_TOOLS_GYRED_FLAGS_FLAG_RULES_H_

#include <string>

#include "absl/status/status.h"

namespace gyre {

class BrokerServer;
struct BrokerServerOptions;
struct GroupConfig;

absl::Status ApplyListeners(const std::string& value, BrokerServerOptions& options);
absl::Status ApplyAdvertisedListeners(const std::string& value, BrokerServerOptions& options);
absl::Status ApplyListenerOptions(const std::string& value, BrokerServerOptions& options);
absl::Status ApplyInterBrokerListener(const std::string& value, BrokerServerOptions& options);
absl::Status ApplyControlPlaneListener(const std::string& value, BrokerServerOptions& options);
absl::Status ApplyLostLogDirs(const std::string& value, BrokerServerOptions& options);
absl::Status ApplyLogDirs(const std::string& value, BrokerServerOptions& options);
absl::Status ApplyClusterId(const std::string& value, BrokerServerOptions& options);
absl::Status ApplyReplicaSelector(const std::string& value, BrokerServerOptions& options);
absl::Status ApplyAssignors(const std::string& value, BrokerServerOptions& options);
absl::Status ApplyLaneWeights(const std::string& value, BrokerServerOptions& options);
absl::Status ApplyIoBackend(const std::string& value, BrokerServerOptions& options);
absl::Status ApplyUringDisable(const std::string& value, BrokerServerOptions& options);
absl::Status ApplyAdminListener(const std::string& value, BrokerServerOptions& options);

absl::Status ChangeListenerOptions(const std::string& value, BrokerServer& server);
absl::Status ChangeLaneWeights(const std::string& value, BrokerServer& server);
absl::Status ChangeIpCounts(const std::string& value, BrokerServer& server);
absl::Status ChangeIpRates(const std::string& value, BrokerServer& server);

// Refuses flags that contradict each other. A rule may relate only flags of one subject,
// because a live change fills only the options of its flag's subject.
absl::Status CheckFlagsTogether(const BrokerServerOptions& options);
// The part of CheckFlagsTogether that relates the defaults and bounds of one type of group.
// `prefix` is one of kGroupConfigPrefixes.
absl::Status CheckGroupRangeFlags(const GroupConfig& groups, absl::string_view prefix);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_FLAGS_FLAG_RULES_H_
