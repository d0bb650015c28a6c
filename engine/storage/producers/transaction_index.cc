#include "engine/storage/producers/transaction_index.h"

#include <algorithm>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/base/limited_log.h"
#include "engine/base/status_macros.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr absl::string_view kAbortedFileSuffix = ".txnindex";
constexpr int64_t kAbortedEntryBytes = AbortedTransaction::kStoredBytes;

}  // namespace

std::string TransactionIndex::PathOf(int64_t base_offset) const {
  return absl::StrCat(location_.directory, "/",
                      LogSegment::FileName(base_offset, kAbortedFileSuffix));
}

int64_t TransactionIndex::NextBase(int64_t base_offset) const {
  LogSegmentRef next;
  segments_.SegmentFor(base_offset, &next);
  return next ? next->base_offset() : INT64_MAX;
}

bool TransactionIndex::HasSegment(int64_t base_offset) const {
  LogSegmentRef next;
  const LogSegmentRef segment = segments_.SegmentFor(base_offset, &next);
  return segment && segment->base_offset() == base_offset;
}

void TransactionIndex::SetCount(int64_t count) {
  const int64_t added = count - std::exchange(count_, count);
  if (budget_ != nullptr) budget_->AddAborts(added);
}

absl::Status TransactionIndex::CheckRoom() const {
  if (budget_ == nullptr || budget_->HasRoomForAbort(count_)) return absl::OkStatus();
  const std::string why = absl::StrCat(
      "the broker's partitions have reached their limit of ", budget_->max_aborts(),
      " aborted transactions, and this partition holds ", count_,
      ". Delete old records or shorten their retention, or raise --max_producer_states");
  GYRE_LOG_EVERY(WARNING, 10) << location_.directory << ": a transaction is refused: " << why;
  return absl::ResourceExhaustedError(why);
}

int64_t TransactionIndex::Load(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    const std::optional<int64_t> base = LogSegment::ParseFileName(name, kAbortedFileSuffix);
    if (!base.has_value() || !HasSegment(*base)) continue;
    const absl::Status loaded =
        entries_.Load(*location_.file_system, PathOf(*base), *base, NextBase(*base));
    LOG_IF(WARNING, !loaded.ok()) << loaded.message() << "; rebuilding it from the log";
    if (!loaded.ok() || entries_.CountEndingIn(*base, NextBase(*base)) == 0)
      outdated_.insert(*base);
  }
  Recount();
  return outdated_.empty() ? INT64_MAX : *outdated_.begin();
}

absl::Status TransactionIndex::CutAtLogEnd() {
  const LogSegmentRef active = segments_.Active();
  const int64_t end_offset = active->extent().end_offset;
  if (entries_.CountEndingIn(end_offset, INT64_MAX) == 0) return absl::OkStatus();
  entries_.Replace(end_offset, INT64_MAX, {});
  Recount();
  outdated_.insert(active->base_offset());
  const absl::StatusOr<FileRef> file =
      location_.file_system->Open(PathOf(active->base_offset()), OpenMode::kReadWrite);
  if (absl::IsNotFound(file.status())) return absl::OkStatus();
  GYRE_RETURN_IF_ERROR(file.status());
  GYRE_ASSIGN_OR_RETURN(const int64_t size_bytes, (*file)->SizeBytes());
  const int64_t kept_count = entries_.CountEndingIn(active->base_offset(), first_unsaved_offset_);
  GYRE_RETURN_IF_ERROR((*file)->Truncate(std::min(size_bytes, kept_count * kAbortedEntryBytes)));
  return (*file)->Sync();
}

void TransactionIndex::Correct(int64_t from_offset, int64_t end_offset,
                               absl::Span<const AbortedTransaction> found) {
  if (found.empty() && entries_.empty()) return;
  for (const LogSegmentRef& segment : segments_.All()) {
    const int64_t from = std::max(from_offset, segment->base_offset());
    const int64_t end = std::min(end_offset, NextBase(segment->base_offset()));
    if (from >= end) continue;
    const auto in_segment = absl::MakeConstSpan(
        std::ranges::lower_bound(found, from, {}, &AbortedTransaction::last_offset),
        std::ranges::lower_bound(found, end, {}, &AbortedTransaction::last_offset));
    // Equal entries prove nothing: a killed process may have left them in the page cache only.
    if (in_segment.empty() && entries_.CountEndingIn(from, end) == 0) continue;
    entries_.Replace(from, end, in_segment);
    outdated_.insert(segment->base_offset());
  }
  Recount();
}

