#include "engine/storage/producers/snapshot_files.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/storage/producers/snapshot_format.h"
#include "engine/storage/segment/log_segment.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr absl::string_view kSuffix = ".snapshot";

absl::StatusOr<ProducerMap> Read(FileSystem& file_system, const std::string& path, int64_t offset) {
  GYRE_ASSIGN_OR_RETURN(const std::string bytes, file_system.ReadFile(path));
  return DecodeProducerSnapshot(bytes, offset);
}

}  // namespace

std::string SnapshotFiles::PathOf(int64_t offset) const {
  return absl::StrCat(location_.directory, "/", LogSegment::FileName(offset, kSuffix));
}

void SnapshotFiles::Discover(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    if (const auto offset = LogSegment::ParseFileName(name, kSuffix)) offsets_.insert(*offset);
  }
}

SnapshotFiles::Loaded SnapshotFiles::LoadNewest() {
  Loaded loaded = ReadUpTo(INT64_MAX);
  if (loaded.was_found) newest_intact_offset_ = loaded.offset;
  may_hold_producers_ = loaded.has_skipped_damage || !loaded.producers.empty();
  return loaded;
}

SnapshotFiles::Loaded SnapshotFiles::ReadUpTo(int64_t max_offset) const {
  Loaded loaded;
  for (auto above = offsets_.upper_bound(max_offset); above != offsets_.begin();) {
    const int64_t offset = *--above;
    absl::StatusOr<ProducerMap> producers = Read(*location_.file_system, PathOf(offset), offset);
    if (producers.ok()) {
      loaded.offset = offset;
      loaded.was_found = true;
      loaded.producers = *std::move(producers);
      break;
    }
    LOG(WARNING) << PathOf(offset) << ": " << producers.status().message()
                 << "; the producers are read from the log instead";
    loaded.has_skipped_damage = true;
  }
  return loaded;
}

bool SnapshotFiles::IsDue(int64_t offset, const ProducerMap& producers) const {
  return offset != newest_intact_offset_ && (may_hold_producers_ || !producers.empty());
}

absl::Status SnapshotFiles::Write(int64_t offset, const ProducerMap& producers) {
  DCHECK(offsets_.upper_bound(offset) == offsets_.end());
  // The file may exist even when the write fails.
  offsets_.insert(offset);
  may_hold_producers_ = true;
  const std::string bytes = EncodeProducerSnapshot(producers);
  GYRE_RETURN_IF_ERROR(location_.file_system->WriteFileAtomically(PathOf(offset), bytes));
  written_bytes_ = std::ssize(bytes);
  newest_intact_offset_ = offset;
  may_hold_producers_ = !producers.empty();
  return absl::OkStatus();
}

absl::StatusOr<bool> SnapshotFiles::RemoveIf(absl::FunctionRef<bool(int64_t offset)> is_obsolete) {
  const size_t count_before = offsets_.size();
  for (auto next = offsets_.begin(); next != offsets_.end();) {
    const int64_t offset = *next++;
    if (!is_obsolete(offset)) continue;
    absl::Status removed = location_.file_system->Remove(PathOf(offset));
    if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
    if (offset == newest_intact_offset_) newest_intact_offset_ = -1;
    offsets_.erase(offset);
  }
  return offsets_.size() != count_before;
}

}  // namespace gyre
