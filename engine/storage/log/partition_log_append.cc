// Appending to a log: validation, the writer's turn, and the runs that the writer stores.
#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/endian.h"
#include "engine/base/limited_log.h"
#include "engine/concurrent/blocking.h"
#include "engine/record/batch_walker.h"
#include "engine/record/marker_batch.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/log/roll_rule.h"
#include "engine/storage/log/write_path.h"
#include "engine/storage/wal/write_ahead_log.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Bounds of one pwritev: enough to amortise it, little enough that the first
// request of a long queue does not wait for the last.
constexpr int kMaxRunRequests = 128;
constexpr int64_t kMaxRunBytes = 4 << 20;
// How often a writer may find the queue filled again before it hands over.
constexpr int kMaxWriterPasses = 8;
// After a longer pause the file's last page may be evicted.
constexpr int64_t kTailStaysCachedMs = 1000;
// A working set follows a roll or a reopened file within this many runs.
constexpr int kRunsPerRecording = 32;
// make_shared puts the reference counts in front of the log.
constexpr size_t kSharedCountsBytes = std::max(2 * sizeof(void*), alignof(PartitionLog));

void Refuse(AppendRequest* request, ErrorCode error, std::string message) {
  request->error = error;
  request->message = std::move(message);
  request->base_offset = -1;
  request->last_offset = -1;
  request->log_append_time_ms = -1;
  request->log_start_offset = -1;
}

// A coordinator's data and a leader's batches pass without a verdict.
bool IsJudged(const AppendRequest& request) {
  if (request.origin == AppendOrigin::kReplication) return false;
  const RecordBatchView header(request.header);
  return header.has_producer() && (request.origin == AppendOrigin::kClient || header.is_control());
}

// Refuses a batch for a fault of the disk, such as a lack of space, which the next batch may not
// meet.
void RefuseForNow(AppendRequest* request, const absl::Status& why, ProducerState& producers) {
  Refuse(request, ErrorCode::kKafkaStorageError, std::string(why.message()));
  if (request->origin != AppendOrigin::kClient) return;
  const RecordBatchView header(request->header);
  if (header.has_producer()) producers.AwaitRetry(header, request->received_at_ms);
}

std::optional<TransactionMarker> MarkerIn(const AppendRequest& request,
                                          const RecordBatchView& header) {
  if (!header.is_control()) return std::nullopt;
  // Only a replicated header is followed by its records.
  std::optional<TransactionMarker> marker = ParseMarkerBatch(
      request.origin == AppendOrigin::kReplication ? header : RecordBatchView(request.records));
  if (marker.has_value()) marker->version = request.transaction_version;
  return marker;
}

ProducerVerdict JudgeAppend(const AppendRequest& request, ProducerStateManager& producers) {
  const RecordBatchView header(request.header);
  if (!header.is_control()) {
    return producers.Check(header, request.transaction_version, request.verification_guard);
  }
  const std::optional<TransactionMarker> marker = MarkerIn(request, header);
  if (marker.has_value()) return producers.state().CheckMarker(*marker);
  return {.error = ErrorCode::kInvalidRecord,
          .message = "A control batch with a producer id must be a transaction's marker"};
}

// Answers a batch that is not to be stored: a retry, or a batch that breaks its producer's rules.
void AnswerWith(ProducerVerdict verdict, ProducerState& producers, AppendRequest* request) {
  if (verdict.needs_verification) {
    request->needs_verification = true;
    request->verification_guard =
        producers.IssueGuard(RecordBatchView(request->header), request->received_at_ms);
  }
  if (verdict.original == nullptr)
    return Refuse(request, verdict.error, std::move(verdict.message));
  request->base_offset = verdict.original->base_offset();
  request->last_offset = verdict.original->last_offset;
  request->log_append_time_ms = verdict.original->timestamp;
}

// Visits the headers of the request's batches, as they are stored.
template <typename Visit>
void ForEachHeader(const AppendRequest& request, Visit visit) {
  if (request.origin != AppendOrigin::kReplication) return visit(RecordBatchView(request.header));
  for (BatchWalker walker(request.records); walker.Next();) visit(walker.header());
}

// The WAL's replay needs a run that begins at its log's end, and its backlog a run without gaps.
bool IsReplayable(const AppendRequest& request, int64_t next_offset) {
  if (request.origin != AppendOrigin::kReplication) return true;
  for (BatchWalker walker(request.records); walker.Next();) {
    if (walker.is_legacy() || walker.header().base_offset() != next_offset) return false;
    next_offset = walker.header().next_offset();
  }
  return true;
}

