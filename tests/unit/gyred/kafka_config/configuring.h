// Takes a command line through the steps of gyred's main, up to the options.
#ifndef GYRE_TESTS_UNIT_GYRED_KAFKA_CONFIG_CONFIGURING_H_
#define GYRE_TESTS_UNIT_GYRED_KAFKA_CONFIG_CONFIGURING_H_

#include <sys/stat.h>

#include <fstream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/status_macros.h"
#include "gflags/gflags.h"
#include "gtest/gtest.h"
#include "tools/gyred/broker_server.h"
#include "tools/gyred/exposure.h"
#include "tools/gyred/flags/command_line.h"
#include "tools/gyred/flags/flag_groups.h"
#include "tools/gyred/flags/flag_registry.h"
#include "tools/gyred/gyred_flags.h"
#include "tools/gyred/kafka_config/import.h"

namespace gyre {

struct Configured {
  explicit Configured(const std::vector<std::string>& command_line) {
    error = std::string(Run(command_line).message());
  }

  absl::Status Run(const std::vector<std::string>& command_line) {
    const gflags::FlagSaver saver;
    gflags::SetCommandLineOptionWithMode("log_dirs", "somewhere", gflags::SET_FLAGS_DEFAULT);
    FlagRegistry flags(AllFlagGroups());
    GYRE_RETURN_IF_ERROR(ParseCommandLine(command_line, flags));
    GYRE_ASSIGN_OR_RETURN(const std::vector<std::string> remarks, ImportKafkaConfig(flags));
    printed = CheckConfigText(flags, remarks);
    arguments = FlagsAsArguments(flags, {});
    GYRE_ASSIGN_OR_RETURN(options, OptionsFromFlags(flags));
    return CheckAuthenticationRequired(options);
  }

  std::string error;
  std::string printed;                 // by --check_config
  std::vector<std::string> arguments;  // of a process that serves again after a takeover
  BrokerServerOptions options;
};

inline std::string FileWith(absl::string_view text, mode_t mode = 0600) {
  static int count = 0;
  std::string path = absl::StrCat(testing::TempDir(), "/file", ++count);
  std::ofstream(path) << text;
  chmod(path.c_str(), mode);
  return path;
}

inline Configured FromProperties(absl::string_view text, std::vector<std::string> flags = {}) {
  flags.push_back("--config=" + FileWith(text));
  return Configured(flags);
}

inline testing::AssertionResult Has(absl::string_view text, absl::string_view part) {
  return testing::AssertionResult(absl::StrContains(text, part)) << "'" << part << "' in: " << text;
}

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_GYRED_KAFKA_CONFIG_CONFIGURING_H_
