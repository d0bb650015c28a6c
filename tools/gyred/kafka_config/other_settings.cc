#include "tools/gyred/kafka_config/other_settings.h"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "engine/broker/config/broker_settings.h"
#include "engine/broker/config/flag_settings.h"
#include "engine/broker/config/security_flags.h"
#include "engine/broker/config/setting.h"
#include "engine/broker/config/topic_settings.h"
#include "engine/config/nearest_name.h"
#include "tools/gyred/flags/kafka_names.h"

namespace gyre {
namespace {

std::string NearestKey(absl::string_view key) {
  const Setting* const of_topics = FindTopicSetting(key);
  if (of_topics != nullptr && of_topics->broker_name != nullptr) return of_topics->broker_name;
  std::vector<std::string> names;
  for (const FlagSubject& subject : FlagSettings()) {
    for (const Setting& row : subject.flags) {
      if (!row.hidden) names.emplace_back(row.name);
    }
  }
  for (const KafkaSynonym& synonym : kKafkaSynonyms) names.push_back(FlagNameOfConfig(synonym.key));
  // This setting is no flag, but it decides whether gyred may start.
  names.emplace_back("delete_topic_enable");
  return ConfigNameOfFlag(NearestName(key, names));
}

// Whether the default in the setting's place could admit strangers or delete records.
bool GuardsAccessOrData(absl::string_view key) {
  for (const char* prefix :
       {"ssl.", "sasl.", "authorizer.", "controller.", "log.retention.", "log.cleanup."}) {
    if (absl::StartsWith(key, prefix)) return true;
  }
  // The second and third test catch a misspelled "listener.name.".
  return ParseSecurityKey(key).has_value() || absl::StrContains(key, ".ssl.client.auth") ||
         absl::StrContains(key, ".sasl.enabled.");
}

void JudgeUnknown(const Property& setting, ServerProperties& file) {
  const absl::string_view key = BareKey(setting.key);
  const absl::string_view prefix = absl::StripSuffix(setting.key, key);
  const std::string nearest = NearestKey(key);
  std::string advice = "gyred knows no such setting; remove the line";
  if (!prefix.empty() && nearest == key) {
    advice = absl::StrCat("the setting cannot differ by listener; write ", key);
  } else if (!nearest.empty()) {
    advice = absl::StrCat("there is no such setting; did you mean ", prefix, nearest, "?");
  }
  if (GuardsAccessOrData(key) || GuardsAccessOrData(nearest)) return file.Refuse(setting, advice);
  file.Ignore(setting, advice);
}

}  // namespace

absl::string_view BareKey(absl::string_view key) {
  if (!absl::ConsumePrefix(&key, kListenerKeyPrefix)) return key;
  const size_t sasl = key.find(".sasl.");
  return key.substr((sasl == absl::string_view::npos ? key.find('.') : sasl) + 1);
}

bool LooksLikeSetting(const Property& line) {
  const auto fits_key = [](char c) {
    return absl::ascii_isalnum(c) || absl::StrContains("._-", c);
  };
  if (line.key.empty() || !absl::ascii_isalpha(line.key.front()) ||
      !absl::c_all_of(line.key, fits_key))
    return false;
  if (FindAbsentSetting(BareKey(line.key)) != nullptr) return true;
  // Release 0.2.0 ignored every key of these families, even a key without a value.
  for (const char* prefix : {"transaction.", "transactional.", "group.consumer."}) {
    if (absl::StartsWith(BareKey(line.key), prefix)) return true;
  }
  if (absl::StrContains(line.key, '.') && !line.value.empty()) return true;
  // A word such as "password" is a part of some key, but no misspelling of that key.
  const std::string nearest = NearestKey(BareKey(line.key));
  return !nearest.empty() && nearest.size() <= line.key.size() + 2;
}

void JudgeOtherSetting(const Property& setting, ServerProperties& file) {
  if (const std::optional<SecurityKey> key = ParseSecurityKey(setting.key); key.has_value()) {
    return file.Refuse(setting, absl::StrCat("Kafka never reads this spelling; did you mean ",
                                             key->ToString(), "?"));
  }
  if (!LooksLikeSetting(setting)) {
    return file.Refuse({.line = setting.line},
                       "the line is no setting.name=value; begin a comment with #, and end a line "
                       "with \\ if its value goes on");
  }
  const AbsentSettings* const absent = FindAbsentSetting(BareKey(setting.key));
  if (absent == nullptr) return JudgeUnknown(setting, file);
  if (absent->only_safe_value == nullptr) return file.Ignore(setting, absent->advice);
  if (setting.value.empty() || absl::EqualsIgnoreCase(setting.value, absent->only_safe_value)) {
    return file.Ignore(setting, "gyred always behaves as this value asks; nothing to do");
  }
  file.Refuse(setting, absent->advice);
}

}  // namespace gyre