NextBatch AsNextBatch(const AppendRequest& request) {
  NextBatch batch = {.size_bytes = static_cast<int64_t>(request.records.size()),
                     .last_offset = request.last_offset,
                     .received_at_ms = request.received_at_ms};
  ForEachHeader(request, [&](const RecordBatchView& header) {
    batch.max_timestamp = std::max(batch.max_timestamp, header.max_timestamp());
  });
  return batch;
}

void StageBatches(const AppendRequest& request, ProducerState& producers) {
  ForEachHeader(request, [&](const RecordBatchView& header) {
    if (const std::optional<TransactionMarker> marker = MarkerIn(request, header)) {
      producers.StageMarker(header, *marker, request.received_at_ms);
    } else {
      producers.Stage(header, request.received_at_ms);
    }
  });
}

}  // namespace

struct PartitionLog::Run {
  bool has_room() const { return count < kMaxRunRequests && size_bytes < kMaxRunBytes; }

  void Add(AppendRequest* request) {
    absl::string_view unchanged = request->records;
    if (request->origin != AppendOrigin::kReplication) {
      parts[part_count++] = {request->header, batch::kHeaderBytes};
      unchanged.remove_prefix(batch::kHeaderBytes);
    }
    if (!unchanged.empty()) {
      parts[part_count++] = {const_cast<char*>(unchanged.data()), unchanged.size()};
    }
    requests[count++] = request;
    size_bytes += static_cast<int64_t>(request->records.size());
    is_awaited &= !request->may_sync_later;
  }

  int count = 0;
  int part_count = 0;
  int64_t size_bytes = 0;
  bool is_awaited = true;  // by every request
  bool is_replayable = true;
  AppendRequest* requests[kMaxRunRequests];
  iovec parts[2 * kMaxRunRequests];
};

bool PartitionLog::Prepare(AppendRequest* request, const LogConfig& config) {
  ValidationRules rules;
  rules.expanded_payload = std::exchange(request->expanded_payload, {});
  request->error = ErrorCode::kNone;
  request->needs_verification = false;
  request->message.clear();
  request->record_errors.clear();
  request->log_append_time_ms = -1;
  if (deleted_.load(std::memory_order_acquire)) {
    Refuse(request, ErrorCode::kUnknownTopicOrPartition, "the partition was deleted");
    return false;
  }
  if (is_offline()) {
    Refuse(request, ErrorCode::kKafkaStorageError, "the partition is offline");
    return false;
  }
  rules.origin = request->origin;
  rules.produce_version = request->produce_version;
  rules.max_message_bytes = config.max_message_bytes;
  rules.segment_bytes = config.segment_bytes;
  rules.max_decompressed_record_bytes = config.max_decompressed_message_bytes;
  rules.is_compacted = config.is_compacted;
  rules.log_append_time = config.log_append_time;
  rules.compression = config.compression;
  rules.now_ms = request->received_at_ms = clock_.WallTimeMs();
  rules.timestamp_before_max_ms = config.timestamp_before_max_ms;
  rules.timestamp_after_max_ms = config.timestamp_after_max_ms;
  if (request->origin == AppendOrigin::kCoordinator) {
    // Limits for producers must not stop a coordinator, whose records wait for the disk, and whose
    // tombstones repeat keys that were stored under an earlier limit.
    rules.timestamp_before_max_ms = rules.timestamp_after_max_ms = INT64_MAX;
    rules.max_message_bytes = std::max(rules.max_message_bytes, kDefaultMaxMessageBytes);
  }
  const bool is_replication = request->origin == AppendOrigin::kReplication;
  ValidationResult result = is_replication ? ValidateReplicated(request->records)
                                           : ValidateBatch(request->records, rules);
  if (!result.ok()) {
    Refuse(request, result.error, std::move(result.message));
    request->record_errors = std::move(result.record_errors);
    return false;
  }
  if (!result.rewritten.empty()) {
    request->rewritten = std::move(result.rewritten);
    request->records = request->rewritten;
  } else if (request->records.data() != request->rewritten.data()) {
    // The records of a request that comes again with its guard may be the rewritten ones.
    request->rewritten = std::string();
  }
  // The reserve is kept for the coordinators: offset commits and metadata changes.
  request->awaits_room = reserve() != nullptr && request->origin != AppendOrigin::kCoordinator &&
                         !request->may_use_reserve &&
                         !reserve()->TryAdmit(std::ssize(request->records));
  if (is_replication) return true;
  const RecordBatchView view(request->records);
  request->records = request->records.substr(0, static_cast<size_t>(view.size_bytes()));
  std::memcpy(request->header, request->records.data(), batch::kHeaderBytes);
  if (config.log_append_time) {
    StampLogAppendTime(request->header, view.payload(), rules.now_ms);
    request->log_append_time_ms = rules.now_ms;
  } else {
    StampCreateTime(request->header, view.payload(), result.max_timestamp);
  }
  return true;
}

