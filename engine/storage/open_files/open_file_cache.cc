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

int64_t SizeOf(const iovec* parts, int part_count) {
  int64_t size_bytes = 0;
  for (int i = 0; i < part_count; ++i) size_bytes += static_cast<int64_t>(parts[i].iov_len);
  return size_bytes;
}

}  // namespace

class OpenFileCache::CachedFile final : public File {
 public:
  CachedFile(std::shared_ptr<Shared> shared, std::string path)
      : shared_(std::move(shared)), path_(std::move(path)) {}
  ~CachedFile() override {
    if (entry_ != nullptr) shared_->table.Forget(entry_);
  }

  absl::Status Open(OpenMode mode) {
    GYRE_ASSIGN_OR_RETURN(entry_, shared_->table.Open(*this, mode));
    return absl::OkStatus();
  }

  // Outside a sync the descriptor could be closed, and its number reused, at any time.
  int fd() const override { return syncing_ ? syncing_->fd() : -1; }
  const std::string& path() const override { return path_; }
  FileRef Pin() override { return shared_->table.Pin(entry_); }
  FileRef KeepOpen() override { return entry_->Use(); }

  absl::StatusOr<FileRef> OpenAndKeep() override {
    if (FileRef file = entry_->Use()) return file;
    const DiskWatch::Call call = shared_->watch.Begin();
    return Acquire();
  }

  void AddToWorkingSet(WorkingSet::Recorder& set) const override {
    set.Add(this);
    set.Add(entry_.get());
    if (const FileRef file = entry_->Use()) file->AddToWorkingSet(set);
  }

