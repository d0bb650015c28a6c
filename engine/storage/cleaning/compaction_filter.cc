#include "engine/storage/cleaning/compaction_filter.h"

#include <algorithm>
#include <cstddef>

#include "absl/container/inlined_vector.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/record/legacy_message.h"
#include "engine/storage/cleaning/cleaning_plan.h"

namespace gyre {

void CompactionFilter::NoteOpaque(int64_t offset, const absl::Status& why) {
  findings_.first_opaque_offset = std::min(findings_.first_opaque_offset, offset);
  findings_.unreadable.Update(why);
}

absl::StatusOr<CompactionFilter::Kind> CompactionFilter::Open(const SegmentReader& reader,
                                                              absl::string_view batch) {
  const RecordBatchView header = reader.header();
  auto outcome = TransactionOutcome::kCommitted;
  if (header.is_transactional() && !header.is_control()) {
    if (!outcomes_.has_value()) {
      GYRE_ASSIGN_OR_RETURN(
          outcomes_, TransactionOutcomes::Read(log_.segments, log_.markers_end_offset, pace_));
    }
    outcome = outcomes_->Of(header);
  }
  if (outcome == TransactionOutcome::kAborted) return Kind::kAborted;
  // After a restart the last stable offset does not wait for such a marker. An opaque batch would
  // keep all later tombstones, so a later round tries again.
  if (outcome == TransactionOutcome::kUnreplicated) return UnreplicatedMarkerError();
  if (outcome == TransactionOutcome::kOpen || IsLegacyMagic(header.magic())) {
    NoteOpaque(header.base_offset());
    return Kind::kOpaque;
  }
  const absl::Status opened = batch_filter_.Open(batch);
  if (opened.ok()) return Kind::kRecords;
  NoteOpaque(header.base_offset(), absl::DataLossError(absl::StrCat(
                                       reader.Where(), ": ", opened.message(),
                                       "; the batch at offset ", header.base_offset(), " is kept",
                                       absl::IsResourceExhausted(opened)
                                           ? " until --log_cleaner_dedupe_buffer_size is raised"
                                           : "")));
  return Kind::kOpaque;
}

absl::Status CompactionFilter::Learn(SegmentReader& reader, int64_t dirty_offset) {
  const RecordBatchView header = reader.header();
  if (header.last_offset() < dirty_offset || header.base_offset() >= unlearned_offset_)
    return absl::OkStatus();
  GYRE_ASSIGN_OR_RETURN(const absl::string_view batch, reader.Load());
  GYRE_ASSIGN_OR_RETURN(const Kind kind, Open(reader, batch));
  if (kind != Kind::kRecords || header.is_control()) return absl::OkStatus();
  absl::InlinedVector<KeyMap::KeyAt, KeyMap::kMaxPutsAtOnce> waiting;
  const auto put_waiting = [&] {
    const size_t count = keys_.PutSome(waiting);
    if (count < waiting.size()) unlearned_offset_ = waiting[count].offset;
    waiting.clear();
  };
  batch_filter_.ForEach([&](const KeyedRecord& record) {
    if (record.offset < dirty_offset || record.offset >= unlearned_offset_) return;
    if (record.key.has_value()) waiting.push_back({*record.key, record.offset});
    if (waiting.size() == KeyMap::kMaxPutsAtOnce) put_waiting();
  });
  put_waiting();
  return absl::OkStatus();
}

absl::StatusOr<CompactionFilter::Filtered> CompactionFilter::Filter(SegmentReader& reader,
                                                                    Transactions& transactions) {
  const RecordBatchView header = reader.header();
  if (header.is_transactional() && !header.is_control())
    transactions.unended.insert(header.producer_id());
  if (keys_.AreAllSuperseded(header.base_offset(), header.last_offset()))
    return WithoutRecords(header);
  GYRE_ASSIGN_OR_RETURN(const absl::string_view batch, reader.Load());
  if (header.base_offset() >= unlearned_offset_) return Filtered{batch, false};
  GYRE_ASSIGN_OR_RETURN(const Kind kind, Open(reader, batch));
  if (kind == Kind::kOpaque) return Filtered{batch, false};
  if (kind == Kind::kAborted || header.record_count() <= 0) return WithoutRecords(header);
  return header.is_control() ? FilterMarker(batch, transactions) : FilterRecords(batch);
}

CompactionFilter::Filtered CompactionFilter::FilterRecords(absl::string_view batch) {
  const RecordBatchView header(batch);
  const bool has_expired = HasExpired(header);
  int32_t kept_count = 0;
  int64_t first_tombstone_offset = -1;  // among the kept records
  is_kept_.clear();
  batch_filter_.ForEach([&](const KeyedRecord& record) {
    const bool is_kept = IsLastRecord(record.offset) ||
                         (record.key.has_value() && !(record.is_tombstone && has_expired) &&
                          !keys_.IsSuperseded(*record.key, record.offset));
    is_kept_.push_back(is_kept);
    if (!is_kept) return;
    ++kept_count;
    if (record.is_tombstone && first_tombstone_offset < 0) first_tombstone_offset = record.offset;
  });
  if (kept_count == 0) return WithoutRecords(header);
  const std::optional<int64_t> horizon_ms =
      first_tombstone_offset >= 0 ? KeepHorizon(header, IsLastRecord(first_tombstone_offset))
                                  : DeleteHorizonOf(header);
  if (kept_count == header.record_count() && horizon_ms == DeleteHorizonOf(header))
    return {batch, false};
  size_t index = 0;
  const auto keeps = [&](const KeyedRecord&) -> bool { return is_kept_[index++]; };
  return {batch_filter_.Rewrite(keeps, horizon_ms, log_.config.compression.levels)};
}

CompactionFilter::Filtered CompactionFilter::FilterMarker(absl::string_view batch,
                                                          Transactions& transactions) {
  const RecordBatchView header(batch);
  if (transactions.unended.erase(header.producer_id()) > 0 || !MayExpire(header))
    return {batch, false};
  transactions.spent_markers.push_back(header.base_offset());
  const bool is_last = IsLastRecord(header.last_offset());
  if (HasExpired(header) && !is_last) return WithoutRecords(header);
  const std::optional<int64_t> horizon_ms = KeepHorizon(header, is_last);
  if (horizon_ms == DeleteHorizonOf(header)) return {batch, false};
  return {batch_filter_.Rewrite([](const KeyedRecord&) { return true; }, horizon_ms, {})};
}

CompactionFilter::Filtered CompactionFilter::WithoutRecords(const RecordBatchView& header) {
  if (!IsHeaderNeeded(header)) return {};
  return {batch_filter_.Emptied(header), header.record_count() != 0};
}

bool CompactionFilter::IsHeaderNeeded(const RecordBatchView& header) const {
  // The last header leads consumers to the log end.
  if (IsLastRecord(header.last_offset())) return true;
  // A producer's last header holds its sequence or its epoch, should the snapshots be lost.
  const auto found = log_.producers.find(header.producer_id());
  if (found == log_.producers.end()) return false;
  const LogSnapshot::KnownProducer& producer = found->second;
  if (producer.last_data_offset >= 0) return header.last_offset() == producer.last_data_offset;
  return header.is_control() && header.producer_epoch() == producer.epoch;
}

bool CompactionFilter::MayExpire(const RecordBatchView& header) const {
  return header.last_offset() < std::min(unlearned_offset_, findings_.first_opaque_offset);
}

bool CompactionFilter::HasExpired(const RecordBatchView& header) const {
  return MayExpire(header) && DeleteHorizonOf(header).value_or(INT64_MAX) <= log_.now_ms;
}

std::optional<int64_t> CompactionFilter::KeepHorizon(const RecordBatchView& header,
                                                     bool is_for_last_record) {
  if (!MayExpire(header)) return DeleteHorizonOf(header);
  const int64_t horizon_ms =
      DeleteHorizonOf(header).value_or(TimeAfter(log_.now_ms, log_.config.delete_retention_ms));
  if (is_for_last_record) {
    findings_.last_record_horizon_ms = horizon_ms;
    findings_.last_offset = header.last_offset();
  } else {
    findings_.delete_horizon_ms = std::min(findings_.delete_horizon_ms, horizon_ms);
  }
  return horizon_ms;
}

}  // namespace gyre