void PartitionLog::Append(AppendRequest* request) {
  DCHECK(request->on_done != nullptr);
  const LogConfig config = this->config();
  if (!Prepare(request, config)) {
    request->on_done(request);
    return;
  }
  if (request->must_not_block && lane_ != nullptr) return AppendWithoutBlocking(request, config);
  if (request->origin != AppendOrigin::kReplication) {
    if (queue_.Push(request)) RunWriter();
    return;
  }
  // A follower has one writer, so the queue would gather nothing.
  AssertMayBlock("waits for a log's writer");
  request->next = nullptr;
  Written written;
  {
    MutexLock lock(write_mutex_);
    written = WriteAll(request, this->config());
  }
  AfterWrite(written);
  request->on_done(request);
}

void PartitionLog::AppendWithoutBlocking(AppendRequest* request, const LogConfig& config) {
  const bool has_turn = queue_.TryBeginTurn();
  if (has_turn && TryWriteAtOnce(request, config)) {
    if (!queue_.TryEndTurn()) LeaveQueueToLane();
    return request->on_done(request);
  }
  if (queue_.Push(request) || has_turn) LeaveQueueToLane();
}

bool PartitionLog::TryWriteAtOnce(AppendRequest* request, const LogConfig& config) {
  if (!write_mutex_.TryLock()) return false;
  const std::optional<Written> written = WriteUnlessItMightWait(request, config);
  write_mutex_.Unlock();
  if (written.has_value()) AfterWrite(*written);
  return written.has_value();
}

std::optional<PartitionLog::Written> PartitionLog::WriteUnlessItMightWait(AppendRequest* request,
                                                                          const LogConfig& config) {
  // The check and the write share one copy of the settings and one open file, because other
  // threads change settings and close files without the writer's lock.
  LogSegment& segment = segments_.ActiveForWriter();
  const FileRef open_file = segment.file()->KeepOpen();
  if (!open_file || MightWaitForDisk(*request, segment, config)) return std::nullopt;
  request->next = nullptr;
  return WriteAll(request, config);
}

bool PartitionLog::MightWaitForDisk(const AppendRequest& request, LogSegment& segment,
                                    const LogConfig& config) {
  NextBatch batch = AsNextBatch(request);
  if (request.origin == AppendOrigin::kReplication || request.awaits_room ||
      batch.size_bytes > AppendRequest::kMaxUnblockedBytes ||
      (write_path_ != nullptr && batch.size_bytes >= write_path_->direct_io().min_bytes)) {
    return true;
  }
  if (unfinished_roll_ >= 0) return true;  // The append repeats the roll.
  if (!segment.appender().was_last_run_buffered() || !segment.knows_first_timestamp()) return true;
  if (request.received_at_ms - ages_.last_append_ms() > kTailStaysCachedMs &&
      !segment.file()->IsResident(segment.extent_for_writer().size_bytes - 1, 1)) {
    return true;
  }
  // A full block of an index is written to a file that may have to be opened again.
  if (segment.MightWriteIndexes(config.index_interval_bytes)) return true;
  batch.last_offset = log_end_offset() + RecordBatchView(request.header).last_offset_delta();
  return IsRollDue(config, FillOf(segment, config), batch);
}

void PartitionLog::PreloadTail() {
  if (!write_mutex_.TryLock()) return;
  if (CheckChangeable().ok()) segments_.Active()->PreloadTail();
  write_mutex_.Unlock();
}

void PartitionLog::LeaveQueueToLane() {
  continuation_.keep_alive = shared_from_this();
  lane_->Post(&continuation_);
}

