#include "engine/fs/file_io.h"

#include <cerrno>

#include "absl/status/status.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Returns `on_success`, or the error of the sync.
IoResult ResultOf(const absl::Status& synced, IoResult on_success) {
  if (synced.ok()) return on_success;
  LOG(ERROR) << synced.message();
  return IoResult::Error(absl::IsResourceExhausted(synced) ? ENOSPC : EIO);
}

}  // namespace

IoResult CarryOut(const FileOperation& operation) {
  DCHECK(operation.file);
  DCHECK(operation.kind != FileOperation::Kind::kWriteDurably || operation.part_count == 1);
  File& file = *operation.file;
  switch (operation.kind) {
    case FileOperation::Kind::kRead: {
      // A read may be short, so the first part that takes any bytes is enough.
      const iovec* part = operation.parts;
      const iovec* const end = part + operation.part_count;
      while (part != end && part->iov_len == 0) ++part;
      if (part == end) return IoResult::Bytes(0);
      return file.ReadAt(operation.position, part->iov_base, part->iov_len);
    }
    case FileOperation::Kind::kWrite:
      return file.WriteVAt(operation.position, operation.parts, operation.part_count);
    case FileOperation::Kind::kWriteDurably: {
      const IoResult written =
          file.WriteVAt(operation.position, operation.parts, operation.part_count);
      return written.ok() ? ResultOf(file.Sync(), written) : written;
    }
    case FileOperation::Kind::kSync:
      return ResultOf(
          operation.prefix_bytes > 0 ? file.SyncPrefix(operation.prefix_bytes) : file.Sync(),
          IoResult::Bytes(0));
  }
  return IoResult::Error(EINVAL);
}

}  // namespace gyre
