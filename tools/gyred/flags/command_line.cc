#include "tools/gyred/flags/command_line.h"

#include <unistd.h>

#include <cstdlib>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "engine/broker/config/security_flags.h"
#include "engine/config/flag_text.h"
#include "engine/config/saved_text.h"
#include "gflags/gflags.h"

DECLARE_string(flagfile);

namespace gyre {
namespace {

// Files that name each other come to an end.
constexpr int kMaxDepth = 16;

absl::Status Wrong(absl::string_view text, absl::string_view what) {
  return absl::InvalidArgumentError(
      absl::StrCat("'", absl::Utf8SafeCHexEscape(WithoutSecret(text)), "' ", what));
}

bool IsKnown(absl::string_view name) { return !FlagRegistry::TypeOf(name).empty(); }
bool IsSwitch(absl::string_view name) { return FlagRegistry::TypeOf(name) == "bool"; }
bool NeedsValue(absl::string_view name) { return IsKnown(name) && !IsSwitch(name); }

// Whether the lines have a key with a dot, and no flag.
bool AreProperties(const std::vector<std::string>& lines) {
  bool has_dotted_key = false;
  for (const std::string& line : lines) {
    const absl::StatusOr<FlagLine> flag = ParseFlagLine(line, IsKnown);
    if (!flag.ok() || flag->is_blank) continue;
    if (flag->is_dashed && IsKnown(flag->name)) return false;
    has_dotted_key |= !flag->is_dashed && absl::StrContains(flag->name, '.');
  }
  return has_dotted_key;
}

class Reader {
 public:
  explicit Reader(FlagRegistry& registry) : registry_(registry) {}

  absl::Status ReadArguments(const std::vector<std::string>& arguments) {
    for (size_t i = 0; i < arguments.size(); ++i) {
      absl::string_view name = arguments[i];
      if (name == "--" && i + 1 == arguments.size()) break;
      GYRE_RETURN_IF_ERROR(CheckIsNoStraySecret(name), absl::StrCat("argument ", i + 1));
      if (!ConsumeDashes(&name) || arguments[i] == "-") {
        return Wrong(arguments[i], access(arguments[i].c_str(), R_OK) == 0
                                       ? "is not a flag; give a file of flags as --flagfile=FILE, "
                                         "and Kafka's server.properties as --config=FILE"
                                       : "is not a flag; see gyred --help");
      }
      if (NeedsValue(name) && i + 1 < arguments.size()) {
        GYRE_RETURN_IF_ERROR(SetTyped(name, arguments[++i]));
      } else {
        GYRE_RETURN_IF_ERROR(SetFrom(name));
      }
    }
    return absl::OkStatus();
  }

 private:
  absl::Status ReadFile(const std::string& path) {
    if (++depth_ > kMaxDepth) {
      return absl::InvalidArgumentError(absl::StrCat("--flagfile=", path,
                                                     ": too many files within "
                                                     "each other"));
    }
    GYRE_ASSIGN_OR_RETURN(const std::string text, ReadSettingsFile(path),
                          absl::StrCat("--flagfile=", path));
    GYRE_ASSIGN_OR_RETURN(const std::vector<std::string> lines, LinesOfSavedText(text),
                          absl::StrCat("--flagfile=", path));
    if (AreProperties(lines)) {
      return absl::InvalidArgumentError(absl::StrCat(
          path, " holds Kafka's properties, not flags; give the file as --config=", path));
    }
    for (size_t i = 0; i < lines.size(); ++i) {
      GYRE_RETURN_IF_ERROR(ReadLine(lines[i]), absl::StrCat(path, ":", i + 1));
    }
    --depth_;
    return absl::OkStatus();
  }

  // A stray space or line break parts a secret from its flag, and the usual errors would quote the
  // secret as an unknown flag. After a flag that has its value, a word with dashes is a
  // misspelling.
  absl::Status CheckIsNoStraySecret(absl::string_view text) const {
    if (secret_flag_.empty()) return absl::OkStatus();
    const std::string plain = WithPlainSpaces(text);
    absl::string_view rest = absl::StripAsciiWhitespace(plain);
    if (rest.empty() || (depth_ > 0 && rest.front() == '#')) return absl::OkStatus();
    if (ConsumeDashes(&rest) && secret_has_value_) return absl::OkStatus();
    const absl::string_view name = rest.substr(0, rest.find_first_of("=: \t"));
    if (!registry_.MeantBy(name).empty() || IsSwitch(absl::StripPrefix(name, "no")))
      return absl::OkStatus();
    return absl::InvalidArgumentError(absl::StrCat(
        "the text after --", secret_flag_,
        " is not a flag, and is not shown because it may be a secret; nothing may stand between = "
        "and a value, and a secret belongs in a file or in ${env:NAME}"));
  }

