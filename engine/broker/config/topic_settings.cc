#include "engine/broker/config/topic_settings.h"

#include <algorithm>
#include <vector>

#include "engine/record/default_limits.h"
#include "engine/storage/log/log_config.h"

namespace gyre {

namespace {

constexpr int64_t kMsPerDay = 86'400'000;

std::vector<Setting> BatchConfigs() {
  // The size of Java's largest array.
  constexpr int32_t kMaxRecordBytes = INT32_MAX - 8;
  const LogConfig log;
  return {
      IntSetting("max.message.bytes", log.max_message_bytes)
          .AtLeast(0)
          .Follows("message.max.bytes")
          .Text("The largest batch that a producer may send."),
      IntSetting("max.decompressed.message.bytes", kMaxRecordBytes)
          .Between(1, kMaxRecordBytes)
          .Follows("max.decompressed.message.bytes")
          .Text("The largest record in a compressed batch, measured after decompression."),
      StringSetting("message.timestamp.type", "CreateTime")
          .OneOf({"CreateTime", "LogAppendTime"})
          .Follows("log.message.timestamp.type")
          .Text("With CreateTime, records keep the producer's timestamps. With LogAppendTime, the "
                "broker stamps each batch."),
      LongSetting("message.timestamp.after.max.ms", log.timestamp_after_max_ms)
          .AtLeast(0)
          .Follows("log.message.timestamp.after.max.ms")
          .Text("The most that a producer's timestamp may be ahead of the broker's clock."),
      LongSetting("message.timestamp.before.max.ms", log.timestamp_before_max_ms)
          .AtLeast(0)
          .Follows("log.message.timestamp.before.max.ms")
          .Text("The most that a producer's timestamp may be behind the broker's clock."),
  };
}

std::vector<Setting> CompressionConfigs() {
  return {
      StringSetting("compression.type", "producer")
          .OneOf({"uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"})
          .Follows("compression.type")
          .Text("The codec of stored batches. The value producer keeps the producer's codec."),
      IntSetting("compression.gzip.level", -1)
          .Between(-1, 9)
          .Follows("compression.gzip.level")
          .Text("The compression level for gzip. -1 is the codec's default, and 0 is refused."),
      IntSetting("compression.lz4.level", 9)
          .Between(1, 17)
          .Follows("compression.lz4.level")
          .Text("The compression level for lz4. As in Kafka, 9 selects the fast compressor."),
      IntSetting("compression.zstd.level", 3)
          .Between(-131072, 22)
          .Follows("compression.zstd.level")
          .Text("The compression level for zstd."),
  };
}

std::vector<Setting> SegmentConfigs() {
  const LogConfig log;
  return {
      IntSetting("segment.bytes", kDefaultSegmentBytes)
          .AtLeast(kMinTopicSegmentBytes)
          .Follows("log.segment.bytes")
          .Text("The size at which a log starts a new segment."),
      IntSetting("internal.segment.bytes", kDefaultSegmentBytes)
          .AtLeast(kMinSegmentBytes)
          .Hidden()
          .Text("If set, this config overrides segment.bytes. Tests use it to get small segments."),
      IntSetting("segment.index.bytes", log.segment_index_bytes)
          .AtLeast(4)
          .Follows("log.index.size.max.bytes")
          .Text("The largest size of a segment's index. A full index starts a new segment."),
      IntSetting("index.interval.bytes", log.index_interval_bytes)
          .AtLeast(0)
          .Follows("log.index.interval.bytes")
          .Text("The bytes of batches between two entries of the offset index."),
      LongSetting("segment.ms", 7 * kMsPerDay)
          .AtLeast(1)
          .Follows("log.roll.ms")
          .OwnDefault()
          .Text("The age of a segment at which its log starts a new segment."),
      LongSetting("segment.jitter.ms", 0)
          .AtLeast(0)
          .Follows("log.roll.jitter.ms")
          .OwnDefault()
          .Text("The longest random time that is subtracted from segment.ms. With 0, a segment.ms "
                "of a minute or more loses up to a tenth, and at most five minutes."),
      BoolSetting("preallocate", false)
          .Follows("log.preallocate")
          .OnlyStored()
          .Text("Allocate a segment's disk space when the segment is created."),
      LongSetting("flush.messages", INT64_MAX)
          .AtLeast(1)
          .Follows("log.flush.interval.messages")
          .OnlyStored()
          .Text("The number of records after which a log is synced."),
      LongSetting("flush.ms", INT64_MAX)
          .AtLeast(0)
          .Follows("log.flush.interval.ms")
          .OwnDefault()
          .OnlyStored()
          .Text("The time after which a log is synced."),
  };
}

std::vector<Setting> CleanupConfigs() {
  return {
      ListSetting("cleanup.policy", "delete")
          .OneOf({"compact", "delete"})
          .Follows("log.cleanup.policy")
          .Text("With delete in the list, old segments are deleted. With compact, every record "
                "needs a key, and the newest record of each key is kept."),
      LongSetting("retention.bytes", -1)
          .Follows("log.retention.bytes")
          .Text("The size of a partition above which old segments are deleted. A negative value "
                "means no limit."),
      LongSetting("retention.ms", 7 * kMsPerDay)
          .AtLeast(-1)
          .Follows("log.retention.ms")
          .OwnDefault()
          .Text("The age at which segments are deleted. -1 means no limit."),
      LongSetting("file.delete.delay.ms", 60'000)
          .AtLeast(0)
          .Follows("log.segment.delete.delay.ms")
          .Text("The time that the files of a deleted segment stay on disk."),
      LongSetting("delete.retention.ms", kMsPerDay)
          .AtLeast(0)
          .Follows("log.cleaner.delete.retention.ms")
          .Text("The time for which compaction keeps a tombstone."),
      LongSetting("min.compaction.lag.ms", 0)
          .AtLeast(0)
          .Follows("log.cleaner.min.compaction.lag.ms")
          .Text("The shortest time that a record stays uncompacted. The value must not exceed "
                "max.compaction.lag.ms."),
      LongSetting("max.compaction.lag.ms", INT64_MAX)
          .AtLeast(1)
          .Follows("log.cleaner.max.compaction.lag.ms")
          .Text("The age at which a record is due for compaction."),
      DoubleSetting("min.cleanable.dirty.ratio", 0.5)
          .Between(0, 1)
          .Follows("log.cleaner.min.cleanable.ratio")
          .Text("The uncompacted share of a log at which the log is due for compaction."),
  };
}

std::vector<Setting> ReplicationConfigs() {
  return {
      IntSetting("min.insync.replicas", 1)
          .AtLeast(1)
          .Follows("min.insync.replicas")
          .Text("In a cluster, a write with acks=all is refused while fewer replicas are in sync. "
                "A single node refuses no write."),
      BoolSetting("unclean.leader.election.enable", false)
          .Follows("unclean.leader.election.enable")
          .OnlyStored()
          .Text("In a cluster: let the controller elect a replica that is not in sync."),
      ListSetting("leader.replication.throttled.replicas")
          .OnlyStored()
          .Text("In a cluster: the replicas that are throttled as leaders, as * or "
                "PARTITION:BROKER,…"),
      ListSetting("follower.replication.throttled.replicas")
          .OnlyStored()
          .Text("In a cluster: the replicas that are throttled as followers, as * or "
                "PARTITION:BROKER,…"),
  };
}

std::vector<Setting> TieredStorageConfigs() {
  return {
      BoolSetting("remote.storage.enable", false)
          .OnlyStored()
          .Text("Copy segments to tiered storage. The value true is refused."),
      BoolSetting("remote.log.copy.disable", false)
          .OnlyStored()
          .Text("Stop copying segments to tiered storage."),
      BoolSetting("remote.log.delete.on.disable", false)
          .OnlyStored()
          .Text("Delete the remote segments when tiered storage is turned off."),
      LongSetting("remote.copy.lag.bytes", -1)
          .AtLeast(-1)
          .Follows("log.remote.copy.lag.bytes")
          .OnlyStored()
          .Text("The bytes by which copying to tiered storage stays behind the log."),
      LongSetting("remote.copy.lag.ms", 0)
          .AtLeast(-1)
          .Follows("log.remote.copy.lag.ms")
          .OnlyStored()
          .Text("The time by which copying to tiered storage stays behind the log."),
      LongSetting("local.retention.bytes", -2)
          .AtLeast(-2)
          .Follows("log.local.retention.bytes")
          .OnlyStored()
          .Text("The bytes that stay on the local disk with tiered storage. -2 means "
                "retention.bytes."),
      LongSetting("local.retention.ms", -2)
          .AtLeast(-2)
          .Follows("log.local.retention.ms")
          .OnlyStored()
          .Text("The time that segments stay on the local disk with tiered storage. -2 means "
                "retention.ms."),
  };
}

std::vector<Setting> ShareGroupConfigs() {
  return {
      BoolSetting("errors.deadletterqueue.group.enable", false)
          .Text("Allow share groups to use the topic as a dead-letter queue."),
  };
}

bool SortsBefore(const Setting& row, absl::string_view name) { return row.name < name; }

std::vector<Setting> SortedRows() {
  std::vector<Setting> rows;
  for (const std::vector<Setting>& subject :
       {BatchConfigs(), CompressionConfigs(), SegmentConfigs(), CleanupConfigs(),
        ReplicationConfigs(), TieredStorageConfigs(), ShareGroupConfigs()}) {
    rows.insert(rows.end(), subject.begin(), subject.end());
  }
  std::sort(rows.begin(), rows.end(),
            [](const Setting& a, const Setting& b) { return SortsBefore(a, b.name); });
  return rows;
}

}  // namespace

absl::Span<const Setting> TopicSettings() {
  static const auto* const rows = new std::vector<Setting>(SortedRows());
  return *rows;
}

const Setting* FindTopicSetting(absl::string_view name) {
  const absl::Span<const Setting> rows = TopicSettings();
  const Setting* row = std::lower_bound(rows.begin(), rows.end(), name, SortsBefore);
  return row != rows.end() && row->name == name ? row : nullptr;
}

}  // namespace gyre
