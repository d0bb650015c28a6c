#include "engine/broker/config/topic_config_keys.h"

#include <charconv>
#include <cmath>
#include <cstdint>
#include <iterator>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "engine/broker/config/setting.h"
#include "engine/broker/config/topic_settings.h"

namespace gyre {

namespace {

std::string LegalRange(const Setting& key) {
  return key.valid.has_range() ? key.valid.ToString() : "any";
}

std::string Choices(const Setting& key) { return absl::StrJoin(key.valid.choices, ","); }

absl::Status Refuse(const Setting& key, absl::string_view value, absl::string_view legal) {
  return absl::InvalidArgumentError(absl::StrCat("Invalid value ", value, " for configuration ",
                                                 key.name, ": Value must be ", legal));
}

absl::Status ValidateNumber(const Setting& key, absl::string_view value) {
  double number = 0;
  bool parsed = false;
  if (key.type == SettingType::kDouble) {
    parsed = absl::SimpleAtod(value, &number) && std::isfinite(number);
  } else if (key.type == SettingType::kInt) {
    int32_t integer = 0;
    parsed = absl::SimpleAtoi(value, &integer);
    number = integer;
  } else {
    int64_t integer = 0;
    parsed = absl::SimpleAtoi(value, &integer);
    number = static_cast<double>(integer);
  }
  if (!parsed) {
    const char* noun = key.type == SettingType::kDouble ? "a number"
                       : key.type == SettingType::kInt  ? "a 32-bit integer"
                                                        : "a 64-bit integer";
    return Refuse(key, value, absl::StrCat(noun, " (", LegalRange(key), ")"));
  }
  if (number < static_cast<double>(key.valid.min) || number > static_cast<double>(key.valid.max)) {
    return Refuse(key, value, LegalRange(key));
  }
  return absl::OkStatus();
}

// A list of replicas is "*" alone, or partition:broker pairs.
bool IsReplicaList(absl::string_view value) {
  const std::vector<absl::string_view> items = SplitConfigList(value);
  if (items.size() == 1 && items[0] == "*") return true;
  return absl::c_all_of(items, [](absl::string_view item) {
    const std::vector<absl::string_view> ids = absl::StrSplit(item, ':');
    return ids.size() == 2 && absl::c_all_of(ids, [](absl::string_view id) {
             return !id.empty() && absl::c_all_of(id, absl::ascii_isdigit);
           });
  });
}

// Applies the rules that ranges and choices cannot express. Returns null for a valid value.
const char* WhyRefusedByName(absl::string_view name, absl::string_view value) {
  int32_t level = -1;
  if (name == "compression.gzip.level" && absl::SimpleAtoi(value, &level) && level == 0) {
    return "between 1 and 9 or equal to -1";
  }
  if (name == "log.retention.ms" && NormalizeConfigValue(SettingType::kLong, value) == "0") {
    return "at least 1, or negative for no limit";
  }
  if (name == "remote.storage.enable" && absl::EqualsIgnoreCase(value, "true")) {
    return "false: this broker has no tiered storage";
  }
  if (absl::EndsWith(name, ".replication.throttled.replicas") && !IsReplicaList(value)) {
    return "* or a list of partition:broker";
  }
  return nullptr;
}

// Kafka does not start on a metadata log in which a list of choices has an empty item.
bool HasEmptyItem(absl::string_view list) {
  const absl::string_view value = TrimConfigValue(list);
  return !value.empty() && absl::c_any_of(absl::StrSplit(value, ','), [](absl::string_view item) {
    return absl::StripAsciiWhitespace(item).empty();
  });
}

bool IsChoice(const Setting& key, absl::string_view value) {
  return key.valid.choices.empty() || absl::c_linear_search(key.valid.choices, value);
}

absl::Status Validate(const Setting& key, absl::string_view value) {
  switch (key.type) {
    case SettingType::kBool:
      if (absl::EqualsIgnoreCase(value, "true") || absl::EqualsIgnoreCase(value, "false")) {
        return absl::OkStatus();
      }
      return Refuse(key, value, "true or false");
    case SettingType::kInt:
    case SettingType::kLong:
    case SettingType::kDouble:
      return ValidateNumber(key, value);
    case SettingType::kString:
      if (IsChoice(key, value)) return absl::OkStatus();
      return Refuse(key, value, absl::StrCat("one of ", Choices(key)));
    case SettingType::kList: {
      const std::vector<absl::string_view> items = SplitConfigList(value);
      for (absl::string_view item : items) {
        if (!IsChoice(key, item)) return Refuse(key, value, absl::StrCat("some of ", Choices(key)));
      }
      return absl::OkStatus();
    }
  }
  return absl::OkStatus();
}

absl::Status ValidateStored(const Setting& key, absl::string_view raw_value) {
  const absl::string_view value = TrimConfigValue(raw_value);
  if (const char* legal = WhyRefusedByName(key.name, value)) return Refuse(key, value, legal);
  return Validate(key, value);
}

absl::Status UnknownKey(absl::string_view name) {
  return absl::InvalidArgumentError(absl::StrCat("Unknown topic config name: ", name));
}

// Follows Java's Double.toString: 0.25, 1.0, 1.0E-5.
std::string AsJavaWrites(double number) {
  const bool is_plain = number == 0 || (std::abs(number) >= 1e-3 && std::abs(number) < 1e7);
  const auto format = is_plain ? std::chars_format::fixed : std::chars_format::scientific;
  char buffer[32];
  const std::string text(buffer, std::to_chars(buffer, std::end(buffer), number, format).ptr);
  const size_t exponent_index = text.find('e');
  std::string digits = text.substr(0, exponent_index);
  if (!absl::StrContains(digits, '.')) digits += ".0";
  if (is_plain) return digits;
  return absl::StrCat(digits, "E", std::stoi(text.substr(exponent_index + 1)));
}

std::string WithoutRepeats(absl::string_view list) {
  std::set<absl::string_view> seen;
  std::string text;
  for (const absl::string_view item : SplitConfigList(list)) {
    if (seen.insert(item).second) absl::StrAppend(&text, text.empty() ? "" : ",", item);
  }
  return text;
}

}  // namespace

absl::string_view TrimConfigValue(absl::string_view value) {
  const auto is_ignored = [](char c) { return static_cast<unsigned char>(c) <= ' '; };
  while (!value.empty() && is_ignored(value.front())) value.remove_prefix(1);
  while (!value.empty() && is_ignored(value.back())) value.remove_suffix(1);
  return value;
}

std::vector<absl::string_view> SplitConfigList(absl::string_view value) {
  std::vector<absl::string_view> items =
      absl::StrSplit(TrimConfigValue(value), ',', absl::SkipWhitespace());
  for (absl::string_view& item : items) item = absl::StripAsciiWhitespace(item);
  return items;
}

absl::Status ValidateConfigValue(const Setting& row, absl::string_view value) {
  absl::Status status = ValidateStored(row, value);
  if (!status.ok()) return status;
  if (row.type == SettingType::kList && !row.valid.choices.empty() && HasEmptyItem(value)) {
    return Refuse(row, value,
                  absl::StrCat("some of ", Choices(row), " with nothing empty among them"));
  }
  return absl::OkStatus();
}

absl::Status ValidateStoredTopicConfig(absl::string_view name, absl::string_view value) {
  const Setting* key = FindTopicSetting(name);
  return key == nullptr ? UnknownKey(name) : ValidateStored(*key, value);
}

absl::Status ValidateTopicConfig(absl::string_view name, absl::string_view value) {
  const Setting* key = FindTopicSetting(name);
  return key == nullptr ? UnknownKey(name) : ValidateConfigValue(*key, value);
}

absl::Status ValidateTopicDefault(const Setting& row, absl::string_view value) {
  Setting key = row;
  key.name = row.broker_name;
  // Unlike the topic config, the broker config takes every negative time.
  if (absl::string_view(key.name) == "log.retention.ms") key.valid = {};
  return ValidateConfigValue(key, value);
}

std::string NormalizeConfigValue(SettingType type, absl::string_view value) {
  value = TrimConfigValue(value);
  switch (type) {
    case SettingType::kBool:
      return absl::AsciiStrToLower(value);
    case SettingType::kInt:
    case SettingType::kLong:
      if (int64_t number = 0; absl::SimpleAtoi(value, &number)) return absl::StrCat(number);
      break;
    case SettingType::kDouble:
      if (double number = 0; absl::SimpleAtod(value, &number) && std::isfinite(number)) {
        return AsJavaWrites(number);
      }
      break;
    case SettingType::kList:
      return WithoutRepeats(value);
    case SettingType::kString:
      break;
  }
  return std::string(value);
}

}  // namespace gyre
