#include "tools/gyred/gyred_flags.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/config/flag_text.h"
#include "gflags/gflags.h"
#include "tools/gyred/flags/cluster_values.h"
#include "tools/gyred/flags/security_values.h"

namespace gyre {

namespace {

bool IsSet(const char* flag) {
  return gflags::GetCommandLineFlagInfoOrDie(flag).current_value == "true";
}

// A flag that was given keeps its value.
void SetFlagDefault(const char* flag, int64_t value) {
  gflags::SetCommandLineOptionWithMode(flag, absl::StrCat(value).c_str(),
                                       gflags::SET_FLAGS_DEFAULT);
}

constexpr char kNetworkThreads[] = "num_network_threads";
constexpr char kLargestRequest[] = "socket_request_max_bytes";

// If memory is short and the flag was not given, lowers its default to a size that fits.
absl::Status FitLargestRequest(BrokerServerOptions& options) {
  options.keeps_largest_request = !gflags::GetCommandLineFlagInfoOrDie(kLargestRequest).is_default;
  SocketServerOptions network = options.network;
  GYRE_RETURN_IF_ERROR(SetDefaultMemoryLimit(options, &network));
  const int64_t largest_bytes = network.processor.connection.socket_request_max_bytes;
  int64_t& bytes = options.network.processor.connection.socket_request_max_bytes;
  if (bytes == largest_bytes) return absl::OkStatus();
  bytes = largest_bytes;
  SetFlagDefault(kLargestRequest, largest_bytes);
  return absl::OkStatus();
}

// A listener that names ::1 gets that address. Another listener on localhost with the same port
// then binds only 127.0.0.1.
void ShareLocalhost(BrokerServerOptions& options) {
  if (!options.admin.enabled) return;
  Endpoint& admin = options.admin.endpoint;
  for (ListenerOptions& listener : options.network.listeners) {
    Endpoint& endpoint = listener.endpoint;
    if (WantSameAddress(Ipv6Localhost(endpoint), admin)) endpoint.is_localhost = false;
    if (WantSameAddress(Ipv6Localhost(admin), endpoint)) admin.is_localhost = false;
  }
}

// The given flags that describe the broker rather than this run of the program.
FlagValues LastingFlags(const FlagRegistry& flags) {
  FlagValues values = flags.Given();
  for (const char* name : {"flagfile", "config", "check_config", "takeover"}) values.erase(name);
  return values;
}

}  // namespace

void FitNetworkThreadsToCpus(const doctor::ProcessFacts& process) {
  SetFlagDefault(kNetworkThreads, std::min<int64_t>(process.usable_cpu_count(),
                                                    SocketServerOptions().num_network_threads));
}

absl::StatusOr<BrokerServerOptions> OptionsFromFlags(const FlagRegistry& flags) {
  BrokerServerOptions options;
  GYRE_RETURN_IF_ERROR(flags.Apply(options));
  GYRE_RETURN_IF_ERROR(ApplyClusterFlags(flags.Given(), options));
  GYRE_ASSIGN_OR_RETURN(options.broker.config.security,
                        SecurityFromFlags(flags, options.network.listeners));
  ShareLocalhost(options);
  // A lowered default must not lower the count that a live change or a stored config can reach.
  if (gflags::GetCommandLineFlagInfoOrDie(kNetworkThreads).is_default) {
    options.network.planned_network_threads = SocketServerOptions().num_network_threads;
  }
  GYRE_RETURN_IF_ERROR(FitLargestRequest(options));
  return options;
}

std::string HelpText(const FlagRegistry& flags) {
  return absl::StrCat(
      "gyred: a broker that speaks the Kafka protocol, on io_uring.\n\n"
      "  gyred --log_dirs=/var/lib/gyre --listeners=PLAINTEXT://127.0.0.1:9092\n"
      "  gyred --config=server.properties\n\n"
      "SIGTERM, SIGINT or SIGHUP drains and stops it; SIGUSR1 prints its metrics to stderr.\n"
      "Flags marked live can be changed while it runs.\n",
      flags.Help(IsSet("helpfull")));
}

std::vector<std::string> FlagsAsArguments(const FlagRegistry& flags, const FlagValues& instead) {
  FlagValues values = LastingFlags(flags);
  for (const auto& [name, value] : instead) {
    values[name] = value;
    if (value == gflags::GetCommandLineFlagInfoOrDie(name.c_str()).default_value)
      values.erase(name);
  }
  std::vector<std::string> arguments;
  arguments.reserve(values.size());
  for (const auto& [name, value] : values)
    arguments.push_back(absl::StrCat("--", name, "=", value));
  return arguments;
}

std::string CheckConfigText(const FlagRegistry& flags, const std::vector<std::string>& remarks) {
  // Scripts compare the output with this line.
  constexpr char kValid[] = "gyred: the configuration is valid\n";
  if (CurrentFlagValue("config").empty()) return kValid;
  std::string text = absl::StrCat("# ", kValid);
  for (const std::string& remark : remarks) absl::StrAppend(&text, "# ", remark, "\n");
  for (const auto& [name, value] : LastingFlags(flags))
    absl::StrAppend(&text, FlagFileLine(name, value), "\n");
  return text;
}

bool HelpWanted() { return IsSet("help") || IsSet("helpfull") || IsSet("helpshort"); }
bool VersionWanted() { return IsSet("version"); }
bool CheckConfigWanted() { return IsSet("check_config"); }

}  // namespace gyre
