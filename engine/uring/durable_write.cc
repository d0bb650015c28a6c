#include "engine/uring/durable_write.h"

#include <cerrno>

namespace gyre::uring {

bool DurableWrite::TryStart(Ring& ring, Token token, FileOperation& operation,
                            int registered_index) {
  ring_ = &ring;
  operation_ = &operation;
  token_ = token;
  registered_index_ = registered_index;
  if (!operation.has_separate_sync || !ring.has_free_file_worker()) return TryWriteWithSync();
  step_ = Step::kWrite;
  ring.WriteFile(token, *operation.file, operation.position, operation.parts, /*part_count=*/1);
  return true;
}

std::optional<IoResult> DurableWrite::OnCompletion(IoResult result) {
  switch (step_) {
    case Step::kWriteWithSync:
      return result;
    case Step::kWrite:
      if (!result.ok()) return result;
      if (!ring_->has_free_file_worker()) break;
      step_ = Step::kSync;
      written_ = result;
      ring_->SyncFile(token_, *operation_->file);
      return std::nullopt;
    case Step::kSync:
      if (NotBegun(result)) break;
      return result.ok() ? written_ : result;
  }
  // The sync has no worker, and a direct write with RWF_DSYNC usually needs none.
  return TryWriteWithSync() ? std::nullopt : std::optional(IoResult::Error(EAGAIN));
}

bool DurableWrite::TryWriteWithSync() {
  step_ = Step::kWriteWithSync;
  operation_->has_separate_sync = false;
  return ring_->TryWriteFileDurably(token_, *operation_->file, operation_->position,
                                    *operation_->parts, registered_index_);
}

}  // namespace gyre::uring
