#include "engine/storage/recovery/set_aside.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/record/legacy_message.h"
#include "engine/storage/segment/log_segment.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr int64_t kStepBytes = 256 << 10;  // on each thread of a start

// Whether [from, to) of `file` has room for a record and anything but zeros.
absl::StatusOr<bool> MightHoldRecords(const File& file, int64_t from, int64_t to) {
  if (to - from < static_cast<int64_t>(legacy::kMinBytes)) return false;
  const std::unique_ptr<char[]> step(new char[kStepBytes]);
  for (int64_t at = from; at < to; at += kStepBytes) {
    const size_t size_bytes = static_cast<size_t>(std::min(kStepBytes, to - at));
    GYRE_RETURN_IF_ERROR(file.ReadExactly(at, step.get(), size_bytes));
    const absl::string_view bytes(step.get(), size_bytes);
    if (bytes.find_first_not_of('\0') != absl::string_view::npos) return true;
  }
  return false;
}

// The copies are numbered from 1, because the same position may be cut again.
std::string PathOfCopy(const std::string& log_path, int64_t position, int number) {
  return absl::StrCat(log_path, ".", position, number == 1 ? "" : absl::StrCat("-", number),
                      ".aside");
}

absl::StatusOr<std::string> FreePath(FileSystem& file_system, const std::string& log_path,
                                     int64_t position) {
  for (int number = 1;; ++number) {
    std::string path = PathOfCopy(log_path, position, number);
    GYRE_ASSIGN_OR_RETURN(const bool is_taken, file_system.Exists(path));
    if (!is_taken) return path;
  }
}

// The position in `file` of the first byte of `copy` that is neither zero nor restored, if any.
absl::StatusOr<std::optional<int64_t>> FindUnrestored(const File& copy, const File& file,
                                                      int64_t position, int64_t end) {
  GYRE_ASSIGN_OR_RETURN(const int64_t copy_bytes, copy.SizeBytes());
  for (int64_t at = 0; at < copy_bytes; at += kStepBytes) {
    std::string kept(static_cast<size_t>(std::min(kStepBytes, copy_bytes - at)), '\0');
    GYRE_RETURN_IF_ERROR(copy.ReadExactly(at, kept.data(), kept.size()));
    std::string restored(kept.size(), '\0');
    const int64_t restored_bytes = std::clamp<int64_t>(end - position - at, 0, std::ssize(kept));
    GYRE_RETURN_IF_ERROR(
        file.ReadExactly(position + at, restored.data(), static_cast<size_t>(restored_bytes)));
    const auto adds_nothing = [](char old, char now) { return old == '\0' || old == now; };
    const auto first = std::ranges::mismatch(kept, restored, adds_nothing).in1;
    if (first != kept.end()) return position + at + (first - kept.begin());
  }
  return std::nullopt;
}

absl::Status Copy(const File& from, int64_t position, int64_t end, File& to) {
  const std::unique_ptr<char[]> step(new char[kStepBytes]);
  for (int64_t at = position; at < end; at += kStepBytes) {
    const size_t size_bytes = static_cast<size_t>(std::min(kStepBytes, end - at));
    GYRE_RETURN_IF_ERROR(from.ReadExactly(at, step.get(), size_bytes));
    GYRE_RETURN_IF_ERROR(to.WriteAll(at - position, step.get(), size_bytes));
  }
  return to.Sync();
}

}  // namespace

absl::StatusOr<std::string> CopyAside(FileSystem& file_system, const File& file, int64_t position,
                                      int64_t end) {
  GYRE_ASSIGN_OR_RETURN(const bool is_kept, MightHoldRecords(file, position, end));
  if (!is_kept) return "";
  GYRE_ASSIGN_OR_RETURN(std::string path, FreePath(file_system, file.path(), position));
  // The copy gets its name only when complete; the next start removes a ".tmp" file.
  const std::string unfinished = absl::StrCat(path, ".tmp");
  GYRE_ASSIGN_OR_RETURN(const FileRef copy, file_system.Open(unfinished, OpenMode::kCreate));
  GYRE_RETURN_IF_ERROR(copy->Truncate(0));
  const absl::Status copied = Copy(file, position, end, *copy);
  // Half a copy would keep the last blocks of a full disk from the other logs.
  if (!copied.ok()) file_system.Remove(unfinished).IgnoreError();
  GYRE_RETURN_IF_ERROR(copied, "keeping what is cut off");
  GYRE_RETURN_IF_ERROR(file_system.Rename(unfinished, path));
  GYRE_RETURN_IF_ERROR(file_system.SyncDirectory(path.substr(0, path.rfind('/'))));
  return path;
}

absl::StatusOr<std::string> SetAsideTail(FileSystem& file_system, File& file, int64_t size_bytes) {
  GYRE_ASSIGN_OR_RETURN(const int64_t file_bytes, file.SizeBytes());
  GYRE_ASSIGN_OR_RETURN(std::string path, CopyAside(file_system, file, size_bytes, file_bytes));
  GYRE_RETURN_IF_ERROR(file.Truncate(size_bytes));
  GYRE_RETURN_IF_ERROR(file.Sync());
  return path;
}

absl::Status RemoveRestoredTails(FileSystem& file_system, const File& file, int64_t position,
                                 int64_t end) {
  for (int number = 1;; ++number) {
    const std::string path = PathOfCopy(file.path(), position, number);
    const absl::StatusOr<FileRef> copy = file_system.Open(path, OpenMode::kRead);
    if (absl::IsNotFound(copy.status())) return absl::OkStatus();
    GYRE_RETURN_IF_ERROR(copy.status());
    GYRE_ASSIGN_OR_RETURN(const std::optional<int64_t> unrestored,
                          FindUnrestored(**copy, file, position, end));
    if (unrestored.has_value()) {
      LOG_IF(INFO, *unrestored >= end)
          << "the segment has the first " << end - position << " bytes of " << path
          << " again; if a power cut, a kernel crash or a snapshot caused that file, its other "
             "records were never durable here";
      continue;
    }
    GYRE_RETURN_IF_ERROR(file_system.Remove(path));
    LOG(INFO) << "removed " << path << ", because the segment has all its records again";
  }
}

absl::StatusOr<std::string> SetAsideSegment(FileSystem& file_system, const std::string& directory,
                                            int64_t base_offset) {
  const std::string log_path =
      absl::StrCat(directory, "/", LogSegment::FileName(base_offset, ".log"));
  GYRE_ASSIGN_OR_RETURN(const FileRef file, file_system.Open(log_path, OpenMode::kRead));
  GYRE_ASSIGN_OR_RETURN(const int64_t file_bytes, file->SizeBytes());
  GYRE_ASSIGN_OR_RETURN(const bool is_kept, MightHoldRecords(*file, 0, file_bytes));
  std::string path;
  if (is_kept) {
    GYRE_ASSIGN_OR_RETURN(path, FreePath(file_system, log_path, 0));
    GYRE_RETURN_IF_ERROR(file_system.Rename(log_path, path));
  }
  GYRE_RETURN_IF_ERROR(LogSegment::RemoveFiles(file_system, directory, base_offset));
  return path;
}

}  // namespace gyre
