#include "tools/gyred/flags/flag_registry.h"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "engine/base/status_macros.h"
#include "engine/broker/config/broker_settings.h"
#include "engine/broker/config/security_flags.h"
#include "engine/config/flag_text.h"
#include "engine/config/nearest_name.h"
#include "engine/config/secret_source.h"
#include "gflags/gflags.h"
#include "glog/logging.h"
#include "tools/gyred/broker_server.h"
#include "tools/gyred/flags/kafka_names.h"

namespace gyre {

namespace {

// Topic configs, with underscores, that people mistake for the flags of their defaults.
struct KafkaName {
  absl::string_view name;
  const char* flag;
};
constexpr KafkaName kKafkaNames[] = {
    {"max_message_bytes", "message_max_bytes"},
    {"segment_bytes", "log_segment_bytes"},
};

constexpr size_t kHelpIndent = 6;
constexpr size_t kHelpWidth = 84;

// Breaks `text` into lines of at most kHelpWidth, each after kHelpIndent spaces.
void AppendWrapped(absl::string_view text, std::string* out) {
  size_t column = 0;
  for (absl::string_view word : absl::StrSplit(text, ' ', absl::SkipEmpty())) {
    if (column > 0 && column + 1 + word.size() > kHelpWidth) {
      out->push_back('\n');
      column = 0;
    }
    if (column == 0) {
      out->append(kHelpIndent, ' ');
    } else {
      out->push_back(' ');
      ++column;
    }
    absl::StrAppend(out, word);
    column += word.size();
  }
  out->push_back('\n');
}

gflags::CommandLineFlagInfo InfoOf(const char* name) {
  return gflags::GetCommandLineFlagInfoOrDie(name);
}

std::string HelpOf(const FlagSpec& flag) {
  return flag.help() != nullptr ? flag.help() : InfoOf(flag.name()).description;
}

// The unit is the last word of the name.
const char* UnitOf(absl::string_view name) {
  if (absl::EndsWith(name, "_ms")) return "ms";
  if (absl::EndsWith(name, "_bytes")) return "bytes";
  return "";
}

void AppendFlag(const FlagSpec& flag, std::string* out) {
  const gflags::CommandLineFlagInfo info = InfoOf(flag.name());
  absl::StrAppend(out, "  --", info.name, info.default_value.empty() ? "" : "=", info.default_value,
                  "\n");
  std::string notes = flag.GoodValues();
  if (flag.live() != nullptr) absl::StrAppend(&notes, notes.empty() ? "" : "; ", "live");
  AppendWrapped(
      absl::StrCat(HelpOf(flag), notes.empty() ? "" : " [", notes, notes.empty() ? "" : "]"), out);
}

// "ssl_protocol" for "listener.name.client.ssl.protocol". Other names stay as they are.
std::string WithoutListener(absl::string_view name) {
  const std::optional<SecurityKey> key = ParseSecurityKey(name);
  return key.has_value() && !key->listener.empty() ? key->row->name : std::string(name);
}

absl::Status CheckNoSecret(absl::string_view name, absl::string_view value) {
  const std::optional<SecurityKey> key = ParseSecurityKey(name);
  if (!key.has_value() || !key->is_secret() || value.empty() || IsReference(value))
    return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("--", key->FlagName(), " is a secret, and other users can read flags; give --",
                   key->Twin().FlagName(), "=PATH or --", key->FlagName(), "='${env:NAME}'"));
}

}  // namespace

absl::Status BadFlagValue(absl::string_view flag, absl::string_view text,
                          absl::string_view choices) {
  return absl::InvalidArgumentError(
      absl::StrCat("--", flag, "=", WithoutSecret(text), " is not valid; it must be ", choices));
}

absl::Status FlagSpec::Check(absl::string_view type, absl::string_view text) const {
  // gflags would take a text as far as its first NUL; a line break forges a line of the log.
  if (std::any_of(text.begin(), text.end(), absl::ascii_iscntrl)) {
    return BadFlagValue(name_, absl::Utf8SafeCHexEscape(text), "without control characters");
  }
  if (!valid_.choices.empty()) {
    if (std::find(valid_.choices.begin(), valid_.choices.end(), text) != valid_.choices.end()) {
      return absl::OkStatus();
    }
    return BadFlagValue(name_, text, GoodValues());
  }
  if (type == "bool") {
    bool value = false;
    if (absl::SimpleAtob(text, &value)) return absl::OkStatus();
    return BadFlagValue(name_, text, "true or false");
  }
  if (type == "string") return absl::OkStatus();
  if (type == "double") {
    double value = 0;
    if (!absl::SimpleAtod(text, &value)) return BadFlagValue(name_, text, "a number");
    if (!valid_.has_range() ||
        (value >= static_cast<double>(valid_.min) && value <= static_cast<double>(valid_.max))) {
      return absl::OkStatus();
    }
    return BadFlagValue(name_, text, GoodValues());
  }
  int64_t value = 0;
  const int64_t min = std::max<int64_t>(valid_.min, type == "int32" ? INT32_MIN : INT64_MIN);
  const int64_t max = std::min<int64_t>(valid_.max, type == "int32" ? INT32_MAX : INT64_MAX);
  if (absl::SimpleAtoi(text, &value) && value >= min && value <= max) return absl::OkStatus();
  const std::string bounds =
      valid_.has_range() ? GoodValues() : absl::StrCat("from ", min, " to ", max);
  return BadFlagValue(name_, text, absl::StrCat("a whole number, ", bounds));
}

