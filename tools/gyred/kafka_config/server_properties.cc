#include "tools/gyred/kafka_config/server_properties.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

namespace gyre {

ServerProperties::ServerProperties(std::string path, const std::vector<Property>& properties)
    : path_(std::move(path)) {
  for (const Property& setting : properties) {
    if (const Property before = Get(setting.key);
        before.line != 0 && before.value != setting.value) {
      Remark(before, absl::StrCat("line ", setting.line, " wins, as in Kafka"));
    }
    Put(setting);
  }
}

std::vector<Property> ServerProperties::All() const {
  std::vector<Property> all;
  all.reserve(settings_.size());
  for (const auto& [key, setting] : settings_) all.push_back(setting);
  return all;
}

Property ServerProperties::Get(absl::string_view key) const {
  const auto found = settings_.find(key);
  return found == settings_.end() ? Property{std::string(key)} : found->second;
}

void ServerProperties::Remark(const Property& setting, absl::string_view text) {
  // Remarks become comments of a flag file, where a line break would begin a flag.
  remarks_.emplace(setting.line, Row{absl::Utf8SafeCHexEscape(setting.key),
                                     absl::StrReplaceAll(text, {{"\n", " "}})});
}

void ServerProperties::Ignore(const Property& setting, absl::string_view advice) {
  Remark(setting, advice);
  Remove(setting);
}

void ServerProperties::Refuse(const Property& setting, absl::string_view fix) {
  refusals_.emplace(setting.line, Row{absl::Utf8SafeCHexEscape(setting.key), std::string(fix)});
  Remove(setting);
}

std::vector<std::string> ServerProperties::Remarks() const {
  if (remarks_.empty()) return {};
  int width = 0;
  for (const auto& [line, row] : remarks_)
    width = std::max(width, static_cast<int>(row.key.size()));
  std::vector<std::string> table = {
      absl::StrCat("settings of ", path_, " that gyred does not take as written:")};
  for (const auto& [line, row] : remarks_) {
    table.push_back(absl::StrFormat("  %-8s  %-*s  %s",
                                    line == 0 ? "absent" : absl::StrCat("line ", line), width,
                                    row.key, row.text));
  }
  return table;
}

absl::Status ServerProperties::Verdict() const {
  if (refusals_.empty()) return absl::OkStatus();
  std::vector<std::string> lines;
  if (refusals_.size() > 1)
    lines.push_back(absl::StrCat(refusals_.size(), " settings are refused:"));
  for (const auto& [line, row] : refusals_) {
    lines.push_back(absl::StrCat(path_, line == 0 ? "" : absl::StrCat(":", line), ": ", row.key,
                                 row.key.empty() ? "" : ": ", row.text));
  }
  return absl::InvalidArgumentError(absl::StrJoin(lines, "\n  "));
}

std::vector<std::string> ItemsOf(absl::string_view list) {
  std::vector<std::string> items = absl::StrSplit(list, ',', absl::SkipWhitespace());
  for (std::string& item : items) absl::StripAsciiWhitespace(&item);
  return items;
}

}  // namespace gyre
