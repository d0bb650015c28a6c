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
Otherwise `--message_max_bytes`, `--log_segment_bytes` and the defaults below apply.

### Configs that the broker acts on
)";

constexpr char kOnlyStoredIntroduction[] = R"(
### Configs that are only stored

`gyred` checks, stores and lists these configs, but **does not act on them**. The last column
gives their meaning in Kafka.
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

void PrintTopicConfigs(bool only_stored) {
  PrintHeader("broker config");
  for (const Setting& row : TopicSettings()) {
    if (row.hidden || row.only_stored != only_stored) continue;
    PrintRow(row.name, row, Code(absl::NullSafeStringView(row.broker_name)));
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
