#include "engine/storage/index/index_file.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/fs/file_error.h"
#include "glog/logging.h"

namespace gyre {

void IndexFile::Adopt(FileRef file, const Summary& summary) {
  file_ = std::move(file);
  broken_ = false;
  MutexLock lock(mutex_);
  entry_count_.store(summary.entry_count, std::memory_order_relaxed);
  last_ = summary.last;
  written_count_ = summary.entry_count;
  waiting_.clear();
}

absl::StatusOr<IndexFile::Summary> IndexFile::ReadInOrder(int64_t first, int64_t end,
                                                          InOrder in_order) const {
  Summary read{.entry_count = first};
  char block[kBlockEntries * kMaxEntryBytes];
  while (read.entry_count < end) {
    const int64_t count = std::min(kBlockEntries, end - read.entry_count);
    GYRE_RETURN_IF_ERROR(Read(read.entry_count, count, block));
    for (int64_t i = 0; i < count; ++i, ++read.entry_count) {
      const char* entry = block + PositionOf(i);
      if (read.entry_count > first && !in_order(read.last.bytes, entry)) return read;
      std::memcpy(read.last.bytes, entry, entry_bytes_);
    }
  }
  return read;
}

absl::Status IndexFile::OutOfOrderAt(int64_t index) const {
  return absl::DataLossError(
      absl::StrCat(file_->path(), ": entries out of order at ", PositionOf(index)));
}

absl::Status IndexFile::Load(const FileRef& file, InOrder in_order) {
  Adopt(file, {});
  GYRE_ASSIGN_OR_RETURN(const int64_t size_bytes, file->SizeBytes());
  const int64_t count = size_bytes / PositionOf(1);
  if (PositionOf(count) != size_bytes) {
    return absl::DataLossError(
        absl::StrCat(file->path(), ": ", size_bytes, " bytes are no whole number of entries"));
  }
  const int64_t last_block = std::max<int64_t>(count - 1, 0) / kBlockEntries;
  GYRE_ASSIGN_OR_RETURN(const Summary read,
                        ReadInOrder(last_block * kBlockEntries, count, in_order));
  if (read.entry_count < count) return OutOfOrderAt(read.entry_count);
  Adopt(file, read);
  return absl::OkStatus();
}

absl::Status IndexFile::LoadOrderedPrefix(const FileRef& file, InOrder in_order) {
  Adopt(file, {});
  GYRE_ASSIGN_OR_RETURN(const int64_t size_bytes, file->SizeBytes());
  GYRE_ASSIGN_OR_RETURN(const Summary read, ReadInOrder(0, size_bytes / PositionOf(1), in_order));
  Adopt(file, read);
  return absl::OkStatus();
}

absl::Status IndexFile::CheckOrder(InOrder in_order) const {
  GYRE_ASSIGN_OR_RETURN(const Summary read, ReadInOrder(0, entry_count(), in_order));
  return read.entry_count < entry_count() ? OutOfOrderAt(read.entry_count) : absl::OkStatus();
}

absl::Status IndexFile::Reset(FileRef file) {
  Adopt(std::move(file), {});
  return file_->Truncate(0);
}

void IndexFile::Append(const char* entry) {
  if (broken_) return;
  {
    MutexLock lock(mutex_);
    waiting_.append(entry, entry_bytes_);
    std::memcpy(last_.bytes, entry, entry_bytes_);
    entry_count_.store(entry_count() + 1, std::memory_order_relaxed);
    if (entry_count() % kBlockEntries != 0) return;
  }
  // On a full disk the entries go on waiting, since the segment may still grow by a gigabyte.
  if (const absl::Status status = WriteWaiting(); !status.ok() && !IsOutOfSpace(status)) {
    LOG(ERROR) << "index " << file_->path() << " ends here, reads will scan more: " << status;
    broken_ = true;
  }
}

absl::Status IndexFile::WriteWaiting() {
  char block[kBlockEntries * kMaxEntryBytes];
  for (size_t size_bytes = sizeof block; size_bytes == sizeof block;) {
    int64_t first = 0;
    {
      MutexLock lock(mutex_);
      first = written_count_;
      size_bytes = waiting_.copy(block, sizeof block);
    }
    if (size_bytes == 0) break;
    GYRE_RETURN_IF_ERROR(file_->WriteAll(PositionOf(first), block, size_bytes));
    const int64_t end = first + static_cast<int64_t>(size_bytes / entry_bytes_);
    MutexLock lock(mutex_);
    if (end <= written_count_) continue;  // Another thread wrote the same entries.
    waiting_.erase(0, static_cast<size_t>(PositionOf(end - written_count_)));
    written_count_ = end;
  }
  return absl::OkStatus();
}

absl::Status IndexFile::Flush() {
  GYRE_RETURN_IF_ERROR(WriteWaiting());
  MutexLock lock(mutex_);
  waiting_.shrink_to_fit();
  return absl::OkStatus();
}

absl::Status IndexFile::Sync() {
  GYRE_RETURN_IF_ERROR(Flush());
  return file_->Sync();
}

IndexFile::Summary IndexFile::summary() const {
  MutexLock lock(mutex_);
  return {entry_count(), last_};
}

bool IndexFile::Last(Entry* entry) const {
  MutexLock lock(mutex_);
  *entry = last_;
  return entry_count() > 0;
}

}  // namespace gyre
