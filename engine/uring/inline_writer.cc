#include "engine/uring/inline_writer.h"

#include <algorithm>
#include <cerrno>
#include <optional>
#include <utility>

#include "engine/concurrent/blocking.h"

namespace gyre::uring {
namespace {

thread_local InlineWriter* scoped_writer = nullptr;

}  // namespace

InlineWriter::Scope::Scope(InlineWriter& writer, int64_t now_ns) {
  writer.scope_ns_ = now_ns;
  scoped_writer = &writer;
}

InlineWriter::Scope::~Scope() { scoped_writer = nullptr; }

bool InlineWriter::TrySubmit(FileOperation* operation, FileIo& fallback) {
  if (!operation->may_be_inline || operation->kind != FileOperation::Kind::kWriteDurably)
    return false;
  InlineWriter* const writer = scoped_writer;
  if (writer == nullptr || !writer->is_idle() || writer->scope_ns_ < writer->paused_until_ns_)
    return false;
  // The write must not queue behind reads, which may be waiting for another disk.
  if (!writer->ring_.file_workers_are_idle() ||
      !writer->write_.TryStart(writer->ring_, kToken, *operation, /*registered_index=*/-1)) {
    return false;
  }
  writer->operation_ = operation;
  writer->fallback_ = &fallback;
  writer->began_ns_ = writer->scope_ns_;
  return true;
}

void InlineWriter::OnCompletion(IoResult result, int64_t now_ns) {
  const std::optional<IoResult> end = write_.OnCompletion(result);
  if (!end.has_value()) return;
  const bool is_undone = NotBegun(*end) || end->error() == EINTR;
  if (const int64_t taken_ns = now_ns - began_ns_; is_undone || taken_ns >= kSlowWriteNs) {
    paused_until_ns_ = now_ns + kPausePerSlowWrite * std::max(taken_ns, kSlowWriteNs);
  }
  FileOperation* const operation = std::exchange(operation_, nullptr);
  const BlockingScope scope(Blocking::kForbidden);
  if (is_undone) return fallback_->Submit(operation);
  operation->result = *end;
  operation->on_done(operation);
}

}  // namespace gyre::uring
