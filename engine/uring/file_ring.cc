#include "engine/uring/file_ring.h"

#include <algorithm>
#include <cerrno>
#include <optional>
#include <utility>

#include "engine/fs/file_closer.h"
#include "engine/uring/inline_writer.h"
#include "glog/logging.h"

namespace gyre::uring {
namespace {

// How soon a sync that waits for its file's turn asks again.
constexpr int64_t kTurnRetryNs = 1'000'000;

}  // namespace

FileRing::FileRing(std::unique_ptr<Ring> ring, size_t max_in_flight)
    : ring_(std::move(ring)), slots_(max_in_flight) {
  free_slots_.reserve(max_in_flight);
  deferred_syncs_.reserve(2 * max_in_flight);
  for (size_t slot = max_in_flight; slot > 0; --slot) {
    free_slots_.push_back(static_cast<uint32_t>(slot - 1));
  }
}

FileRing::~FileRing() { DCHECK_EQ(in_flight(), 0u) << "a file operation outlives its ring"; }

void FileRing::Submit(FileOperation* operation) {
  if (InlineWriter::TrySubmit(operation, *this)) return;
  queue_.Push(operation);
  // Only the first of many has to wake the owner.
  if (parked_.load(std::memory_order_seq_cst) &&
      parked_.exchange(false, std::memory_order_seq_cst)) {
    ring_->Wake();
  }
}

void FileRing::OnThreadStart() {
  const absl::Status attached = ring_->Attach();
  CHECK(attached.ok()) << attached;
  SetFreesFilesInBackground(true);
}

void FileRing::OnThreadStop() {
  // Submitters wait for their answers; a sync that is under way is not ours to
  // abandon.
  while (SubmitQueued() || in_flight() > 0 || !queue_.Empty()) Reap(in_flight() > 0 ? -1 : 0);
  SetFreesFilesInBackground(false);
}

bool FileRing::RunOnce(int64_t now_ns) {
  const bool submitted = SubmitQueued();
  const size_t completed = Reap(0);
  return submitted || completed > 0;
}

void FileRing::Wait(int64_t now_ns, int64_t deadline_ns) {
  const int64_t wait_ns = deadline_ns == kNever ? -1 : std::max<int64_t>(deadline_ns - now_ns, 0);
  parked_.store(true, std::memory_order_seq_cst);
  // With every slot taken the queue cannot move, and a completion ends the wait.
  const bool may_sleep = queue_.Empty() || free_slots_.empty();
  Reap(may_sleep ? wait_ns : 0);
  parked_.store(false, std::memory_order_seq_cst);
}

void FileRing::Wake() { ring_->Wake(); }

void FileRing::StartDeferredSyncs() {
  const size_t count = deferred_syncs_.size();
  for (size_t i = 0; i < count; ++i) Start(deferred_syncs_[i]);
  deferred_syncs_.erase(deferred_syncs_.begin(),
                        deferred_syncs_.begin() + static_cast<ptrdiff_t>(count));
}

bool FileRing::SubmitQueued() {
  StartDeferredSyncs();
  bool any = false;
  while (!free_slots_.empty()) {
    MpscNode* node = queue_.Pop();
    if (node == nullptr) break;
    const uint32_t slot = free_slots_.back();
    free_slots_.pop_back();
    slots_[slot].operation = static_cast<FileOperation*>(node);
    Start(slot);
    any = true;
  }
  return any;
}

void FileRing::Start(uint32_t slot) {
  FileOperation& operation = *slots_[slot].operation;
  const Token token = {OpKind::kFile, slot, slots_[slot].generation};
  switch (operation.kind) {
    case FileOperation::Kind::kRead:
      ring_->ReadFile(token, *operation.file, operation.position, operation.parts,
                      operation.part_count);
      return;
    case FileOperation::Kind::kWrite:
      ring_->WriteFile(token, *operation.file, operation.position, operation.parts,
                       operation.part_count);
      return;
    case FileOperation::Kind::kWriteDurably:
      if (!slots_[slot].durable_write.TryStart(*ring_, token, operation,
                                               RegisteredIndexOf(operation.arena))) {
        OnCompletion({.token = token, .result = IoResult::Error(EAGAIN)});
      }
      return;
    case FileOperation::Kind::kSync:
      if (operation.prefix_bytes == 0 && operation.file->TryBeginSync()) {
        ring_->SyncFile(token, *operation.file);
      } else if (operation.prefix_bytes > 0 && operation.file->TryBeginPrefixSync()) {
        ring_->SyncFilePrefix(token, *operation.file, operation.prefix_bytes);
      } else {
        deferred_syncs_.push_back(slot);
      }
      return;
  }
}

int FileRing::RegisteredIndexOf(const std::shared_ptr<const iovec>& arena) {
  if (arena == nullptr) return -1;
  if (arena_ == nullptr) {
    arena_ = arena;
    const absl::Status registered = ring_->RegisterBuffers({arena.get(), 1});
    is_arena_registered_ = registered.ok();
    LOG_IF(INFO, !registered.ok() && !absl::IsUnimplemented(registered))
        << "each durable write pins its pages, which costs a little CPU: " << registered.message();
  }
  return arena == arena_ && is_arena_registered_ ? 0 : -1;
}

size_t FileRing::Reap(int64_t wait_ns) {
  if (!deferred_syncs_.empty()) {
    wait_ns = wait_ns < 0 ? kTurnRetryNs : std::min(wait_ns, kTurnRetryNs);
  }
  Completion completions[64];
  const size_t count = ring_->SubmitAndReap(absl::MakeSpan(completions), wait_ns);
  for (size_t i = 0; i < count; ++i) OnCompletion(completions[i]);
  return count;
}

void FileRing::OnCompletion(const Completion& completion) {
  const uint32_t index = completion.token.slot;
  CHECK(index < slots_.size() && slots_[index].generation == completion.token.generation)
      << "a file completion that nobody waits for";
  Slot& slot = slots_[index];
  IoResult result = completion.result;
  if (slot.operation->kind == FileOperation::Kind::kWriteDurably) {
    const std::optional<IoResult> end = slot.durable_write.OnCompletion(result);
    if (!end.has_value()) return;
    result = *end;
  }
  FileOperation* operation = std::exchange(slot.operation, nullptr);
  ++slot.generation;
  free_slots_.push_back(index);
  const bool is_sync = operation->kind == FileOperation::Kind::kSync;
  if (is_sync) {
    const int error = operation->file->EndSync(NotBegun(result) ? 0 : result.error());
    if (error != 0) result = IoResult::Error(error);
  }
  // What was interrupted had begun: a read or write may be repeated, a sync must not
  // (see PosixFile::Sync).
  const bool repeats = result.error() == EINTR && !is_sync;
  operation->result = NotBegun(result) || repeats ? CarryOut(*operation) : result;
  // The last use: on_done may free it or submit it again.
  operation->on_done(operation);
}

}  // namespace gyre::uring
