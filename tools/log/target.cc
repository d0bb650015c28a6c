#include "tools/log/target.h"

#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "engine/storage/directory/foreign_entry.h"
#include "engine/storage/directory/offset_checkpoint.h"
#include "engine/storage/directory/partition_inventory.h"
#include "engine/storage/directory/retired_name.h"
#include "engine/storage/directory/topic_partition.h"
#include "engine/storage/segment/log_segment.h"
#include "engine/storage/wal/wal_format.h"

namespace gyre::log_tool {
namespace {

constexpr size_t kOffsetDigits = 20;
constexpr std::pair<absl::string_view, FileKind> kSuffixes[] = {
    {".log", FileKind::kLog},
    {".index", FileKind::kOffsetIndex},
    {".timeindex", FileKind::kTimeIndex},
    {".txnindex", FileKind::kTransactionIndex},
    {".snapshot", FileKind::kProducerSnapshot},
};

std::string ParentOf(const std::string& path) {
  const size_t slash = path.rfind('/');
  return slash == 0 ? "/" : path.substr(0, slash);
}

std::string NameOf(const std::string& path) { return path.substr(path.rfind('/') + 1); }

bool Has(FileSystem& file_system, const std::string& directory, absl::string_view name) {
  return file_system.Exists(absl::StrCat(directory, "/", name)).value_or(false);
}

bool IsDataDirectory(FileSystem& file_system, const std::string& path) {
  return Has(file_system, path, "meta.properties") || Has(file_system, path, ".lock");
}

class Checkpoints {
 public:
  // Only the partitions among `names` are looked for in `siblings`.
  Checkpoints(FileSystem& file_system, const std::string& directory,
              const std::vector<std::string>& names, const std::vector<std::string>& siblings)
      : was_closed_(Has(file_system, directory, ".kafka_cleanshutdown")) {
    inventory_.recovery_points = Read(file_system, directory + "/recovery-point-offset-checkpoint");
    inventory_.log_starts = Read(file_system, directory + "/log-start-offset-checkpoint");
    dirty_offsets_ = Read(file_system, directory + "/cleaner-offset-checkpoint");
    high_watermarks_ =
        ReadOffsetCheckpoint(file_system, directory + "/replication-offset-checkpoint")
            .value_or(OffsetMap());
    for (const std::string& name : names) {
      const std::optional<TopicPartition> partition = TopicPartition::Parse(name);
      if (partition.has_value() && Has(file_system, directory, name))
        inventory_.found.insert(*partition);
    }
    for (const std::string& sibling : siblings) {
      Checkpoints other(file_system, sibling, names, {});
      inventory_.AdoptMovedFrom(other.inventory_);
    }
  }

  const std::vector<std::string>& damage() const { return damage_; }
  const OffsetMap& recovery_points() const { return inventory_.recovery_points; }

  PartitionDirectory Describe(const std::string& path) const {
    const TopicPartition key = TopicPartition::Parse(NameOf(path)).value_or(TopicPartition());
    return {path,
            NameOf(path),
            was_closed_ && !inventory_.moved_here.contains(key),
            OffsetOr(inventory_.recovery_points, key, 0),
            OffsetOr(inventory_.log_starts, key, 0),
            OffsetOr(dirty_offsets_, key, 0),
            high_watermarks_.contains(key)};
  }

 private:
  OffsetMap Read(FileSystem& file_system, const std::string& path) {
    absl::StatusOr<OffsetMap> offsets = ReadOffsetCheckpoint(file_system, path);
    if (offsets.ok()) return *std::move(offsets);
    damage_.push_back(absl::StrCat(offsets.status().message(), "; restore or remove the file"));
    return {};
  }

