// One file of a log and its two indexes:
//
//   <20 digits of the base offset>.log        whole batches, back to back
//   <20 digits of the base offset>.index      offset_index.h
//   <20 digits of the base offset>.timeindex  time_index.h
//
// A `.txnindex` may lie beside these files; producers/transaction_index.h keeps it.
//
// Threads: the log's writer appends and seals; lookups any. Readers see the published Extent only.
// Owns: its indexes, one reference to the file. Reference-counted, because a read may search a
// segment that is being replaced or removed.
// Invariant: below extent().size_bytes the file holds whole batches. Until Seal, zeros may follow.
#ifndef GYRE_ENGINE_STORAGE_SEGMENT_LOG_SEGMENT_H_
#define GYRE_ENGINE_STORAGE_SEGMENT_LOG_SEGMENT_H_

#include <sys/uio.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/ref_ptr.h"
#include "engine/concurrent/mutex.h"
#include "engine/fs/file.h"
#include "engine/fs/file_system.h"
#include "engine/record/record_batch.h"
#include "engine/storage/direct/file_appender.h"
#include "engine/storage/direct/tail_window.h"
#include "engine/storage/index/offset_index.h"
#include "engine/storage/index/time_index.h"

namespace gyre {

class LogSegment;
using LogSegmentRef = RefPtr<LogSegment>;

class LogSegment : public RefCounted {
 public:
  // The readable part of the segment. The three values are published together.
  struct Extent {
    int64_t size_bytes = 0;
    int64_t end_offset = 0;  // of the next record
    int64_t max_timestamp = -1;
  };

  // The place of a batch, and the header fields that reads need.
  struct Batch {
    int64_t position = 0;
    int64_t end_position = 0;
    int64_t base_offset = 0;
    int64_t last_offset = 0;
    int64_t max_timestamp = -1;
  };

  static std::string FileName(int64_t base_offset, absl::string_view suffix);
  // The base offset of a "<20 digits><suffix>" name; none for any other name.
  static std::optional<int64_t> ParseFileName(absl::string_view name, absl::string_view suffix);

  // New empty files in `directory`; files in the way are replaced. The caller
  // syncs the directory. Every name ends in `suffix`.
  static absl::StatusOr<LogSegmentRef> Create(FileSystem& file_system, const std::string& directory,
                                              int64_t base_offset, absl::string_view suffix = "");
  // Opens the log file; the indexes are loaded by LoadIndexes or made anew by
  // ResetIndexes. The extent is empty until published.
  static absl::StatusOr<LogSegmentRef> Open(FileSystem& file_system, const std::string& directory,
                                            int64_t base_offset);
  // Removes the files of the segment; those that are missing are no error.
  static absl::Status RemoveFiles(FileSystem& file_system, const std::string& directory,
                                  int64_t base_offset);

  absl::Status LoadIndexes(FileSystem& file_system, const std::string& directory,
                           int64_t log_bytes);
  // As LoadIndexes, without reading the files.
  absl::Status AdoptIndexes(FileSystem& file_system, const std::string& directory,
                            int64_t log_bytes, const IndexFile::Summary& offsets,
                            const IndexFile::Summary& times);
  // Loads indexes that end with the batch at `position`, for a recovery that goes on from there.
  absl::Status ResumeIndexes(FileSystem& file_system, const std::string& directory,
                             int64_t position);
  // DATA_LOSS when an entry of a loaded index is out of order; LoadIndexes looks at the last block.
  absl::Status CheckIndexOrder() const;
  absl::Status ResetIndexes(FileSystem& file_system, const std::string& directory,
                            absl::string_view suffix = "");

  int64_t base_offset() const { return base_offset_; }
  const FileRef& file() const { return file_; }
  RecentBytes recent_bytes() const { return appender_.recent(); }
  Extent extent() const ABSL_LOCKS_EXCLUDED(mutex_);
  // Once the segment is a log's active one, only the log's writer may publish.
  void Publish(const Extent& extent) ABSL_LOCKS_EXCLUDED(mutex_);
  const OffsetIndex& offset_index() const { return offset_index_; }
  const TimeIndex& time_index() const { return time_index_; }

  // --- For the log's writer.

  // See FileAppender::Append.
  absl::Status Write(int64_t position, const iovec* parts, int part_count,
                     const AppendRoute& route = {});
  FileAppender& appender() { return appender_; }
  // Remembers where a read ended, so that the consumer's next FindBatch needs no index.
  void NoteReadEnd(const OffsetPosition& end) ABSL_LOCKS_EXCLUDED(mutex_);
  // Publishes the extent after an appended run, and remembers the run's start for FindBatch.
  void PublishRun(const Extent& extent) ABSL_LOCKS_EXCLUDED(mutex_);
  // The writer reads the extent without the lock, because no other thread publishes.
  Extent extent_for_writer() const ABSL_NO_THREAD_SAFETY_ANALYSIS { return extent_; }
  // The largest timestamp of the first batch; -1 when there is none. The first call may read the
  // file.
  int64_t FirstTimestamp();
  bool knows_first_timestamp() const { return first_timestamp_.has_value(); }
  // The checksum of the last batch; 0 when there is none. The first call may read the file.
  absl::StatusOr<uint32_t> LastCrc();
  // Makes those first calls, and reads the last page, which a write completes.
  void PreloadTail();
  // Accounts for a batch that was written: an index entry when
  // `index_interval_bytes` went by since the last.
  void IndexBatch(int64_t position, const RecordBatchView& batch, int32_t index_interval_bytes);
  // True when the next IndexBatch might fill a block of an index, and so write to its file.
  bool MightWriteIndexes(int32_t index_interval_bytes) const;
  // Largest timestamp that IndexBatch has seen, and the batch that has it.
  TimestampOffset largest_timestamp() const { return largest_; }
  // The number of further entries that fit into indexes of `segment_index_bytes`. The time index
  // reserves room for its final entry.
  int64_t IndexRoom(int32_t segment_index_bytes) const;
  bool AreIndexesTooLarge(int32_t segment_index_bytes) const;
  // Cuts the file to its batches, adds the final time index entry and writes both indexes out.
  absl::Status Seal();
  // Syncs log file and indexes, if anything was written since they were opened or last synced.
  absl::Status SyncAll();
  // Writes the index entries that wait in memory.
  absl::Status FlushIndexes();