void PartitionLog::ContinueWriting(Continuation* continuation) {
  auto* self = static_cast<WriterContinuation*>(continuation);
  const std::shared_ptr<PartitionLog> keep_alive = std::move(self->keep_alive);
  keep_alive->RunWriter();
}

void PartitionLog::RunWriter() {
  AssertMayBlock("waits for a log's writer");
  // on_done may drop the caller's last reference to the log.
  const std::shared_ptr<PartitionLog> keep_alive = shared_from_this();
  for (int pass = 0;; ++pass) {
    if (pass == kMaxWriterPasses && lane_ != nullptr) return LeaveQueueToLane();
    AppendRequest* list = queue_.TakeAll();
    if (list == nullptr) return;
    Written written;
    {
      MutexLock lock(write_mutex_);
      written = WriteAll(list, config());
    }
    AfterWrite(written);
    while (list != nullptr) {
      AppendRequest* const request = list;
      list = request->next;
      request->on_done(request);
    }
  }
}

bool PartitionLog::Admit(AppendRequest* request) {
  if (!std::exchange(request->awaits_room, false)) return true;
  const absl::Status room = reserve()->Admit(std::ssize(request->records));
  if (!room.ok()) RefuseForNow(request, room, producers_.state());
  return room.ok();
}

bool PartitionLog::Place(AppendRequest* request, int64_t next_offset) {
  const bool is_replication = request->origin == AppendOrigin::kReplication;
  if (request->leader_epoch < first_open_epoch_ ||
      (!is_replication && request->leader_epoch < epochs_.latest_epoch())) {
    Refuse(request, ErrorCode::kNotLeaderOrFollower,
           absl::StrCat("leader epoch ", request->leader_epoch, " is over"));
    return false;
  }
  request->log_start_offset = log_start_offset();
  if (is_replication) return PlaceReplicated(request, next_offset);
  StoreBigEndian<int64_t>(request->header + batch::kBaseOffsetAt, next_offset);
  StoreBigEndian<int32_t>(request->header + batch::kLeaderEpochAt, request->leader_epoch);
  request->base_offset = next_offset;
  request->last_offset = RecordBatchView(request->header).last_offset();
  return true;
}

bool PartitionLog::PlaceReplicated(AppendRequest* request, int64_t next_offset) {
  int32_t first_epoch = kNoLeaderEpoch;
  request->base_offset = -1;
  ForEachHeader(*request, [&](const RecordBatchView& header) {
    if (request->base_offset < 0) request->base_offset = header.base_offset();
    if (first_epoch < 0) first_epoch = header.leader_epoch();
    request->last_offset = header.last_offset();
  });
  if (request->base_offset < next_offset) {
    Refuse(request, ErrorCode::kOffsetOutOfRange,
           absl::StrCat("replicated offset is below the log end ", next_offset));
    return false;
  }
  if (first_epoch < 0 || first_epoch >= epochs_.latest_epoch()) return true;
  if (const int32_t last_epoch = epochs_.EpochOf(next_offset - 1); first_epoch < last_epoch) {
    Refuse(request, ErrorCode::kCorruptMessage,
           absl::StrCat("a batch of leader epoch ", first_epoch, " would follow one of epoch ",
                        last_epoch));
    return false;
  }
  // This broker has led an epoch without records.
  const absl::Status dropped = DropEpochAtEnd(next_offset);
  if (dropped.ok()) return true;
  Refuse(request, ErrorCode::kKafkaStorageError, std::string(dropped.message()));
  return false;
}

void PartitionLog::Account(const AppendRequest& request, LogSegment& segment, int64_t position,
                           int32_t index_interval_bytes, LogSegment::Extent* extent) {
  ForEachHeader(request, [&](const RecordBatchView& header) {
    segment.IndexBatch(position, header, index_interval_bytes);
    epochs_.Assign(header.leader_epoch(), header.base_offset());
    position += header.size_bytes();
  });
  extent->size_bytes = position;
  extent->end_offset = request.last_offset + 1;
  extent->max_timestamp = segment.largest_timestamp().timestamp;
}

bool PartitionLog::KeepOpenOrRefuse(const LogSegment& segment, AppendRequest* list, FileRef& kept) {
  kept = FileRef();
  absl::StatusOr<FileRef> file = segment.file()->OpenAndKeep();
  // After any other failure the write tries again, and may take the log offline.
  if (!absl::IsResourceExhausted(file.status())) {
    kept = std::move(file).value_or(FileRef());
    return true;
  }
  RememberRefusal(file.status());
  GYRE_LOG_EVERY(ERROR, 10) << topic_partition_.ToString() << ": append refused: " << file.status();
  for (; list != nullptr; list = list->next) RefuseForNow(list, file.status(), producers_.state());
  return false;
}

