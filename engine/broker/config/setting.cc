#include "engine/broker/config/setting.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace gyre {

std::string ValidValues::ToString() const {
  if (!choices.empty()) {
    const std::string all_but_last = absl::StrJoin(choices.begin(), choices.end() - 1, ", ");
    return absl::StrCat(all_but_last, all_but_last.empty() ? "" : " or ", choices.back());
  }
  if (!has_range()) return "";
  return absl::StrCat("from ", min, " to ", max);
}

std::string Setting::Documentation() const {
  if (!only_stored) return text;
  if (absl::StartsWith(text, "In a cluster:")) {
    return absl::StrCat("A single node stores the config but does not act on it. ", text);
  }
  return absl::StrCat("This broker stores the config but does not act on it. In Kafka: ", text);
}

Setting& Setting::Between(int64_t min, int64_t max) {
  valid.min = min;
  valid.max = max;
  return *this;
}

Setting& Setting::AtLeast(int64_t min) {
  return Between(min, type == SettingType::kInt ? INT32_MAX : INT64_MAX);
}

Setting& Setting::OneOf(std::vector<std::string> choices) {
  valid.choices = std::move(choices);
  return *this;
}

Setting& Setting::Text(const char* sentences) {
  text = sentences;
  return *this;
}

Setting& Setting::Live() {
  live = true;
  return *this;
}

Setting& Setting::FromLibrary() {
  from_library = true;
  return *this;
}

Setting& Setting::Follows(const char* broker_config) {
  broker_name = broker_config;
  return *this;
}

Setting& Setting::OwnDefault() {
  has_own_default = true;
  return *this;
}

Setting& Setting::OnlyStored() {
  only_stored = true;
  return *this;
}

Setting& Setting::Hidden() {
  hidden = true;
  return *this;
}

Setting BoolSetting(const char* name, bool default_value) {
  return {name, SettingType::kBool, default_value ? "true" : "false"};
}

Setting IntSetting(const char* name, int32_t default_value) {
  return {name, SettingType::kInt, absl::StrCat(default_value)};
}

Setting LongSetting(const char* name, int64_t default_value) {
  return {name, SettingType::kLong, absl::StrCat(default_value)};
}

Setting DoubleSetting(const char* name, double default_value) {
  return {name, SettingType::kDouble, absl::StrCat(default_value)};
}

Setting StringSetting(const char* name, const char* default_value) {
  return {name, SettingType::kString, default_value};
}

Setting ListSetting(const char* name, const char* default_value) {
  return {name, SettingType::kList, default_value};
}

}  // namespace gyre