  const bool was_closed_;
  std::vector<std::string> damage_;
  PartitionInventory inventory_;
  OffsetMap dirty_offsets_;
  OffsetMap high_watermarks_;
};

Target WholeDirectory(FileSystem& file_system, const std::string& path,
                      const std::vector<std::string>& names,
                      const std::vector<std::string>& siblings) {
  const Checkpoints checkpoints(file_system, path, names, siblings);
  Target target = {.path = path, .data_directory = path, .damage = checkpoints.damage()};
  for (const std::string& name : names) {
    const std::string entry = absl::StrCat(path, "/", name);
    if (!TopicPartition::Parse(name).has_value() || IsForeignEntry(file_system, entry)) continue;
    target.partitions.push_back(checkpoints.Describe(entry));
  }
  if (!absl::c_binary_search(names, "meta.properties")) {
    target.damage.push_back(path + "/meta.properties: the file is missing; restore the file");
  }
  for (const auto& synced : checkpoints.recovery_points()) {
    const std::string name = synced.first.ToString();
    if (synced.second == 0 || absl::c_binary_search(names, name)) continue;
    const auto is_retired = [&](const auto& each) { return IsRetiredNameOf(each, synced.first); };
    const auto has_it = [&](const std::string& sibling) { return Has(file_system, sibling, name); };
    if (absl::c_any_of(names, is_retired) || absl::c_any_of(siblings, has_it)) continue;
    target.damage.push_back(absl::StrCat(
        path, "/", name, ": the partition is missing, but was synced up to offset ", synced.second,
        "; if it was moved, name all data directories. Else restore it, or create it empty and "
        "repair"));
  }
  return target;
}

Target OnePartition(FileSystem& file_system, const std::string& path, const std::string& file_name,
                    const std::vector<std::string>& siblings) {
  const std::string parent = ParentOf(path);
  Target target = {.path = file_name.empty() ? path : absl::StrCat(path, "/", file_name),
                   .scope = file_name.empty() ? Scope::kPartition : Scope::kFile,
                   .partitions = {PartitionDirectory{path, NameOf(path)}},
                   .file_name = file_name};
  if (!IsDataDirectory(file_system, parent)) return target;
  target.data_directory = parent;
  target.partitions = {Checkpoints(file_system, parent, {NameOf(path)}, siblings).Describe(path)};
  return target;
}

Target OneWal(FileSystem& file_system, const std::string& path) {
  const std::string parent = ParentOf(path);
  return {.path = path,
          .scope = Scope::kWal,
          .data_directory = IsDataDirectory(file_system, parent) ? parent : ""};
}

// The name is "wal.<topic id>.<partition>.<base offset>.<checksum>.aside".
FileName ParseWalAside(absl::string_view name) {
  const std::vector<absl::string_view> words = absl::StrSplit(name, '.');
  int64_t offset = 0;
  if (words.size() != 6 || words[5] != "aside" || !absl::SimpleAtoi(words[3], &offset)) return {};
  return {FileKind::kLog, offset, false};
}

}  // namespace

FileName FileName::Parse(absl::string_view name) {
  if (absl::StartsWith(name, "wal.")) return ParseWalAside(name);
  const auto offset = LogSegment::ParseFileName(name.substr(0, kOffsetDigits), "");
  if (!offset.has_value()) return {};
  name.remove_prefix(kOffsetDigits);
  if (absl::EndsWith(name, ".checkpoint")) return {FileKind::kMetadataSnapshot, *offset, true};
  for (const auto& [suffix, kind] : kSuffixes) {
    if (absl::ConsumePrefix(&name, suffix)) return {kind, *offset, name.empty()};
  }
  return {};
}

std::string PartitionDirectory::PathOf(absl::string_view file_name) const {
  return absl::StrCat(path, "/", file_name);
}

std::string Target::WalDirectory() const {
  return scope == Scope::kWal ? ParentOf(path) : data_directory;
}

std::string WalPathOf(absl::string_view directory) {
  return absl::StrCat(directory, "/", wal::kFileName);
}

absl::StatusOr<Target> FindTarget(FileSystem& file_system, const std::string& path,
                                  const std::vector<std::string>& siblings) {
  const absl::StatusOr<std::vector<std::string>> names = file_system.List(path);
  if (!names.ok()) {
    GYRE_RETURN_IF_ERROR(file_system.Open(path, OpenMode::kRead).status());
    if (NameOf(path) == wal::kFileName) return OneWal(file_system, path);
    if (FileName::Parse(NameOf(path)).kind != FileKind::kOther) {
      return OnePartition(file_system, ParentOf(path), NameOf(path), siblings);
    }
    return absl::InvalidArgumentError(
        path +
        " is no file of a log; such a name has 20 digits and ends in .log, .index, .timeindex, "
        ".txnindex, .snapshot or .checkpoint, or is .gyre-wal or wal.*.aside");
  }
  if (IsDataDirectory(file_system, path)) {
    return WholeDirectory(file_system, path, *names, siblings);
  }
  const bool is_partition = IsDataDirectory(file_system, ParentOf(path)) &&
                            TopicPartition::Parse(NameOf(path)).has_value();
  if (is_partition || !SegmentBases(*names).empty())
    return OnePartition(file_system, path, "", siblings);
  return absl::InvalidArgumentError(path +
                                    " holds neither meta.properties nor a segment; name a "
                                    "directory of --log_dirs, a partition or a file");
}

std::vector<int64_t> SegmentBases(const std::vector<std::string>& names) {
  std::vector<int64_t> bases;
  for (const std::string& name : names) {
    if (const auto base = LogSegment::ParseFileName(name, ".log")) bases.push_back(*base);
  }
  return bases;
}

}  // namespace gyre::log_tool
