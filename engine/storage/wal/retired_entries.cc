#include "engine/storage/wal/retired_entries.h"

#include <cstddef>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace gyre::wal {

absl::StatusOr<RetiredEntries> RetiredEntries::Parse(absl::string_view text, uint64_t salt) {
  const std::vector<absl::string_view> lines = absl::StrSplit(text, '\n', absl::SkipWhitespace());
  uint64_t their_salt = 0;
  RetiredEntries retired(salt);
  if (lines.empty()) return retired;
  if (!absl::SimpleAtoi(lines[0], &their_salt)) return absl::DataLossError("line 1 is no salt");
  if (their_salt != salt) return retired;
  for (size_t i = 1; i < lines.size(); ++i) {
    const std::vector<absl::string_view> words = absl::StrSplit(lines[i], ' ');
    const std::optional<Uuid> topic_id = Uuid::Parse(words[0]);
    int32_t partition = 0;
    uint64_t end_entry = 0;
    if (words.size() != 3 || !topic_id.has_value() || !absl::SimpleAtoi(words[1], &partition) ||
        !absl::SimpleAtoi(words[2], &end_entry)) {
      return absl::DataLossError(
          absl::StrCat("line ", i + 1, " is no topic id, partition and entry number"));
    }
    retired.Add({*topic_id, partition}, end_entry);
  }
  return retired;
}

std::string RetiredEntries::ToText() const {
  std::string text = absl::StrCat(salt_, "\n");
  for (const auto& [id, end_entry] : ends_) {
    absl::StrAppend(&text, id.topic_id.ToString(), " ", id.partition, " ", end_entry, "\n");
  }
  return text;
}

void RetiredEntries::DropBelow(uint64_t tail_entry) {
  std::erase_if(ends_, [&](const auto& line) { return line.second <= tail_entry; });
}

bool RetiredEntries::Contains(const PartitionId& id, uint64_t entry) const {
  const auto line = ends_.find(id);
  return line != ends_.end() && entry < line->second;
}

}  // namespace gyre::wal
