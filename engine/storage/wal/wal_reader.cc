#include "engine/storage/wal/wal_reader.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"

namespace gyre::wal {
namespace {

class Reader {
 public:
  Reader(const File& file, int64_t file_bytes, Contents& contents)
      : file_(file), file_bytes_(file_bytes), contents_(contents) {}

  absl::Status ReadHeaders() {
    GYRE_RETURN_IF_ERROR(Read(0, kFirstPosition));
    int intact_count = 0;
    for (size_t at = 0; at < bytes_.size(); at += kBlockBytes) {
      const absl::StatusOr<Header> header = DecodeHeader(absl::string_view(bytes_).substr(at));
      if (absl::IsDataLoss(header.status())) continue;
      GYRE_RETURN_IF_ERROR(header.status(), file_.path());
      if (intact_count++ == 0 || header->sequence > contents_.header.sequence) {
        contents_.header = *header;
      }
    }
    // Frames follow only after both headers were written.
    if (intact_count == 0 && file_bytes_ > kFirstPosition) NoteDamage("both headers are damaged");
    is_tail_certain_ = intact_count == 2;
    contents_.end_entry = contents_.header.tail_entry;
    return absl::OkStatus();
  }

  absl::Status VisitAll(EntryVisitor visit) {
    for (int64_t position = contents_.header.tail_position;;) {
      GYRE_ASSIGN_OR_RETURN(const std::optional<int64_t> found, LoadNextFrame(position));
      if (!found.has_value()) return absl::OkStatus();
      for (auto rest = absl::string_view(bytes_).substr(kFrameHeaderBytes); !rest.empty();) {
        const std::optional<Entry> entry = ConsumeEntry(rest);
        const uint64_t number = contents_.end_entry++;
        if (!entry.has_value()) {
          NoteDamage(absl::StrCat("entry ", number, " in the frame at ", *found, " is malformed"));
          break;
        }
        if (!contents_.retired.Contains(entry->id, number)) visit(*entry, *found);
      }
      position = *found + RoundUpToBlock(std::ssize(bytes_));
    }
  }

 private:
  void NoteDamage(absl::string_view what) {
    contents_.damage.push_back(absl::StrCat(file_.path(), ": ", what));
  }

  // Fills bytes_ with as much of the range as the file has.
  absl::Status Read(int64_t position, int64_t size_bytes) {
    bytes_.resize(static_cast<size_t>(std::clamp<int64_t>(file_bytes_ - position, 0, size_bytes)));
    return file_.ReadExactly(position, bytes_.data(), bytes_.size());
  }

  // True when bytes_ holds the intact frame at `position`, and that frame begins with `entry`.
  absl::StatusOr<bool> TryLoadFrame(int64_t position, uint64_t entry) {
    GYRE_RETURN_IF_ERROR(Read(position, kFrameHeaderBytes));
    const std::optional<FrameHeader> header = DecodeOwnFrame(bytes_);
    if (!header.has_value() || header->first_entry != entry) return false;
    GYRE_RETURN_IF_ERROR(Read(position, header->size_bytes));
    return std::ssize(bytes_) == header->size_bytes && IsIntact(bytes_);
  }

  // None unless `bytes` begin like a frame with the header's salt.
  std::optional<FrameHeader> DecodeOwnFrame(absl::string_view bytes) const {
    const std::optional<FrameHeader> header = DecodeFrameHeader(bytes);
    if (!header.has_value() || header->salt != contents_.header.salt) return std::nullopt;
    // The bound keeps the numbers of a frame's entries from wrapping around.
    return header->first_entry < UINT64_MAX / 2 ? header : std::nullopt;
  }

