#include "engine/storage/directory/future_name.h"

#include <cstddef>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"

namespace gyre {
namespace {

constexpr absl::string_view kFutureSuffix = "-future";
constexpr size_t kUniqueDigits = 32;
constexpr size_t kMaxFutureNameBytes = 255;

}  // namespace

bool HasFutureName(absl::string_view topic, int32_t partition) {
  return topic.size() + FutureName({"", partition}, Uuid()).size() <= kMaxFutureNameBytes;
}

std::string FutureName(const TopicPartition& topic_partition, const Uuid& unique) {
  return absl::StrFormat("%s.%016x%016x%s", topic_partition.ToString(), unique.hi, unique.lo,
                         kFutureSuffix);
}

std::optional<TopicPartition> ParseFutureName(absl::string_view name) {
  if (!absl::ConsumeSuffix(&name, kFutureSuffix) || name.size() <= kUniqueDigits) {
    return std::nullopt;
  }
  const size_t dot = name.size() - kUniqueDigits - 1;
  if (name[dot] != '.' || !absl::c_all_of(name.substr(dot + 1), absl::ascii_isxdigit)) {
    return std::nullopt;
  }
  return TopicPartition::Parse(name.substr(0, dot));
}

std::string RetiredFuturePath(absl::string_view future_path, absl::string_view suffix) {
  return absl::StrCat(absl::StripSuffix(future_path, kFutureSuffix), suffix);
}

}  // namespace gyre