void TransactionIndex::Add(const AbortedTransaction& transaction) {
  entries_.Add(transaction);
  first_unsaved_offset_ = std::min(first_unsaved_offset_, transaction.last_offset);
  SetCount(count_ + 1);
  if (budget_ == nullptr || budget_->abort_count() < budget_->max_aborts() / 2) return;
  GYRE_LOG_EVERY(WARNING, 600) << "the partitions hold " << budget_->abort_count()
                               << " aborted transactions, " << count_ << " of them in "
                               << location_.directory << "; new transactions are refused at "
                               << budget_->max_aborts()
                               << ". Shorten the retention, or raise --max_producer_states";
}

absl::Status TransactionIndex::Save() {
  for (; !outdated_.empty(); outdated_.erase(outdated_.begin())) {
    if (HasSegment(*outdated_.begin())) GYRE_RETURN_IF_ERROR(Rewrite(*outdated_.begin()));
  }
  if (first_unsaved_offset_ != INT64_MAX) GYRE_RETURN_IF_ERROR(AppendUnsaved());
  first_unsaved_offset_ = INT64_MAX;
  return absl::OkStatus();
}

absl::Status TransactionIndex::Rewrite(int64_t base_offset) {
  const std::string bytes =
      EncodeAbortedTransactions(entries_.EndingIn(base_offset, NextBase(base_offset)));
  // Atomic, because a file that a crash has left short would look whole.
  if (!bytes.empty()) return location_.file_system->WriteFileAtomically(PathOf(base_offset), bytes);
  absl::Status removed = location_.file_system->Remove(PathOf(base_offset));
  if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
  return location_.file_system->SyncDirectory(location_.directory);
}

absl::Status TransactionIndex::AppendUnsaved() {
  const std::string bytes =
      EncodeAbortedTransactions(entries_.EndingIn(first_unsaved_offset_, INT64_MAX));
  if (bytes.empty()) return absl::OkStatus();
  const int64_t base_offset = segments_.Active()->base_offset();
  const int64_t position =
      entries_.CountEndingIn(base_offset, first_unsaved_offset_) * kAbortedEntryBytes;
  GYRE_ASSIGN_OR_RETURN(const FileRef file,
                        location_.file_system->Open(PathOf(base_offset), OpenMode::kCreate));
  GYRE_RETURN_IF_ERROR(file->WriteAll(position, bytes.data(), bytes.size()));
  if (absl::Status synced = file->Sync(); !synced.ok()) {
    // The kernel may have given up the page that the new entries share with older entries.
    outdated_.insert(base_offset);
    return synced;
  }
  return position == 0 ? location_.file_system->SyncDirectory(location_.directory)
                       : absl::OkStatus();
}

void TransactionIndex::ForgetRemovedSegments() {
  const int64_t first_base = segments_.Oldest()->base_offset();
  if (entries_.CountEndingIn(0, first_base) == 0) return;
  entries_.Replace(0, first_base, {});
  Recount();
}

absl::Status TransactionIndex::Reload(int64_t base_offset, int64_t end_offset) {
  if (entries_.CountEndingIn(base_offset, end_offset) == 0) return absl::OkStatus();
  absl::Status loaded =
      entries_.Load(*location_.file_system, PathOf(base_offset), base_offset, end_offset);
  if (absl::IsNotFound(loaded)) {
    entries_.Replace(base_offset, end_offset, {});
    loaded = absl::OkStatus();
  }
  Recount();
  return loaded;
}

void TransactionIndex::OnRelocated() {
  first_unsaved_offset_ = INT64_MAX;
  outdated_.clear();
}

}  // namespace gyre
