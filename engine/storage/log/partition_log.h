// One partition's records: a directory of segments, of which the last is written. Appends go
// through one queue (append_queue.h): the caller that finds the queue idle writes everything queued
// with one pwritev. Reads are file slices of whole batches and never touch the payload. Each
// subject has a source file, partition_log_SUBJECT.cc.
//
// Threads: any. Appending, rolling and truncating hold write_mutex_; readers take locks for a few
// loads, never over I/O.
// Owns: its segments.  Borrows: FileSystem, Flusher, WriteAheadLog, listeners, clock, lane.
// Invariant: log_start_offset <= synced_offset <= durable_offset <= log_end_offset. Published bytes
// are never overwritten while the log is open, so a slice may be sent without a lock.
#ifndef GYRE_ENGINE_STORAGE_LOG_PARTITION_LOG_H_
#define GYRE_ENGINE_STORAGE_LOG_PARTITION_LOG_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "engine/base/clock.h"
#include "engine/base/uuid.h"
#include "engine/base/working_set.h"
#include "engine/concurrent/continuation.h"
#include "engine/concurrent/mutex.h"
#include "engine/fs/ballast.h"
#include "engine/fs/file_slice.h"
#include "engine/fs/file_system.h"
#include "engine/storage/directory/disk_reserve.h"
#include "engine/storage/directory/topic_partition.h"
#include "engine/storage/index/aborted_transactions.h"
#include "engine/storage/index/leader_epoch_cache.h"
#include "engine/storage/log/append_ages.h"
#include "engine/storage/log/append_queue.h"
#include "engine/storage/log/append_request.h"
#include "engine/storage/log/durable_offsets.h"
#include "engine/storage/log/flusher.h"
#include "engine/storage/log/log_config.h"
#include "engine/storage/log/log_listener.h"
#include "engine/storage/log/roll_rule.h"
#include "engine/storage/producers/open_transactions.h"
#include "engine/storage/producers/producer_budget.h"
#include "engine/storage/producers/producer_state_manager.h"
#include "engine/storage/recovery/log_loader.h"
#include "engine/storage/recovery/log_summary.h"
#include "engine/storage/segment/log_segments.h"
#include "engine/storage/segment/spare_files.h"
#include "engine/storage/wal/wal_client.h"
#include "engine/storage/wal/wal_format.h"
#include "proto/wire/error_code.h"

