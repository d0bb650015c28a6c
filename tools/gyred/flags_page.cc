// Prints engine/docs/flags.md from the table of settings.
#include <iostream>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "engine/broker/config/flag_settings.h"
#include "engine/broker/config/setting.h"
#include "engine/broker/config/topic_settings.h"

namespace gyre {
namespace {

constexpr char kFlagsIntroduction[] = R"(# Flags and topic configs

This page is generated from the table of settings in `engine/broker/config`:

    bazel run //tools/gyred:flags_page > engine/docs/flags.md

## Flags

Give a flag as `--NAME=VALUE`, on the command line or in a `--flagfile`. The last value wins.
A flag that Kafka has as a broker config carries Kafka's name, with underscores for dots.
A *live* flag can be changed while `gyred` runs: through `/flags` on the admin listener, or as a
[broker config](configs.md).
The type `int` has 32 bits, and `long` has 64.
)";

constexpr char kTopicsIntroduction[] = R"(
## Topic configs

A client sets these configs when it creates a topic, or [later](configs.md).
A topic without a value of its own follows
the *broker config*, if the metadata log holds that config for this broker or else for the cluster.
Otherwise the topic follows the *flag*, where the table names one, or else the default.

### Configs that the broker acts on
)";

constexpr char kOnlyStoredIntroduction[] = R"(
### Configs that are only stored

`gyred` checks, stores and lists these configs, but **does not act on them**. The last column
gives their meaning in Kafka. A config whose text begins with "In a cluster" takes effect there.
)";

const char* TypeName(SettingType type) {
  switch (type) {
    case SettingType::kBool:
      return "bool";
    case SettingType::kString:
      return "string";
    case SettingType::kInt:
      return "int";
    case SettingType::kLong:
      return "long";
    case SettingType::kDouble:
      return "double";
    case SettingType::kList:
      return "list";
  }
  return "";
}

std::string Code(absl::string_view text) {
  return text.empty() ? "" : absl::StrCat("`", text, "`");
}

void PrintHeader(absl::string_view extra_column) {
  std::cout << "\n| name | type | default | valid values | " << extra_column << " | meaning |\n"
            << "|---|---|---|---|---|---|\n";
}

void PrintRow(absl::string_view name, const Setting& row, absl::string_view extra_cell) {
  const std::string text =
      absl::StrReplaceAll(row.text, {{"|", "\\|"}, {"*", "\\*"}, {"__", "\\_\\_"}});
  std::cout << "| " << Code(name) << " | " << TypeName(row.type) << " | " << Code(row.default_value)
            << " | " << row.valid.ToString() << " | " << extra_cell << " | " << text << " |\n";
}

void PrintFlags(const FlagSubject& subject) {
  std::cout << "\n### " << subject.title << "\n";
  PrintHeader("live");
  for (const Setting& row : subject.flags) {
    PrintRow(absl::StrCat("--", row.name), row, row.live ? "yes" : "");
  }
}

// The flag that sets the default of a topic config has the broker config's name.
std::string FlagOf(const Setting& topic_config) {
  if (topic_config.only_stored) return "";
  const std::string name =
      absl::StrReplaceAll(absl::NullSafeStringView(topic_config.broker_name), {{".", "_"}});
  for (const FlagSubject& subject : FlagSettings()) {
    for (const Setting& flag : subject.flags) {
      if (flag.name == name) return "--" + name;
    }
  }
  return "";
}

void PrintTopicConfigs(bool only_stored) {
  PrintHeader(only_stored ? "broker config" : "broker config, flag");
  for (const Setting& row : TopicSettings()) {
    if (row.hidden || row.only_stored != only_stored) continue;
    std::string sources = Code(absl::NullSafeStringView(row.broker_name));
    if (const std::string flag = FlagOf(row); !flag.empty())
      absl::StrAppend(&sources, ", ", Code(flag));
    PrintRow(row.name, row, sources);
  }
}

void PrintPage() {
  std::cout << kFlagsIntroduction;
  for (const FlagSubject& subject : FlagSettings()) PrintFlags(subject);
  std::cout << kTopicsIntroduction;
  PrintTopicConfigs(/*only_stored=*/false);
  std::cout << kOnlyStoredIntroduction;
  PrintTopicConfigs(/*only_stored=*/true);
}

}  // namespace
}  // namespace gyre

int main() {
  gyre::PrintPage();
  return std::cout.flush() ? 0 : 1;
}
