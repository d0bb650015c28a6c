// gyred's command line: Kafka's config names with underscores where Kafka has
// one. Values are checked together, after parsing, so that each bad one is one
// line that says what would be good. The flags are rows of the table in
// engine/broker/config/flag_settings.cc.
#ifndef GYRE_TOOLS_GYRED_GYRED_FLAGS_H_
#define GYRE_TOOLS_GYRED_GYRED_FLAGS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/gyred/broker_server.h"
#include "tools/gyred/doctor/facts.h"
#include "tools/gyred/flags/flag_groups.h"
#include "tools/gyred/flags/flag_registry.h"

namespace gyre {

// Lowers the default of --num_network_threads to the number of CPUs that `process` may use, by
// its affinity and its cgroup's quota (decision 0077).
void FitNetworkThreadsToCpus(const doctor::ProcessFacts& process);

// Builds the options from the flags, and reads the secrets. INVALID_ARGUMENT names the first bad
// flag.
absl::StatusOr<BrokerServerOptions> OptionsFromFlags(const FlagRegistry& flags);

// --help: the flags by subject, with defaults. --helpfull: the libraries' as well.
std::string HelpText(const FlagRegistry& flags);

// Arguments that give another start every flag as it is now, live changes included, except
// that it takes nothing over. A flag file is not read again: it may be meant for another
// version. The values in `instead` replace those of their flags.
std::vector<std::string> FlagsAsArguments(const FlagRegistry& flags, const FlagValues& instead);

// The output of --check_config for valid flags. With --config, the output is a flag file that
// starts the same broker, with `remarks` as comments.
std::string CheckConfigText(const FlagRegistry& flags, const std::vector<std::string>& remarks);

bool HelpWanted();
bool VersionWanted();
bool CheckConfigWanted();

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_GYRED_FLAGS_H_
