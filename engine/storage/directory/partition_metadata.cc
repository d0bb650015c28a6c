#include "engine/storage/directory/partition_metadata.h"

#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/status_macros.h"

namespace gyre {
namespace {

constexpr absl::string_view kTopicIdKey = "topic_id: ";

std::string MetadataPath(absl::string_view directory) {
  return absl::StrCat(directory, "/partition.metadata");
}

}  // namespace

absl::StatusOr<Uuid> ReadTopicId(FileSystem& file_system, absl::string_view directory) {
  const std::string path = MetadataPath(directory);
  const absl::StatusOr<std::string> text = file_system.ReadFile(path);
  if (absl::IsNotFound(text.status())) return Uuid();
  GYRE_RETURN_IF_ERROR(text.status());
  if (text->empty()) return Uuid();  // A power loss emptied the file.
  for (const absl::string_view line : absl::StrSplit(*text, '\n')) {
    if (!absl::StartsWith(line, kTopicIdKey)) continue;
    const std::optional<Uuid> id = Uuid::Parse(line.substr(kTopicIdKey.size()));
    if (!id.has_value()) break;
    return *id;
  }
  return absl::DataLossError(
      absl::StrCat(path, ": no topic id in it; restore it, or remove it and it is written anew"));
}

absl::Status WriteTopicId(FileSystem& file_system, absl::string_view directory,
                          const Uuid& topic_id) {
  return file_system.WriteFileAtomically(
      MetadataPath(directory),
      absl::StrCat("version: 0\n", kTopicIdKey, topic_id.ToString(), "\n"));
}

}  // namespace gyre
