#include "tools/log/wal_dump.h"

#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "engine/base/status_macros.h"
#include "engine/storage/wal/wal_format.h"
#include "engine/storage/wal/wal_reader.h"
#include "tools/log/file_window.h"
#include "tools/log/target.h"

namespace gyre::log_tool {
namespace {

// The line leaves out the salt, which is secret.
std::string HeaderText(absl::string_view block) {
  const absl::StatusOr<wal::Header> header = wal::DecodeHeader(block);
  if (!header.ok()) return absl::StrCat("invalid: ", header.status().message());
  if (header->tail_position == wal::Header::kClosed) {
    return absl::StrCat("sequence: ", header->sequence, " closed: true");
  }
  return absl::StrFormat("sequence: %d closed: false tailPosition: %d tailEntry: %d",
                         header->sequence, header->tail_position, header->tail_entry);
}

std::string FrameLine(FileWindow& window, int64_t position) {
  const wal::FrameHeader header =
      wal::DecodeFrameHeader(window.At(position, wal::kFrameHeaderBytes))
          .value_or(wal::FrameHeader());
  return absl::StrFormat("frame position: %d size: %d firstEntry: %d", position, header.size_bytes,
                         header.first_entry);
}

std::string EntryLine(const wal::Entry& entry, const PartitionsById& partitions) {
  const auto found = partitions.find(entry.id);
  return absl::StrFormat(
      "entry name: %s topicId: %s partition: %d offsets: %d to %d size: %d previousCrc: %d",
      found == partitions.end() ? "unknown" : found->second.name, entry.id.topic_id.ToString(),
      entry.id.partition, entry.base_offset, entry.end_offset - 1, entry.batches.size(),
      entry.previous_crc);
}

}  // namespace

absl::Status DumpWal(FileSystem& file_system, const std::string& directory,
                     const PartitionsById& partitions, Detail detail, Console& console) {
  const std::string path = WalPathOf(directory);
  console.Print("Dumping " + path);
  GYRE_ASSIGN_OR_RETURN(const FileRef file, file_system.Open(path, OpenMode::kRead));
  FileWindow window(*file);
  for (int64_t position = 0; position < wal::kFirstPosition; position += wal::kBlockBytes) {
    console.Print(absl::StrCat("header position: ", position, " ",
                               HeaderText(window.At(position, wal::kBlockBytes))));
  }
  int64_t last_frame = -1;
  int64_t entry_count = 0;
  bool is_sound = true;
  const auto print = [&](const wal::Entry& entry, int64_t frame) {
    if (std::exchange(last_frame, frame) != frame) console.Print(FrameLine(window, frame));
    console.Print(EntryLine(entry, partitions));
    is_sound &= PrintBatches(entry.batches, detail, console);
    ++entry_count;
  };
  GYRE_ASSIGN_OR_RETURN(const wal::Contents contents,
                        wal::ReadEntries(file_system, directory, print));
  GYRE_RETURN_IF_ERROR(window.status());
  for (const std::string& line : contents.damage) console.Print("Found damage in " + line);
  console.Print(absl::StrCat("entries: ", entry_count));
  if (is_sound && contents.damage.empty()) return absl::OkStatus();
  return absl::DataLossError(path + " has invalid bytes");
}

}  // namespace gyre::log_tool
