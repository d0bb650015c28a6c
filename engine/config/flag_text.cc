#include "engine/config/flag_text.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "engine/config/saved_text.h"

namespace gyre {
namespace {

// U+2010 to U+2015, and the minus sign.
constexpr absl::string_view kTypographicDashes[] = {"‐", "‑", "‒", "–", "—", "―", "−"};

struct QuotationMark {
  absl::string_view text;
  char kind;
};
constexpr QuotationMark kQuotationMarks[] = {
    {"\"", '"'}, {"“", '"'},  {"”", '"'},  {"„", '"'},  {"‟", '"'},  {"«", '"'},
    {"»", '"'},  {"'", '\''}, {"‘", '\''}, {"’", '\''}, {"‚", '\''}, {"‛", '\''},
};

size_t FindSecretWord(absl::string_view text) {
  const std::string plain =
      absl::StrReplaceAll(absl::AsciiStrToLower(text), {{".", "_"}, {"-", "_"}});
  size_t first = std::string::npos;
  for (const char* word :
       {"passw", "passphrase", "secret", "token", "jaas", "store_key", "initial_users", "user_"}) {
    first = std::min(first, plain.find(word));
  }
  return first;
}

absl::Status Refused(absl::string_view name, absl::string_view value, absl::string_view good) {
  const std::string flag = WithoutSecret(absl::StrCat("--", name, "=", value));
  return absl::InvalidArgumentError(
      absl::StrCat(absl::Utf8SafeCHexEscape(flag), " is not valid; it must be ", good));
}

bool ConsumeTypographicDash(absl::string_view* text) {
  return std::any_of(std::begin(kTypographicDashes), std::end(kTypographicDashes),
                     [&](absl::string_view dash) { return absl::ConsumePrefix(text, dash); });
}

// Their kind, or 0.
char ConsumeOpeningMark(absl::string_view* text) {
  for (const QuotationMark& mark : kQuotationMarks) {
    if (absl::ConsumePrefix(text, mark.text)) return mark.kind;
  }
  return 0;
}

char ConsumeClosingMark(absl::string_view* text) {
  for (const QuotationMark& mark : kQuotationMarks) {
    if (absl::ConsumeSuffix(text, mark.text)) return mark.kind;
  }
  return 0;
}

// Where the first mark of that kind begins.
size_t FindMark(absl::string_view text, char kind) {
  size_t first = absl::string_view::npos;
  for (const QuotationMark& mark : kQuotationMarks) {
    if (mark.kind == kind) first = std::min(first, text.find(mark.text));
  }
  return first;
}

// `text` up to the comment that ends it; one within quotation marks is none.
absl::string_view WithoutComment(absl::string_view text) {
  absl::string_view rest = text;
  const char kind = ConsumeOpeningMark(&rest);
  const size_t quoted = kind == 0 ? absl::string_view::npos : FindMark(rest, kind);
  size_t i = quoted == absl::string_view::npos ? 1 : text.size() - rest.size() + quoted;
  for (; i < text.size(); ++i) {
    if (text[i] == '#' && absl::ascii_isspace(text[i - 1])) return text.substr(0, i);
  }
  return text;
}

absl::string_view NameAtStart(absl::string_view text) {
  const auto end = std::find_if(text.begin(), text.end(), [](char c) {
    return !absl::ascii_isalnum(c) && c != '_' && c != '-' && c != '.';
  });
  return text.substr(0, static_cast<size_t>(end - text.begin()));
}

// The name of a flag that begins inside `value`, as in "/data --listeners=…"; "" if none does.
absl::string_view FlagWithin(absl::string_view value, IsFlag is_flag) {
  for (size_t i = 0; i + 1 < value.size(); ++i) {
    const bool is_space = absl::ascii_isspace(value[i]);
    if (!is_space && value[i] != ',' && value[i] != ';') continue;
    absl::string_view rest = value.substr(i + 1);
    const bool has_two_dashes = absl::StartsWith(rest, "--");
    const bool is_dashed = ConsumeDashes(&rest);
    const absl::string_view name = NameAtStart(rest);
    if (name.empty() || !absl::ascii_isalpha(name.front())) continue;
    const bool is_assigned = is_space && absl::StartsWith(rest.substr(name.size()), "=");
    if (has_two_dashes || ((is_dashed || is_assigned) && is_flag(name))) return name;
  }
  return "";
}

}  // namespace

bool ConsumeDashes(absl::string_view* text) {
  if (absl::ConsumePrefix(text, "--") || absl::ConsumePrefix(text, "-")) return true;
  if (!ConsumeTypographicDash(text)) return false;
  // Two that were replaced one by one.
  ConsumeTypographicDash(text);
  return true;
}

absl::StatusOr<std::string> ValueAsMeant(absl::string_view name, absl::string_view value,
                                         IsFlag is_flag) {
  absl::string_view meant = value;
  const char opening = ConsumeOpeningMark(&meant);
  if (opening != 0 || absl::EndsWith(value, "\"")) {
    const char closing = ConsumeClosingMark(&meant);
    absl::string_view within = meant;
    if (opening != closing || FindMark(meant, opening) != absl::string_view::npos ||
        ConsumeOpeningMark(&within) != 0 || ConsumeClosingMark(&within) != 0) {
      return Refused(name, value, "without quotation marks, or within one pair of them");
    }
  }
  if (absl::EndsWith(meant, "\\")) {
    return Refused(name, value, "in one line, without a \\ at its end");
  }
  if (const absl::string_view other = FlagWithin(meant, is_flag); !other.empty()) {
    return Refused(name, value,
                   absl::StrCat("one value: --", MentionsSecret(name) ? "…" : other,
                                " needs a line of its own in a file, and an argument of its own "
                                "on a command line"));
  }
  absl::string_view number = meant;
  if (ConsumeTypographicDash(&number) && !number.empty() &&
      std::all_of(number.begin(), number.end(), absl::ascii_isdigit)) {
    return absl::StrCat("-", number);
  }
  return std::string(meant);
}

absl::StatusOr<FlagLine> ParseFlagLine(absl::string_view line, IsFlag is_flag) {
  FlagLine flag;
  const std::string plain = WithPlainSpaces(line);
  absl::string_view text = absl::StripAsciiWhitespace(plain);
  flag.is_blank = text.empty() || text.front() == '#';
  if (flag.is_blank) return flag;
  if (!IsUtf8(text)) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", absl::CHexEscape(WithoutSecret(text)),
                     "' is not UTF-8; save the file in that encoding"));
  }
  flag.is_dashed = ConsumeDashes(&text);
  const size_t name_end = std::min(text.find_first_of("=: \t"), text.size());
  flag.name = std::string(text.substr(0, name_end));
  text.remove_prefix(name_end);
  const absl::string_view separated = absl::StripLeadingAsciiWhitespace(text);
  if (separated.empty() || (separated.front() == '#' && separated.size() < text.size())) {
    return flag;
  }
  absl::string_view value = separated;
  flag.has_equals = absl::ConsumePrefix(&value, "=");
  flag.is_spaced = !flag.has_equals || separated.size() < text.size();
  if (!flag.has_equals) absl::ConsumePrefix(&value, ":");
  const absl::string_view stripped = absl::StripLeadingAsciiWhitespace(value);
  value = absl::StartsWith(stripped, "#") && stripped.size() < value.size()
              ? absl::string_view()
              : absl::StripTrailingAsciiWhitespace(WithoutComment(stripped));
  if (flag.has_equals || is_flag(flag.name)) {
    GYRE_ASSIGN_OR_RETURN(flag.value, ValueAsMeant(flag.name, value, is_flag));
  } else {
    flag.value = std::string(value);
  }
  return flag;
}

std::string FlagFileLine(absl::string_view name, absl::string_view value) {
  const bool is_plain = absl::StripAsciiWhitespace(WithoutComment(value)) == value;
  const char* const mark = is_plain                                          ? ""
                           : FindMark(value, '"') == absl::string_view::npos ? "\""
                                                                             : "'";
  return absl::StrCat("--", name, "=", mark, value, mark);
}

bool BeginsWithQuotationMark(absl::string_view text) { return ConsumeOpeningMark(&text) != 0; }

bool MentionsSecret(absl::string_view text) { return FindSecretWord(text) != std::string::npos; }

std::string WithoutSecret(absl::string_view text) {
  const size_t name_end = text.find_first_of("=: \t", FindSecretWord(text));
  if (name_end == absl::string_view::npos) return std::string(text);
  return absl::StrCat(text.substr(0, name_end + 1), "…");
}

}  // namespace gyre
