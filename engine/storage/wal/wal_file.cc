#include "engine/storage/wal/wal_file.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"

namespace gyre::wal {
namespace {

constexpr int64_t kVolumeShare = 20;

}  // namespace

std::string WalFile::PathOf(absl::string_view name) const {
  return absl::StrCat(directory_.path(), "/", name);
}

absl::StatusOr<FileRef> WalFile::Begin(const Header& header) {
  FileSystem& file_system = directory_.file_system();
  absl::StatusOr<FileRef> file = file_system.OpenUncached(path(), /*is_direct=*/true);
  // Some file systems refuse direct I/O at the open, and others at the first write.
  if (!file.ok() || !WriteHeaders(**file, header).ok()) {
    file = file_system.OpenUncached(path(), /*is_direct=*/false);
    GYRE_RETURN_IF_ERROR(file.status());
    GYRE_RETURN_IF_ERROR(WriteHeaders(**file, header));
  }
  GYRE_ASSIGN_OR_RETURN(const int64_t file_bytes, (*file)->SizeBytes());
  const int64_t share_bytes = std::max(ShareOf(Space()), kFirstPosition);
  const int64_t kept_bytes = std::min(file_bytes, share_bytes) / kBlockBytes * kBlockBytes;
  if (kept_bytes < file_bytes) GYRE_RETURN_IF_ERROR((*file)->Truncate(kept_bytes));
  GYRE_RETURN_IF_ERROR(RemoveIfThere(RetiredEntries::kFileName).status());
  GYRE_RETURN_IF_ERROR(file_system.SyncDirectory(directory_.path()));
  return file;
}

absl::Status WalFile::WriteHeaders(File& file, const Header& header) {
  alignas(kBlockBytes) char blocks[kFirstPosition];
  EncodeHeader(header, blocks);
  EncodeHeader(header, blocks + kBlockBytes);
  GYRE_RETURN_IF_ERROR(file.WriteAll(0, blocks, sizeof blocks));
  return file.Sync();
}

absl::StatusOr<bool> WalFile::RemoveIfThere(absl::string_view name) {
  absl::Status removed = directory_.file_system().Remove(PathOf(name));
  if (removed.ok() || absl::IsNotFound(removed)) return removed.ok();
  return removed;
}

absl::Status WalFile::Remove() {
  GYRE_ASSIGN_OR_RETURN(const bool was_there, RemoveIfThere(kFileName));
  // The list of retired entries must outlast the entries.
  if (was_there) GYRE_RETURN_IF_ERROR(directory_.file_system().SyncDirectory(directory_.path()));
  return RemoveIfThere(RetiredEntries::kFileName).status();
}

absl::Status WalFile::WriteRetired(const RetiredEntries& retired) {
  return directory_.file_system().WriteFileAtomically(PathOf(RetiredEntries::kFileName),
                                                      retired.ToText());
}

DiskSpace WalFile::Space() const {
  return directory_.file_system().Space(directory_.path()).value_or(DiskSpace());
}

int64_t WalFile::ShareOf(const DiskSpace& space) const {
  return space.total_bytes > 0 ? std::min(max_bytes_, space.total_bytes / kVolumeShare)
                               : max_bytes_;
}

int64_t WalFile::MaxBytes(int64_t file_bytes) const {
  const DiskSpace space = Space();
  if (space.total_bytes == 0) return max_bytes_;
  const int64_t room_bytes =
      space.usable_bytes - directory_.reserve()->ReservedOf(space.total_bytes);
  return std::min(ShareOf(space), file_bytes + std::max<int64_t>(room_bytes, 0) / 2);
}

}  // namespace gyre::wal
