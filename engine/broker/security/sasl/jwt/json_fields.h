// Reads JSON from strangers. The library's own accessors abort when a value has another type.
#ifndef GYRE_ENGINE_BROKER_SECURITY_SASL_JWT_JSON_FIELDS_H_
#define GYRE_ENGINE_BROKER_SECURITY_SASL_JWT_JSON_FIELDS_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "nlohmann/json.hpp"

namespace gyre::json_fields {

using Json = nlohmann::json;

// The result of malformed text is not an object. Do not copy the result: a copy recurses as deeply
// as the text nests.
inline Json Parse(absl::string_view text) {
  return Json::parse(text.begin(), text.end(), nullptr, /*allow_exceptions=*/false);
}

// "" if the field is missing or has another type.
inline std::string Text(const Json& object, const std::string& name) {
  const auto field = object.find(name);
  return field != object.end() && field->is_string() ? field->get<std::string>() : "";
}

inline std::optional<double> Number(const Json& object, const std::string& name) {
  const auto field = object.find(name);
  if (field == object.end() || !field->is_number()) return std::nullopt;
  return field->get<double>();
}

}  // namespace gyre::json_fields

#endif  // GYRE_ENGINE_BROKER_SECURITY_SASL_JWT_JSON_FIELDS_H_
