// The table of settings, first half: the flags of gyred. A flag that Kafka has as a broker
// config carries Kafka's name, with underscores for dots.
//
// To add a flag:
//   1. Add its row to flag_settings.cc. If the flag's option has an initial value, the row
//      reads its default from there.
//   2. Bind the flag to its option with a line in tools/gyred/flags/flag_bindings.cc.
//   3. Regenerate engine/docs/flags.md with the command at the top of that page.
// A row in security_flags.cc needs no binding.
//
// Threads: any; immutable.
#ifndef GYRE_ENGINE_BROKER_CONFIG_FLAG_SETTINGS_H_
#define GYRE_ENGINE_BROKER_CONFIG_FLAG_SETTINGS_H_

#include <vector>

#include "absl/types/span.h"
#include "engine/broker/config/setting.h"

namespace gyre {

struct FlagSubject {
  const char* title;
  std::vector<Setting> flags;
};

// Every flag by subject, in the order of --help. The rows live as long as the process.
absl::Span<const FlagSubject> FlagSettings();

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_FLAG_SETTINGS_H_
