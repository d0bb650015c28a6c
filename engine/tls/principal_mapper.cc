#include "engine/tls/principal_mapper.h"

#include <locale.h>
#include <openssl/asn1.h>
#include <re2/re2.h>
#include <wctype.h>

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "glog/logging.h"

namespace gyre {
namespace {

enum class Case { kKeep, kLower, kUpper };

// A replacement is a list of literal texts, each followed by an optional group.
struct Piece {
  std::string text;
  int group = -1;
};

// Consumes the text up to and including the next slash that no backslash escapes.
absl::StatusOr<absl::string_view> ConsumeField(absl::string_view* rest) {
  for (size_t i = 0; i < rest->size(); i += (*rest)[i] == '\\' ? 2 : 1) {
    if ((*rest)[i] != '/') continue;
    const absl::string_view field = rest->substr(0, i);
    rest->remove_prefix(i + 1);
    return field;
  }
  return absl::InvalidArgumentError("a slash is missing; write RULE:pattern/replacement/");
}

// As in Kafka, "$12" takes as many digits as name a group, and stays text if there is no group.
absl::StatusOr<std::vector<Piece>> ParseReplacement(absl::string_view text, int group_count) {
  const auto is_digit = [&](size_t i) { return i < text.size() && absl::ascii_isdigit(text[i]); };
  std::vector<Piece> pieces(1);
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '$' && !is_digit(i + 1)) {
      return absl::InvalidArgumentError(
          "'$' needs the number of a group, as in $1; write \\$ for a dollar sign");
    }
    if (text[i] != '$' || text[i + 1] - '0' > group_count) {
      // ConsumeField leaves no lone backslash at the end.
      if (text[i] == '\\') ++i;
      pieces.back().text += text[i];
      continue;
    }
    int group = 0;
    while (is_digit(i + 1) && group * 10 + (text[i + 1] - '0') <= group_count) {
      group = group * 10 + (text[++i] - '0');
    }
    pieces.back().group = group;
    pieces.emplace_back();
  }
  return pieces;
}

// Java changes the case of letters beyond ASCII too. Null if the system lacks the tables for that.
locale_t UnicodeLocale() {
  static locale_t unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  return unicode;
}

wint_t ChangeCase(wint_t letter, Case to) {
  locale_t unicode = UnicodeLocale();
  if (unicode == nullptr) return to == Case::kLower ? towlower(letter) : towupper(letter);
  return to == Case::kLower ? towlower_l(letter, unicode) : towupper_l(letter, unicode);
}

std::string ChangeCase(absl::string_view text, Case to) {
  std::string changed;
  while (to != Case::kKeep && !text.empty()) {
    unsigned long letter = 0;
    const int read_bytes =
        UTF8_getc(reinterpret_cast<const unsigned char*>(text.data()), text.size(), &letter);
    if (read_bytes <= 0) break;
    unsigned char bytes[6];
    const int size_bytes = UTF8_putc(bytes, sizeof bytes, ChangeCase(letter, to));
    if (size_bytes <= 0) break;
    changed.append(bytes, bytes + size_bytes);
    text.remove_prefix(read_bytes);
  }
  return absl::StrCat(changed, text);
}

absl::Status TooLong(absl::string_view what) {
  return absl::PermissionDeniedError(absl::StrCat("the certificate's ", what, " is longer than ",
                                                  PrincipalMapper::kMaxNameBytes, " bytes"));
}

}  // namespace

struct PrincipalMapper::Rule {
  static absl::StatusOr<Rule> Consume(absl::string_view* rest);
  absl::StatusOr<std::string> Apply(re2::StringPiece subject) const;

  std::unique_ptr<RE2> pattern;  // null for DEFAULT
  std::vector<Piece> replacement;
  Case letter_case = Case::kKeep;
};

