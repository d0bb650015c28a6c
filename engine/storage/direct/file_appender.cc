#include "engine/storage/direct/file_appender.h"

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/strings/string_view.h"
#include "engine/base/round_up.h"
#include "engine/base/status_macros.h"
#include "engine/fs/file_error.h"
#include "engine/storage/direct/padding.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Never written, so the pages take no memory.
char padding_zeros[kPaddedFolioBytes];

size_t TailBytes(int64_t end) { return static_cast<size_t>(end % File::kPageBytes); }
size_t PaddingBytes(int64_t end) { return static_cast<size_t>(PaddedEnd(end) - end); }

absl::Status WriteParts(File& file, int64_t position, absl::Span<const iovec> parts) {
  std::vector<iovec> rest;  // after a short write
  while (!parts.empty()) {
    const IoResult result = file.WriteVAt(position, parts.data(), static_cast<int>(parts.size()));
    if (!result.ok()) return FileError("write", file.path(), result.error());
    // A device that takes nothing and reports nothing would loop for ever.
    if (result.bytes() == 0) return FileError("write", file.path(), EIO);
    position += result.bytes();
    auto written = static_cast<size_t>(result.bytes());
    for (; !parts.empty() && written >= parts[0].iov_len; parts.remove_prefix(1)) {
      written -= parts[0].iov_len;
    }
    if (parts.empty()) break;
    rest = std::vector(parts.begin(), parts.end());
    rest[0] = {static_cast<char*>(rest[0].iov_base) + written, rest[0].iov_len - written};
    parts = rest;
  }
  return absl::OkStatus();
}

// Fills `blocks` with `parts`, behind the first `used_bytes`, and zeroes the rest of the last page.
void CopyInto(const Blocks& blocks, size_t used_bytes, absl::Span<const iovec> parts) {
  const Buffer* block = blocks.data();
  for (const iovec& part : parts) {
    absl::string_view left(static_cast<const char*>(part.iov_base), part.iov_len);
    while (!left.empty()) {
      if (used_bytes == block->size_bytes()) {
        ++block;
        used_bytes = 0;
      }
      const size_t copied = left.copy(block->data() + used_bytes, block->size_bytes() - used_bytes);
      used_bytes += copied;
      left.remove_prefix(copied);
    }
  }
  std::memset(block->data() + used_bytes, 0, PaddingBytes(block->size_bytes()));
}

}  // namespace

absl::Status FileAppender::Append(int64_t position, absl::Span<const iovec> parts,
                                  const AppendRoute& route) {
  DCHECK(tail_.empty() || position == end_);
  end_ = position;
  int64_t size_bytes = 0;
  for (const iovec& part : parts) size_bytes += static_cast<int64_t>(part.iov_len);
  was_last_run_buffered_ = false;
  MeasureGrowth(route);
  absl::Status written = Write(parts, size_bytes, route);
  // Another direct write would take the zeros to the disk, and a full disk may have room for a run
  // without them.
  if (!was_last_run_buffered_) growth_.Reset();
  if (!written.ok()) return written;
  end_ += size_bytes;
  if (DirectIo* const io = route.direct_io) {
    RecentRuns& runs = io->window.small_runs();
    if (route.has_reader && runs.Takes(size_bytes, route.is_in_small_request)) {
      runs.Add(IdIn(io->window), position, parts, size_bytes);
    }
    auto& count = was_last_run_buffered_ ? io->buffered_bytes : io->direct_bytes;
    count.fetch_add(size_bytes, std::memory_order_relaxed);
  }
  return absl::OkStatus();
}

absl::Status FileAppender::Write(absl::Span<const iovec> parts, int64_t size_bytes,
                                 const AppendRoute& route) {
  DirectIo* const io = route.direct_io;
  if (io == nullptr || size_bytes < io->min_bytes || is_direct_unsupported_ ||
      // A consumer at the log's end would feel every slow direct write.
      (io->is_automatic && (!route.is_awaited || route.has_reader))) {
    return WriteBuffered(parts, size_bytes, io);
  }
  if (const std::optional<DirectGate::Pass> pass =
          io->gate.TryEnter(size_bytes, route.has_reader)) {
    const absl::StatusOr<bool> is_written = TryWriteDirect(parts, size_bytes, route);
    io->gate.Leave(*pass);
    if (!is_written.ok() || *is_written) return is_written.status();
  }
  return WriteBuffered(parts, size_bytes, io);
}

