#include "tools/gyred/kafka_config/import.h"

#include <cmath>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <system_error>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "engine/base/status_macros.h"
#include "engine/broker/config/broker_settings.h"
#include "engine/broker/config/flag_settings.h"
#include "engine/broker/config/security_flags.h"
#include "engine/broker/config/setting.h"
#include "engine/config/flag_text.h"
#include "engine/config/properties.h"
#include "engine/config/saved_text.h"
#include "engine/config/secret_source.h"
#include "tools/gyred/flags/kafka_names.h"
#include "tools/gyred/kafka_config/client_listeners.h"
#include "tools/gyred/kafka_config/coordinator_settings.h"
#include "tools/gyred/kafka_config/node_roles.h"
#include "tools/gyred/kafka_config/other_settings.h"
#include "tools/gyred/kafka_config/server_properties.h"

namespace gyre {
namespace {

// The flag for a key in Kafka's exact spelling, or "".
std::string FlagOf(const std::string& key) {
  if (const std::optional<SecurityKey> security = ParseSecurityKey(key); security.has_value()) {
    return security->ToString() == key ? security->FlagName() : "";
  }
  for (const FlagSubject& subject : FlagSettings()) {
    for (const Setting& row : subject.flags) {
      if (!row.hidden && ConfigNameOfFlag(row.name) == key) return row.name;
    }
  }
  return "";
}

bool IsSetting(absl::string_view name) {
  const std::string key = ConfigNameOfFlag(name);
  return !FlagOf(key).empty() || FindAbsentSetting(key) != nullptr ||
         absl::c_any_of(kKafkaSynonyms,
                        [&](const KafkaSynonym& synonym) { return key == synonym.key; });
}

// The given flag that hides the setting, or "".
std::string WinningFlag(const std::string& key, const FlagValues& given) {
  if (given.contains(FlagOf(key))) return FlagOf(key);
  const std::optional<SecurityKey> security = ParseSecurityKey(key);
  return security.has_value() && given.contains(security->Twin().FlagName())
             ? security->Twin().FlagName()
             : "";
}

// Java keeps comments and quotation marks as part of a value, which operators never mean.
absl::StatusOr<std::string> PlainValue(absl::string_view written) {
  const std::string value(absl::StripAsciiWhitespace(WithPlainSpaces(written)));
  if (absl::StrContains(value, " #") || absl::StrContains(value, "\t#") ||
      absl::StartsWith(value, "#")) {
    return absl::InvalidArgumentError(
        "the comment would be part of the value; move the comment to a line of its own");
  }
  if (BeginsWithQuotationMark(value)) {
    return absl::InvalidArgumentError(
        "the quotation marks would be part of the value; remove them");
  }
  return ResolveReferences(value);
}

void MakeValuesPlain(const FlagValues& given, ServerProperties& file) {
  for (const Property& setting : file.All()) {
    const bool is_secret =
        FlagOf(setting.key).empty() ? MentionsSecret(setting.key) : NamesSecret(setting.key);
    if (is_secret || !WinningFlag(setting.key, given).empty()) continue;
    const absl::StatusOr<std::string> value = PlainValue(setting.value);
    if (value.ok()) {
      file.Put({setting.key, *value, setting.line});
    } else if (LooksLikeSetting(setting)) {
      file.Refuse(setting, value.status().message());
    }
  }
}

void ReplaceSynonym(const KafkaSynonym& synonym, ServerProperties& file) {
  const Property setting = file.Get(synonym.key);
  if (setting.line == 0) return;
  if (const Property preferred = file.Get(synonym.preferred_key); !preferred.value.empty()) {
    return file.Ignore(setting, absl::StrCat("line ", preferred.line, " wins, as in Kafka"));
  }
  file.Remove(setting);
  if (synonym.unit_ms == 0) return file.Put({synonym.preferred_key, setting.value, setting.line});
  int32_t count = 0;
  if (!absl::SimpleAtoi(ValueAsMeant(setting.key, setting.value, IsSetting).value_or(""), &count)) {
    return file.Refuse(
        setting,
        absl::StrCat("the value must be a whole number without a unit, at most ", INT32_MAX));
  }
  file.Put({synonym.preferred_key, absl::StrCat(count < 0 ? -1 : count * synonym.unit_ms),
            setting.line});
}

// Handles the settings whose flag has the same name but takes other values.
void ConvertValues(const FlagValues& given, ServerProperties& file) {
  for (const char* key : {"log.dirs", "max.connections.per.ip.overrides"}) {
    const Property list = file.Get(key);
    if (list.line != 0) file.Put({key, absl::StrJoin(ItemsOf(list.value), ","), list.line});
  }
  // Kafka's rate is a double, and the largest double means no limit.
  const Property rate = file.Get("log.cleaner.io.max.bytes.per.second");
  if (double bytes = 0; absl::SimpleAtod(rate.value, &bytes) && bytes > 0) {
    file.Put(
        {rate.key, absl::StrCat(bytes > 1e18 ? 0 : std::llround(std::ceil(bytes))), rate.line});
  }
  const Property flush = file.Get("log.flush.interval.ms");
  if (flush.line != 0 && !given.contains("log_flush") && file.Get("log.flush").line == 0) {
    file.Ignore(
        flush,
        "by default gyred syncs before it acknowledges; add --log_flush=interval to sync by time");
  }
}

// A reference to the setting's own line stands in for a value that a flag must not or cannot hold.
absl::StatusOr<std::string> ReferenceTo(const Property& setting, const ServerProperties& file) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(file.path(), error)) {
    return absl::InvalidArgumentError(
        "this value cannot come through a pipe; write ${env:NAME} or ${file:PATH:KEY} in its "
        "place");
  }
  return absl::StrCat("${file:", std::filesystem::absolute(file.path(), error).string(), ":",
                      setting.key, "}");
}

