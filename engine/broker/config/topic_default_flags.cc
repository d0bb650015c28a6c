#include "engine/broker/config/topic_default_flags.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "engine/broker/config/topic_settings.h"

namespace gyre {

namespace {

// storage_flags.cc has the rows of these two flags, and TopicConfigDefaults their fields.
bool HasOwnFlag(absl::string_view name) {
  return name == "segment.bytes" || name == "max.message.bytes";
}

std::vector<TopicDefaultFlag> DeriveFlags() {
  std::vector<TopicDefaultFlag> flags;
  for (const Setting& row : TopicSettings()) {
    if (row.broker_name == nullptr || row.only_stored || HasOwnFlag(row.name)) continue;
    flags.push_back({&row, absl::StrReplaceAll(row.broker_name, {{".", "_"}}),
                     absl::StrCat("The default for a topic's ", row.name, ". ", row.text)});
  }
  return flags;
}

}  // namespace

absl::Span<const TopicDefaultFlag> TopicDefaultFlags() {
  static const auto* const flags = new std::vector<TopicDefaultFlag>(DeriveFlags());
  return *flags;
}

std::vector<Setting> TopicDefaultFlagRows() {
  std::vector<Setting> rows;
  for (const TopicDefaultFlag& flag : TopicDefaultFlags()) {
    Setting row = *flag.topic_config;
    row.name = flag.name.c_str();
    row.text = flag.text.c_str();
    // A flag's choices hold for its whole value, so the flag's binding checks the items of a list.
    if (row.type == SettingType::kList) row.valid = {};
    rows.push_back(std::move(row));
  }
  return rows;
}

}  // namespace gyre
