// The write-ahead log at work: entries, frames and writes. write_ahead_log_open.cc has the calls
// that block, and write_ahead_log_backlog.cc the steps of the backlog.
#include "engine/storage/wal/write_ahead_log.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <list>
#include <utility>

#include "engine/base/copy_bytes.h"
#include "engine/base/prefetch_list.h"
#include "engine/concurrent/atomic_max.h"
#include "engine/concurrent/notify_batch.h"
#include "engine/fs/file_error.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Shares of a lap. A log is synced within three quarters, the tail follows within a sixteenth, and
// the rest of the lap gives the syncs time.
constexpr double kSyncPeriodShare = 0.75;
constexpr int64_t kTailMovesPerLap = 16;
constexpr int64_t kReviewsPerLap = 512;
// With less than this part of a lap free, the syncs are behind.
constexpr int64_t kLeastFreeDivisor = 8;

constexpr int64_t kHeadersBytes = wal::kFrameHeaderBytes + wal::kEntryHeaderBytes;

// Never written, so the pages take no memory.
alignas(wal::kBlockBytes) char zeros[wal::kMaxFrameBytes];

char* FirstWholeBlock(std::vector<char>& memory) {
  void* block = memory.data();
  size_t room_bytes = memory.size();
  return static_cast<char*>(std::align(wal::kBlockBytes, wal::kBlockBytes, block, room_bytes));
}

void RequestSyncs(const std::vector<wal::LazySyncs::Sync>& syncs,
                  const std::list<wal::Backlog::Range>& dropped) {
  for (const wal::Backlog::Range& range : dropped)
    range.log->RequestSync(range.coverage.end_offset);
  for (const auto& [log, offset] : syncs) log->RequestSync(offset);
}

}  // namespace

WriteAheadLog::WriteAheadLog(DataDirectory& directory, WalOptions options)
    : options_(std::move(options)),
      reserve_(directory.reserve()),
      watch_(directory.file_system().watch()),
      max_unsynced_logs_(directory.file_system().capacity() / 4 * 3),
      has_large_folios_(directory.file_system().HasLargeFolios(directory.path())),
      writeback_(options_.lane != nullptr ? MakeRef<wal::Writeback>(*options_.lane) : nullptr),
      file_(directory, options_.config.max_bytes),
      backlog_(std::min<int64_t>(options_.config.bypass_bytes - 1,
                                 options_.config.buffer_bytes - kHeadersBytes)),
      step_choice_(options_.config.writeback.step_bytes),
      header_memory_(2 * wal::kBlockBytes) {
  DCHECK_LE(options_.config.buffer_bytes, wal::kMaxFrameBytes);
  operation_.kind = FileOperation::Kind::kWriteDurably;
  operation_.parts = &unwritten_;
  operation_.part_count = 1;
  operation_.context = this;
  operation_.on_done = [](FileOperation* done) {
    static_cast<WriteAheadLog*>(done->context)->OnWritten();
  };
}

std::optional<uint64_t> WriteAheadLog::TryAdd(const std::shared_ptr<wal::Client>& log,
                                              const Run& run, const FileRef& segment,
                                              int64_t position) {
  std::optional<uint64_t> end_entry;
  bool has_work = false;
  {
    MutexLock lock(mutex_);
    // OnOffline may have come first, and would not come again.
    if (!Takes(run.size_bytes) || log->is_offline()) return std::nullopt;
    const bool may_list = MayList(*log);
    // No run overtakes the backlog, which may hold earlier records of its log.
    if (may_list && backlog_.empty() && TryMakeRoom(run.size_bytes)) {
      AddEntry(log, run);
      end_entry = end_entry_;
    } else if (may_list && options_.lane != nullptr) {
      backlog_.Add({log, {segment, position, run.size_bytes}, run.previous_crc, run.coverage});
      ++stats_.deferral_count;
      end_entry = end_entry_;
      has_work = true;
    } else {
      ++stats_.overflow_count;
    }
    has_work |= outstanding_ == Write::kNone && (sealed_count_ > 0 || is_full_);
  }
  if (has_work) Advance();
  return end_entry;
}

void WriteAheadLog::AddToWorkingSet(WorkingSet::Recorder& set, const wal::Client& log) {
  if (!mutex_.TryLock()) return;
  lazy_syncs_.AddToWorkingSet(set, log);
  mutex_.Unlock();
}