absl::StatusOr<bool> FileAppender::TryWriteDirect(absl::Span<const iovec> parts, int64_t size_bytes,
                                                  const AppendRoute& route) {
  DirectIo& io = *route.direct_io;
  const int64_t start = end_ - end_ % File::kPageBytes;
  const int64_t end = end_ + size_bytes;
  Blocks blocks = io.window.TryTake(end - start);
  if (blocks.empty()) return false;
  if (tail_.empty()) {
    GYRE_RETURN_IF_ERROR(file_.ReadExactly(start, blocks[0].data(), TailBytes(end_)));
  } else {
    tail_.copy(blocks[0].data(), tail_.size());
  }
  CopyInto(blocks, TailBytes(end_), parts);
  io.copied_bytes.fetch_add(end - start, std::memory_order_relaxed);
  GYRE_ASSIGN_OR_RETURN(const bool is_written, TryWritePages(start, blocks, io));
  if (!is_written) return false;

  const absl::string_view last = blocks.back().view();
  tail_.assign(last.end() - TailBytes(end), last.end());
  io.copied_bytes.fetch_add(end % File::kPageBytes, std::memory_order_relaxed);
  if (route.has_reader) io.window.Keep(IdIn(io.window), start, std::move(blocks));
  return true;
}

uint64_t FileAppender::IdIn(TailWindow& window) {
  if (window_.load(std::memory_order_relaxed) == nullptr) {
    file_id_ = window.NewFileId();
    window_.store(&window, std::memory_order_release);
  }
  return file_id_;
}

absl::StatusOr<bool> FileAppender::TryWritePages(int64_t start, const Blocks& blocks,
                                                 DirectIo& direct_io) {
  absl::InlinedVector<iovec, 8> pages;
  int64_t size_bytes = 0;
  for (const Buffer& block : blocks) {
    pages.push_back({block.data(), block.size_bytes() + PaddingBytes(block.size_bytes())});
    size_bytes += static_cast<int64_t>(pages.back().iov_len);
  }
  const IoResult result = file_.WriteDirect(start, pages.data(), static_cast<int>(pages.size()));
  if (result.ok()) {
    padded_end_ = std::max(padded_end_, PaddedEnd(start + result.bytes()));
    // The page cache finishes a short write, or reports the reason.
    return result.bytes() == size_bytes;
  }
  if (result.would_block()) return false;
  if (result.error() != EOPNOTSUPP) return FileError("write", file_.path(), result.error());
  is_direct_unsupported_ = true;
  if (!direct_io.has_met_unsupported_file.exchange(true, std::memory_order_relaxed)) {
    LOG(INFO) << file_.path()
              << " takes no direct writes; such files are written through the page cache";
  }
  return false;
}

void FileAppender::MeasureGrowth(const AppendRoute& route) {
  const DirectIo* const io = route.direct_io;
  if (!route.may_pad || io == nullptr || io->folio_bytes == 0) return growth_.Reset();
  growth_.Add({end_, io->buffered_bytes.load(std::memory_order_relaxed), route.now_ms},
              io->growth_sample_bytes);
}

int64_t FileAppender::EndOfZeros(int64_t start, int64_t end, const DirectIo* io) const {
  if (end > padded_end_) return growth_.is_busy() ? RoundUp(end, io->folio_bytes) : end;
  // The kernel would read an uncached page of the padding from the disk, unless the first write to
  // that page covers all of it.
  return PaddedEnd(start) < end ? PaddedEnd(end) : end;
}

absl::Status FileAppender::WriteBuffered(absl::Span<const iovec> parts, int64_t size_bytes,
                                         DirectIo* io) {
  const int64_t start = end_ - std::ssize(tail_);
  const int64_t end = end_ + size_bytes;
  const int64_t zeros_end = EndOfZeros(start, end, io);
  DCHECK_LT(zeros_end - end, kPaddedFolioBytes);
  absl::InlinedVector<iovec, 8> all;
  if (holds_tail()) all.push_back({tail_.data(), tail_.size()});
  all.insert(all.end(), parts.begin(), parts.end());
  if (zeros_end > end) all.push_back({padding_zeros, static_cast<size_t>(zeros_end - end)});
  GYRE_RETURN_IF_ERROR(WriteParts(file_, start, all));
  if (holds_tail()) std::string().swap(tail_);
  if (zeros_end > std::max(end, padded_end_)) {
    padded_end_ = zeros_end;
    folio_end_.store(zeros_end, std::memory_order_relaxed);
    io->padding_bytes.fetch_add(zeros_end - end, std::memory_order_relaxed);
  }
  was_last_run_buffered_ = true;
  return absl::OkStatus();
}

absl::Status FileAppender::CutPadding() {
  if (padded_end_ == 0) return absl::OkStatus();
  if (is_padded()) GYRE_RETURN_IF_ERROR(file_.Truncate(end_));
  padded_end_ = 0;
  std::string().swap(tail_);
  file_.EndDirectWrites();
  return absl::OkStatus();
}

int64_t FileAppender::EndOfFullFolios(int64_t end) const {
  return end < folio_end_.load(std::memory_order_relaxed) ? end - end % kPaddedFolioBytes : end;
}

RecentBytes FileAppender::recent() const {
  TailWindow* const window = window_.load(std::memory_order_acquire);
  return window == nullptr ? RecentBytes() : RecentBytes(*window, file_id_);
}

}  // namespace gyre