FlagRegistry::FlagRegistry(std::vector<FlagGroup> groups) : groups_(std::move(groups)) {
  for (const FlagGroup& group : groups_) {
    for (const FlagSpec& flag : group.flags) InfoOf(flag.name());
  }
}

absl::Status FlagRegistry::Check() const {
  for (const FlagGroup& group : groups_) {
    for (const FlagSpec& flag : group.flags) {
      const gflags::CommandLineFlagInfo info = InfoOf(flag.name());
      GYRE_RETURN_IF_ERROR(flag.Check(info.type, info.current_value));
    }
  }
  return absl::OkStatus();
}

absl::Status FlagRegistry::Apply(BrokerServerOptions& options) const {
  GYRE_RETURN_IF_ERROR(Check());
  for (const FlagGroup& group : groups_) {
    if (group.apply != nullptr) GYRE_RETURN_IF_ERROR(group.apply(options));
  }
  return absl::OkStatus();
}

std::string FlagRegistry::Help(bool full) const {
  std::string text;
  for (const FlagGroup& group : groups_) {
    absl::StrAppend(&text, "\n", group.title, "\n");
    for (const FlagSpec& flag : group.flags) AppendFlag(flag, &text);
  }
  if (!full) return text;
  absl::StrAppend(&text, "\nOf the libraries (gflags, glog)\n");
  std::vector<gflags::CommandLineFlagInfo> all;
  gflags::GetAllFlags(&all);
  for (const gflags::CommandLineFlagInfo& info : all) {
    if (Find(info.name) == nullptr) {
      AppendFlag(FlagSpec(info.name.c_str()), &text);
    }
  }
  return text;
}

std::vector<FlagRegistry::Entry> FlagRegistry::List() const {
  // A change may hold the registry's lock for long, so List relies on the lock of gflags.
  std::vector<Entry> entries;
  for (const FlagGroup& group : groups_) {
    for (const FlagSpec& flag : group.flags) {
      const gflags::CommandLineFlagInfo info = InfoOf(flag.name());
      Entry& entry = entries.emplace_back();
      entry.name = info.name;
      entry.group = group.title;
      entry.type = info.type;
      entry.value = info.current_value;
      entry.default_value = info.default_value;
      entry.help = HelpOf(flag);
      entry.unit = UnitOf(info.name);
      entry.good_values = info.type == "bool" ? "true or false" : flag.GoodValues();
      entry.live = flag.live() != nullptr;
      const Entry of_all = entry;
      for (const auto& [name, value] : of_listeners_) {
        if (WithoutListener(name) != of_all.name) continue;
        Entry& of_listener = entries.emplace_back(of_all);
        of_listener.name = name;
        of_listener.value = value;
      }
    }
  }
  return entries;
}

absl::Status FlagRegistry::Set(absl::string_view name, absl::string_view value,
                               BrokerServer& server, Lifetime lifetime) {
  const FlagSpec* flag = Find(WithoutListener(name));
  if (flag == nullptr) return absl::NotFoundError(NoSuchFlag(name).message());
  if (flag->live() == nullptr) {
    return absl::FailedPreconditionError(
        absl::StrCat("--", name, " takes effect at a start only; give it to gyred then"));
  }
  MutexLock lock(mutex_);
  const gflags::CommandLineFlagInfo before = InfoOf(flag->name());
  GYRE_RETURN_IF_ERROR(flag->Check(before.type, value));
  if (gflags::SetCommandLineOption(flag->name(), std::string(value).c_str()).empty()) {
    return BadFlagValue(name, value, absl::StrCat("of type ", before.type));
  }
  // A value that contradicts another flag is refused, as at a start.
  BrokerServerOptions as_at_a_start;
  absl::Status status = ApplyGroup(*flag, as_at_a_start);
  if (status.ok()) status = flag->live()(server);
  if (!status.ok()) {
    gflags::SetCommandLineOption(flag->name(), before.current_value.c_str());
    return status;
  }
  LOG(INFO) << "--" << name << " is now " << value << ", was " << before.current_value
            << (lifetime == Lifetime::kStored
                    ? "; the metadata log keeps the change"
                    : absl::StrCat("; the change lasts until the restart, unless you add ",
                                   FlagFileLine(name, value), " to the flag file"));
  return absl::OkStatus();
}