absl::StatusOr<PrincipalMapper::Rule> PrincipalMapper::Rule::Consume(absl::string_view* rest) {
  Rule rule;
  if (absl::ConsumePrefix(rest, "DEFAULT")) return rule;
  if (!absl::ConsumePrefix(rest, "RULE:")) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", *rest, "' is neither DEFAULT nor RULE:pattern/replacement/"));
  }
  GYRE_ASSIGN_OR_RETURN(const absl::string_view pattern, ConsumeField(rest));
  GYRE_ASSIGN_OR_RETURN(const absl::string_view replacement, ConsumeField(rest));
  rule.pattern = std::make_unique<RE2>(std::string(pattern), RE2::Quiet);
  if (!rule.pattern->ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat(rule.pattern->error(),
                     "; patterns have RE2's syntax, without look-around and back-references"));
  }
  GYRE_ASSIGN_OR_RETURN(rule.replacement,
                        ParseReplacement(replacement, rule.pattern->NumberOfCapturingGroups()));
  if (absl::ConsumePrefix(rest, "L")) {
    rule.letter_case = Case::kLower;
  } else if (absl::ConsumePrefix(rest, "U")) {
    rule.letter_case = Case::kUpper;
  }
  return rule;
}

// Kafka calls Java's replaceAll, which also replaces an empty match at the end: `RULE:.*/a/` yields
// "aa". Existing ACLs name such results, so this loop does the same.
absl::StatusOr<std::string> PrincipalMapper::Rule::Apply(re2::StringPiece subject) const {
  std::vector<re2::StringPiece> groups(pattern->NumberOfCapturingGroups() + 1);
  std::string name;
  size_t copied = 0;
  size_t from = 0;
  while (from <= subject.size() && pattern->Match(subject, from, subject.size(), RE2::UNANCHORED,
                                                  groups.data(), groups.size())) {
    name.append(subject.begin() + copied, groups[0].begin());
    for (const Piece& piece : replacement) {
      name += piece.text;
      if (piece.group >= 0) name.append(groups[piece.group].begin(), groups[piece.group].end());
      if (name.size() > kMaxNameBytes) return TooLong("mapped name");
    }
    copied = groups[0].end() - subject.begin();
    from = copied + (groups[0].empty() ? 1 : 0);
    // A search must not begin inside a UTF-8 sequence.
    while (from < subject.size() && (subject[from] & 0xc0) == 0x80) ++from;
  }
  name.append(subject.begin() + copied, subject.end());
  name = ChangeCase(name, letter_case);
  if (name.size() > kMaxNameBytes) return TooLong("mapped name");
  return name;
}

PrincipalMapper::PrincipalMapper() = default;
PrincipalMapper::~PrincipalMapper() = default;

absl::StatusOr<std::unique_ptr<const PrincipalMapper>> PrincipalMapper::Parse(
    absl::string_view rules) {
  std::unique_ptr<PrincipalMapper> mapper(new PrincipalMapper);
  while (true) {
    rules = absl::StripLeadingAsciiWhitespace(rules);
    if (rules.empty()) break;
    if (absl::ConsumePrefix(&rules, ",")) continue;
    const std::string noun = absl::StrCat("rule ", mapper->rules_.size() + 1);
    GYRE_ASSIGN_OR_RETURN(Rule rule, Rule::Consume(&rules), noun);
    if (rule.letter_case != Case::kKeep && UnicodeLocale() == nullptr) {
      LOG(WARNING) << noun
                   << " of ssl.principal.mapping.rules changes the case of ASCII letters only, so "
                      "ACLs may miss other names; install the locale C.UTF-8 and restart";
    }
    mapper->rules_.push_back(std::move(rule));
    rules = absl::StripLeadingAsciiWhitespace(rules);
    if (!rules.empty() && rules[0] != ',') {
      return absl::InvalidArgumentError(absl::StrCat(
          noun, ": '", rules, "' follows the rule; only L or U and then a comma may follow"));
    }
  }
  if (mapper->rules_.empty()) return absl::InvalidArgumentError("the list is empty; write DEFAULT");
  return std::unique_ptr<const PrincipalMapper>(std::move(mapper));
}

absl::StatusOr<std::string> PrincipalMapper::Map(absl::string_view subject) const {
  if (subject.size() > kMaxNameBytes) return TooLong("subject");
  std::string text(subject);
  for (const Rule& rule : rules_) {
    if (rule.pattern == nullptr) return text;
    if (RE2::FullMatch(text, *rule.pattern)) return rule.Apply(text);
  }
  // The message goes to the log, where a subject must not begin a line of its own.
  std::replace_if(text.begin(), text.end(), absl::ascii_iscntrl, '?');
  return absl::PermissionDeniedError(
      absl::StrCat("no rule of ssl.principal.mapping.rules fits the subject '", text,
                   "'; add a rule, or DEFAULT at the end"));
}

}  // namespace gyre
