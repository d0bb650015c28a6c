#include "engine/broker/config/storage_flags.h"

#include <cstdint>

#include "engine/broker/config/broker_config.h"
#include "engine/broker/config/server_defaults.h"
#include "engine/broker/config/topic_settings.h"
#include "engine/record/default_limits.h"
#include "engine/storage/cleaning/cleaner_config.h"
#include "engine/storage/direct/write_config.h"

namespace gyre {

namespace {

constexpr int64_t kBytesPerGiB = 1 << 30;

}  // namespace

std::vector<Setting> StorageFlags() {
  const BrokerConfig broker;
  return {
      StringSetting("log_dirs")
          .Text("The directories that hold the data, one per disk, with commas between them. This "
                "flag is required. gyred creates a new directory, but not its parents."),
      StringSetting("log_dirs_lost")
          .Text("The ids of data directories whose records are given up, with commas between them. "
                "Their partitions begin anew, empty. /health names the id of a missing directory."),
      LongSetting("log_min_free_bytes", -1)
          .AtLeast(-1)
          .Text("Producers are refused when a data directory would have less free space than this. "
                "Offset commits and config changes may use half of this space. "
                "-1 means a twentieth of the file system, but at most 256 MiB. 0 lets producers "
                "fill the disk, and turns the ballast off."),
      IntSetting("log_max_open_files", 0)
          .AtLeast(0)
          .Text("The number of log and index files that stay open, shared equally by the data "
                "directories (at least 8 each). 0 means a sixth of ulimit -n."),
      IntSetting("num_recovery_threads_per_data_dir", kDefaultRecoveryThreadCount)
          .Between(1, 256)
          .Text("The threads of each data directory that open, recover, create and close logs, "
                "and that serve a DeleteRecords. A fetcher removes records from up to this many "
                "logs at once. Unless the flag is 1, a start, a stop, a creation and a "
                "DeleteRecords take up to four times as many threads on a slow disk. The rolls of "
                "one produce or fetch have the same limit, but begin on at most 8 threads."),
      StringSetting("log_flush", "group")
          .OneOf({"group", "interval", "none"})
          .Text("With group, acks=all is answered after a disk write that many appends share, and "
                "consumers see only records on the disk. With interval, logs are synced every "
                "log_flush_interval_ms. With none, syncing is left to the kernel, as Kafka does by "
                "default."),
      BoolSetting("log_wal", true)
          .Text("With --log_flush=group, make the small appends to all partitions of a data "
                "directory durable with one write to a write-ahead log. Otherwise each partition "
                "syncs its own segment, which is much slower with many partitions."),
      LongSetting("log_flush_interval_ms", kDefaultLogFlushIntervalMs)
          .Between(1, INT32_MAX)
          .Text("The time between syncs with --log_flush=interval."),
      IntSetting("log_flush_gather_ms", WriteConfig().gather_ms)
          .Between(0, 60'000)
          .Text("With --log_flush=group, the longest delay of a sync that no producer and no "
                "consumer waits for. With 0, every append starts a sync."),
      IntSetting("log_flush_gather_bytes", WriteConfig().gather_bytes)
          .AtLeast(0)
          .Text("The bytes of a partition that end the delay of log_flush_gather_ms early."),
      StringSetting("log_io", "auto")
          .OneOf({"auto", "direct", "buffered"})
          .Text("With direct, large appends are written past the page cache (O_DIRECT), which "
                "takes less CPU but makes acks=1 wait for the disk. With buffered, every append "
                "goes through the page cache, and no segment ends with zeros. With auto, a large "
                "append is written direct if its producer waits for the disk anyway and "
                "no consumer is at the end of the log."),
      IntSetting("log_direct_min_bytes", WriteConfig().direct_min_bytes)
          .AtLeast(1)
          .Text("The smallest write to a partition that may be written direct."),
      IntSetting("log_direct_stall_ms", WriteConfig().direct_stall_ms)
          .Between(1, 60'000)
          .Text("When a direct write takes longer than this time for each MiB, the next appends go "
                "through the page cache for a while."),
      IntSetting("log_direct_patience_ms", WriteConfig().direct_stall_ms)
          .Between(1, 60'000)
          .Text("The former name of log_direct_stall_ms. It counts while log_direct_stall_ms has "
                "its default."),
      LongSetting("log_window_bytes", WriteConfig().window_bytes)
          .Between(2 << 20, 1 << 30)
          .Text("The memory from which direct writes leave, and from which consumers at the end of "
                "a log are served. The window takes at most a quarter of the memory that "
                "memory_limit_bytes leaves for answers."),
      IntSetting("log_segment_bytes", kDefaultSegmentBytes)
          .AtLeast(kMinSegmentBytes)
          .Text("The default for a topic's segment.bytes: the size at which a log starts a new "
                "segment."),
      IntSetting("message_max_bytes", kDefaultMaxMessageBytes)
          .AtLeast(0)
          .Text("The default for a topic's max.message.bytes: the largest batch that a producer "
                "may send."),
      LongSetting("metadata_log_max_record_bytes_between_snapshots",
                  broker.metadata_log.bytes_between_snapshots)
          .AtLeast(1)
          .Text("The bytes of new metadata records after which the broker writes a snapshot."),
      LongSetting("metadata_log_max_snapshot_interval_ms", broker.metadata_log.snapshot_interval_ms)
          .AtLeast(0)
          .Text("The age of a new metadata record at which the broker writes a snapshot; 0 turns "
                "this limit off."),
      LongSetting("metadata_max_retention_bytes", broker.metadata_log.retention_bytes)
          .AtLeast(-1)
          .Text("The size of the metadata log and its snapshots beyond which the oldest history is "
                "removed; -1 is no limit. The newest snapshot and all later records stay."),
      LongSetting("metadata_max_retention_ms", broker.metadata_log.retention_ms)
          .AtLeast(-1)
          .Text("The age of a metadata snapshot at which all earlier history is removed; -1 is no "
                "limit."),
      LongSetting("producer_id_expiration_ms", broker.producers.expiration_ms)
          .Between(1, INT32_MAX)
          .Text("How long a partition remembers an idempotent producer after the timestamp of its "
                "last batch. The broker checks once a minute."),
      LongSetting("max_producer_states", broker.producers.max_states)
          .Between(1, INT32_MAX)
          .Text("The number of pairs of idempotent producer and partition to remember, at about "
                "200 bytes each. Beyond that number, partitions with more than an equal share (at "
                "least 64) forget their idlest producers, whose retries are then stored twice. A "
                "small memory_limit_bytes lowers the number."),
      IntSetting("max_incremental_fetch_session_cache_slots", broker.fetch_session_cache_slots)
          .Between(0, 1'000'000)
          .Text("The most fetch sessions that the broker keeps; 0 turns sessions off. A consumer "
                "without a session names all its partitions in every fetch."),
      IntSetting("fetch_session_cache_bytes", broker.fetch_session_cache_bytes)
          .Between(1024, kBytesPerGiB)
          .Text("The most memory for the partitions of all fetch sessions. A small "
                "memory_limit_bytes lowers the value."),
      IntSetting("fetch_max_bytes", broker.fetch_max_bytes)
          .Between(1024, kBytesPerGiB)
          .Text("The most bytes of records in one fetch response. The first batch may exceed the "
                "limit."),
  };
}

std::vector<Setting> CleanerFlags() {
  const CleanerConfig cleaner;
  return {
      LongSetting("log_retention_check_interval_ms", cleaner.retention_check_interval_ms)
          .Between(1, INT32_MAX)
          .Text("The time between two checks for segments to delete."),
      LongSetting("log_initial_task_delay_ms", cleaner.initial_delay_ms)
          .Between(0, INT32_MAX)
          .Text("The longest time between the start and the first check for segments to delete."),
      BoolSetting("log_retention_trust_future_timestamps", cleaner.trusts_future_timestamps)
          .Text("Let a timestamp from the future keep its segment and all later segments, as Kafka "
                "does. Otherwise such a segment is as old as its file."),
      BoolSetting("log_cleaner_enable", cleaner.compacts)
          .Text("Compact the topics whose cleanup.policy contains compact. Retention runs either "
                "way."),
      BoolSetting("log_cleaner_idle_logs", cleaner.compacts_idle_logs)
          .Text("Apply segment.ms, max.compaction.lag.ms and delete.retention.ms to compacted logs "
                "that get no new records. Kafka waits for new records."),
      LongSetting("log_cleaner_backoff_ms", cleaner.backoff_ms)
          .Between(1, INT32_MAX)
          .Text("The time that the cleaner sleeps when no log is due for compaction."),
      LongSetting("log_cleaner_dedupe_buffer_size", cleaner.dedupe_buffer_bytes)
          .Between(1024, INT32_MAX)
          .Text("The most bytes for the keys of one round of compaction, at 29 bytes a key. More "
                "keys take more rounds. At most a sixteenth of --memory_limit_bytes is used."),
      StringSetting("log_cleaner_cpu", "share")
          .OneOf({"share", "idle"})
          .Text("With share, cleaning gets a tenth of a busy core, and a client on that core may "
                "wait a few milliseconds. With idle, cleaning uses only spare CPU time, and falls "
                "behind while every core is busy."),
      LongSetting("log_cleaner_io_max_bytes_per_second", cleaner.io_max_bytes_per_second)
          .AtLeast(0)
          .Text("The most bytes that compaction reads and writes in a second. 0 means no limit."),
  };
}

}  // namespace gyre
