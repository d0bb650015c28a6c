#include "engine/broker/share/dead_letters/record_finder.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/status/status.h"
#include "engine/record/batch_walker.h"
#include "engine/record/compression.h"
#include "engine/storage/log/partition_log.h"

namespace gyre {

const Record* RecordFinder::Find(int64_t offset) {
  if (MustRead(offset)) LoadBatchOf(offset);
  while (reader_ && record_.offset < offset) {
    if (!reader_->Next(&record_)) reader_.reset();
  }
  return reader_ && record_.offset == offset ? &record_ : nullptr;
}

void RecordFinder::LoadBatchOf(int64_t offset) {
  reader_.reset();
  record_.offset = -1;
  std::string().swap(expanded_);
  lease_.Release();
  const ReadResult read = log_.Read(offset, 1, log_.log_end_offset(), /*min_one_batch=*/true);
  if (read.error != ErrorCode::kNone || read.slice.size_bytes == 0) return;
  batch_end_offset_ = read.next_offset;
  batch_.resize(static_cast<size_t>(read.slice.size_bytes));
  work_bytes_ += read.slice.size_bytes;
  if (!read.slice.file->ReadExactly(read.slice.position, batch_.data(), batch_.size()).ok()) return;
  BatchWalker walker(batch_);
  if (!walker.Next() || walker.is_legacy() || !walker.HasValidCrc()) return;
  const RecordBatchView batch = walker.header();
  if (batch.is_control()) return;
  if (batch.codec() == Codec::kNone) {
    reader_.emplace(batch, batch.payload());
  } else if (absl::StatusOr<std::string> expanded = Expand(batch); expanded.ok()) {
    expanded_ = *std::move(expanded);
    work_bytes_ += std::ssize(expanded_);
    reader_.emplace(batch, expanded_);
  }
}

absl::StatusOr<std::string> RecordFinder::Expand(const RecordBatchView& batch) {
  // The count of finders does not grow with the handlers, so their allowance need not shrink.
  const int64_t small_bytes = std::max<int64_t>(CodecScope::UnleasedBytes(), 1 << 20);
  absl::StatusOr<std::string> small = Decompress(batch.codec(), batch.payload(), small_bytes);
  const int64_t leased_bytes = std::min<int64_t>(CodecScope::MaxLeasedBytes(), 256 << 20);
  if (!absl::IsResourceExhausted(small.status()) || !lease_.TryCover(leased_bytes)) return small;
  // A growing string needs up to three times its size, and the codec needs a window.
  return Decompress(batch.codec(), batch.payload(), leased_bytes / 4);
}

}  // namespace gyre
