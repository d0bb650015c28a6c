#include "engine/config/secret_source.h"

#include <sys/stat.h>

#include <cstddef>
#include <cstdlib>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "engine/config/properties.h"
#include "engine/config/saved_text.h"

namespace gyre {
namespace {

// Ends references that lead in a circle.
constexpr int kMaxDepth = 4;

absl::StatusOr<std::string> Resolve(absl::string_view value, int depth);

absl::StatusOr<std::string> ReadTrimmed(const std::string& path) {
  GYRE_ASSIGN_OR_RETURN(const std::string saved, ReadSettingsFile(path));
  GYRE_ASSIGN_OR_RETURN(const std::vector<std::string> lines, LinesOfSavedText(saved), path);
  std::string text = absl::StrJoin(lines, "\n");
  absl::StripAsciiWhitespace(&text);
  if (!text.empty()) return text;
  return absl::InvalidArgumentError(
      absl::StrCat(path, " is empty; write the secret into the file"));
}

absl::StatusOr<std::string> FromEnvironment(const std::string& name) {
  const char* const value = std::getenv(name.c_str());
  if (value != nullptr && *value != '\0') return value;
  return absl::InvalidArgumentError(
      absl::StrCat("the environment variable ", name, " is empty or not set"));
}

absl::StatusOr<std::string> FromProperties(const std::string& path, absl::string_view key,
                                           int depth) {
  GYRE_ASSIGN_OR_RETURN(const std::vector<Property> properties, ReadProperties(path));
  for (size_t i = properties.size(); i > 0; --i) {
    if (properties[i - 1].key == key) return Resolve(properties[i - 1].value, depth + 1);
  }
  return absl::InvalidArgumentError(absl::StrCat(path, " has no line ", key, "=…"));
}

// `reference` is the text between "${" and "}".
absl::StatusOr<std::string> Fetch(absl::string_view reference, int depth) {
  if (depth == kMaxDepth) {
    return absl::InvalidArgumentError("the ${file:…} references lead in a circle or too deep");
  }
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(reference, absl::MaxSplits(':', 1));
  // Strimzi registers the same three providers under its own name.
  const absl::string_view provider = absl::StripPrefix(parts.first, "strimzi");
  const std::string& place = parts.second;
  if (provider == "env") return FromEnvironment(place);
  if (const size_t colon = place.rfind(':'); colon != std::string::npos) {
    const std::string path = place.substr(0, colon);
    const std::string key = place.substr(colon + 1);
    if (provider == "file") return FromProperties(path, key, depth);
    if (provider == "dir") return ReadTrimmed(absl::StrCat(path, "/", key));
  }
  return absl::InvalidArgumentError(
      "a reference must be ${env:NAME}, ${file:PATH:KEY} or ${dir:DIRECTORY:FILE}");
}

absl::StatusOr<std::string> Resolve(absl::string_view value, int depth) {
  std::string resolved;
  for (;;) {
    const size_t begin = value.find("${");
    const size_t end = value.find('}', begin);
    if (end == absl::string_view::npos) return absl::StrCat(resolved, value);
    const absl::string_view reference = value.substr(begin + 2, end - begin - 2);
    if (absl::StrContains(reference, ':')) {
      GYRE_ASSIGN_OR_RETURN(const std::string fetched, Fetch(reference, depth));
      absl::StrAppend(&resolved, value.substr(0, begin), fetched);
    } else {
      absl::StrAppend(&resolved, value.substr(0, end + 1));
    }
    value.remove_prefix(end + 1);
  }
}

}  // namespace

absl::Status CheckPrivate(const std::string& path) {
  struct stat file = {};
  if (stat(path.c_str(), &file) != 0 || !S_ISREG(file.st_mode) ||
      (file.st_mode & (S_IROTH | S_IWOTH)) == 0) {
    return absl::OkStatus();
  }
  return absl::PermissionDeniedError(absl::StrCat(
      path, " holds a secret but is open to every user of this machine; run chmod o-rw ", path));
}

absl::StatusOr<std::string> ReadSecretFile(const std::string& path) {
  GYRE_RETURN_IF_ERROR(CheckPrivate(path));
  return ReadTrimmed(path);
}

absl::StatusOr<std::string> ResolveReferences(absl::string_view value) { return Resolve(value, 0); }

bool IsReference(absl::string_view value) {
  return absl::StartsWith(value, "${") && absl::StrContains(value, ':') &&
         value.find('}') == value.size() - 1;
}

}  // namespace gyre