void WriteAheadLog::AddEntry(const std::shared_ptr<wal::Client>& log, const Run& run) {
  if (!has_open_frame_) OpenFrame();
  Frame& frame = FrameAt(sealed_count_);
  char* const entry = frame.bytes + frame.size_bytes;
  frame.size_bytes += wal::kEntryHeaderBytes + run.size_bytes;
  DCHECK_LE(frame.size_bytes, frame.room_bytes);
  wal::EncodeEntryHeader(log->wal_id(), run.previous_crc, run.size_bytes, entry);
  char* to = entry + wal::kEntryHeaderBytes;
  // A client's request and this frame both begin on a page, so a batch lies alike in both.
  for (const iovec& part : run.parts) {
    to = CopyBytes(static_cast<const char*>(part.iov_base), part.iov_len, to);
  }
  frame.entries_crc =
      wal::ExtendCrcByEntry(frame.entries_crc, {entry, static_cast<size_t>(to - entry)});
  ++frame.entry_count;
  ++end_entry_;
  if (frame.members.empty() || frame.members.back().log != log) frame.members.push_back({log});
  frame.members.back().coverage = wal::Backlog::WithoutDropped(*log, run.coverage);
  lazy_syncs_.Add(log, frame.mark, run.coverage.end_offset, run.size_bytes);
  writeback_debt_bytes_ += run.size_bytes;
  PrefetchNextTarget(to, run.size_bytes, frame.room_bytes - frame.size_bytes);
}

void WriteAheadLog::MaybeStartWritebacks(int64_t frame_bytes) {
  WritebackLimits limits = options_.config.writeback;
  std::vector<wal::DueWriteback> logs;
  {
    MutexLock lock(mutex_);
    limits.step_bytes = step_choice_.StepBytes(frame_bytes);
    const bool is_whole_step = writeback_debt_bytes_ >= limits.step_bytes;
    const bool is_due = is_whole_step || lazy_syncs_.has_due_writeback();
    if (!is_due || !is_running_.load(std::memory_order_relaxed)) return;
    if (!writeback_ || !writeback_->TryClaim()) return;
    // The following frames make up for the steps that a burst or a late handler has missed.
    writeback_debt_bytes_ =
        std::clamp<int64_t>(writeback_debt_bytes_ - limits.step_bytes, 0, limits.max_total_bytes);
    logs = lazy_syncs_.TakeWritebacks(limits);
    stats_.writeback_count += std::ssize(logs);
    if (!logs.empty()) step_choice_.OnStepStarted(is_whole_step);
  }
  writeback_->Start(std::move(logs));
}

bool WriteAheadLog::TryMakeRoom(int64_t run_bytes) {
  const int64_t alone_bytes = wal::RoundUpToBlock(kHeadersBytes + run_bytes);
  if (alone_bytes > options_.config.buffer_bytes) return false;
  if (has_open_frame_) {
    const Frame& open = FrameAt(sealed_count_);
    if (open.size_bytes + wal::kEntryHeaderBytes + run_bytes <= open.room_bytes) return true;
    SealOpenFrame();
  }
  if (sealed_count_ == frames_.size()) return false;
  const bool was_full = std::exchange(is_full_, space_.FindRoom(alone_bytes) == 0);
  if (is_full_ && !was_full) Review();
  return !is_full_;
}

void WriteAheadLog::OpenFrame() {
  // The first buffer is the one that is warm in the processor's cache.
  if (sealed_count_ == 0) first_frame_ = 0;
  Frame& frame = FrameAt(sealed_count_);
  frame.mark = space_.head();
  frame.size_bytes = wal::kFrameHeaderBytes;
  frame.room_bytes =
      std::min<int64_t>(space_.FindRoom(wal::kBlockBytes), options_.config.buffer_bytes);
  frame.entry_count = 0;
  frame.entries_crc = 0;
  has_open_frame_ = true;
}

void WriteAheadLog::SealOpenFrame() {
  const Frame& frame = FrameAt(sealed_count_++);
  has_open_frame_ = false;
  space_.MoveHead(frame.size_bytes, frame.entry_count);
  DCHECK_EQ(space_.head().entry, end_entry_);
  if (space_.head().progress_bytes - reviewed_at_bytes_ >= space_.lap_bytes() / kReviewsPerLap) {
    Review();
  }
}