std::string FlagRegistry::TypeOf(absl::string_view name) {
  gflags::CommandLineFlagInfo info;
  return gflags::GetCommandLineFlagInfo(WithoutListener(name).c_str(), &info) ? info.type : "";
}

absl::Status FlagRegistry::CheckValue(absl::string_view name, absl::string_view value) const {
  GYRE_RETURN_IF_ERROR(CheckNoSecret(name, value));
  if (TypeOf(name).empty()) return NoSuchFlag(name);
  const gflags::CommandLineFlagInfo info = InfoOf(WithoutListener(name).c_str());
  const FlagSpec* const ours = Find(info.name);
  const FlagSpec library(info.name.c_str());
  return (ours != nullptr ? *ours : library).Check(info.type, value);
}

absl::Status FlagRegistry::SetBeforeStart(absl::string_view name, absl::string_view value) {
  GYRE_RETURN_IF_ERROR(CheckValue(name, value));
  if (WithoutListener(name) != name) {
    bool is_on = false;
    if (TypeOf(name) == "bool" && absl::SimpleAtob(value, &is_on)) value = is_on ? "true" : "false";
    of_listeners_[MeantBy(name)] = std::string(value);
  } else if (gflags::SetCommandLineOption(std::string(name).c_str(), std::string(value).c_str())
                 .empty()) {
    return BadFlagValue(name, value, absl::StrCat("of type ", TypeOf(name)));
  }
  return absl::OkStatus();
}

FlagValues FlagRegistry::Given() const {
  FlagValues given = of_listeners_;
  std::vector<gflags::CommandLineFlagInfo> all;
  gflags::GetAllFlags(&all);
  for (const gflags::CommandLineFlagInfo& flag : all) {
    if (!flag.is_default) given[flag.name] = flag.current_value;
  }
  return given;
}

std::string FlagRegistry::MeantBy(absl::string_view name) const {
  const std::string plain =
      absl::StrReplaceAll(absl::AsciiStrToLower(name), {{".", "_"}, {"-", "_"}});
  for (const KafkaName& kafka : kKafkaNames) {
    if (plain == kafka.name) return kafka.flag;
  }
  for (const KafkaSynonym& synonym : kKafkaSynonyms) {
    if (synonym.unit_ms == 0 && plain == FlagNameOfConfig(synonym.key))
      return FlagNameOfConfig(synonym.preferred_key);
  }
  if (const std::optional<SecurityKey> key = ParseSecurityKey(name); key.has_value())
    return key->FlagName();
  gflags::CommandLineFlagInfo info;
  return gflags::GetCommandLineFlagInfo(plain.c_str(), &info) ? info.name : "";
}

std::string FlagRegistry::AdviceFor(absl::string_view unknown_name) const {
  if (const std::string meant = MeantBy(unknown_name); !meant.empty()) {
    return absl::StrCat("; did you mean --", meant, "?");
  }
  // For a setting of Kafka, a flag with a similar name would do something else.
  const std::string key = absl::StrReplaceAll(unknown_name, {{"_", "."}, {"-", "."}});
  for (const KafkaSynonym& synonym : kKafkaSynonyms) {
    if (key != synonym.key) continue;
    return absl::StrCat("; multiply the value by ", synonym.unit_ms, " and give --",
                        FlagNameOfConfig(synonym.preferred_key));
  }
  if (const AbsentSettings* absent = FindAbsentSetting(key); absent != nullptr) {
    return absl::StrCat("; leave this setting of Kafka out (", absent->advice, ")");
  }
  if (absl::StrContains(unknown_name, '.'))
    return "; --config=FILE reads settings under Kafka's names";
  std::vector<std::string> names;
  for (const FlagGroup& group : groups_) {
    for (const FlagSpec& flag : group.flags) names.emplace_back(flag.name());
  }
  return DidYouMean(unknown_name, names);
}

absl::Status FlagRegistry::NoSuchFlag(absl::string_view name) const {
  return absl::InvalidArgumentError(absl::StrCat(
      "there is no flag --", absl::Utf8SafeCHexEscape(WithoutSecret(name)), AdviceFor(name)));
}

absl::Status FlagRegistry::ApplyGroup(const FlagSpec& flag, BrokerServerOptions& options) const {
  for (const FlagGroup& group : groups_) {
    const bool is_of_group = std::any_of(group.flags.begin(), group.flags.end(),
                                         [&](const FlagSpec& other) { return &other == &flag; });
    if (is_of_group && group.apply != nullptr) return group.apply(options);
  }
  return absl::OkStatus();
}

const FlagSpec* FlagRegistry::Find(absl::string_view name) const {
  for (const FlagGroup& group : groups_) {
    for (const FlagSpec& flag : group.flags) {
      if (name == flag.name()) return &flag;
    }
  }
  return nullptr;
}

}  // namespace gyre
