#include "tools/gyred/gyred_flags.h"

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "gflags/gflags.h"

namespace gyre {

namespace {

bool IsSet(const char* flag) {
  return gflags::GetCommandLineFlagInfoOrDie(flag).current_value == "true";
}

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
  gflags::SetCommandLineOptionWithMode(kLargestRequest, absl::StrCat(largest_bytes).c_str(),
                                       gflags::SET_FLAGS_DEFAULT);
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

}  // namespace

absl::StatusOr<BrokerServerOptions> OptionsFromFlags(const FlagRegistry& flags) {
  BrokerServerOptions options;
  GYRE_RETURN_IF_ERROR(flags.Apply(options));
  ShareLocalhost(options);
  GYRE_RETURN_IF_ERROR(FitLargestRequest(options));
  return options;
}

std::string HelpText(const FlagRegistry& flags) {
  return absl::StrCat(
      "gyred: a broker that speaks the Kafka protocol, on io_uring.\n\n"
      "  gyred --log_dirs=/var/lib/gyre --listeners=PLAINTEXT://127.0.0.1:9092\n\n"
      "SIGTERM, SIGINT or SIGHUP drains and stops it; SIGUSR1 prints its metrics to stderr.\n"
      "Flags marked live can be changed while it runs.\n",
      flags.Help(IsSet("helpfull")));
}

std::vector<std::string> FlagsAsArguments(const FlagValues& instead) {
  std::vector<std::string> arguments;
  std::vector<gflags::CommandLineFlagInfo> all;
  gflags::GetAllFlags(&all);
  for (gflags::CommandLineFlagInfo& flag : all) {
    if (instead.contains(flag.name)) flag.current_value = instead.at(flag.name);
    if (flag.current_value == flag.default_value) continue;
    if (flag.name == "flagfile" || flag.name == "takeover") continue;
    arguments.push_back(absl::StrCat("--", flag.name, "=", flag.current_value));
  }
  return arguments;
}

bool HelpWanted() { return IsSet("help") || IsSet("helpfull") || IsSet("helpshort"); }
bool VersionWanted() { return IsSet("version"); }
bool CheckConfigWanted() { return IsSet("check_config"); }

}  // namespace gyre