void WriteAheadLog::Review() {
  const auto period_bytes =
      static_cast<int64_t>(kSyncPeriodShare * static_cast<double>(space_.lap_bytes()));
  next_tail_ = lazy_syncs_.Review({.progress_bytes = std::max<int64_t>(period_bytes, 1),
                                   .time_ns = options_.config.sync_ms * 1'000'000},
                                  space_.head(), options_.clock->NowNs());
  // A reader could not follow the frames from a tail whose frame is not written yet.
  if (sealed_count_ > 0 && FrameAt(0).mark.progress_bytes < next_tail_.progress_bytes) {
    next_tail_ = FrameAt(0).mark;
  }
  reviewed_at_bytes_ = space_.head().progress_bytes;
}

void WriteAheadLog::RequestWrite(uint64_t end_entry) {
  StoreMax(requested_end_entry_, end_entry, std::memory_order_relaxed);
  is_write_requested_.exchange(true, std::memory_order_acq_rel);
}

void WriteAheadLog::StartWrite() {
  if (is_write_requested_.exchange(false, std::memory_order_acq_rel)) AdvanceSoon();
}

void WriteAheadLog::AdvanceSoon() {
  const int64_t write_ns = last_frame_write_ns_.load(std::memory_order_relaxed);
  if (!options_.is_only_directory || !WritePlug::TryHold(shared_from_this(), write_ns)) Advance();
}

void WriteAheadLog::Advance() {
  std::vector<wal::LazySyncs::Sync> syncs;
  std::list<wal::Backlog::Range> dropped;
  Write write = Write::kNone;
  uint64_t salt = 0;
  bool is_step_due = false;
  {
    MutexLock lock(mutex_);
    if (!is_running_.load(std::memory_order_relaxed)) return;
    if (!has_backlog_step_) has_backlog_step_ = is_step_due = TryMakeRoomForBacklog();
    const auto take_due_work = [&] {
      mutex_.AssertHeld();
      if (outstanding_ == Write::kNone) outstanding_ = write = PrepareWrite();
      lazy_syncs_.TakeDue(space_.head(), syncs, MaxRunningSyncs());
    };
    take_due_work();
    if (!backlog_.empty() && !is_busy()) {
      // The logs that held the tail may have left. Otherwise no room will come, as on a full disk.
      Review();
      take_due_work();
      if (!is_busy()) backlog_.DropAll();
    }
    dropped = backlog_.TakeDropped();
    salt = header_.salt;
  }
  if (write == Write::kFrame) {
    const Frame& frame = *written_frame_;
    wal::FinishFrame({frame.size_bytes, salt, frame.mark.entry}, frame.entries_crc, frame.bytes);
    frame_submitted_at_ns_ = options_.clock->NowNs();
  }
  if (write != Write::kNone) {
    operation_.arena = write == Write::kFrame ? options_.buffers.arena : nullptr;
    operation_.may_be_inline = write == Write::kFrame && options_.is_only_directory;
    operation_.has_separate_sync =
        options_.config.always_prefers_separate_sync || sync_choice_.prefers_separate_sync();
    keep_alive_ = shared_from_this();
    call_ = watch_->Begin();
    options_.file_io->Submit(&operation_);
  }
  RequestSyncs(syncs, dropped);
  if (is_step_due) PostBacklogStep();
}

int WriteAheadLog::MaxRunningSyncs() const {
  const int64_t free_bytes = space_.lap_bytes() - space_.used_bytes();
  // All directories share the workers, of which a slow disk must not take most.
  const bool may_hurry =
      options_.is_only_directory && free_bytes < space_.lap_bytes() / kLeastFreeDivisor;
  return may_hurry ? wal::LazySyncs::kMaxRunningWhenBehind : wal::LazySyncs::kMaxRunning;
}

bool WriteAheadLog::IsFrameDue() const {
  return sealed_count_ > 0 ||
         (has_open_frame_ &&
          requested_end_entry_.load(std::memory_order_relaxed) > space_.head().entry);
}

