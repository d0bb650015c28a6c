#include "engine/config/properties.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "engine/config/saved_text.h"

namespace gyre {
namespace {

void AppendUtf8(uint32_t code, std::string& out) {
  constexpr uint32_t kLeadBits[] = {0x00, 0xc0, 0xe0, 0xf0};
  const int tail_count = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  out.push_back(static_cast<char>(kLeadBits[tail_count] | code >> (6 * tail_count)));
  for (int i = tail_count - 1; i >= 0; --i) {
    out.push_back(static_cast<char>(0x80 | (code >> (6 * i) & 0x3f)));
  }
}

std::string AsUtf8(const std::string& line) {
  if (IsUtf8(line)) return line;
  std::string converted;
  for (const char latin1 : line) AppendUtf8(static_cast<unsigned char>(latin1), converted);
  return converted;
}

std::optional<uint32_t> ConsumeUtf16Unit(absl::string_view& text) {
  const absl::string_view digits = text.substr(0, 4);
  uint32_t unit = 0;
  if (digits.size() < 4 || !absl::c_all_of(digits, absl::ascii_isxdigit) ||
      !absl::SimpleHexAtoi(digits, &unit)) {
    return std::nullopt;
  }
  text.remove_prefix(4);
  return unit;
}

// `text` begins after the "u" of an escape. Java writes large code points as surrogate pairs.
std::optional<uint32_t> ConsumeCodePoint(absl::string_view& text) {
  const std::optional<uint32_t> high = ConsumeUtf16Unit(text);
  if (!high.has_value() || *high < 0xd800 || *high > 0xdfff) return high;
  if (*high >= 0xdc00 || !absl::ConsumePrefix(&text, "\\u")) return std::nullopt;
  const uint32_t low = ConsumeUtf16Unit(text).value_or(0);
  if (low < 0xdc00 || low > 0xdfff) return std::nullopt;
  return 0x10000 + ((*high - 0xd800) << 10) + (low - 0xdc00);
}

char EscapedBy(char letter) {
  const size_t index = absl::string_view("tnrf").find(letter);
  return index == absl::string_view::npos ? letter : "\t\n\r\f"[index];
}

absl::StatusOr<std::string> Unescape(absl::string_view text) {
  std::string plain;
  while (!text.empty()) {
    if (absl::ConsumePrefix(&text, "\\u")) {
      const std::optional<uint32_t> code = ConsumeCodePoint(text);
      if (!code.has_value()) {
        return absl::InvalidArgumentError(
            "\\u must be followed by the four hexadecimal digits of a character; write a backslash "
            "as \\\\");
      }
      AppendUtf8(*code, plain);
      continue;
    }
    const bool is_escape = text.size() > 1 && absl::ConsumePrefix(&text, "\\");
    plain.push_back(is_escape ? EscapedBy(text.front()) : text.front());
    text.remove_prefix(1);
  }
  return plain;
}

// Whether an odd number of backslashes ends the line.
bool IsContinued(absl::string_view line) {
  bool is_odd = false;
  while (absl::ConsumeSuffix(&line, "\\")) is_odd = !is_odd;
  return is_odd;
}

// Joins lines[index] with its continuation lines, and leaves `index` at the last of them.
absl::StatusOr<std::string> JoinLines(const std::vector<std::string>& lines, size_t& index) {
  std::string joined;
  for (; index < lines.size(); ++index) {
    const absl::string_view line = WithoutLeadingSpaces(lines[index]);
    absl::StrAppend(&joined, line);
    if (IsContinued(line)) {
      joined.pop_back();
    } else if (IsContinued(absl::StripTrailingAsciiWhitespace(line))) {
      // Java would end the value here, and take the rest of the value for another key.
      return absl::InvalidArgumentError(
          absl::StrCat("line ", index + 1,
                       ": a space follows the \\ that continues the line; remove the space"));
    } else {
      break;
    }
  }
  return joined;
}

size_t KeySize(absl::string_view line) {
  size_t size = 0;
  while (size < line.size() && line[size] != '=' && line[size] != ':' &&
         WithoutLeadingSpaces(line.substr(size)).size() == line.size() - size) {
    size += line[size] == '\\' ? 2 : 1;
  }
  return std::min(size, line.size());
}

absl::Status Split(absl::string_view line, Property& property) {
  const size_t key_size = KeySize(line);
  absl::string_view value = WithoutLeadingSpaces(line.substr(key_size));
  if (!absl::ConsumePrefix(&value, "=")) absl::ConsumePrefix(&value, ":");
  GYRE_ASSIGN_OR_RETURN(property.key, Unescape(line.substr(0, key_size)));
  GYRE_ASSIGN_OR_RETURN(property.value, Unescape(WithoutLeadingSpaces(value)));
  absl::StripAsciiWhitespace(&property.value);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<Property>> ParseProperties(absl::string_view text) {
  // For Java a lone carriage return ends a line in any file.
  GYRE_ASSIGN_OR_RETURN(std::vector<std::string> lines, LinesOfSavedText(absl::StrReplaceAll(
                                                            text, {{"\r\n", "\n"}, {"\r", "\n"}})));
  for (std::string& line : lines) line = AsUtf8(line);
  std::vector<Property> properties;
  for (size_t i = 0; i < lines.size(); ++i) {
    const absl::string_view start = WithoutLeadingSpaces(lines[i]);
    if (start.empty() || start.front() == '#' || start.front() == '!') continue;
    Property property = {.line = i + 1};
    GYRE_ASSIGN_OR_RETURN(const std::string joined, JoinLines(lines, i));
    if (joined.empty()) continue;
    GYRE_RETURN_IF_ERROR(Split(joined, property), absl::StrCat("line ", property.line));
    properties.push_back(std::move(property));
  }
  return properties;
}

absl::StatusOr<std::vector<Property>> ReadProperties(const std::string& path) {
  GYRE_ASSIGN_OR_RETURN(const std::string text, ReadSettingsFile(path));
  GYRE_ASSIGN_OR_RETURN(std::vector<Property> properties, ParseProperties(text), path);
  return properties;
}

}  // namespace gyre