absl::StatusOr<std::string> FlagValueOf(const Property& setting, ServerProperties& file) {
  if (NamesSecret(setting.key)) {
    if (setting.value.empty() || IsReference(setting.value)) return setting.value;
    const absl::Status privacy = CheckPrivate(file.path());
    if (!privacy.ok() && !absl::StrContains(setting.value, "${"))
      file.Remark(setting, privacy.message());
    return ReferenceTo(setting, file);
  }
  // Certificates have line breaks, and the subject of a super user may end in a quotation mark.
  const bool fits_flag =
      !absl::EndsWith(setting.value, "\"") && absl::c_none_of(setting.value, absl::ascii_iscntrl);
  if (!fits_flag && ParseSecurityKey(setting.key).has_value()) return ReferenceTo(setting, file);
  return ValueAsMeant(FlagOf(setting.key), setting.value, IsSetting);
}

void SetFlag(const Property& setting, const FlagValues& given, ServerProperties& file,
             FlagRegistry& flags) {
  const std::string flag = FlagOf(setting.key);
  if (flag.empty()) return JudgeOtherSetting(setting, file);
  if (const std::string winner = WinningFlag(setting.key, given); !winner.empty()) {
    if (given.at(winner) == setting.value) return;
    return file.Ignore(setting, absl::StrCat("--", winner, "=", given.at(winner),
                                             " wins; remove that flag to use this line"));
  }
  const absl::StatusOr<std::string> value = FlagValueOf(setting, file);
  const absl::Status status = value.ok() ? flags.SetBeforeStart(flag, *value) : value.status();
  if (!status.ok()) file.Refuse(setting, status.message());
}

}  // namespace

absl::StatusOr<std::vector<std::string>> ImportKafkaConfig(FlagRegistry& flags, bool* is_partial) {
  const FlagValues given = flags.Given();
  const std::string path = given.contains("config") ? given.at("config") : "";
  if (path.empty()) return std::vector<std::string>();
  GYRE_ASSIGN_OR_RETURN(const std::vector<Property> properties, ReadProperties(path), "--config");
  if (!properties.empty() && absl::c_all_of(properties, [](const Property& line) {
        return absl::StartsWith(line.key, "--");
      })) {
    return absl::InvalidArgumentError(absl::StrCat(
        path, " holds flags, not Kafka's properties; give the file as --flagfile=", path));
  }
  ServerProperties file(path, properties);
  MakeValuesPlain(given, file);
  for (const KafkaSynonym& synonym : kKafkaSynonyms) ReplaceSynonym(synonym, file);
  ConvertValues(given, file);
  KeepUsableCoordinatorSettings(flags, file);
  const bool is_member = DescribesMember(given, file);
  KeepClientListeners(given, is_member, file);
  if (!is_member) KeepSingleNodeSettings(given, file);
  CheckMetadataDirectory(given, file);
  for (const Property& setting : file.All()) SetFlag(setting, given, file, flags);
  if (is_partial != nullptr) *is_partial = !file.Verdict().ok();
  GYRE_RETURN_IF_ERROR(file.Verdict());
  return file.Remarks();
}

}  // namespace gyre
