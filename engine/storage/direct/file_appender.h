// Appends runs to one file, each run either direct or through the page cache. A direct write
// covers whole pages:
//
//   | ...written earlier | tail : run ......|............|...... : zeros |
//                        ^ start of the write                    ^ the next run goes here
//
// The tail, the used part of the last page, is written again with the same bytes, so neither a
// reader nor a torn write can see an appended byte change. A buffered write that extends a busy
// file ends with zeros too, so that the page cache takes a large folio. The zeros stay until later
// runs replace them, or until CutPadding.
//
// Threads: one writer at a time; EndOfFullFolios and recent() any.
// Borrows: the file, and the DirectIo of its appends, which is always the same.
#ifndef GYRE_ENGINE_STORAGE_DIRECT_FILE_APPENDER_H_
#define GYRE_ENGINE_STORAGE_DIRECT_FILE_APPENDER_H_

#include <sys/uio.h>

#include <atomic>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "engine/fs/file.h"
#include "engine/storage/direct/block_pool.h"
#include "engine/storage/direct/direct_io.h"
#include "engine/storage/direct/growth_meter.h"
#include "engine/storage/direct/tail_window.h"

namespace gyre {

struct AppendRoute {
  DirectIo* direct_io = nullptr;  // null: through the page cache
  // A reader follows the end of the file, so the window keeps a direct write or a small run.
  bool has_reader = false;
  // The run's producers get no answer before the run is on the disk.
  bool is_awaited = false;
  // AppendRequest::is_in_small_request of the run's first request.
  bool is_in_small_request = false;
  // The page cache takes large folios, and the file needs no sync for this run.
  bool may_pad = false;
  int64_t now_ms = 0;
};

class FileAppender {
 public:
  explicit FileAppender(File& file) : file_(file) {}

  // Writes all of `parts` at `position`, where the appended bytes end. After a
  // failure the caller truncates the file to `position`. The window may keep any appended byte, so
  // a file that loses such bytes needs a new appender.
  absl::Status Append(int64_t position, absl::Span<const iovec> parts, const AppendRoute& route);

  bool is_padded() const { return padded_end_ > end_; }
  // Gives the file its exact size, without a sync, and frees the resources of direct writing.
  absl::Status CutPadding();

  // False when the next append begins in a page that the page cache may lack.
  bool was_last_run_buffered() const { return was_last_run_buffered_; }
  // True when the next append needs no page of the file.
  bool holds_tail() const { return !tail_.empty(); }
  // `end`, or the start of the padded folio in which `end` lies.
  int64_t EndOfFullFolios(int64_t end) const;
  RecentBytes recent() const;

 private:
  absl::Status Write(absl::Span<const iovec> parts, int64_t size_bytes, const AppendRoute& route);
  // False: the run has to go through the page cache.
  absl::StatusOr<bool> TryWriteDirect(absl::Span<const iovec> parts, int64_t size_bytes,
                                      const AppendRoute& route);
  // Writes the pages of `blocks` at `start`. False as above.
  absl::StatusOr<bool> TryWritePages(int64_t start, const Blocks& blocks, DirectIo& direct_io);
  absl::Status WriteBuffered(absl::Span<const iovec> parts, int64_t size_bytes, DirectIo* io);
  void MeasureGrowth(const AppendRoute& route);
  // Where the zeros behind a buffered write of [start, end) stop; `end` if there are none.
  int64_t EndOfZeros(int64_t start, int64_t end, const DirectIo* io) const;
  // The first call lets recent() see the window.
  uint64_t IdIn(TailWindow& window);

  File& file_;
  int64_t end_ = 0;         // of the appended bytes
  int64_t padded_end_ = 0;  // of the zeros; whole pages
  std::string tail_;        // only after a direct write, which leaves the page uncached
  GrowthMeter growth_;
  std::atomic<int64_t> folio_end_{0};  // of the last padded folio; relaxed: a hint
  bool was_last_run_buffered_ = false;
  bool is_direct_unsupported_ = false;
  uint64_t file_id_ = 0;
  // Stored once, with release, after file_id_.
  std::atomic<TailWindow*> window_{nullptr};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_DIRECT_FILE_APPENDER_H_
