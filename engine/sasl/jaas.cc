#include "engine/sasl/jaas.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"

namespace gyre {
namespace {

constexpr absl::string_view kByteOrderMark = "\ufeff";
// Web pages and word processors put these in. Java takes them for letters, and thus silently gets
// another password, option or section.
constexpr absl::string_view kLookAlikes[] = {
    "\u00a0", "\u2007", "\u2009", "\u200b", "\u202f", "\u2060", "\u3000", "\ufeff",
    "\u2018", "\u2019", "\u201a", "\u201c", "\u201d", "\u201e", "\u00ab", "\u00bb"};

bool StartsWithLookAlike(absl::string_view text) {
  return std::ranges::any_of(
      kLookAlikes, [text](absl::string_view each) { return absl::StartsWith(text, each); });
}

bool StartsWord(unsigned char c) {
  return absl::ascii_isalpha(c) || c == '_' || c == '$' || c >= 0x80;
}
bool ContinuesWord(unsigned char c) {
  return StartsWord(c) || absl::ascii_isdigit(c) || c == '.' || c == '-';
}
bool IsOctal(char c) { return c >= '0' && c <= '7'; }

bool IsControlFlag(absl::string_view word) {
  const std::string flag = absl::AsciiStrToLower(word);
  return flag == "required" || flag == "requisite" || flag == "sufficient" || flag == "optional";
}

// Cuts words and quoted texts as java.io.StreamTokenizer does.
// Invariant: between calls, the rest begins with neither a blank nor a whole comment.
class Parser {
 public:
  explicit Parser(absl::string_view text) : text_(text), rest_(text) { SkipBlanks(); }

  absl::StatusOr<JaasModule> ReadLine() {
    absl::StatusOr<JaasModule> module = ReadModule();
    if (module.ok() && !rest_.empty())
      return Expected("the end; the value holds exactly one login module");
    return module;
  }

  absl::StatusOr<JaasFile> ReadFile() {
    JaasFile file;
    while (!rest_.empty()) {
      GYRE_ASSIGN_OR_RETURN(const std::string name, ReadText("a section such as KafkaServer"));
      if (file.contains(name)) return Expected("each section only once");
      if (!TryRead("{")) return Expected("'{' after the section's name");
      std::vector<JaasModule>& modules = file[name];
      while (!TryRead("}")) {
        GYRE_ASSIGN_OR_RETURN(modules.emplace_back(), ReadModule());
      }
      if (!TryRead(";")) return Expected("';' after '}'");
    }
    return file;
  }

 private:
  absl::StatusOr<JaasModule> ReadModule() {
    constexpr absl::string_view kFlag =
        "required, requisite, sufficient or optional after the class";
    JaasModule module;
    GYRE_ASSIGN_OR_RETURN(module.class_name, ReadText("the class of a login module"));
    GYRE_ASSIGN_OR_RETURN(const std::string flag, ReadText(kFlag));
    if (!IsControlFlag(flag)) return Expected(kFlag);
    while (!TryRead(";")) {
      if (rest_.empty() || rest_.front() == '}') return Expected("';' after the last option");
      GYRE_ASSIGN_OR_RETURN(
          const std::string key,
          ReadText("an option; put values in quotes, without commas between them"));
      if (!TryRead("=")) return Expected("'='; put a name with other characters in quotes");
      GYRE_ASSIGN_OR_RETURN(module.options[key], ReadText("a value; put the value in quotes"));
    }
    return module;
  }

  absl::StatusOr<std::string> ReadText(absl::string_view expected) {
    std::string text;
    if (rest_.empty()) return Expected(expected);
    if (rest_.front() == '"' || rest_.front() == '\'') {
      if (!TryReadQuoted(text)) return Expected("the closing quote on the same line");
    } else {
      if (!StartsWord(rest_.front())) return Expected(expected);
      while (!rest_.empty() && ContinuesWord(rest_.front())) {
        if (StartsWithLookAlike(rest_)) return Expected(expected);
        text += Take();
      }
    }
    SkipBlanks();
    return text;
  }