WriteAheadLog::Write WriteAheadLog::PrepareWrite() {
  const int64_t freed_bytes = next_tail_.progress_bytes - space_.tail().progress_bytes;
  const bool is_urgent = std::exchange(is_tail_urgent_, false) || is_full_;
  if (freed_bytes > 0 && (is_urgent || freed_bytes >= space_.lap_bytes() / kTailMovesPerLap)) {
    written_tail_ = next_tail_;
    const uint64_t sequence = header_.sequence + 1;
    char* const block = FirstWholeBlock(header_memory_);
    wal::EncodeHeader({sequence, header_.salt, written_tail_.position, written_tail_.entry}, block);
    // The headers take turns, so a torn write leaves the other header.
    SetBytes(static_cast<int64_t>(sequence % 2) * wal::kBlockBytes, block, wal::kBlockBytes);
    return Write::kHeader;
  }
  const bool is_frame_due = IsFrameDue();
  const int64_t growth_bytes =
      reserve_->is_full() ? 0 : space_.WantedGrowth(options_.config.buffer_bytes);
  // Growth takes at most every second write from waiting frames.
  if (growth_bytes > 0 && (!is_frame_due || previous_ == Write::kFrame)) {
    SetBytes(space_.file_bytes(), zeros, growth_bytes);
    return Write::kZeros;
  }
  if (!is_frame_due) return Write::kNone;
  if (sealed_count_ == 0) SealOpenFrame();
  if (writeback_ && !writeback_->is_claimed()) step_choice_.OnPause();
  written_frame_ = &FrameAt(0);
  SetBytes(written_frame_->mark.position, written_frame_->bytes,
           wal::RoundUpToBlock(written_frame_->size_bytes));
  return Write::kFrame;
}

void WriteAheadLog::SetBytes(int64_t position, char* bytes, int64_t size_bytes) {
  operation_.position = position;
  unwritten_ = {bytes, static_cast<size_t>(size_bytes)};
  write_bytes_ = size_bytes;
}

void WriteAheadLog::OnWritten() {
  const IoResult result = operation_.result;
  const auto written_bytes = static_cast<size_t>(result.ok() ? result.bytes() : 0);
  if (written_bytes > 0 && written_bytes < unwritten_.iov_len) {
    operation_.position += result.bytes();
    unwritten_ = {static_cast<char*>(unwritten_.iov_base) + written_bytes,
                  unwritten_.iov_len - written_bytes};
    return options_.file_io->Submit(&operation_);
  }
  call_.reset();
  const std::shared_ptr<WriteAheadLog> keep_alive = std::move(keep_alive_);
  const absl::Status status = written_bytes > 0 ? absl::OkStatus()
                                                : FileError("write", operation_.file->path(),
                                                            result.ok() ? EIO : result.error());
  const int64_t frame_bytes = written_frame_ != nullptr ? write_bytes_ : 0;
  if (Frame* const frame = std::exchange(written_frame_, nullptr)) {
    const int64_t write_ns = options_.clock->NowNs() - frame_submitted_at_ns_;
    last_frame_write_ns_.store(write_ns, std::memory_order_relaxed);
    sync_choice_.OnWritten(write_ns);
    if (status.ok()) {
      // A thread that woke at the first log would find the request's other partitions uncommitted.
      const NotifyBatch batch;
      PrefetchList logs;
      for (const Frame::Member& member : frame->members) logs.Add(member.log->working_set());
      for (const auto& [log, coverage] : frame->members) {
        logs.Advance();
        log->OnEntryWritten(coverage);
      }
    }
    frame->members.clear();
  }
  // Only zeros lie beyond the end, and their failure damages no entry.
  if (!status.ok() && operation_.position < stats().file_bytes) return Fail(status);
  {
    MutexLock lock(mutex_);
    FinishWrite(status);
  }
  AdvanceSoon();
  // Under a light load the disk is now idle until the next frame. Without frames no inode changes,
  // and the syncs need no write-back.
  if (frame_bytes > 0) MaybeStartWritebacks(frame_bytes);
}

void WriteAheadLog::FinishWrite(const absl::Status& status) {
  previous_ = std::exchange(outstanding_, Write::kNone);
  if (!status.ok()) {
    LOG_IF(WARNING, !std::exchange(has_growth_failed_, true))
        << status.message() << "; the write-ahead log stays at " << space_.file_bytes() << " bytes";
    return space_.set_max_file_bytes(0);
  }
  ++stats_.write_count;
  stats_.separate_sync_count += static_cast<int>(operation_.has_separate_sync);
  stats_.written_bytes += write_bytes_;
  switch (previous_) {
    case Write::kFrame:
      first_frame_ = (first_frame_ + 1) % frames_.size();
      --sealed_count_;
      step_choice_.OnWritten(last_frame_write_ns_.load(std::memory_order_relaxed));
      // Under a light load the time ends the periods, and Maintain comes too seldom for their
      // steps.
      if (frame_submitted_at_ns_ - lazy_syncs_.reviewed_at_ns() >=
          options_.config.sync_ms * 1'000'000 / kReviewsPerLap) {
        Review();
      }
      return;
    case Write::kZeros:
      return space_.Grow(write_bytes_);
    case Write::kHeader:
      header_ = {header_.sequence + 1, header_.salt, written_tail_.position, written_tail_.entry};
      return space_.MoveTail(written_tail_);
    case Write::kNone:
      return;
  }
}

