#include "tools/log/wal_survey.h"

#include <cstddef>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/storage/directory/partition_metadata.h"
#include "engine/storage/directory/topic_partition.h"
#include "engine/storage/index/leader_epoch_cache.h"
#include "engine/storage/segment/log_segment.h"
#include "engine/storage/wal/wal_reader.h"
#include "tools/log/salvage.h"

namespace gyre::log_tool {
namespace {

// An entry without its bytes.
struct Run {
  int64_t base_offset = 0;
  int64_t end_offset = 0;
  int32_t leader_epoch = 0;
};

// The offset at which a start would end the log: at the first damage among the unsynced records.
absl::StatusOr<int64_t> FindWholeEnd(FileSystem& file_system, const PartitionDirectory& partition) {
  GYRE_ASSIGN_OR_RETURN(const std::vector<std::string> names, file_system.List(partition.path));
  const std::vector<int64_t> bases = SegmentBases(names);
  int64_t end_offset = partition.log_start_offset;
  for (size_t i = 0; i < bases.size(); ++i) {
    const int64_t next_base = i + 1 < bases.size() ? bases[i + 1] : INT64_MAX;
    if (next_base <= partition.recovery_point) continue;
    const std::string path = partition.PathOf(LogSegment::FileName(bases[i], ".log"));
    GYRE_ASSIGN_OR_RETURN(const FileRef file, file_system.Open(path, OpenMode::kRead));
    GYRE_ASSIGN_OR_RETURN(const auto stretches, Salvage(*file, bases[i], next_base));
    end_offset = bases[i];
    for (const Stretch& stretch : stretches) {
      if (stretch.is_whole()) {
        end_offset = stretch.end_offset;
      } else if (end_offset >= partition.recovery_point && end_offset < next_base) {
        return end_offset;
      }
    }
  }
  return end_offset;
}

absl::Status DropHeldRuns(FileSystem& file_system, const PartitionDirectory& partition,
                          std::vector<Run>& runs) {
  GYRE_ASSIGN_OR_RETURN(const int64_t end_offset, FindWholeEnd(file_system, partition));
  LeaderEpochCache epochs;
  // The examination of the partition reports a damaged checkpoint.
  epochs.Load(file_system, LeaderEpochCache::PathIn(partition.path)).IgnoreError();
  // A later epoch shows that a broker without the replay has given the offsets to other records.
  std::erase_if(runs, [&](const Run& run) {
    return run.end_offset <= end_offset && epochs.EpochOf(run.base_offset) <= run.leader_epoch;
  });
  return absl::OkStatus();
}

std::string Describe(const std::vector<Run>& runs) {
  return absl::StrCat(runs.size(), " entries with offsets ", runs.front().base_offset, " to ",
                      runs.back().end_offset - 1);
}

}  // namespace

PartitionsById IdentifyPartitions(FileSystem& file_system,
                                  const std::vector<std::string>& data_directories) {
  PartitionsById partitions;
  for (const std::string& directory : data_directories) {
    const absl::StatusOr<Target> target = FindTarget(file_system, directory);
    if (!target.ok()) continue;
    for (const PartitionDirectory& partition : target->partitions) {
      const Uuid topic_id = ReadTopicId(file_system, partition.path).value_or(Uuid());
      const std::optional<TopicPartition> name = TopicPartition::Parse(partition.name);
      if (topic_id.is_zero() || !name.has_value()) continue;
      partitions.emplace(wal::PartitionId{topic_id, name->partition}, partition);
    }
  }
  return partitions;
}

absl::StatusOr<WalSurvey> SurveyWal(FileSystem& file_system, const std::string& directory,
                                    const std::vector<std::string>& others,
                                    const std::string& only_partition) {
  WalSurvey survey;
  std::map<wal::PartitionId, std::vector<Run>> runs_by_id;
  const auto note = [&](const wal::Entry& entry, int64_t) {
    ++survey.entry_count;
    runs_by_id[entry.id].push_back({entry.base_offset, entry.end_offset, entry.leader_epoch});
  };
  GYRE_ASSIGN_OR_RETURN(wal::Contents contents, wal::ReadEntries(file_system, directory, note));
  survey.damage = std::move(contents.damage);
  if (runs_by_id.empty()) return survey;
  PartitionsById partitions = IdentifyPartitions(file_system, {directory});
  partitions.merge(IdentifyPartitions(file_system, others));
  const std::string wal_path = WalPathOf(directory);
  for (auto& [id, runs] : runs_by_id) {
    const auto found = partitions.find(id);
    const std::string path = found == partitions.end() ? "" : found->second.path;
    if (!only_partition.empty() && path != only_partition) continue;
    if (path.empty()) {
      survey.pending.push_back(absl::StrCat(wal_path, ": ", Describe(runs), " belong to partition ",
                                            id.partition, " of topic id ", id.topic_id.ToString(),
                                            ", which none of the named directories has"));
      continue;
    }
    GYRE_RETURN_IF_ERROR(DropHeldRuns(file_system, found->second, runs));
    if (runs.empty()) continue;
    survey.pending.push_back(
        absl::StrCat(path, ": the segments lack ", Describe(runs), " of ", wal_path));
  }
  return survey;
}

}  // namespace gyre::log_tool
