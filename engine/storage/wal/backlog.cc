#include "engine/storage/wal/backlog.h"

#include <cstddef>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/record/batch_walker.h"
#include "glog/logging.h"

namespace gyre::wal {
namespace {

bool Continues(const FileSlice& later, const FileSlice& earlier) {
  return later.file.get() == earlier.file.get() &&
         later.position == earlier.position + earlier.size_bytes;
}

}  // namespace

void Backlog::Add(Range run) {
  const auto found = places_.find(run.log.get());
  Place range;
  if (found != places_.end() && Continues(run.slice, found->second->slice)) {
    range = found->second;
    range->slice.size_bytes += run.slice.size_bytes;
    range->coverage = run.coverage;
  } else {
    // The roll or the large run in between needs that sync anyway.
    if (found != places_.end()) Drop(found->second);
    range = ranges_.insert(ranges_.end(), std::move(run));
    places_.emplace(range->log.get(), range);
  }
  if (range->slice.size_bytes > max_range_bytes_) Drop(range);
}

// No other record ever takes a record's place in a file, and `copy` keeps its file alive.
bool Backlog::BeginsWith(const Range& copy) const {
  return !empty() && front().slice.file.get() == copy.slice.file.get() &&
         front().slice.position == copy.slice.position;
}

void Backlog::Consume(int64_t size_bytes, uint32_t last_crc) {
  const auto range = ranges_.begin();
  if (size_bytes == range->slice.size_bytes) return Remove(range);
  range->slice.position += size_bytes;
  range->slice.size_bytes -= size_bytes;
  range->previous_crc = last_crc;
  ranges_.splice(ranges_.end(), ranges_, range);
}

void Backlog::DropAll() {
  while (!empty()) DropFront();
}

void Backlog::Drop(Place range) {
  const int64_t end_offset = range->coverage.end_offset;
  range->log->dropped_offset_ = end_offset;
  if (range->log->synced_offset() < end_offset) ++sync_count_;
  places_.erase(range->log.get());
  dropped_.splice(dropped_.end(), ranges_, range);
}

void Backlog::Remove(Place range) {
  places_.erase(range->log.get());
  ranges_.erase(range);
}

void Backlog::Forget(absl::Span<Client* const> logs) {
  for (Client* log : logs) {
    log->dropped_offset_ = 0;
    if (const auto found = places_.find(log); found != places_.end()) Remove(found->second);
  }
}

void Backlog::CheckInvariants() const {
  CHECK(dropped_.empty()) << "a dropped range has got no sync";
  CHECK_EQ(places_.size(), ranges_.size());
  for (const Range& range : ranges_) {
    CHECK_EQ(&*places_.at(range.log.get()), &range);
    CHECK_GT(range.slice.size_bytes, 0);
    CHECK_LE(range.slice.size_bytes, max_range_bytes_);
    CHECK_LT(range.log->dropped_offset_, range.coverage.end_offset);
  }
}

absl::StatusOr<uint32_t> ReadRange(const Backlog::Range& range, std::string& batches) {
  const auto& [file, position, size_bytes] = range.slice;
  batches.resize(static_cast<size_t>(size_bytes));
  GYRE_RETURN_IF_ERROR(file->ReadExactly(position, batches.data(), batches.size()));
  // After a failed write-back the kernel may have evicted the pages. No checksum covers a base
  // offset, but the batches have no gaps, so the range's end fixes every offset.
  std::optional<int64_t> next_offset;
  for (BatchWalker walker(batches); walker.Next() && walker.HasValidCrc();) {
    const RecordBatchView header = walker.header();
    if (next_offset.has_value() && header.base_offset() != *next_offset) break;
    next_offset = header.next_offset();
    const bool is_last = walker.bytes().end() == batches.data() + batches.size();
    if (is_last && next_offset == range.coverage.end_offset) return header.crc();
  }
  return absl::DataLossError(absl::StrCat(file->path(), ": the records from position ", position,
                                          " on are not as they were written"));
}

}  // namespace gyre::wal
