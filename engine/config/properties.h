// Reads a properties file as Java and Kafka do: "=", ":" or a space after the key, comments that
// begin with # or !, continuation lines, backslash escapes, and no spaces around a value. Unlike
// Java, the reader takes the file as UTF-8 and skips a byte order mark. A line that is not UTF-8 is
// read as Latin-1, as in Java. Values may be secret, so no error quotes the text.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_CONFIG_PROPERTIES_H_
#define GYRE_ENGINE_CONFIG_PROPERTIES_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace gyre {

struct Property {
  std::string key;
  std::string value;
  size_t line = 0;  // of the key, from 1
};

// Returns the properties in the order of the text. Of equal keys, the last is meant.
absl::StatusOr<std::vector<Property>> ParseProperties(absl::string_view text);
// An error names the path.
absl::StatusOr<std::vector<Property>> ReadProperties(const std::string& path);

}  // namespace gyre

#endif  // GYRE_ENGINE_CONFIG_PROPERTIES_H_