AppendRequest* PartitionLog::WriteRun(AppendRequest* first, const LogConfig& config) {
  LogSegment* segment = &segments_.ActiveForWriter();
  FileRef open_file;  // An inline append holds one already.
  if (MayBlock() && !KeepOpenOrRefuse(*segment, first, open_file)) return nullptr;
  SegmentFill fill = FillOf(*segment, config);
  Run run;
  int64_t next_offset = segment->extent_for_writer().end_offset;
  AppendRequest* request = first;
  for (; request != nullptr && run.has_room(); request = request->next) {
    if (!Admit(request) || !Place(request, next_offset)) continue;
    if (IsJudged(*request)) {
      ProducerVerdict verdict = JudgeAppend(*request, producers_);
      if (!verdict.is_new_batch()) {
        // The verdict may rest on a batch of this run, whose write can still fail.
        if (run.count > 0) break;
        AnswerWith(std::move(verdict), producers_.state(), request);
        continue;
      }
    }
    const NextBatch batch = AsNextBatch(*request);
    if (unfinished_roll_ >= 0 || IsRollDue(config, fill, batch)) {
      if (run.count > 0) break;
      if (const absl::Status status = RollFor(*request, next_offset); !status.ok()) {
        RememberRefusal(status);
        RefuseForNow(request, status, producers_.state());
        return request->next;  // The caller checks whether the log is still online.
      }
      segment = &segments_.ActiveForWriter();
      if (!KeepOpenOrRefuse(*segment, request, open_file)) return nullptr;
      fill = FillOf(*segment, config);
    }
    StageBatches(*request, producers_.state());
    run.Add(request);
    run.is_replayable &= IsReplayable(*request, next_offset);
    fill.Add(batch);
    next_offset = request->last_offset + 1;
  }
  if (run.count > 0) Store(run, *segment, config);
  return request;
}

void PartitionLog::Store(Run& run, LogSegment& segment, const LogConfig& config) {
  LogSegment::Extent extent = segment.extent_for_writer();
  const int64_t appended_bytes = appended_bytes_.load(std::memory_order_relaxed);
  std::optional<uint32_t> previous_crc;
  // Runs that gather count together, because one sync would serve them all.
  if (wal() != nullptr && run.is_replayable &&
      wal()->Takes(run.size_bytes + gathered_bytes_.load(std::memory_order_relaxed))) {
    if (const absl::StatusOr<uint32_t> crc = segment.LastCrc(); crc.ok()) previous_crc = *crc;
  }
  const AppendRoute route = {
      .direct_io = write_path_ != nullptr ? &write_path_->direct_io() : nullptr,
      .has_reader = appended_bytes < reader_expires_at_bytes_.load(std::memory_order_relaxed),
      .is_awaited = run.is_awaited && flusher_->mode() == FlushMode::kGroup,
      .is_in_small_request = run.requests[0]->is_in_small_request,
      .may_pad = previous_crc.has_value() && wal()->allows_padding(),
      .now_ms = run.requests[0]->received_at_ms};
  const absl::Status status = segment.Write(extent.size_bytes, run.parts, run.part_count, route);
  if (!status.ok()) {
    producers_.state().RollBack();
    for (int i = 0; i < run.count; ++i) RefuseForNow(run.requests[i], status, producers_.state());
    return OnWriteFailed(segment, status, extent.size_bytes);
  }
  producers_.Commit();
  for (int i = 0; i < run.count; ++i) {
    Account(*run.requests[i], segment, extent.size_bytes, config.index_interval_bytes, &extent);
  }
  DCHECK_GT(extent.end_offset, log_end_offset());
  ages_.OnAppend(log_end_offset(), run.requests[0]->received_at_ms);
  segment.PublishRun(extent);
  log_end_offset_.store(extent.end_offset, std::memory_order_release);
  AddToWal(run, segment.file(), extent.size_bytes - run.size_bytes, previous_crc);
  appended_bytes_.store(appended_bytes + run.size_bytes, std::memory_order_relaxed);
  MaybePrepareRoll(extent.size_bytes, config);
  MaybeRecordWorkingSet(segment);
  if (refused_at_ns_.load(std::memory_order_relaxed) >= 0) {
    refused_at_ns_.store(-1, std::memory_order_relaxed);
  }
}