namespace gyre {

class LogCheckpoints;
class WriteAheadLog;
class WritePath;

struct PartitionLogOptions {
  FileSystem* file_system = nullptr;
  std::shared_ptr<DiskReserve> reserve;  // null: producers may fill the disk
  const Clock* clock = nullptr;
  Flusher* flusher = nullptr;
  WriteAheadLog* wal = nullptr;           // null: every run needs a sync of its segment
  LogCheckpoints* checkpoints = nullptr;  // null: the log's offsets are in no checkpoint file
  // Null: every run goes through the page cache, and no sync is delayed.
  WritePath* write_path = nullptr;
  // A writer that has served other threads long enough leaves the rest of the queue on this lane.
  // Without a lane the writer goes on until the queue is empty.
  ContinuationLane* lane = nullptr;
  LogConfig config;
  // Shared by the logs of a broker. Null: the log remembers any number of producers.
  std::shared_ptr<ProducerBudget> producer_budget;
};

// How a read that `max_bytes` cuts short finds its end.
enum class ReadEnd : uint8_t {
  kExact,
  // A read from the disk may end at an index entry (decision 0074). `next_offset` may then lie
  // inside the slice, and a damaged index may cut any batch but the first.
  kByIndexIfCold,
};

// The comments hold for ReadEnd::kExact.
struct ReadResult {
  // kNone, kKafkaStorageError, kUnknownTopicOrPartition, or kOffsetOutOfRange, with which the log's
  // start and end offsets are still filled in.
  ErrorCode error = ErrorCode::kNone;
  // Whole batches, the first of which holds the asked offset; size 0: none.
  FileSlice slice;
  RecentBytes recent;  // of the slice's file
  // The offset after the slice's last record, or a later one up to the next record's. With an empty
  // slice: the requested offset, or the reader's bound when no batch is left below that bound.
  int64_t next_offset = -1;
  // The slice ends where its segment ends: no read can add to it.
  bool reached_segment_end = false;
  // The read made a search that only a thread which may block can make.
  bool had_to_search = false;
  int64_t log_start_offset = -1;
  int64_t log_end_offset = -1;
};

struct TimestampResult {
  ErrorCode error = ErrorCode::kNone;
  int64_t offset = -1;  // -1: no record matches
  int64_t timestamp = -1;
  int32_t leader_epoch = -1;
};

// The outcome of replaying one entry of the write-ahead log into a log.
enum class EntryFate : uint8_t { kPresent, kAppended, kUnmatched };

// A log's files at a moment when no truncation, retention or compaction is half done.
struct LogFiles {
  std::string path;
  std::vector<LogSegmentRef> segments;
  int64_t truncation_count = 0;
};

class PartitionLog : public Flushable,
                     public wal::Client,
                     public std::enable_shared_from_this<PartitionLog> {
 public:
  // A fresh directory at `path`, durable, with partition.metadata.
  static absl::StatusOr<std::shared_ptr<PartitionLog>> Create(const std::string& path,
                                                              const TopicPartition& topic_partition,
                                                              const Uuid& topic_id,
                                                              const PartitionLogOptions& options);
  // Opens the log at `path`. Every record below `recovery_point` was synced (-1: unknown). After a
  // `clean` stop the tail is trusted. Damage that no crash explains yields an offline log. A
  // `summary` that still matches the files spares reading them.
  static std::shared_ptr<PartitionLog> Open(const std::string& path,
                                            const TopicPartition& topic_partition, bool clean,
                                            int64_t recovery_point, int64_t log_start_offset,
                                            const PartitionLogOptions& options,
                                            const LogSummary* summary = nullptr);
  ~PartitionLog() override;

  const TopicPartition& topic_partition() const { return topic_partition_; }
  // Zero when the directory has no partition.metadata.
  const Uuid& topic_id() const { return topic_id_; }
  // Writes the partition.metadata that is missing. Precondition: topic_id() is
  // zero, the log is online and nobody else uses it yet.
  absl::Status AdoptTopicId(const Uuid& topic_id);
  std::string path() const ABSL_LOCKS_EXCLUDED(mutex_);

  // A listener lives until it is removed, or until the log's last append and sync have ended.
  void AddListener(LogListener* listener) { listeners_.Add(listener); }
  void RemoveListener(LogListener* listener) { listeners_.Remove(listener); }
  bool has_listener() const { return !listeners_.empty(); }
  // Gives this log the flush mode of `flusher`, and syncs of its own instead of the write-ahead
  // log. Precondition: no other thread uses the log yet.
  void SetFlusher(Flusher& flusher) {
    flusher_ = &flusher;
    wal_.store(nullptr, std::memory_order_release);
  }

  // Validates on this thread (config(), Kafka's rules), then queues. on_done
  // runs exactly once, before or after this returns; see AppendRequest.
  // An idempotent producer's retry is not stored again and gets the offsets of the original.
  void Append(AppendRequest* request);
  // See AppendRequest::is_one_of_many. Does not block.
  void StartWalWrite();
  const AppendAges& ages() const { return ages_; }
  // Makes the reads that the next append would make, unless a writer is at work. May block.
  void PreloadTail() ABSL_LOCKS_EXCLUDED(write_mutex_);
  // Whether an append of `records` would roll. False while a writer is at work. May block.
  bool ExpectsRollFor(const ComingRecords& records, int64_t now_ms)
      ABSL_LOCKS_EXCLUDED(write_mutex_);
  // Makes that roll, if it is still due and the disk has room.
  void MaybeRollAheadOf(const ComingRecords& records, int64_t now_ms)
      ABSL_LOCKS_EXCLUDED(write_mutex_);

  // The batches from the one that holds `offset` on: at most `max_bytes` (one
  // batch even if larger when `min_one_batch`), only batches that lie wholly
  // below `upper_bound_offset` (the reader's high watermark), from one segment.
  // `offset` == log end is an empty result; below the start or above the end is
  // kOffsetOutOfRange.
  ReadResult Read(int64_t offset, int64_t max_bytes, int64_t upper_bound_offset,
                  bool min_one_batch) const;
  // The same on any thread. Unless MayBlock(), the slice's file is pinned, and there is no result
  // where the read would have to open a file or to search in one. A reader that follows the log's
  // end needs neither, and a reader that lags in memory usually does not (decision 0095).
  std::optional<ReadResult> TryRead(int64_t offset, int64_t max_bytes, int64_t upper_bound_offset,
                                    bool min_one_batch, ReadEnd read_end = ReadEnd::kExact) const;
  // A reader has all committed records, so gathered appends and the next append are synced at once.
  void OnReaderAtEnd();
  // The end of the records that were answered ahead of a sync that could be delayed.
  int64_t answered_early_offset() const {
    return std::min(answered_early_offset_.load(std::memory_order_acquire), log_end_offset());
  }

  // The first record below `upper_bound_offset` whose timestamp is at least `timestamp`.
  // Decompresses only the batch that holds the record.
  TimestampResult OffsetForTimestamp(int64_t timestamp, int64_t upper_bound_offset) const;
  // The first record with the largest timestamp between the log start and `upper_bound_offset`.
  TimestampResult OffsetOfMaxTimestamp(int64_t upper_bound_offset) const;
  // The leader epoch of the record at `offset`; -1 when unknown.
  int32_t LeaderEpochAt(int64_t offset) const { return epochs_.EpochOf(offset); }
  // Where leadership `epoch` ended here: see LeaderEpochCache::EndOffsetFor. As in Kafka, every
  // epoch before the first record ends at the log start.
  EpochEndOffset EndOffsetForEpoch(int32_t epoch) const;
  int32_t latest_leader_epoch() const;

  // --- Transactions. No call waits for the disk or for the writer.

  // Complete below the last stable offset. Entries leave after the log start has passed them, and
  // before compaction's segment without their markers is read; see removal_count.
  const AbortedTransactions& aborted_transactions() const ABSL_NO_THREAD_SAFETY_ANALYSIS {
    return producers_.aborted_transactions();
  }
  std::optional<OpenTransaction> oldest_open_transaction() const {
    return open_transactions_.Oldest();
  }
  // The records below `offset` are committed, so their markers release their transactions.
  void OnCommitted(int64_t offset) const { open_transactions_.OnCommitted(offset); }
  // The first offset of any transaction that has no committed marker, but at least the log start
  // and at most `committed_offset`. The caller loads `committed_offset` first. Lock-free.
  int64_t LastStableOffsetBelow(int64_t committed_offset) const {
    const int64_t unstable_offset = open_transactions_.first_unstable_offset();
    if (unstable_offset >= committed_offset) return committed_offset;
    return std::min(committed_offset, std::max(unstable_offset, log_start_offset()));
  }
  // The same for the high watermark, or without one for the committable offset.
  int64_t last_stable_offset() const;

  // --- Offsets and state.

  int64_t log_start_offset() const { return log_start_offset_.load(std::memory_order_acquire); }
  int64_t log_end_offset() const { return log_end_offset_.load(std::memory_order_acquire); }
  // DurableOffsets explains these two.
  int64_t synced_offset() const final { return on_disk_.synced(); }
  int64_t durable_offset() const { return on_disk_.durable(); }
  // How far this replica lets records be committed: the durable offset in kGroup mode, else the log
  // end. Partition decides what is committed.
  int64_t committable_offset() const;
  // The end of the committed records, as the log's partition or the checkpoint gave it. Retention
  // and compaction stop there. None for a log without other replicas, whose records need only the
  // disk.
  std::optional<int64_t> high_watermark() const {
    const int64_t offset = high_watermark_.load(std::memory_order_acquire);
    return offset < 0 ? std::nullopt : std::optional(offset);
  }
  void set_high_watermark(std::optional<int64_t> offset) {
    high_watermark_.store(offset.value_or(-1), std::memory_order_release);
  }
  int64_t size_bytes() const { return segments_.size_bytes(); }
  int64_t max_timestamp() const { return segments_.max_timestamp(); }
  int segment_count() const { return segments_.count(); }

  bool is_offline() const final { return offline_.load(std::memory_order_acquire); }
  void PrefetchOffline() const { __builtin_prefetch(&offline_); }
  // Refuses appends and reads until the log is opened again. The first reason is kept.
  void GoOffline(const absl::Status& reason) final ABSL_LOCKS_EXCLUDED(mutex_);
  absl::Status offline_reason() const ABSL_LOCKS_EXCLUDED(mutex_);
  // Not OK when an append was refused for want of space (or of descriptors) in the last
  // `within_ms` and none was accepted since: the log is online, readers notice nothing.
  absl::Status RecentRefusal(int64_t within_ms) const ABSL_LOCKS_EXCLUDED(mutex_);
  // For the writer of a coordinator's records, which Append does not admit itself. See DiskReserve.
  absl::Status AdmitChange(int64_t size_bytes) const;
  // See DiskReserve::TryAdmit.
  bool TryAdmitChange(int64_t size_bytes) const;
  [[nodiscard]] Ballast::Permit AllowBallast(Ballast::Share share) const;
  // True when Open truncated the tail or rebuilt an index.
  bool was_recovered() const { return findings_.was_recovered; }
  // True when Open moved bytes that might be records to an ".aside" file.
  bool has_set_aside() const { return findings_.has_set_aside; }
  // True when Open found the files as the last clean stop left them.
  bool matches_summary() const { return findings_.matches_summary; }
  // True for a metadata log that kafka-storage.sh has only formatted, too.
  bool had_metadata_snapshot() const { return findings_.has_metadata_snapshot; }
  // True when Open found no directory at all: the log is offline, and has no topic id.
  bool is_missing() const { return findings_.is_missing; }

  LogConfig config() const ABSL_LOCKS_EXCLUDED(config_mutex_);
  void UpdateConfig(const LogConfig& config) ABSL_LOCKS_EXCLUDED(config_mutex_);

  // --- The calls below may wait for the disk or for the writer: cold paths only.

  // Orders a change of role with the appends. Once the call has returned, each append of a lower
  // epoch is either in the log or gets kNotLeaderOrFollower, also an append that is queued already.
  void FenceEpochsBelow(int32_t epoch) ABSL_LOCKS_EXCLUDED(write_mutex_);
  // Starts leadership `epoch` at the log end, before a leader's first append. Repeating the latest
  // epoch does nothing; a lower epoch is FAILED_PRECONDITION. The call writes no file, and a
  // restart may forget an epoch without records.
  absl::Status StartLeaderEpoch(int32_t epoch);
  // True while an epoch with records is missing from its file, and holds the recovery point back.
  bool has_unsaved_epochs() const;
  // Writes such epochs, and logs a failure. May run beside appends.
  void MaybeSaveEpochs() ABSL_LOCKS_EXCLUDED(write_mutex_);
  // Rebuilds, from the batches, an epoch checkpoint that names an epoch which was never assigned.
  // DATA_LOSS when the batches have an epoch above `epoch` too.
  absl::Status DropLeaderEpochsAbove(int32_t epoch);

  // Drops every batch with a record from `offset` on, durably. The log then ends with its last kept
  // batch. A slice of dropped records stays readable, or ends early. OUT_OF_RANGE below the log
  // start. A failure leaves the log unchanged, or else offline. Precondition: earlier writers are
  // fenced or have ended.
  absl::Status TruncateTo(int64_t offset) ABSL_LOCKS_EXCLUDED(write_mutex_);
  // As TruncateTo, but drops all records. The log then starts and ends at `offset`.
  absl::Status ClearAndStartAt(int64_t offset) ABSL_LOCKS_EXCLUDED(write_mutex_);

  // Raises the log start to `offset`, and leaves the segments below to retention. May run beside
  // appends and reads. The new start is durable after LogManager::WriteLogStarts. OUT_OF_RANGE
  // beyond the log end.
  absl::Status RaiseStartTo(int64_t offset) ABSL_LOCKS_EXCLUDED(write_mutex_);
  // The same, but removes the segments that lie wholly below the start. Slices stay readable.
  absl::Status DeleteRecordsBefore(int64_t offset) ABSL_LOCKS_EXCLUDED(write_mutex_);

  // Appends `entry` if it continues the log. An error when the log is offline or the write fails.
  // Precondition: nobody else uses the log yet. SyncNow must follow the last entry.
  absl::StatusOr<EntryFate> Replay(const wal::Entry& entry) ABSL_LOCKS_EXCLUDED(write_mutex_);
  // Syncs all records on this thread. A failure takes the log offline.
  absl::Status SyncNow() ABSL_LOCKS_EXCLUDED(write_mutex_);

  // See ProducerState::Expire. May run beside appends.
  void ExpireProducers(int64_t expiration_ms) ABSL_LOCKS_EXCLUDED(write_mutex_);

  // Syncs everything on this thread, indexes included, and stops appends
  // (kKafkaStorageError afterwards). Where that fails the log goes offline.
  absl::Status Close();
  // For the next Open. Precondition: Close has returned.
  absl::StatusOr<LogSummary> Summarize() const;
  // Writes the waiting index entries and, after much growth, the producers, so that a recovery can
  // resume near the log end (resume_point.h). The entries go on waiting if the log has grown by
  // less than `min_growth_bytes` since the call that last wrote them. May run beside appends.
  void MaybeSaveResumePoint(int64_t min_growth_bytes = 0) ABSL_LOCKS_EXCLUDED(write_mutex_);

  // Syncs the indexes of finished segments and returns the offset below which a start needs no
  // recovery. May run beside appends.
  int64_t MakeRecoveryPoint() ABSL_LOCKS_EXCLUDED(mutex_);

  // Renames the directory, if it is still there, to `new_path`, and refuses appends and reads
  // with kUnknownTopicOrPartition from then on. Files stay until RemoveFiles, unless keeping them
  // would take a copy and `keeps_files` is false.
  absl::Status MarkDeleted(const std::string& new_path, bool keeps_files = true);
  absl::Status RemoveFiles();

  // Ends the process, in every build, if offsets, segments and producers disagree.
  void CheckInvariants() ABSL_LOCKS_EXCLUDED(write_mutex_, mutex_);

  // --- For storage/cleaning, beside appends, reads and truncations, but not beside Close. The
  // steps add the ".deleted" files that they leave to `retired`, and give ABORTED for a log that is
  // deleted or offline.

  std::vector<LogSegmentRef> Segments() const { return segments_.All(); }
  LogSegmentRef SegmentAt(int64_t offset) const { return segments_.FirstEndingAfter(offset); }
  FileSystem& file_system() const { return *file_system_.load(std::memory_order_acquire); }
  bool is_deleted() const { return deleted_.load(std::memory_order_acquire); }
  // Rises before a truncation changes the log. Decisions that rest on earlier records are void.
  int64_t truncation_count() const { return truncation_count_.load(std::memory_order_seq_cst); }
  // The records below this offset are compacted.
  int64_t cleaned_offset() const { return cleaned_offset_.load(std::memory_order_acquire); }
  void set_cleaned_offset(int64_t offset) {
    cleaned_offset_.store(offset, std::memory_order_release);
  }
  // Appends wait while `visit` runs.
  void VisitProducers(absl::FunctionRef<void(const ProducerMap&)> visit)
      ABSL_LOCKS_EXCLUDED(write_mutex_);
  // Syncs and finishes the active segment, if the log still ends at `end_offset`.
  absl::Status MaybeRollAt(int64_t end_offset) ABSL_LOCKS_EXCLUDED(write_mutex_);
  // Takes out the finished, synced segments that lie wholly below `offset`, and raises the log
  // start, durably.
  absl::Status RetireSegmentsBefore(int64_t offset, std::vector<std::string>* retired);
  // Replaces the consecutive segments `old` by the synced ".cleaned" files with their first base.
  // ABORTED when a segment has left the log, or when truncation_count() is not `truncation_count`.
  // A failure among the renames takes the log offline.
  absl::Status SwapInCleaned(absl::Span<const LogSegmentRef> old, int64_t truncation_count,
                             std::vector<std::string>* retired);
  // False while a move has paused compaction. EndCompaction follows a true result.
  bool TryBeginCompaction() ABSL_LOCKS_EXCLUDED(mutex_);
  void EndCompaction() ABSL_LOCKS_EXCLUDED(mutex_);
  bool is_compaction_paused() const ABSL_LOCKS_EXCLUDED(mutex_);

  // --- For storage/moving, beside all other calls.

  // Lets no compaction begin until ResumeCompaction. False while a compaction has yet to end.
  bool TryPauseCompaction() ABSL_LOCKS_EXCLUDED(mutex_);
  void ResumeCompaction() ABSL_LOCKS_EXCLUDED(mutex_);
  LogFiles Files() ABSL_LOCKS_EXCLUDED(files_mutex_);
  // Writes the checkpoint of the leader epochs into a copy's directory.
  absl::Status CopyEpochsTo(FileSystem& file_system, const std::string& path);
  // Goes on with the segments that `replace_files` returns: synced copies of all files, at `path`
  // in the data directory of `home`. Appends wait meanwhile, and reads go on. After an error the
  // log is where it was. Precondition: compaction is paused.
  using ReplaceFiles =
      absl::FunctionRef<absl::StatusOr<std::vector<LogSegmentRef>>(const LogFiles&)>;
  absl::Status Relocate(const std::string& path, const PartitionLogOptions& home,
                        ReplaceFiles replace_files) ABSL_LOCKS_EXCLUDED(files_mutex_, write_mutex_);

  // --- Flushable.
  Sync NextSync(int64_t wanted_offset) override;
  void OnSynced(int64_t end_offset, uint64_t generation) override;
  void OnSyncFailed(int error) override;
  void SyncGathered() override;
  std::shared_ptr<Flushable> KeepAlive() override { return shared_from_this(); }

  // --- wal::Client.
  wal::PartitionId wal_id() const override { return {topic_id_, topic_partition_.partition}; }
  const WorkingSet& working_set() const final { return working_set_; }
  void RequestSync(int64_t offset) override { flusher_->RequestFlush(*this, offset); }
  void OnEntryWritten(const wal::Coverage& coverage) override;
  void StartWriteback(int64_t sync_offset) override;

 private:
  // The requests of one pwritev.
  struct Run;
  // The facts about a pass of the writer that decide the next sync.
  struct Written {
    int64_t size_bytes = 0;
    bool is_awaited = false;
    bool has_early_answer = false;
    bool is_replicated = true;
    bool is_wal_write_left_to_callers = true;
    int64_t roll_sync_offset = 0;
  };

  // The rest of the queue, left on the continuation lane.
  struct WriterContinuation : Continuation {
    PartitionLog* log = nullptr;
    std::shared_ptr<PartitionLog> keep_alive;
  };

  PartitionLog(std::string path, const TopicPartition& topic_partition, const Uuid& topic_id,
               const PartitionLogOptions& options);
  static std::shared_ptr<PartitionLog> MakeShared(const std::string& path,
                                                  const TopicPartition& topic_partition,
                                                  const Uuid& topic_id,
                                                  const PartitionLogOptions& options);

  LogLoader MakeLoader();
  // The steps of Open that may fail.
  absl::Status Load(LogLoader& loader, bool clean, int64_t recovery_point, int64_t log_start_offset,
                    const LogSummary* summary);
  absl::Status SyncDirectory();

  // Validates and copies the header; false when `request` holds an error.
  bool Prepare(AppendRequest* request, const LogConfig& config);
  void AppendWithoutBlocking(AppendRequest* request, const LogConfig& config);
  // Precondition: the caller has the writer's turn.
  bool TryWriteAtOnce(AppendRequest* request, const LogConfig& config)
      ABSL_LOCKS_EXCLUDED(write_mutex_);
  std::optional<Written> WriteUnlessItMightWait(AppendRequest* request, const LogConfig& config)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  bool MightWaitForDisk(const AppendRequest& request, LogSegment& segment, const LogConfig& config)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  void LeaveQueueToLane();
  // The writer's loop: until the queue is empty or the lane takes over.
  void RunWriter();
  static void ContinueWriting(Continuation* continuation);
  // Writes the requests of `list` in runs; leaves their results in them.
  Written WriteAll(AppendRequest* list, const LogConfig& config)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  // Writes requests from `first` on to the active segment with one pwritev, up
  // to a bound or to where a roll is due; returns the first that is left.
  AppendRequest* WriteRun(AppendRequest* first, const LogConfig& config)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  // Writes and publishes `run`, or refuses all its requests.
  void Store(Run& run, LogSegment& segment, const LogConfig& config)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  // Stores batches in the active segment, which held them before a crash. No rule for rolling or
  // for free space applies. A failure takes the log offline.
  void StoreReplayed(absl::string_view batches, int64_t end_offset)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  // Has the write-ahead log cover the `run` at `position`, or else leaves the run to a sync of its
  // segment. `previous_crc` is absent for a run that bypasses the WAL.
  void AddToWal(const Run& run, const FileRef& file, int64_t position,
                std::optional<uint32_t> previous_crc) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  // Notes the memory that a run has touched, once in several runs.
  void MaybeRecordWorkingSet(const LogSegment& segment) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  // Measures the disk if `request` awaits room; false when the request is refused.
  bool Admit(AppendRequest* request) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  // Gives `request` its offsets from `next_offset` on; false when it is refused.
  bool Place(AppendRequest* request, int64_t next_offset)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  bool PlaceReplicated(AppendRequest* request, int64_t next_offset)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  // Begins the segment that takes `request`, when the log ends at `end_offset`.
  absl::Status RollFor(const AppendRequest& request, int64_t end_offset)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  // After a successful write at `position`: index, epochs, extent.
  void Account(const AppendRequest& request, LogSegment& segment, int64_t position,
               int32_t index_interval_bytes, LogSegment::Extent* extent)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  SegmentFill FillOf(LogSegment& segment, const LogConfig& config)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  bool IsRollDueFor(const ComingRecords& records, int64_t now_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  // Begins the slow steps of a roll when the active segment, of `size_bytes`, is nearly full.
  void MaybePrepareRoll(int64_t size_bytes, const LogConfig& config)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  // A failure takes the log offline, unless only a descriptor was lacking.
  absl::Status SyncFile(File& file);
  // A failed roll may leave files of the new segment, so no record is written until a roll has
  // succeeded (unfinished_roll_).
  absl::Status Roll(int64_t base_offset) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  // False: no descriptor is free, and all of `list` is refused. The log stays online.
  bool KeepOpenOrRefuse(const LogSegment& segment, AppendRequest* list, FileRef& kept)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  void OnWriteFailed(LogSegment& segment, const absl::Status& status, int64_t good_bytes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  absl::Status CheckChangeable() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  // The frame of both kinds of truncation. `change_files` leaves the segments in their new state.
  absl::Status DropRecords(int64_t kept_offset, int64_t max_start_offset,
                           absl::FunctionRef<absl::Status()> change_files)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  void SetOffsets(int64_t start_offset, int64_t end_offset) ABSL_LOCKS_EXCLUDED(mutex_);
  absl::Status CutFiles(int64_t base_offset, int64_t size_bytes, int64_t end_offset)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  absl::Status ClearFiles(int64_t offset) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  absl::Status RaiseStart(int64_t offset) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  [[nodiscard]] DiskReserve::Turn AwaitTurnToFree() const ABSL_LOCKS_EXCLUDED(files_mutex_);
  absl::Status RemoveSegmentsBelowStart(std::vector<LogSegmentRef>* removed)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  absl::Status CheckCleanable() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  absl::Status RetireFiles(absl::Span<const LogSegmentRef> segments,
                           std::vector<std::string>* retired)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(files_mutex_);
  absl::StatusOr<LogSegmentRef> SwapFiles(absl::Span<const LogSegmentRef> old, int64_t next_base,
                                          std::vector<std::string>* retired)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(files_mutex_);
  // Syncs the log up to `offset` on this thread, with SyncFile.
  absl::Status SyncUpTo(int64_t offset) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  absl::Status SyncEverything() ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  void RememberRefusal(const absl::Status& status) ABSL_LOCKS_EXCLUDED(mutex_);
  // Asks for a sync or tells the listeners, as the flush mode requires.
  void AfterWrite(const Written& written);
  // Adds the written bytes to those that are not yet on their way to the disk. True when they
  // should all start now.
  bool Gather(const Written& written);
  // Starts the sync of bypassed runs, and requests the write of the others.
  void RequestDurability();
  void TellIfCommittable(bool has_durable_risen);
  // Has the window keep the next direct writes, unless the reader is too far behind the log end.
  void NoteReader(int64_t behind_bytes) const;

  void CheckOffsets() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::string EpochPath() const;
  // Drops an epoch without records before batches of a lower epoch are appended. The drop is
  // durable, or a recovery would give those batches to the dropped epoch.
  absl::Status DropEpochAtEnd(int64_t end_offset) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  void ForgetEpochsOfRemovedSegments() ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  absl::Status SaveEpochsAtClose() ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  DiskReserve* reserve() const { return reserve_.load(std::memory_order_acquire); }
  WriteAheadLog* wal() const { return wal_.load(std::memory_order_acquire); }

  const TopicPartition topic_partition_;
  Uuid topic_id_;
  // The parts of the data directory. Relocate stores them under files_mutex_ and write_mutex_. A
  // thread without these locks may still use those of the old directory, which ignore the log.
  std::atomic<FileSystem*> file_system_;
  std::atomic<DiskReserve*> reserve_;
  std::atomic<WriteAheadLog*> wal_;
  const Clock& clock_;
  Flusher* flusher_;
  WritePath* const write_path_;
  LogListeners listeners_;
  ContinuationLane* const lane_;
  LoadFindings findings_;  // set once, before the log is handed out

  mutable Mutex config_mutex_;
  LogConfig config_ ABSL_GUARDED_BY(config_mutex_);

  LogSegments segments_;
  LeaderEpochCache epochs_;

  // Stored with release once the state that they announce is in place; loaded with acquire.
  std::atomic<int64_t> log_start_offset_{0};
  std::atomic<int64_t> log_end_offset_{0};
  std::atomic<int64_t> cleaned_offset_{0};
  std::atomic<int64_t> truncation_count_{0};
  std::atomic<int64_t> high_watermark_{-1};
  std::atomic<int64_t> answered_early_offset_{0};
  std::atomic<bool> offline_{false};
  std::atomic<bool> deleted_{false};
  // When refusal_ was set; -1 when an append was accepted since. Relaxed: mutex_ guards refusal_.
  std::atomic<int64_t> refused_at_ns_{-1};

  // Changed under mutex_. A truncation holds write_mutex_ too, so the writer may read the
  // generation.
  DurableOffsets on_disk_;
  // The end of the last run that needs a sync, and the number after the last entry in the WAL.
  // Relaxed: the writer stores both before it raises gathered_bytes_.
  std::atomic<int64_t> bypassed_offset_{0};
  std::atomic<uint64_t> wal_end_entry_{0};

  // Relaxed hints. The log counts as read at its end until the first count reaches the second.
  std::atomic<int64_t> appended_bytes_{0};
  mutable std::atomic<int64_t> reader_expires_at_bytes_{0};
  // seq_cst: the writer raises the bytes that have no sync yet, and then looks for a reader. A
  // reader announces itself, and then looks for bytes.
  std::atomic<int64_t> gathered_bytes_{0};
  std::atomic<bool> reader_waits_{false};

  WorkingSet working_set_;  // recorded under write_mutex_
  AppendAges ages_;
  AppendQueue queue_;
  WriterContinuation continuation_;

  // Held while segments leave the log or its directory is renamed; before write_mutex_.
  Mutex files_mutex_;
  // Lock order: write_mutex_, then mutex_. Held by the writer over its I/O and
  // by the cold calls that must keep writers out; never by readers.
  Mutex write_mutex_;
  bool closed_ ABSL_GUARDED_BY(write_mutex_) = false;
  uint8_t runs_since_recording_ ABSL_GUARDED_BY(write_mutex_) = 0;
  int32_t first_open_epoch_ ABSL_GUARDED_BY(write_mutex_) = INT32_MIN;
  int64_t resume_point_bytes_ ABSL_GUARDED_BY(write_mutex_) = 0;  // a value of appended_bytes_
  int64_t active_since_ms_ ABSL_GUARDED_BY(write_mutex_) = clock_.WallTimeMs();
  // A roll, past or near, wants a sync up to this offset in every flush mode; 0: none.
  int64_t roll_sync_offset_ ABSL_GUARDED_BY(write_mutex_) = 0;
  RefPtr<SpareFiles> spare_files_ ABSL_GUARDED_BY(write_mutex_);
  // The base offset of a segment that a failed roll may have left, or that has to follow a segment
  // which a truncation has cut; -1: none.
  int64_t unfinished_roll_ ABSL_GUARDED_BY(write_mutex_) = -1;
  LogCheckpoints* checkpoints_ ABSL_GUARDED_BY(write_mutex_);
  std::shared_ptr<DiskReserve> owned_reserve_ ABSL_GUARDED_BY(write_mutex_);
  ProducerStateManager producers_ ABSL_GUARDED_BY(write_mutex_);
  OpenTransactions& open_transactions_;  // the part of producers_ that needs no write_mutex_

  mutable Mutex mutex_;
  std::string path_ ABSL_GUARDED_BY(mutex_);
  absl::Status offline_reason_ ABSL_GUARDED_BY(mutex_);
  absl::Status refusal_ ABSL_GUARDED_BY(mutex_);
  bool is_compacting_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_compaction_paused_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_LOG_PARTITION_LOG_H_