  bool TryReadQuoted(std::string& text) {
    const char quote = Take();
    while (!rest_.empty() && rest_.front() != '\n' && rest_.front() != '\r') {
      const char c = Take();
      if (c == quote) return true;
      if (c == '\\' && !rest_.empty()) {
        ReadEscape(text);
      } else {
        text += c;
      }
    }
    return false;
  }

  void ReadEscape(std::string& text) {
    const char first = Take();
    if (!IsOctal(first)) {
      const size_t index = absl::string_view("abfnrtv").find(first);
      text += index == absl::string_view::npos ? first : "\a\b\f\n\r\t\v"[index];
      return;
    }
    int code = first - '0';
    for (int more = first <= '3' ? 2 : 1; more > 0 && !rest_.empty() && IsOctal(rest_.front());
         --more) {
      code = code * 8 + (Take() - '0');
    }
    // The number is a character, which Java sends as UTF-8.
    if (code >= 0x80) text += static_cast<char>(0xc0 | code >> 6);
    text += static_cast<char>(code >= 0x80 ? 0x80 | (code & 0x3f) : code);
  }

  bool TryRead(absl::string_view sign) {
    if (!absl::ConsumePrefix(&rest_, sign)) return false;
    SkipBlanks();
    return true;
  }

  void SkipBlanks() {
    while (true) {
      rest_ = absl::StripLeadingAsciiWhitespace(rest_);
      if (absl::StartsWith(rest_, "//")) {
        rest_.remove_prefix(std::min(rest_.find_first_of("\r\n"), rest_.size()));
        continue;
      }
      if (!absl::StartsWith(rest_, "/*")) return;
      const size_t end = rest_.find("*/", 2);
      if (end == absl::string_view::npos) return;
      rest_.remove_prefix(end + 2);
    }
  }

  char Take() {
    const char c = rest_.front();
    rest_.remove_prefix(1);
    return c;
  }

  // A well-known mistake at this place replaces `expected`.
  absl::Status Expected(absl::string_view expected) const {
    if (StartsWithLookAlike(rest_)) {
      expected = "a plain character instead of a no-break space or a curly quote";
    } else if (absl::StartsWith(rest_, "#")) {
      expected = "// before a comment, or quotes around a value with #";
    }
    const absl::string_view read = text_.substr(0, text_.size() - rest_.size());
    const auto column = std::find(read.rbegin(), read.rend(), '\n') - read.rbegin() + 1;
    return absl::InvalidArgumentError(absl::StrCat("line ",
                                                   std::count(read.begin(), read.end(), '\n') + 1,
                                                   ", column ", column, ": expected ", expected));
  }

  const absl::string_view text_;
  absl::string_view rest_;
};

}  // namespace

std::string JaasModule::Option(const std::string& key) const {
  const auto found = options.find(key);
  return found == options.end() ? "" : found->second;
}

absl::StatusOr<JaasModule> ParseJaasLine(absl::string_view text) { return Parser(text).ReadLine(); }

absl::StatusOr<JaasFile> ParseJaasFile(absl::string_view text) {
  absl::StatusOr<JaasFile> file = Parser(absl::StripPrefix(text, kByteOrderMark)).ReadFile();
  if (file.ok() || !absl::StrContains(text, '\0')) return file;
  return absl::InvalidArgumentError(
      "the text has NUL bytes, as UTF-16 has; save the file as UTF-8");
}

absl::string_view JaasClassOf(SaslMechanism mechanism) {
  if (IsScram(mechanism)) return "org.apache.kafka.common.security.scram.ScramLoginModule";
  return mechanism == SaslMechanism::kPlain
             ? "org.apache.kafka.common.security.plain.PlainLoginModule"
             : "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule";
}

}  // namespace gyre