void WriteAheadLog::SyncSoon(const wal::Client& log) {
  {
    MutexLock lock(mutex_);
    lazy_syncs_.Queue(log);
  }
  Advance();
}

void WriteAheadLog::OnSynced(wal::Client& log) {
  // A WAL that is off or has stopped waits for no sync.
  if (!is_running_.load(std::memory_order_relaxed)) return;
  {
    MutexLock lock(mutex_);
    if (!lazy_syncs_.Contains(log)) return;
    lazy_syncs_.OnSynced(log);
    // The head stands still, so no other event would move the tail.
    if (is_full_) Review();
  }
  Advance();
}

void WriteAheadLog::OnOffline(wal::Client& log) {
  OnSynced(log);
  {
    MutexLock lock(mutex_);
    if (!lazy_syncs_.Contains(log)) return;
  }
  Fail(absl::UnavailableError("a partition went offline before its segment was synced"));
}

void WriteAheadLog::Fail(const absl::Status& reason) {
  std::vector<wal::LazySyncs::Sync> syncs;
  std::list<wal::Backlog::Range> dropped;
  {
    MutexLock lock(mutex_);
    if (!is_running_.exchange(false, std::memory_order_relaxed)) return;
    lazy_syncs_.TakeAll(syncs);
    backlog_.DropAll();
    dropped = backlog_.TakeDropped();
    // A log that is deleted later must be able to close its files.
    for (size_t rank = outstanding_ == Write::kFrame ? 1 : 0; rank < frames_.size(); ++rank) {
      FrameAt(rank).members.clear();
    }
  }
  LOG(ERROR) << "the write-ahead log " << operation_.file->path()
             << " stops and stays as it is: " << reason.message()
             << "; until the next start every partition syncs its own segment, which is slower";
  RequestSyncs(syncs, dropped);
}

WalStats WriteAheadLog::stats() const {
  MutexLock lock(mutex_);
  WalStats stats = stats_;
  stats.is_running = is_running_.load(std::memory_order_relaxed);
  stats.overflow_count += backlog_.sync_count();
  stats.file_bytes = operation_.file ? space_.file_bytes() : 0;
  stats.used_bytes = space_.used_bytes();
  return stats;
}

void WriteAheadLog::CheckInvariants() {
  MutexLock lock(mutex_);
  if (!is_running_.load(std::memory_order_relaxed)) return;
  CHECK_LE(space_.tail().progress_bytes, next_tail_.progress_bytes);
  lazy_syncs_.CheckInvariants(next_tail_, space_.head());
  backlog_.CheckInvariants();
  sync_choice_.CheckInvariants();
  step_choice_.CheckInvariants();
  CHECK(backlog_.empty() || is_busy()) << "the backlog waits for nothing";

  const size_t frame_count = sealed_count_ + (has_open_frame_ ? 1 : 0);
  CHECK_LE(frame_count, frames_.size());
  uint64_t entry = frame_count > 0 ? FrameAt(0).mark.entry : space_.head().entry;
  for (size_t rank = 0; rank < frame_count; ++rank) {
    const Frame& frame = FrameAt(rank);
    CHECK_EQ(frame.mark.entry, entry);
    CHECK_LE(frame.size_bytes, frame.room_bytes);
    CHECK_LE(next_tail_.progress_bytes, frame.mark.progress_bytes);
    entry += frame.entry_count;
  }
  CHECK_EQ(entry, end_entry_);

  CHECK_EQ(written_frame_, outstanding_ == Write::kFrame ? &FrameAt(0) : nullptr);
  CHECK(!IsFrameDue() || outstanding_ != Write::kNone ||
        is_write_requested_.load(std::memory_order_relaxed))
      << "a frame is due, but no write will follow";
}

}  // namespace gyre