  absl::Status ReadLine(absl::string_view line) {
    GYRE_RETURN_IF_ERROR(CheckIsNoStraySecret(line));
    GYRE_ASSIGN_OR_RETURN(const FlagLine flag, ParseFlagLine(line, IsKnown));
    if (flag.is_blank) return absl::OkStatus();
    if (flag.is_dashed && !flag.is_spaced) {
      return flag.value.has_value() ? Set(flag.name, *flag.value) : SetAlone(flag.name);
    }
    if (flag.name.empty() || !absl::ascii_isalpha(flag.name.front())) {
      return Wrong(absl::StripAsciiWhitespace(line), "is not a flag; a comment begins with #");
    }
    const std::string meant = registry_.MeantBy(flag.name);
    if (meant.empty()) return registry_.NoSuchFlag(flag.name);
    // The advice is given only if the advised line would be accepted.
    if (!flag.value.has_value() && NeedsValue(meant)) return SetAlone(meant);
    GYRE_ASSIGN_OR_RETURN(const std::string value,
                          ValueAsMeant(meant, flag.value.value_or("true"), IsKnown));
    GYRE_RETURN_IF_ERROR(registry_.CheckValue(meant, value));
    if (absl::EndsWith(meant, "listeners") && absl::StrContains(value, "CONTROLLER:")) {
      return Wrong(absl::StripAsciiWhitespace(line),
                   "is not a flag; put the line into the file of --config, which keeps the "
                   "controller's address from clients");
    }
    return Wrong(absl::StripAsciiWhitespace(line),
                 absl::StrCat("is not a flag; in a file it is ", FlagFileLine(meant, value)));
  }

  // "NAME=VALUE", "SWITCH" or "noSWITCH".
  absl::Status SetFrom(absl::string_view text) {
    const std::pair<absl::string_view, absl::string_view> parts =
        absl::StrSplit(text, absl::MaxSplits('=', 1));
    return absl::StrContains(text, '=') ? SetTyped(parts.first, parts.second) : SetAlone(text);
  }

  // "SWITCH" or "noSWITCH".
  absl::Status SetAlone(absl::string_view text) {
    if (IsSwitch(text)) return Set(text, "true");
    absl::string_view name = text;
    if (absl::ConsumePrefix(&name, "no") && IsSwitch(name)) return Set(name, "false");
    if (!NeedsValue(text)) return Set(text, "");
    return absl::InvalidArgumentError(absl::StrCat("--", text, " lacks its value: --", text, "=…"));
  }

  absl::Status SetTyped(absl::string_view name, absl::string_view typed) {
    GYRE_ASSIGN_OR_RETURN(const std::string value, ValueAsMeant(name, typed, IsKnown));
    return Set(name, value);
  }

  absl::Status Set(absl::string_view name, absl::string_view value) {
    const std::optional<SecurityKey> key = ParseSecurityKey(name);
    secret_flag_ =
        key.has_value() && (key->is_secret() || key->is_secret_file()) ? key->FlagName() : "";
    secret_has_value_ = !value.empty();
    if (name == "flagfile") {
      for (absl::string_view path : absl::StrSplit(value, ',', absl::SkipEmpty())) {
        GYRE_RETURN_IF_ERROR(ReadFile(std::string(path)));
      }
      // gflags would read the file again.
      FLAGS_flagfile = std::string(value);
      return absl::OkStatus();
    }
    if (name == "fromenv" || name == "tryfromenv") return SetFromEnvironment(name, value);
    return registry_.SetBeforeStart(name, value);
  }

  absl::Status SetFromEnvironment(absl::string_view how, absl::string_view names) {
    for (absl::string_view name : absl::StrSplit(names, ',', absl::SkipEmpty())) {
      const std::string variable = absl::StrCat("FLAGS_", name);
      const char* const value = std::getenv(variable.c_str());
      if (value == nullptr && how == "tryfromenv") continue;
      if (value == nullptr) {
        return absl::InvalidArgumentError(
            absl::StrCat("--", how, "=", names, ": ", variable, " is not in the environment"));
      }
      const std::string typed = NamesSecret(name) ? absl::StrCat("${env:", variable, "}") : value;
      GYRE_RETURN_IF_ERROR(SetTyped(name, typed), variable);
    }
    return absl::OkStatus();
  }

  FlagRegistry& registry_;
  int depth_ = 0;
  std::string secret_flag_;  // the last flag, if that flag is about a secret
  bool secret_has_value_ = false;
};

}  // namespace

absl::Status ParseCommandLine(const std::vector<std::string>& arguments, FlagRegistry& registry) {
  return Reader(registry).ReadArguments(arguments);
}

}  // namespace gyre
