#include "engine/storage/recovery/log_summary.h"

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "engine/base/crc32c.h"
#include "engine/base/endian.h"
#include "engine/base/status_macros.h"
#include "proto/wire/reader.h"

namespace gyre {
namespace {

constexpr int32_t kSummaryVersion = 1;

template <typename T>
void Put(T value, std::string& out) {
  char bytes[sizeof value];
  StoreBigEndian<T>(bytes, value);
  out.append(bytes, sizeof bytes);
}

void PutSummary(const LogSummary& summary, std::string& out) {
  Put(summary.fingerprint, out);
  Put(summary.topic_id.hi, out);
  Put(summary.topic_id.lo, out);
  Put(static_cast<int32_t>(summary.epochs.size()), out);
  for (const LeaderEpochCache::Entry& entry : summary.epochs) {
    Put(entry.epoch, out);
    Put(entry.start_offset, out);
  }
  Put(static_cast<int32_t>(summary.segments.size()), out);
  for (const LogSummary::Segment& segment : summary.segments) {
    Put(segment.base_offset, out);
    Put(segment.size_bytes, out);
    Put(segment.end_offset, out);
    for (const IndexFile::Summary* index : {&segment.offset_index, &segment.time_index}) {
      Put(static_cast<uint32_t>(index->entry_count), out);
      out.append(index->last.bytes, sizeof index->last.bytes);
    }
  }
}

bool TryReadSummary(wire::Reader& reader, LogSummary& summary) {
  summary.fingerprint = static_cast<uint64_t>(reader.ReadInt64());
  summary.topic_id = reader.ReadUuid();
  for (uint32_t left = reader.ReadUint32(); left > 0 && reader.ok(); --left) {
    summary.epochs.push_back({reader.ReadInt32(), reader.ReadInt64()});
  }
  int64_t previous_base = -1;
  for (uint32_t left = reader.ReadUint32(); left > 0 && reader.ok(); --left) {
    LogSummary::Segment& segment = summary.segments.emplace_back();
    segment.base_offset = reader.ReadInt64();
    segment.size_bytes = reader.ReadInt64();
    segment.end_offset = reader.ReadInt64();
    for (IndexFile::Summary* index : {&segment.offset_index, &segment.time_index}) {
      index->entry_count = reader.ReadUint32();
      reader.ReadRaw(IndexFile::kMaxEntryBytes).copy(index->last.bytes, IndexFile::kMaxEntryBytes);
    }
    if (segment.base_offset <= previous_base || segment.end_offset < segment.base_offset ||
        segment.size_bytes < 0) {
      return false;
    }
    previous_base = segment.base_offset;
  }
  return reader.ok() && !summary.segments.empty();
}

}  // namespace

absl::StatusOr<uint64_t> Fingerprint(FileSystem& file_system, const std::string& directory,
                                     const std::vector<std::string>& names) {
  std::string facts;
  for (const std::string& name : names) {
    GYRE_ASSIGN_OR_RETURN(const FileStamp stamp,
                          file_system.Stamp(absl::StrCat(directory, "/", name)));
    facts += name;
    Put(stamp.size_bytes, facts);
    Put(stamp.changed_at_ns, facts);
    Put(stamp.inode, facts);
  }
  // FNV-1a, because absl::Hash differs from process to process.
  uint64_t hash = 0xcbf29ce484222325;
  for (const char byte : facts) hash = (hash ^ static_cast<uint8_t>(byte)) * 0x100000001b3;
  return hash;
}

std::string EncodeLogSummaries(const LogSummaries& summaries) {
  std::string out(sizeof(uint32_t), '\0');
  Put(kSummaryVersion, out);
  for (const auto& [name, summary] : summaries) {
    Put(static_cast<uint16_t>(name.size()), out);
    out += name;
    PutSummary(summary, out);
  }
  StoreBigEndian(out.data(), Crc32c(absl::string_view(out).substr(sizeof(uint32_t))));
  return out;
}

LogSummaries DecodeLogSummaries(absl::string_view bytes) {
  wire::Reader reader(bytes);
  const uint32_t crc = reader.ReadUint32();
  if (reader.ReadInt32() != kSummaryVersion || crc != Crc32c(bytes.substr(sizeof crc))) return {};
  LogSummaries summaries;
  while (reader.remaining() > 0) {
    const auto [place, is_new] =
        summaries.try_emplace(std::string(reader.ReadRaw(reader.ReadUint16())));
    if (!is_new || !TryReadSummary(reader, place->second)) return {};
  }
  return summaries;
}

}  // namespace gyre
