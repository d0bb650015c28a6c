#include "engine/broker/config/topic_config_keys.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"

namespace gyre {

namespace {

constexpr double kInt32Max = std::numeric_limits<int32_t>::max();
// Rounded up to 2^63: only ever an upper bound that no int64 exceeds.
constexpr double kInt64Max = static_cast<double>(std::numeric_limits<int64_t>::max());
constexpr double kAny = -std::numeric_limits<double>::infinity();
constexpr char kLongMax[] = "9223372036854775807";

constexpr TopicConfigKey Bool(const char* name, const char* value,
                              const char* broker_name = nullptr) {
  return {name, ConfigType::kBool, value, 0, 0, nullptr, false, broker_name};
}
constexpr TopicConfigKey Int(const char* name, const char* value, double min, double max,
                             const char* broker_name, bool hidden = false) {
  return {name, ConfigType::kInt, value, min, max, nullptr, hidden, broker_name};
}
constexpr TopicConfigKey Long(const char* name, const char* value, double min,
                              const char* broker_name) {
  return {name, ConfigType::kLong, value, min, kInt64Max, nullptr, false, broker_name};
}
constexpr TopicConfigKey String(const char* name, const char* value, const char* choices,
                                const char* broker_name) {
  return {name, ConfigType::kString, value, 0, 0, choices, false, broker_name};
}
constexpr TopicConfigKey List(const char* name, const char* value, const char* choices,
                              const char* broker_name) {
  return {name, ConfigType::kList, value, 0, 0, choices, false, broker_name};
}

constexpr TopicConfigKey kKeys[] = {
    List("cleanup.policy", "delete", "compact,delete", "log.cleanup.policy"),
    Int("compression.gzip.level", "-1", -1, 9, "compression.gzip.level"),
    Int("compression.lz4.level", "9", 1, 17, "compression.lz4.level"),
    String("compression.type", "producer", "uncompressed,zstd,lz4,snappy,gzip,producer",
           "compression.type"),
    Int("compression.zstd.level", "3", -131072, 22, "compression.zstd.level"),
    Long("delete.retention.ms", "86400000", 0, "log.cleaner.delete.retention.ms"),
    Bool("errors.deadletterqueue.group.enable", "false"),
    Long("file.delete.delay.ms", "60000", 0, "log.segment.delete.delay.ms"),
    Long("flush.messages", kLongMax, 1, "log.flush.interval.messages"),
    Long("flush.ms", kLongMax, 0, "log.flush.interval.ms"),
    List("follower.replication.throttled.replicas", "", nullptr, nullptr),
    Int("index.interval.bytes", "4096", 0, kInt32Max, "log.index.interval.bytes"),
    Int("internal.segment.bytes", "", 14, kInt32Max, nullptr, true),
    List("leader.replication.throttled.replicas", "", nullptr, nullptr),
    Long("local.retention.bytes", "-2", -2, "log.local.retention.bytes"),
    Long("local.retention.ms", "-2", -2, "log.local.retention.ms"),
    Long("max.compaction.lag.ms", kLongMax, 1, "log.cleaner.max.compaction.lag.ms"),
    Int("max.decompressed.message.bytes", "2147483639", 1, 2147483639,
        "max.decompressed.message.bytes"),
    Int("max.message.bytes", "1048588", 0, kInt32Max, "message.max.bytes"),
    Long("message.timestamp.after.max.ms", "3600000", 0, "log.message.timestamp.after.max.ms"),
    Long("message.timestamp.before.max.ms", kLongMax, 0, "log.message.timestamp.before.max.ms"),
    String("message.timestamp.type", "CreateTime", "CreateTime,LogAppendTime",
           "log.message.timestamp.type"),
    {"min.cleanable.dirty.ratio", ConfigType::kDouble, "0.5", 0, 1, nullptr, false,
     "log.cleaner.min.cleanable.ratio"},
    Long("min.compaction.lag.ms", "0", 0, "log.cleaner.min.compaction.lag.ms"),
    Int("min.insync.replicas", "1", 1, kInt32Max, "min.insync.replicas"),
    Bool("preallocate", "false", "log.preallocate"),
    Long("remote.copy.lag.bytes", "-1", -1, "log.remote.copy.lag.bytes"),
    Long("remote.copy.lag.ms", "0", -1, "log.remote.copy.lag.ms"),
    Bool("remote.log.copy.disable", "false"),
    Bool("remote.log.delete.on.disable", "false"),
    Bool("remote.storage.enable", "false"),
    Long("retention.bytes", "-1", kAny, "log.retention.bytes"),
    Long("retention.ms", "604800000", -1, "log.retention.ms"),
    Int("segment.bytes", "1073741824", 1048576, kInt32Max, "log.segment.bytes"),
    Int("segment.index.bytes", "10485760", 4, kInt32Max, "log.index.size.max.bytes"),
    Long("segment.jitter.ms", "0", 0, "log.roll.jitter.ms"),
    Long("segment.ms", "604800000", 1, "log.roll.ms"),
    Bool("unclean.leader.election.enable", "false", "unclean.leader.election.enable"),
};

std::string LegalRange(const TopicConfigKey& key) {
  const bool has_min = key.min != kAny;
  const bool has_max = key.max < (key.type == ConfigType::kInt ? kInt32Max : kInt64Max);
  if (has_min && has_max) return absl::StrFormat("from %.15g to %.15g", key.min, key.max);
  if (has_min) return absl::StrFormat("at least %.15g", key.min);
  return "any";
}

absl::Status Refuse(const TopicConfigKey& key, absl::string_view value, absl::string_view legal) {
  return absl::InvalidArgumentError(absl::StrCat("Invalid value ", value, " for configuration ",
                                                 key.name, ": Value must be ", legal));
}

absl::Status ValidateNumber(const TopicConfigKey& key, absl::string_view value) {
  double number = 0;
  bool parsed = false;
  if (key.type == ConfigType::kDouble) {
    parsed = absl::SimpleAtod(value, &number) && std::isfinite(number);
  } else if (key.type == ConfigType::kInt) {
    int32_t integer = 0;
    parsed = absl::SimpleAtoi(value, &integer);
    number = integer;
  } else {
    int64_t integer = 0;
    parsed = absl::SimpleAtoi(value, &integer);
    number = static_cast<double>(integer);
  }
  if (!parsed) {
    const char* noun = key.type == ConfigType::kDouble ? "a number"
                       : key.type == ConfigType::kInt  ? "a 32-bit integer"
                                                       : "a 64-bit integer";
    return Refuse(key, value, absl::StrCat(noun, " (", LegalRange(key), ")"));
  }
  if (number < key.min || number > key.max) return Refuse(key, value, LegalRange(key));
  return absl::OkStatus();
}

// "*" alone, or partition:broker pairs.
bool IsReplicaList(absl::string_view value) {
  const std::vector<absl::string_view> items = SplitConfigList(value);
  if (items.size() == 1 && items[0] == "*") return true;
  return absl::c_all_of(items, [](absl::string_view item) {
    const std::vector<absl::string_view> ids = absl::StrSplit(item, ':');
    return ids.size() == 2 && absl::c_all_of(ids, [](absl::string_view id) {
             return !id.empty() && absl::c_all_of(id, absl::ascii_isdigit);
           });
  });
}

// Rules beyond the table of ranges and choices; null when nothing is wrong.
const char* WhyRefusedByName(absl::string_view name, absl::string_view value) {
  int32_t level = -1;
  if (name == "compression.gzip.level" && absl::SimpleAtoi(value, &level) && level == 0) {
    return "between 1 and 9 or equal to -1";
  }
  if (name == "remote.storage.enable" && absl::EqualsIgnoreCase(value, "true")) {
    return "false: this broker has no tiered storage";
  }
  if (absl::EndsWith(name, ".replication.throttled.replicas") && !IsReplicaList(value)) {
    return "* or a list of partition:broker";
  }
  return nullptr;
}

// Kafka does not start on a metadata log in which a list of choices has one.
bool HasEmptyItem(absl::string_view list) {
  const absl::string_view value = TrimConfigValue(list);
  return !value.empty() && absl::c_any_of(absl::StrSplit(value, ','), [](absl::string_view item) {
    return absl::StripAsciiWhitespace(item).empty();
  });
}

bool IsChoice(const TopicConfigKey& key, absl::string_view value) {
  return key.choices == nullptr || absl::c_linear_search(SplitConfigList(key.choices), value);
}

absl::Status Validate(const TopicConfigKey& key, absl::string_view value) {
  switch (key.type) {
    case ConfigType::kBool:
      if (absl::EqualsIgnoreCase(value, "true") || absl::EqualsIgnoreCase(value, "false")) {
        return absl::OkStatus();
      }
      return Refuse(key, value, "true or false");
    case ConfigType::kInt:
    case ConfigType::kLong:
    case ConfigType::kDouble:
      return ValidateNumber(key, value);
    case ConfigType::kString:
      if (IsChoice(key, value)) return absl::OkStatus();
      return Refuse(key, value, absl::StrCat("one of ", key.choices));
    case ConfigType::kList: {
      const std::vector<absl::string_view> items = SplitConfigList(value);
      for (absl::string_view item : items) {
        if (!IsChoice(key, item)) return Refuse(key, value, absl::StrCat("some of ", key.choices));
      }
      return absl::OkStatus();
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Span<const TopicConfigKey> TopicConfigKeys() { return kKeys; }

const TopicConfigKey* FindTopicConfigKey(absl::string_view name) {
  const auto* it = std::lower_bound(
      std::begin(kKeys), std::end(kKeys), name,
      [](const TopicConfigKey& key, absl::string_view wanted) { return key.name < wanted; });
  return it != std::end(kKeys) && it->name == name ? it : nullptr;
}

absl::string_view TrimConfigValue(absl::string_view value) {
  const auto is_ignored = [](char c) { return static_cast<unsigned char>(c) <= ' '; };
  while (!value.empty() && is_ignored(value.front())) value.remove_prefix(1);
  while (!value.empty() && is_ignored(value.back())) value.remove_suffix(1);
  return value;
}

std::vector<absl::string_view> SplitConfigList(absl::string_view value) {
  std::vector<absl::string_view> items =
      absl::StrSplit(TrimConfigValue(value), ',', absl::SkipWhitespace());
  for (absl::string_view& item : items) item = absl::StripAsciiWhitespace(item);
  return items;
}

absl::Status ValidateStoredTopicConfig(absl::string_view name, absl::string_view raw_value) {
  const TopicConfigKey* key = FindTopicConfigKey(name);
  if (key == nullptr) {
    return absl::InvalidArgumentError(absl::StrCat("Unknown topic config name: ", name));
  }
  const absl::string_view value = TrimConfigValue(raw_value);
  if (const char* legal = WhyRefusedByName(name, value)) return Refuse(*key, value, legal);
  return Validate(*key, value);
}

absl::Status ValidateTopicConfig(absl::string_view name, absl::string_view value) {
  absl::Status status = ValidateStoredTopicConfig(name, value);
  if (!status.ok()) return status;
  const TopicConfigKey& key = *FindTopicConfigKey(name);
  if (key.type == ConfigType::kList && key.choices != nullptr && HasEmptyItem(value)) {
    return Refuse(key, value,
                  absl::StrCat("some of ", key.choices, " with nothing empty among them"));
  }
  return absl::OkStatus();
}

}  // namespace gyre
