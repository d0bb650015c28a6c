#include "engine/storage/directory/retired_name.h"

#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/crc32c.h"

namespace gyre {
namespace {

constexpr size_t kMaxNameBytes = 255;

std::string ChecksumOf(absl::string_view topic) {
  return absl::StrCat(absl::Hex(Crc32c(topic), absl::kZeroPad8));
}

}  // namespace

std::string RetiredName(const TopicPartition& topic_partition, const Uuid& topic_id,
                        uint64_t number, absl::string_view suffix) {
  std::string name =
      absl::StrCat(topic_partition.ToString(), ".", topic_id.ToString(), number, suffix);
  if (name.size() <= kMaxNameBytes) return name;
  const std::string end = absl::StrCat("-", topic_partition.partition, ".", topic_id.ToString(),
                                       ChecksumOf(topic_partition.topic), number, suffix);
  return absl::StrCat(topic_partition.topic.substr(0, kMaxNameBytes - end.size()), end);
}

std::optional<RetiredLog> ParseRetiredName(absl::string_view name) {
  const size_t dot = name.rfind('.');
  if (dot == absl::string_view::npos) return std::nullopt;
  const std::optional<TopicPartition> named = TopicPartition::Parse(name.substr(0, dot));
  const std::optional<Uuid> topic_id = Uuid::Parse(name.substr(dot + 1, Uuid::kTextSize));
  if (!named.has_value() || !topic_id.has_value()) return std::nullopt;
  return RetiredLog{*topic_id, named->partition};
}

bool IsRetiredNameOf(absl::string_view name, const TopicPartition& topic_partition) {
  const size_t dot = name.rfind('.');
  if (dot == absl::string_view::npos) return false;
  const std::optional<TopicPartition> named = TopicPartition::Parse(name.substr(0, dot));
  if (!named.has_value() || named->partition != topic_partition.partition) return false;
  if (named->topic == topic_partition.topic) return true;
  const absl::string_view unique = name.substr(dot + 1);
  return name.size() == kMaxNameBytes && absl::StartsWith(topic_partition.topic, named->topic) &&
         unique.size() > Uuid::kTextSize &&
         absl::StartsWith(unique.substr(Uuid::kTextSize), ChecksumOf(topic_partition.topic));
}

}  // namespace gyre
