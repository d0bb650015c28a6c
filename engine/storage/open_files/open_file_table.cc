#include "engine/storage/open_files/open_file_table.h"

#include <algorithm>
#include <cerrno>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/concurrent/blocking.h"
#include "engine/fs/file_error.h"

namespace gyre {
namespace {

// Freeing a file's blocks may wait for the device. While the result is held, the loss of the file's
// name frees nothing, so that wait falls outside the table's lock.
FileRef HoldBlocks(FileSystem& disk, const std::string& path) {
  return disk.Open(path, OpenMode::kReadWrite).value_or(FileRef());
}

}  // namespace

FileRef OpenFileTable::Entry::Use() {
  MutexLock lock(mutex_);
  was_used_ = true;
  return file_;
}

void OpenFileTable::Entry::OnWritten() {
  MutexLock lock(mutex_);
  is_dirty_ = true;
}

void OpenFileTable::Entry::OnSyncBegun() {
  MutexLock lock(mutex_);
  is_dirty_ = false;
}

absl::Status OpenFileTable::Entry::OnSyncEnded(const absl::Status& result) {
  MutexLock lock(mutex_);
  sync_error_.Update(result);
  return sync_error_;
}

absl::Status OpenFileTable::Entry::Sync(File& file) {
  OnSyncBegun();
  return OnSyncEnded(file.Sync());
}

absl::StatusOr<OpenFileTable::EntryRef> OpenFileTable::Open(const File& handle, OpenMode mode) {
  TryMakeRoom();
  GYRE_ASSIGN_OR_RETURN(const FileRef file, disk_.Open(handle.path(), mode));
  auto entry = MakeRef<Entry>();
  // Reopening never creates a file: an empty file must not stand in for a lost file.
  entry->mode_ = mode == OpenMode::kRead ? OpenMode::kRead : OpenMode::kReadWrite;
  entry->handle_ = &handle;
  MutexLock lock(mutex_);
  entry->name_ = names_.emplace(handle.path(), entry);
  Install(entry, file);
  return entry;
}

void OpenFileTable::Forget(const EntryRef& entry) {
  MutexLock lock(mutex_);
  if (entry->name_ != names_.end()) names_.erase(std::exchange(entry->name_, names_.end()));
  MoveTo(entry, nullptr);
}

void OpenFileTable::Install(const EntryRef& entry, const FileRef& file) {
  MoveTo(entry, &closable_);
  MutexLock lock(entry->mutex_);
  entry->file_ = file;
}

void OpenFileTable::MoveTo(const EntryRef& entry, std::list<EntryRef>* list) {
  std::list<EntryRef>* const from = std::exchange(entry->list_, list);
  if (from != nullptr && list != nullptr) {
    list->splice(list->end(), *from, entry->place_);
  } else if (from != nullptr) {
    from->erase(entry->place_);
    open_count_.fetch_sub(1, std::memory_order_relaxed);
  } else if (list != nullptr) {
    entry->place_ = list->insert(list->end(), entry);
    open_count_.fetch_add(1, std::memory_order_relaxed);
  }
}

absl::StatusOr<FileRef> OpenFileTable::Reopen(const EntryRef& entry) {
  if (FileRef file = entry->Use()) return file;
  if (entry->name_ == names_.end()) return FileError("open", entry->handle_->path(), ENOENT);
  GYRE_ASSIGN_OR_RETURN(FileRef file, disk_.Open(std::string(entry->name_->first), entry->mode_));
  reopen_count_.fetch_add(1, std::memory_order_relaxed);
  Install(entry, file);
  return file;
}

absl::StatusOr<FileRef> OpenFileTable::Acquire(const EntryRef& entry) {
  if (FileRef file = entry->Use()) return file;
  for (size_t limit = capacity_;; limit /= 2) {
    TryShrinkBelow(limit);
    MutexLock lock(mutex_);
    absl::StatusOr<FileRef> file = Reopen(entry);
    // When the process is out of descriptors, the cache gives up more of its own.
    if (!absl::IsResourceExhausted(file.status()) || limit == 0) return file;
  }
}

absl::Status OpenFileTable::Sync(const EntryRef& entry) {
  const absl::StatusOr<FileRef> file = Acquire(entry);
  if (file.ok()) return entry->Sync(**file);
  MutexLock lock(mutex_);
  return entry->name_ == names_.end() ? entry->OnSyncEnded(absl::OkStatus()) : file.status();
}

OpenFileTable::EntryRef OpenFileTable::FindIdle() {
  // Closing a dirty file takes a sync, so a clean file goes first if one is near.
  constexpr int kMaxDirtyPassed = 32;
  EntryRef first_dirty;
  int dirty_count = 0;
  for (size_t steps = 2 * closable_.size(); steps > 0 && dirty_count < kMaxDirtyPassed; --steps) {
    const EntryRef& entry = closable_.front();
    MoveTo(entry, &closable_);
    MutexLock lock(entry->mutex_);
    const bool was_used = std::exchange(entry->was_used_, false);
    if (was_used || entry->file_->reference_count() > 1) continue;
    if (!entry->is_dirty_) return entry;
    if (dirty_count++ == 0) first_dirty = entry;
  }
  return first_dirty;
}

FileRef OpenFileTable::TryClose(const EntryRef& entry) {
  MutexLock lock(entry->mutex_);
  if (entry->list_ != &closable_ || entry->is_dirty_ || entry->file_->reference_count() > 1) {
    return FileRef();
  }
  MoveTo(entry, nullptr);
  return std::exchange(entry->file_, FileRef());
}

bool OpenFileTable::TryShrinkBelow(size_t count) {
  while (true) {
    // Declared before the locks, so that the file is closed outside them.
    EntryRef idle;
    FileRef closing;
    {
      MutexLock lock(mutex_);
      if (closable_.size() + pinned_.size() < count) return true;
      idle = FindIdle();
      if (idle == nullptr) return false;
      closing = TryClose(idle);
    }
    if (closing) continue;
    // The next caller that may block closes the surplus.
    if (!MayBlock()) return false;
    // The kernel may forget the failed write-back of a closed file. The entry keeps the error for
    // the owner's next sync.
    if (const FileRef file = idle->Use()) idle->Sync(*file).IgnoreError();
    MutexLock lock(mutex_);
    closing = TryClose(idle);
  }
}

bool OpenFileTable::TryMakeRoomForPin() {
  if (pinned_.size() < capacity_ / 2) return true;
  // A pin ends without a call, so each new pin examines a few of the oldest.
  constexpr size_t kMaxExamined = 4;
  for (size_t steps = std::min(pinned_.size(), kMaxExamined); steps > 0; --steps) {
    const EntryRef& entry = pinned_.front();
    MutexLock lock(entry->mutex_);
    entry->may_be_pinned_ = entry->file_->reference_count() > 1;
    MoveTo(entry, entry->may_be_pinned_ ? &pinned_ : &closable_);
    if (!entry->may_be_pinned_) return true;
  }
  return false;
}

FileRef OpenFileTable::Pin(const EntryRef& entry) {
  {
    MutexLock lock(entry->mutex_);
    if (entry->may_be_pinned_) return entry->file_;
  }
  if (MayBlock()) {
    FileRef file = Acquire(entry).value_or(FileRef());
    MutexLock lock(mutex_);
    return KeepPinned(entry, std::move(file));
  }
  // The lock is held over opening, renaming and removing.
  if (!mutex_.TryLock()) return FileRef();
  FileRef file = KeepPinned(entry, entry->Use());
  mutex_.Unlock();
  return file;
}

FileRef OpenFileTable::KeepPinned(const EntryRef& entry, FileRef file) {
  if (!file || entry->list_ != &closable_) return file;
  if (!TryMakeRoomForPin()) return FileRef();
  MoveTo(entry, &pinned_);
  MutexLock entry_lock(entry->mutex_);
  entry->may_be_pinned_ = true;
  return file;
}

// A second reference to a handle is a reader's slice. A reader that still searches its segment has
// no slice yet, so other files stay too, but not the thousands of a mass deletion.
bool OpenFileTable::OutlivesItsName(const Entry& entry) const {
  return entry.handle_->reference_count() > 1 || removed_.size() < capacity_ / 4;
}

void OpenFileTable::OpenForReaders(const std::string& path) {
  for (auto [name, end] = names_.equal_range(path); name != end; ++name) {
    // A removal frees space, so it goes on even when the file cannot be opened.
    if (OutlivesItsName(*name->second)) Reopen(name->second).IgnoreError();
  }
}

void OpenFileTable::OnRemoved(const std::string& path) {
  for (auto [name, end] = names_.equal_range(path); name != end; name = names_.erase(name)) {
    const EntryRef& entry = name->second;
    entry->name_ = names_.end();
    if (entry->list_ != nullptr && OutlivesItsName(*entry)) MoveTo(entry, &removed_);
  }
}

absl::Status OpenFileTable::Remove(const std::string& path) {
  const auto is_known = [&] {
    MutexLock lock(mutex_);
    return names_.contains(path);
  };
  if (!is_known()) return disk_.Remove(path);
  const FileRef blocks = HoldBlocks(disk_, path);
  MutexLock lock(mutex_);
  OpenForReaders(path);
  GYRE_RETURN_IF_ERROR(disk_.Remove(path));
  OnRemoved(path);
  return absl::OkStatus();
}

absl::Status OpenFileTable::Rename(const std::string& from, const std::string& to) {
  if (from == to) return disk_.Rename(from, to);
  const FileRef blocks = HoldBlocks(disk_, to);
  MutexLock lock(mutex_);
  OpenForReaders(to);
  GYRE_RETURN_IF_ERROR(disk_.Rename(from, to));
  OnRemoved(to);
  // The paths inside a directory sort before the character that follows the slash.
  static_assert('/' + 1 == '0');
  const std::pair inside(names_.lower_bound(from + '/'), names_.lower_bound(from + '0'));
  std::vector<EntryRef> moved;
  for (auto [name, end] : {names_.equal_range(from), inside}) {
    for (; name != end; ++name) moved.push_back(name->second);
  }
  for (const EntryRef& entry : moved) {
    auto node = names_.extract(entry->name_);
    entry->renamed_path_ =
        std::make_unique<std::string>(absl::StrCat(to, node.key().substr(from.size())));
    node.key() = *entry->renamed_path_;
    entry->name_ = names_.insert(std::move(node));
  }
  return absl::OkStatus();
}

OpenFileStats OpenFileTable::stats() const {
  return {open_count_.load(std::memory_order_relaxed),
          reopen_count_.load(std::memory_order_relaxed)};
}

}  // namespace gyre