void PartitionLog::MaybeRecordWorkingSet(const LogSegment& segment) {
  const bool is_due = runs_since_recording_ == 0;
  runs_since_recording_ = (runs_since_recording_ + 1) % kRunsPerRecording;
  if (!is_due) return;
  WorkingSet::Recorder set(working_set_);
  set.Add(std::bit_cast<const void*>(std::bit_cast<uintptr_t>(this) - kSharedCountsBytes),
          kSharedCountsBytes + sizeof(*this));
  segments_.AddToWorkingSet(set);
  if (wal() != nullptr) wal()->AddToWorkingSet(set, *this);
  segment.file()->AddToWorkingSet(set);
  producers_.state().AddToWorkingSet(set);
  listeners_.AddToWorkingSet(set);
}

void PartitionLog::AddToWal(const Run& run, const FileRef& file, int64_t position,
                            std::optional<uint32_t> previous_crc) {
  const wal::Coverage coverage = {
      .bypassed_offset = bypassed_offset_.load(std::memory_order_relaxed),
      .end_offset = log_end_offset(),
      .generation = on_disk_.generation()};
  const std::optional<uint64_t> end_entry =
      previous_crc.has_value() ? wal()->TryAdd(shared_from_this(),
                                               {{run.parts, static_cast<size_t>(run.part_count)},
                                                run.size_bytes,
                                                *previous_crc,
                                                coverage},
                                               file, position)
                               : std::nullopt;
  if (end_entry.has_value()) {
    wal_end_entry_.store(*end_entry, std::memory_order_relaxed);
  } else {
    bypassed_offset_.store(coverage.end_offset, std::memory_order_relaxed);
  }
}

void PartitionLog::StoreReplayed(absl::string_view batches, int64_t end_offset) {
  AppendRequest request;
  request.origin = AppendOrigin::kReplication;
  request.records = batches;
  request.last_offset = end_offset - 1;
  request.may_sync_later = true;
  request.received_at_ms = clock_.WallTimeMs();
  Run run;
  run.Add(&request);
  StageBatches(request, producers_.state());
  Store(run, *segments_.Active(), config());
  if (request.error != ErrorCode::kNone) GoOffline(absl::UnavailableError(request.message));
}

PartitionLog::Written PartitionLog::WriteAll(AppendRequest* list, const LogConfig& config) {
  const int64_t bytes_before = appended_bytes_.load(std::memory_order_relaxed);
  Written written;
  for (const AppendRequest* request = list; request != nullptr; request = request->next) {
    written.is_awaited |= !request->may_sync_later;
    written.has_early_answer |= request->may_sync_later;
    written.is_replicated &= request->origin == AppendOrigin::kReplication;
    written.is_wal_write_left_to_callers &= request->is_one_of_many;
  }
  const bool is_deleted = deleted_.load(std::memory_order_acquire);
  while (list != nullptr && !is_deleted && !closed_ && !is_offline()) list = WriteRun(list, config);
  written.size_bytes = appended_bytes_.load(std::memory_order_relaxed) - bytes_before;
  written.roll_sync_offset = std::exchange(roll_sync_offset_, 0);
  for (; list != nullptr; list = list->next) {
    Refuse(list, is_deleted ? ErrorCode::kUnknownTopicOrPartition : ErrorCode::kKafkaStorageError,
           is_deleted ? "the partition was deleted"
           : closed_  ? "the log is closed"
                      : "the partition is offline");
  }
  return written;
}

void PartitionLog::OnWriteFailed(LogSegment& segment, const absl::Status& status,
                                 int64_t good_bytes) {
  // A failing disk is rare enough to hold up a network thread.
  const BlockingScope scope(Blocking::kAllowed);
  absl::Status cut = segment.file()->Truncate(good_bytes);
  // Synced, because the segment may be rolled without another sync: a crash must
  // not bring the cut bytes back below the next segment.
  if (cut.ok()) cut = segment.file()->Sync();
  // A full disk refuses appends and goes on serving reads.
  if (cut.ok() && absl::IsResourceExhausted(status)) {
    RememberRefusal(status);
    GYRE_LOG_EVERY(ERROR, 10) << topic_partition_.ToString() << ": append refused: " << status;
    return;
  }
  GoOffline(status);
}

}  // namespace gyre