  // Loads the frame that follows the entries read so far, and returns its position.
  absl::StatusOr<std::optional<int64_t>> LoadNextFrame(int64_t expected_position) {
    for (const int64_t position : {expected_position, kFirstPosition}) {
      GYRE_ASSIGN_OR_RETURN(const bool is_next, TryLoadFrame(position, contents_.end_entry));
      if (is_next) return position;
    }
    // One frame is written at a time, so a later frame proves that the missing one was whole.
    GYRE_RETURN_IF_ERROR(is_tail_certain_ ? NoteFramesNear(expected_position) : NoteAllFrames());
    for (auto later = noted_.upper_bound(contents_.end_entry); later != noted_.end();) {
      const auto [entry, position] = *later;
      later = noted_.erase(later);
      GYRE_ASSIGN_OR_RETURN(const bool is_intact, TryLoadFrame(position, entry));
      if (!is_intact) continue;
      NoteDamage(absl::StrCat("entries ", contents_.end_entry, " to ", entry - 1,
                              " are unreadable, near position ", expected_position));
      contents_.end_entry = entry;
      return position;
    }
    return std::nullopt;
  }

  absl::Status NoteFramesNear(int64_t expected_position) {
    constexpr int64_t kReachBytes = 2 * int64_t{kMaxFrameBytes};
    GYRE_RETURN_IF_ERROR(NoteFrames(std::min(expected_position, file_bytes_), kReachBytes));
    return NoteFrames(kFirstPosition, kReachBytes);
  }

  // The tail of an older header may lie anywhere in the overwritten part of the file.
  absl::Status NoteAllFrames() {
    is_tail_certain_ = true;
    return NoteFrames(kFirstPosition, file_bytes_);
  }

  // Notes the blocks of a range that look like the start of a frame.
  absl::Status NoteFrames(int64_t position, int64_t size_bytes) {
    for (const int64_t end = position + size_bytes; position < end; position += kMaxFrameBytes) {
      GYRE_RETURN_IF_ERROR(Read(position, kMaxFrameBytes));
      for (size_t at = 0; at < bytes_.size(); at += kBlockBytes) {
        const auto header = DecodeOwnFrame(absl::string_view(bytes_).substr(at));
        if (header.has_value()) noted_[header->first_entry] = position + static_cast<int64_t>(at);
      }
    }
    return absl::OkStatus();
  }

  const File& file_;
  const int64_t file_bytes_;
  Contents& contents_;
  bool is_tail_certain_ = false;
  std::string bytes_;
  std::map<uint64_t, int64_t> noted_;  // positions, by first entry
};

absl::StatusOr<RetiredEntries> ReadRetired(FileSystem& file_system, const std::string& directory,
                                           uint64_t salt) {
  const std::string path = absl::StrCat(directory, "/", RetiredEntries::kFileName);
  const absl::StatusOr<std::string> text = file_system.ReadFile(path);
  if (absl::IsNotFound(text.status())) return RetiredEntries(salt);
  GYRE_RETURN_IF_ERROR(text.status());
  GYRE_ASSIGN_OR_RETURN(RetiredEntries retired, RetiredEntries::Parse(*text, salt), path);
  return retired;
}

}  // namespace

absl::StatusOr<Contents> ReadEntries(FileSystem& file_system, const std::string& directory,
                                     EntryVisitor visit) {
  Contents contents;
  const absl::StatusOr<FileRef> file =
      file_system.Open(absl::StrCat(directory, "/", kFileName), OpenMode::kRead);
  if (absl::IsNotFound(file.status())) return contents;
  GYRE_RETURN_IF_ERROR(file.status());
  GYRE_ASSIGN_OR_RETURN(const int64_t file_bytes, (*file)->SizeBytes());
  Reader reader(**file, file_bytes, contents);
  GYRE_RETURN_IF_ERROR(reader.ReadHeaders());
  if (contents.header.tail_position == Header::kClosed) return contents;
  GYRE_ASSIGN_OR_RETURN(contents.retired,
                        ReadRetired(file_system, directory, contents.header.salt));
  GYRE_RETURN_IF_ERROR(reader.VisitAll(visit));
  return contents;
}

}  // namespace gyre::wal