  // --- For lazy syncs; any thread.

  // File::TryStartWriteback for the full folios, and for every record below `sync_offset`.
  // An offset of 0 thus asks for the full folios only.
  bool TryStartWriteback(int64_t sync_offset) ABSL_LOCKS_EXCLUDED(mutex_);
  // The end of the records below the last `sync_offset` that lay above the base offset.
  OffsetPosition written_back() const ABSL_LOCKS_EXCLUDED(mutex_);

  // --- For finished segments; any thread.

  bool has_unsynced_indexes() const {
    return has_unsynced_indexes_.load(std::memory_order_relaxed);
  }
  absl::Status SyncIndexes();

  // --- Lookups, below `end_position` (at most the published size).

  // Returns when the range is in memory, or could not be read.
  void Preload(int64_t position, int64_t end_position) const;
  // The position of `offset`, if a recent run began or a recent read ended there. Reads no file.
  std::optional<int64_t> FindRemembered(int64_t offset) const ABSL_LOCKS_EXCLUDED(mutex_);
  // The first batch whose last offset is at or after `offset`; OUT_OF_RANGE when
  // there is none.
  absl::StatusOr<Batch> FindBatch(int64_t offset, int64_t end_position) const;
  // The end position of the last batch that ends at or before `limit`. A batch must end at `from`.
  // Sets `next_offset` to the offset after the found batch. When no further batch fits, returns
  // `from` and leaves `next_offset` alone.
  absl::StatusOr<int64_t> EndOfBatchesBefore(int64_t from, int64_t limit, int64_t end_position,
                                             int64_t* next_offset) const;
  // EndOfBatchesBefore from memory alone, on any thread. No value if no batch fits, or if
  // the search would be long or would need the disk.
  std::optional<OffsetPosition> TryEndOfBatchesBefore(int64_t from, int64_t limit,
                                                      int64_t end_position) const;
  // An end for a long read from `position` up to `limit`, by the index alone. No value if the bytes
  // at `limit` are in memory, or if the index has no entry in the second half of the range.
  std::optional<int64_t> FindEndOfColdRead(int64_t position, int64_t limit) const;
  // The first batch with max timestamp >= `timestamp`, from `from_offset` on.
  absl::StatusOr<Batch> FindBatchByTimestamp(int64_t timestamp, int64_t from_offset,
                                             int64_t end_position) const;

 private:
  LogSegment(int64_t base_offset, FileRef file)
      : base_offset_(base_offset),
        file_(std::move(file)),
        appender_(*file_),
        offset_index_(base_offset),
        time_index_(base_offset),
        largest_{-1, base_offset} {}

  // FindBatch, beginning at position `start`. Sets `misled` when `start` holds no batch, or a batch
  // beyond `offset`.
  absl::StatusOr<Batch> FindBatchFrom(int64_t start, int64_t offset, int64_t end_position,
                                      bool* misled) const;

  // Whether a read from `position` up to `limit` is long, and ends outside the memory. Reading a
  // header there would interrupt the kernel's read-ahead.
  bool IsLongAndCold(int64_t position, int64_t limit) const;

  const int64_t base_offset_;
  const FileRef file_;
  FileAppender appender_;
  OffsetIndex offset_index_;
  TimeIndex time_index_;

  // Only the log's writer uses these.
  int64_t bytes_since_index_entry_ = 0;
  std::optional<int64_t> first_timestamp_;
  std::optional<uint32_t> last_crc_;
  bool is_dirty_ = false;
  // Relaxed: the log's mutex orders it after what Seal wrote.
  std::atomic<bool> has_unsynced_indexes_{false};
  TimestampOffset largest_;

  mutable Mutex mutex_;
  Extent extent_ ABSL_GUARDED_BY(mutex_);
  OffsetPosition written_back_ ABSL_GUARDED_BY(mutex_) = {};
  // The starts of the last runs, newest first. The index would lead a reader at the log's end to
  // the batch before its own, which may have left the window.
  std::array<OffsetPosition, 8> run_starts_ ABSL_GUARDED_BY(mutex_) = {};
  std::array<OffsetPosition, 4> read_ends_ ABSL_GUARDED_BY(mutex_) = {};  // newest first
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_SEGMENT_LOG_SEGMENT_H_
