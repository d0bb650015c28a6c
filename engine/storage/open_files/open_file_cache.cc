#include "engine/storage/open_files/open_file_cache.h"

#include <sys/uio.h>

#include <cerrno>
#include <cstdint>
#include <utility>

#include "engine/base/io_result.h"
#include "engine/base/status_macros.h"
#include "engine/fs/file_error.h"

namespace gyre {
namespace {

IoResult FailedOpen(const absl::Status& status) {
  if (absl::IsNotFound(status)) return IoResult::Error(ENOENT);
  if (absl::IsPermissionDenied(status)) return IoResult::Error(EACCES);
  return IoResult::Error(absl::IsResourceExhausted(status) ? EMFILE : EIO);
}

class CachedFile final : public File {
 public:
  CachedFile(std::shared_ptr<OpenFileTable> table, std::string path)
      : table_(std::move(table)), path_(std::move(path)) {}
  ~CachedFile() override {
    if (entry_ != nullptr) table_->Forget(entry_);
  }

  absl::Status Open(OpenMode mode) {
    GYRE_ASSIGN_OR_RETURN(entry_, table_->Open(*this, mode));
    return absl::OkStatus();
  }

  // Outside a sync the descriptor could be closed, and its number reused, at any time.
  int fd() const override { return syncing_ ? syncing_->fd() : -1; }
  const std::string& path() const override { return path_; }
  FileRef Pin() override { return table_->Pin(entry_); }

  IoResult ReadAt(int64_t position, void* to, size_t size_bytes) const override {
    const absl::StatusOr<FileRef> file = Acquire();
    return file.ok() ? (*file)->ReadAt(position, to, size_bytes) : FailedOpen(file.status());
  }

  IoResult ReadResident(int64_t position, void* to, size_t size_bytes) const override {
    const FileRef file = entry_->Use();
    return file ? file->ReadResident(position, to, size_bytes) : IoResult::Error(EAGAIN);
  }

  bool IsResident(int64_t position, size_t size_bytes) const override {
    const FileRef file = entry_->Use();
    return file && file->IsResident(position, size_bytes);
  }

  IoResult WriteVAt(int64_t position, const iovec* parts, int part_count) override {
    return Write([&](File& file) { return file.WriteVAt(position, parts, part_count); });
  }

  IoResult WriteDirect(int64_t position, const iovec* parts, int part_count) override {
    return Write([&](File& file) { return file.WriteDirect(position, parts, part_count); });
  }

  void EndDirectWrites() override {
    if (const FileRef file = entry_->Use()) file->EndDirectWrites();
  }

  absl::Status Truncate(int64_t size_bytes) override {
    GYRE_ASSIGN_OR_RETURN(const FileRef file, Acquire());
    return file->Truncate(size_bytes);
  }

  absl::Status Sync() override { return table_->Sync(entry_); }

  bool TryBeginSync() override {
    // A ring may have more syncs waiting than the cache has descriptors.
    if (!entry_->Use() && !table_->TryMakeRoom()) return false;
    absl::StatusOr<FileRef> file = Acquire();
    if (absl::IsResourceExhausted(file.status())) return false;
    if (!file.ok()) return true;  // The sync fails for lack of a descriptor.
    if (!(*file)->TryBeginSync()) return false;
    syncing_ = *std::move(file);
    entry_->OnSyncBegun();
    return true;
  }

  int EndSync(int error) override {
    const FileRef file = std::exchange(syncing_, FileRef());
    error = file ? file->EndSync(error) : EIO;
    if (error == 0) return entry_->OnSyncEnded(absl::OkStatus()).ok() ? 0 : EIO;
    entry_->OnSyncEnded(FileError("fdatasync", path_, error)).IgnoreError();
    return error;
  }

  bool DropCached(int64_t position) override {
    const absl::StatusOr<FileRef> file = Acquire();
    return file.ok() && (*file)->DropCached(position);
  }

  absl::StatusOr<int64_t> SizeBytes() const override {
    GYRE_ASSIGN_OR_RETURN(const FileRef file, Acquire());
    return file->SizeBytes();
  }

 private:
  absl::StatusOr<FileRef> Acquire() const { return table_->Acquire(entry_); }

  template <typename Call>
  IoResult Write(Call call) {
    const absl::StatusOr<FileRef> file = Acquire();
    if (!file.ok()) return FailedOpen(file.status());
    const IoResult result = call(**file);
    entry_->OnWritten();
    return result;
  }

  const std::shared_ptr<OpenFileTable> table_;
  const std::string path_;
  OpenFileTable::EntryRef entry_;
  FileRef syncing_;  // from TryBeginSync to EndSync, on the ring's thread
};

}  // namespace

absl::StatusOr<FileRef> OpenFileCache::Open(const std::string& path, OpenMode mode) {
  auto file = std::make_unique<CachedFile>(table_, path);
  GYRE_RETURN_IF_ERROR(file->Open(mode));
  return FileRef(file.release());
}

}  // namespace gyre
