// A server.properties on its way to becoming flags: the settings that are left, and the remarks
// that the operator will read.
//
// Threads: one, before others start.
#ifndef GYRE_TOOLS_GYRED_KAFKA_CONFIG_SERVER_PROPERTIES_H_
#define GYRE_TOOLS_GYRED_KAFKA_CONFIG_SERVER_PROPERTIES_H_

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/config/properties.h"

namespace gyre {

class ServerProperties {
 public:
  ServerProperties(std::string path, const std::vector<Property>& properties);

  const std::string& path() const { return path_; }
  // A copy, so that a loop over the settings may change them.
  std::vector<Property> All() const;
  // An absent setting has an empty value and line 0.
  Property Get(absl::string_view key) const;
  void Put(const Property& setting) { settings_[setting.key] = setting; }
  void Remove(const Property& setting) { settings_.erase(setting.key); }

  void Remark(const Property& setting, absl::string_view text);
  // Remark and Remove.
  void Ignore(const Property& setting, absl::string_view advice);
  // Removes the setting and makes Verdict fail.
  void Refuse(const Property& setting, absl::string_view fix);

  // The remarks as the lines of a table with a title. Empty if there is no remark.
  std::vector<std::string> Remarks() const;
  // INVALID_ARGUMENT lists all refusals, so that one round of editing mends the file.
  absl::Status Verdict() const;

 private:
  struct Row {
    std::string key;
    std::string text;
  };
  using RowsByLine = std::multimap<size_t, Row>;

  std::string path_;
  std::map<std::string, Property, std::less<>> settings_;
  RowsByLine remarks_;
  RowsByLine refusals_;
};

// The items between the commas of `list`, without spaces around them.
std::vector<std::string> ItemsOf(absl::string_view list);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_KAFKA_CONFIG_SERVER_PROPERTIES_H_
