#include "engine/broker/config/group_settings.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/broker/config/topic_config_keys.h"

namespace gyre {

namespace {

// Takes a count and its `unit` from the front of an ISO 8601 duration. Returns the milliseconds, or
// 0 and leaves `text` as it is. Only seconds have a fraction.
double ConsumeDurationPart(absl::string_view& text, char unit, double unit_ms) {
  constexpr size_t kMaxDigits = 18;
  constexpr size_t kMaxFractionDigits = 9;
  const size_t end = text.find(unit);
  if (end == absl::string_view::npos) return 0;
  std::string number(text.substr(0, end));
  std::ranges::replace(number, ',', '.');
  absl::string_view digits = number;
  if (!absl::ConsumePrefix(&digits, "-")) absl::ConsumePrefix(&digits, "+");
  const size_t point = unit == 'S' ? std::min(digits.find('.'), digits.size()) : digits.size();
  const auto is_digits = [](absl::string_view part, size_t max_size) {
    return part.size() <= max_size && part.find_first_not_of("0123456789") == part.npos;
  };
  double count = 0;
  if (point == 0 || !is_digits(digits.substr(0, point), kMaxDigits) ||
      !is_digits(absl::ClippedSubstr(digits, point + 1), kMaxFractionDigits) ||
      !absl::SimpleAtod(number, &count)) {
    return 0;
  }
  text.remove_prefix(end + 1);
  return count * unit_ms;
}

std::optional<int64_t> ParseIsoDurationMs(absl::string_view original) {
  constexpr double kMaxMs = 1e18;
  const std::string upper = absl::AsciiStrToUpper(original);
  absl::string_view text = upper;
  if (!absl::ConsumePrefix(&text, "P") || text.empty()) return std::nullopt;
  double ms = ConsumeDurationPart(text, 'D', 86'400'000);
  if (text.size() > 1 && absl::ConsumePrefix(&text, "T")) {
    ms += ConsumeDurationPart(text, 'H', 3'600'000);
    ms += ConsumeDurationPart(text, 'M', 60'000);
    ms += ConsumeDurationPart(text, 'S', 1'000);
  }
  if (!text.empty() || ms < 0 || ms > kMaxMs) return std::nullopt;
  return static_cast<int64_t>(ms);
}

const char* WhyNoOffsetReset(absl::string_view value) {
  if (ParseShareOffsetReset(value).has_value()) return nullptr;
  return "latest, earliest, or by_duration: and an ISO 8601 duration such as PT12H";
}

const char* WhyNoDeadLetterTopic(absl::string_view value) {
  return absl::StartsWith(value, "__") ? "a name that does not begin with __" : nullptr;
}

const char* WhyNoListOfTags(absl::string_view value) {
  if (value.empty()) return nullptr;
  std::set<absl::string_view> seen;
  for (const absl::string_view item : absl::StrSplit(value, ',')) {
    const absl::string_view tag = absl::StripAsciiWhitespace(item);
    if (tag.empty() || !seen.insert(tag).second) return "a list without empty or repeated tags";
  }
  return nullptr;
}

// The broker configs of a number: its default, and the bounds that can be moved.
struct BrokerNames {
  const char* of_default;
  const char* of_min = nullptr;
  const char* of_max = nullptr;
};

// `range` is a generic lambda, so that it serves for reading and for writing.
template <typename RangeOf>
GroupSetting BoundedSetting(Setting row, RangeOf range, BrokerNames names, const char* text) {
  const GroupConfig defaults;
  row.default_value = absl::StrCat(range(defaults).default_value);
  row.Follows(names.of_default).Text(text);
  const bool is_dynamic = absl::EndsWith(row.name, ".assignment.interval.ms");
  return {.row = std::move(row),
          .range = range,
          .mutable_range = range,
          .min_name = names.of_min,
          .max_name = names.of_max,
          .has_dynamic_default = is_dynamic};
}

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are the names of members.
#define GYRE_RANGE(field) [](auto& config) -> auto& { return config.field; }
// A number whose three broker configs have the usual names.
#define GYRE_BOUNDED(type, name, field, least, most, text)                        \
  BoundedSetting(                                                                 \
      IntSetting(#type "." name, 0).Between(least, most), GYRE_RANGE(type.field), \
      {"group." #type "." name, "group." #type ".min." name, "group." #type ".max." name}, text)
// NOLINTEND(bugprone-macro-parentheses)
// The three durations that every type of group has.
#define GYRE_MEMBERSHIP(type)                                                                  \
  GYRE_BOUNDED(type, "session.timeout.ms", session_timeout, 1, INT32_MAX,                      \
               "A member is removed after this long without a heartbeat."),                    \
      GYRE_BOUNDED(type, "heartbeat.interval.ms", heartbeat_interval, 1, INT32_MAX,            \
                   "The time between two heartbeats of a member, by which the member learns "  \
                   "of a new assignment."),                                                    \
      GYRE_BOUNDED(type, "assignment.interval.ms", assignment_interval, 0, INT32_MAX,          \
                   "The shortest time between two assignments that the broker computes for a " \
                   "group. Members that join meanwhile share one assignment.")

std::vector<GroupSetting> SettingsOfConsumerGroups() { return {GYRE_MEMBERSHIP(consumer)}; }

std::vector<GroupSetting> SettingsOfShareGroups() {
  return {
      GYRE_MEMBERSHIP(share),
      GYRE_BOUNDED(share, "record.lock.duration.ms", record_lock_duration, 1, 3'600'000,
                   "A record that its consumer neither acknowledges nor renews within this time "
                   "is delivered again."),
      GYRE_BOUNDED(share, "delivery.count.limit", delivery_count_limit, 2, 25,
                   "A record is given up after this many deliveries."),
      GYRE_BOUNDED(share, "partition.max.record.locks", partition_max_record_locks, 100, 10'000,
                   "The most records of a partition from a group's oldest unfinished record to "
                   "its newest delivered record."),
      {.row = StringSetting("share.auto.offset.reset", "latest")
                  .Text("The group's start in a partition that it has never read: latest, "
                        "earliest or by_duration:PnDTnHnMn.nS."),
       .why_invalid = WhyNoOffsetReset},
      {StringSetting("share.isolation.level", "read_uncommitted")
           .OneOf({"read_committed", "read_uncommitted"})
           .Text("With read_committed the group gets no records of open or aborted transactions.")},
      {BoolSetting("share.renew.acknowledge.enable", true)
           .Text("Let consumers renew the locks of their records.")},
      {.row = StringSetting("errors.deadletterqueue.topic.name")
                  .Text("The topic that gets a dead letter for each record that a share group "
                        "rejects or gives up. Empty means none."),
       .why_invalid = WhyNoDeadLetterTopic},
      {BoolSetting("errors.deadletterqueue.copy.record.enable", false)
           .Text("Copy a record's key and value into its dead letter.")},
  };
}

std::vector<GroupSetting> SettingsOfStreamsGroups() {
  return {
      GYRE_MEMBERSHIP(streams),
      BoundedSetting(IntSetting("streams.initial.rebalance.delay.ms", 0).AtLeast(0),
                     GYRE_RANGE(streams.initial_rebalance_delay),
                     {"group.streams.initial.rebalance.delay.ms"},
                     "An empty group waits this long for more members before it assigns tasks."),
      BoundedSetting(IntSetting("streams.num.standby.replicas", 0).AtLeast(0),
                     GYRE_RANGE(streams.num_standby_replicas),
                     {.of_default = "group.streams.num.standby.replicas",
                      .of_max = "group.streams.max.standby.replicas"},
                     "The number of standby copies of each task that has a changelog."),
      {StringSetting("streams.assignor.name", "sticky")
           .OneOf({"sticky"})
           .Follows("group.streams.assignors")
           .Text("The assignor of tasks.")},
      {.row = ListSetting("streams.rack.aware.assignment.tags")
                  .Follows("group.streams.rack.aware.assignment.tags")
                  .Text("The client tags that every member should have. A member without one of "
                        "them is warned."),
       .text_default =
           [](const GroupConfig& config) { return config.streams.rack_aware_assignment_tags; },
       .why_invalid = WhyNoListOfTags},
      // Kafka takes the next three configs but does not list them.
      BoundedSetting(
          IntSetting("streams.task.offset.interval.ms", 0).AtLeast(1).Hidden(),
          GYRE_RANGE(streams.task_offset_interval),
          {"group.streams.task.offset.interval.ms", "group.streams.min.task.offset.interval.ms"},
          "The time between two reports of a member's positions in its changelogs."),
      BoundedSetting(LongSetting("streams.acceptable.recovery.lag", 0).AtLeast(0).Hidden(),
                     GYRE_RANGE(streams.acceptable_recovery_lag),
                     {"group.streams.acceptable.recovery.lag"},
                     "A member counts a copy of a task as caught up within this many records."),
      {IntSetting("streams.num.warmup.replicas", 2)
           .Between(0, 20)
           .Hidden()
           .OnlyStored()
           .Text("The most warm-up tasks of a group.")},
  };
}

#undef GYRE_MEMBERSHIP
#undef GYRE_BOUNDED
#undef GYRE_RANGE

absl::string_view NameOfGroupSetting(const GroupSetting& setting) { return setting.row.name; }

std::vector<GroupSetting> CollectGroupSettings() {
  std::vector<GroupSetting> all;
  for (const auto& part :
       {SettingsOfConsumerGroups(), SettingsOfShareGroups(), SettingsOfStreamsGroups()}) {
    all.insert(all.end(), part.begin(), part.end());
  }
  std::ranges::sort(all, {}, NameOfGroupSetting);
  return all;
}

}  // namespace

std::string GroupSetting::StaticDefault(const GroupConfig& config) const {
  if (range != nullptr) return absl::StrCat(range(config).default_value);
  if (text_default != nullptr) return NormalizeConfigValue(row.type, text_default(config));
  return row.default_value;
}

absl::Status GroupSetting::Validate(const GroupConfig& config, const char* name,
                                    absl::string_view value) const {
  if (const char* valid = why_invalid ? why_invalid(TrimConfigValue(value)) : nullptr) {
    return absl::InvalidArgumentError(
        absl::StrCat("Invalid value ", value, " for configuration ", name, ": it must be ", valid));
  }
  Setting named = row;
  named.name = name;
  if (range != nullptr) named.Between(range(config).min, range(config).max);
  return ValidateConfigValue(named, value);
}

std::optional<std::string> GroupSetting::Interpret(const GroupConfig& config,
                                                   absl::string_view stored) const {
  if (range == nullptr) {
    if (!Validate(config, row.name, stored).ok()) return std::nullopt;
    return NormalizeConfigValue(row.type, stored);
  }
  int64_t number = 0;
  if (!absl::SimpleAtoi(stored, &number)) return std::nullopt;
  return absl::StrCat(std::max(range(config).min, std::min(number, range(config).max)));
}

absl::Span<const GroupSetting> GroupSettings() {
  static const auto* const settings = new std::vector<GroupSetting>(CollectGroupSettings());
  return *settings;
}

const GroupSetting* FindGroupSetting(absl::string_view name) {
  const absl::Span<const GroupSetting> settings = GroupSettings();
  const auto* const found = std::ranges::lower_bound(settings, name, {}, NameOfGroupSetting);
  return found != settings.end() && found->row.name == name ? found : nullptr;
}

const GroupSetting& DeadLetterPrefixSetting() {
  constexpr const char* kName = "errors.deadletterqueue.topic.name.prefix";
  static const auto* const setting = new GroupSetting{
      .row = StringSetting(kName, ShareGroupConfig().dead_letter_topic_prefix.c_str())
                 .Follows(kName)
                 .Text("The name of a share group's dead-letter topic must begin with this text."),
      .text_default = [](const GroupConfig& all) { return all.share.dead_letter_topic_prefix; },
      .has_dynamic_default = true};
  return *setting;
}

const GroupSetting& DeadLetterCreationSetting() {
  constexpr const char* kName = "errors.deadletterqueue.auto.create.topics.enable";
  static const auto* const setting = new GroupSetting{
      .row = BoolSetting(kName, ShareGroupConfig().creates_dead_letter_topics)
                 .Follows(kName)
                 .Text("Create a share group's dead-letter topic if it does not exist."),
      .text_default = [](const GroupConfig& all) -> std::string {
        return all.share.creates_dead_letter_topics ? "true" : "false";
      },
      .has_dynamic_default = true};
  return *setting;
}

std::optional<ShareOffsetReset> ParseShareOffsetReset(absl::string_view text) {
  using Kind = ShareOffsetReset::Kind;
  if (text == "latest") return ShareOffsetReset{Kind::kLatest};
  if (text == "earliest") return ShareOffsetReset{Kind::kEarliest};
  if (!absl::ConsumePrefix(&text, "by_duration:")) return std::nullopt;
  const std::optional<int64_t> ms = ParseIsoDurationMs(text);
  if (!ms.has_value()) return std::nullopt;
  return ShareOffsetReset{Kind::kByDuration, *ms};
}

}  // namespace gyre