  IoResult ReadAt(int64_t position, void* to, size_t size_bytes) const override {
    const DiskWatch::Call call = shared_->watch.Begin();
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

  size_t ResidentBytes(int64_t position, size_t min_bytes, size_t max_bytes) const override {
    const FileRef file = entry_->Use();
    return file ? file->ResidentBytes(position, min_bytes, max_bytes) : 0;
  }

  IoResult WriteVAt(int64_t position, const iovec* parts, int part_count) override {
    return Write(parts, part_count,
                 [&](File& file) { return file.WriteVAt(position, parts, part_count); });
  }

  IoResult WriteDirect(int64_t position, const iovec* parts, int part_count) override {
    return Write(parts, part_count,
                 [&](File& file) { return file.WriteDirect(position, parts, part_count); });
  }

  void EndDirectWrites() override {
    if (const FileRef file = entry_->Use()) file->EndDirectWrites();
  }

  absl::Status Truncate(int64_t size_bytes) override {
    const DiskWatch::Call call = shared_->watch.Begin();
    GYRE_ASSIGN_OR_RETURN(const FileRef file, Acquire());
    return file->Truncate(size_bytes);
  }

  absl::Status Sync() override {
    const DiskWatch::Call call = shared_->watch.Begin();
    return shared_->table.Sync(entry_);
  }

  // The file stays dirty, and so gets a whole sync before its descriptor is closed.
  absl::Status SyncPrefix(int64_t size_bytes) override {
    const FileRef file = entry_->Use();
    if (!file) return Sync();
    const DiskWatch::Call call = shared_->watch.Begin();
    return entry_->OnSyncEnded(file->SyncPrefix(size_bytes));
  }

  bool TryBeginSync() override {
    if (!TryTakeSyncTurn()) return false;
    if (syncing_) entry_->OnSyncBegun();
    return true;
  }

  bool TryBeginPrefixSync() override { return TryTakeSyncTurn(); }

  int EndSync(int error) override {
    sync_call_.reset();
    const FileRef file = std::exchange(syncing_, FileRef());
    error = file ? file->EndSync(error) : EIO;
    if (error == 0) return entry_->OnSyncEnded(absl::OkStatus()).ok() ? 0 : EIO;
    entry_->OnSyncEnded(FileError("fdatasync", path_, error)).IgnoreError();
    return error;
  }

  bool TryStartWriteback(int64_t end_position) override {
    const DiskWatch::Call call = shared_->watch.Begin();
    const FileRef file = entry_->Use();
    return !file || file->TryStartWriteback(end_position);  // A closed file was synced.
  }

  bool DropCached(int64_t position) override {
    const absl::StatusOr<FileRef> file = Acquire();
    return file.ok() && (*file)->DropCached(position);
  }

  void AdviseSequential() const override {
    if (const FileRef file = entry_->Use()) file->AdviseSequential();
  }

  void StartReading(int64_t position, int64_t size_bytes) const override {
    const DiskWatch::Call call = shared_->watch.Begin();
    const absl::StatusOr<FileRef> file = Acquire();
    if (file.ok()) (*file)->StartReading(position, size_bytes);
  }

  absl::StatusOr<int64_t> SizeBytes() const override {
    GYRE_ASSIGN_OR_RETURN(const FileRef file, Acquire());
    return file->SizeBytes();
  }

 private:
  bool TryTakeSyncTurn() {
    // A ring may have more syncs waiting than the cache has descriptors.
    if (!entry_->Use() && !shared_->table.TryMakeRoom()) return false;
    absl::StatusOr<FileRef> file = Acquire();
    if (absl::IsResourceExhausted(file.status())) return false;
    if (!file.ok()) return true;  // The sync fails for lack of a descriptor.
    if (!(*file)->TryBeginSync()) return false;
    syncing_ = *std::move(file);
    sync_call_ = shared_->watch.Begin();
    return true;
  }

  absl::StatusOr<FileRef> Acquire() const { return shared_->table.Acquire(entry_); }

  template <typename WriteOnce>
  IoResult Write(const iovec* parts, int part_count, WriteOnce write) {
    const DiskWatch::Call call = shared_->watch.Begin();
    const absl::StatusOr<FileRef> file = Acquire();
    if (!file.ok()) return FailedOpen(file.status());
    IoResult result = write(**file);
    while (!result.ok() && IsOutOfSpace(result.error()) && shared_->ballast != nullptr &&
           shared_->ballast->TryRelease(SizeOf(parts, part_count))) {
      result = write(**file);
    }
    entry_->OnWritten();
    return result;
  }

  const std::shared_ptr<Shared> shared_;
  const std::string path_;
  OpenFileTable::EntryRef entry_;
  // These two last from TryBeginSync to EndSync, on the ring's thread.
  FileRef syncing_;
  DiskWatch::Call sync_call_;
};

absl::Status OpenFileCache::AddName(absl::FunctionRef<absl::Status()> add) {
  const DiskWatch::Call call = shared_->watch.Begin();
  absl::Status status = add();
  while (IsOutOfSpace(status) && shared_->ballast != nullptr &&
         shared_->ballast->TryReleaseForName()) {
    status = add();
  }
  return status;
}

absl::StatusOr<FileRef> OpenFileCache::Open(const std::string& path, OpenMode mode) {
  auto file = std::make_unique<CachedFile>(shared_, path);
  GYRE_RETURN_IF_ERROR(AddName([&] { return file->Open(mode); }));
  return FileRef(file.release());
}

absl::StatusOr<FileRef> OpenFileCache::OpenUncached(const std::string& path, bool is_direct) {
  const DiskWatch::Call call = shared_->watch.Begin();
  return disk_.OpenUncached(path, is_direct);
}

absl::Status OpenFileCache::Rename(const std::string& from, const std::string& to) {
  return AddName([&] { return shared_->table.Rename(from, to); });
}

absl::Status OpenFileCache::Remove(const std::string& path) {
  // An overlay needs a new name to hide a file of its lower layer.
  return AddName(
      [&] { return reclaimer_.Remove(path, [&] { return shared_->table.Remove(path); }); });
}

absl::Status OpenFileCache::CreateDirectory(const std::string& path) {
  return AddName([&] { return disk_.CreateDirectory(path); });
}

absl::StatusOr<std::vector<std::string>> OpenFileCache::List(const std::string& path) {
  const DiskWatch::Call call = shared_->watch.Begin();
  return disk_.List(path);
}

absl::Status OpenFileCache::SyncDirectory(const std::string& path) {
  const DiskWatch::Call call = shared_->watch.Begin();
  return disk_.SyncDirectory(path);
}

absl::StatusOr<DiskSpace> OpenFileCache::Space(const std::string& path) {
  const DiskWatch::Call call = shared_->watch.Begin();
  return disk_.Space(path);
}

}  // namespace gyre
