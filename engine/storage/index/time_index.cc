#include "engine/storage/index/time_index.h"

#include "engine/base/endian.h"

namespace gyre {
namespace {

int64_t Timestamp(const char* entry) { return LoadBigEndian<int64_t>(entry); }
int32_t OffsetOfTimeEntry(const char* entry) { return LoadBigEndian<int32_t>(entry + 8); }

// Kafka allows one entry that repeats the last: its final entry at a roll.
bool TimeEntriesInOrder(const char* previous, const char* next) {
  return Timestamp(previous) <= Timestamp(next) &&
         OffsetOfTimeEntry(previous) <= OffsetOfTimeEntry(next);
}

}  // namespace

TimestampOffset TimeIndex::Decode(const char* entry) const {
  return {Timestamp(entry), base_offset_ + OffsetOfTimeEntry(entry)};
}

absl::Status TimeIndex::Load(const FileRef& file) { return file_.Load(file, &TimeEntriesInOrder); }

absl::Status TimeIndex::LoadOrderedPrefix(const FileRef& file) {
  return file_.LoadOrderedPrefix(file, &TimeEntriesInOrder);
}

absl::Status TimeIndex::KeepUpTo(int64_t offset) {
  return file_.KeepPrefix([&](const char* at) { return Decode(at).offset <= offset; });
}

absl::Status TimeIndex::CheckOrder() const { return file_.CheckOrder(&TimeEntriesInOrder); }

void TimeIndex::MaybeAppend(int64_t timestamp, int64_t offset) {
  const TimestampOffset last = Last();
  if (timestamp <= last.timestamp || offset < last.offset) return;
  char entry[kEntryBytes];
  StoreBigEndian<int64_t>(entry, timestamp);
  StoreBigEndian<int32_t>(entry + 8, static_cast<int32_t>(offset - base_offset_));
  file_.Append(entry);
}

TimestampOffset TimeIndex::LookupBelow(int64_t timestamp) const {
  IndexFile::Entry entry;
  const int64_t index =
      file_.FindLast([timestamp](const char* at) { return Timestamp(at) < timestamp; }, &entry);
  return index < 0 ? TimestampOffset{-1, base_offset_} : Decode(entry.bytes);
}

TimestampOffset TimeIndex::LookupBeforeOffset(int64_t offset) const {
  IndexFile::Entry entry;
  const int64_t relative = offset - base_offset_;
  const int64_t index = file_.FindLast(
      [relative](const char* at) { return OffsetOfTimeEntry(at) < relative; }, &entry);
  return index < 0 ? TimestampOffset{-1, base_offset_} : Decode(entry.bytes);
}

TimestampOffset TimeIndex::Last() const {
  IndexFile::Entry entry;
  return file_.Last(&entry) ? Decode(entry.bytes) : TimestampOffset{-1, base_offset_};
}

}  // namespace gyre
