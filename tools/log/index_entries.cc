#include "tools/log/index_entries.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/base/endian.h"
#include "engine/base/status_macros.h"
#include "engine/record/record_batch.h"
#include "engine/storage/index/offset_index.h"
#include "engine/storage/index/time_index.h"
#include "engine/storage/segment/batch_cursor.h"

namespace gyre::log_tool {
namespace {

size_t EntryBytes(const FileName& name) {
  return name.kind == FileKind::kOffsetIndex ? OffsetIndex::kEntryBytes : TimeIndex::kEntryBytes;
}

// The number of leading entries that lead to a batch at or before their offset. Kafka before 4.0
// made one entry for several batches, so the entry's offset may lie in a later batch.
size_t CountRightPositions(const std::vector<IndexEntry>& entries, BatchCursor& cursor) {
  size_t count = 0;
  bool has_met_position = false;
  while (count < entries.size() && cursor.Next()) {
    has_met_position = has_met_position || cursor.position() == entries[count].value;
    if (cursor.header().last_offset() < entries[count].offset) continue;
    if (!has_met_position) break;
    has_met_position = false;
    ++count;
  }
  return count;
}

// The number of leading entries that hold the largest timestamp up to their offset.
size_t CountRightTimestamps(const std::vector<IndexEntry>& entries, BatchCursor& cursor) {
  size_t count = 0;
  int64_t largest = kNoTimestamp;
  while (count < entries.size() && cursor.Next()) {
    const RecordBatchView header = cursor.header();
    largest = std::max(largest, header.max_timestamp());
    for (; count < entries.size() && entries[count].offset <= header.last_offset(); ++count) {
      if (entries[count].value != largest) return count;
    }
  }
  return count;
}

}  // namespace

std::vector<IndexEntry> ParseIndex(const FileName& name, absl::string_view bytes) {
  const auto offset_at = [&](const char* at) {
    return static_cast<int64_t>(static_cast<uint64_t>(name.offset) + LoadBigEndian<uint32_t>(at));
  };
  const size_t last_used = bytes.find_last_not_of('\0');
  if (last_used == absl::string_view::npos) return {};
  std::vector<IndexEntry> entries;
  const size_t step = EntryBytes(name);
  for (size_t at = 0; at <= last_used && at + step <= bytes.size(); at += step) {
    const char* entry = bytes.data() + at;
    entries.push_back(name.kind == FileKind::kOffsetIndex
                          ? IndexEntry{offset_at(entry), LoadBigEndian<int32_t>(entry + 4)}
                          : IndexEntry{offset_at(entry + 8), LoadBigEndian<int64_t>(entry)});
  }
  return entries;
}

absl::Status CheckIndex(const FileName& name, absl::string_view bytes, const File& log,
                        int64_t log_bytes) {
  if (bytes.size() % EntryBytes(name) != 0) {
    return absl::DataLossError("the file ends inside an entry");
  }
  const std::vector<IndexEntry> entries = ParseIndex(name, bytes);
  BatchCursor cursor(log, 0, log_bytes);
  const size_t count = name.kind == FileKind::kOffsetIndex ? CountRightPositions(entries, cursor)
                                                           : CountRightTimestamps(entries, cursor);
  GYRE_RETURN_IF_ERROR(cursor.status());
  if (count == entries.size()) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("entry ", count, ", for offset ", entries[count].offset,
                                          ", does not match the log"));
}

}  // namespace gyre::log_tool
