// `<base offset>.timeindex`: the largest timestamp up to an offset. Entries are Kafka's: int64
// largest timestamp so far, int32 last offset (relative to the base) of the batch with that
// timestamp, big-endian, both rising. The last entry of a closed segment carries the segment's
// largest timestamp.
//
// Threads: as IndexFile.
#ifndef GYRE_ENGINE_STORAGE_INDEX_TIME_INDEX_H_
#define GYRE_ENGINE_STORAGE_INDEX_TIME_INDEX_H_

#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "engine/fs/file.h"
#include "engine/storage/index/index_file.h"

namespace gyre {

struct TimestampOffset {
  int64_t timestamp = -1;
  int64_t offset = 0;

  bool operator==(const TimestampOffset&) const = default;
};

class TimeIndex {
 public:
  static constexpr size_t kEntryBytes = 12;

  explicit TimeIndex(int64_t base_offset) : base_offset_(base_offset), file_(kEntryBytes) {}

  absl::Status Load(const FileRef& file);
  absl::Status LoadOrderedPrefix(const FileRef& file);
  void Adopt(FileRef file, const IndexFile::Summary& summary) {
    file_.Adopt(std::move(file), summary);
  }
  // Drops the entries above `offset` from a loaded index.
  absl::Status KeepUpTo(int64_t offset);
  absl::Status CheckOrder() const;
  absl::Status Reset(FileRef file) { return file_.Reset(std::move(file)); }

  // Does nothing unless `timestamp` is above the last entry's.
  void MaybeAppend(int64_t timestamp, int64_t offset);

  // The last entry whose timestamp is below `timestamp`, or {-1, base}. All records up to the
  // entry's offset have timestamps below `timestamp`.
  TimestampOffset LookupBelow(int64_t timestamp) const;
  // The last entry whose offset is below `offset`, or {-1, base}.
  TimestampOffset LookupBeforeOffset(int64_t offset) const;
  TimestampOffset Last() const;

  absl::Status Flush() { return file_.Flush(); }
  absl::Status Sync() { return file_.Sync(); }
  IndexFile::Summary summary() const { return file_.summary(); }
  int64_t entry_count() const { return file_.entry_count(); }

 private:
  TimestampOffset Decode(const char* entry) const;

  const int64_t base_offset_;
  IndexFile file_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_INDEX_TIME_INDEX_H_
