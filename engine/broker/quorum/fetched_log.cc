#include "engine/broker/quorum/fetched_log.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "engine/record/record_batch.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Empty if the whole batch in `bytes` may follow `end`.
std::string WhyBatchCannotFollow(LogBorder end, absl::string_view bytes, int32_t leader_epoch) {
  const RecordBatchView batch(bytes);
  if (batch.crc() != ComputeBatchCrc(bytes)) return "has a wrong checksum";
  if (Offset(batch.base_offset()) != end.end_offset) {
    return absl::StrCat("begins at offset ", batch.base_offset());
  }
  if (batch.leader_epoch() < end.epoch || batch.leader_epoch() > leader_epoch) {
    return absl::StrCat("has epoch ", batch.leader_epoch(), ", outside ", end.epoch, " to ",
                        leader_epoch);
  }
  if (batch.record_count() != int64_t{batch.last_offset_delta()} + 1) return "lacks records";
  return batch.codec() == Codec::kNone ? "" : "is compressed";
}

bool LiesWithin(LogBorder own, LogBorder limit) {
  return own.epoch <= limit.epoch && own.end_offset <= limit.end_offset;
}

}  // namespace

std::optional<FetchedLog::Batch> FetchedLog::LastBatchWithin(LogBorder limit) const {
  const auto beyond = std::ranges::partition_point(
      tail_, [limit](const Batch& batch) { return LiesWithin(batch.border, limit); });
  if (beyond != tail_.begin()) return *std::prev(beyond);
  return LiesWithin(committed_, limit) ? last_committed_ : std::nullopt;
}

absl::StatusOr<absl::string_view> FetchedLog::Append(absl::string_view records,
                                                     int32_t leader_epoch) {
  std::vector<Batch> added;
  LogBorder border = end();
  const auto refusal = [&border](absl::string_view why) {
    return absl::InvalidArgumentError(
        absl::StrCat("the batch for offset ", border.end_offset.value(), " ", why));
  };
  absl::string_view rest = records;
  while (!rest.empty()) {
    const BatchShape shape = CheckBatchShape(rest);
    const bool is_cut = shape == BatchShape::kIncomplete || rest.size() < batch::kHeaderBytes;
    if (is_cut && !added.empty()) break;
    if (shape != BatchShape::kOk) {
      return refusal(absl::StrCat("is malformed (", BatchShapeName(shape), ")"));
    }
    const RecordBatchView batch(rest);
    const absl::string_view bytes = rest.substr(0, static_cast<size_t>(batch.size_bytes()));
    const std::string why = WhyBatchCannotFollow(border, bytes, leader_epoch);
    if (!why.empty()) return refusal(why);
    border = {Offset(batch.next_offset()), batch.leader_epoch()};
    added.push_back(
        {Offset(batch.base_offset()), border, batch.crc(), static_cast<int32_t>(bytes.size())});
    rest.remove_prefix(bytes.size());
  }
  records.remove_suffix(rest.size());
  tail_.insert(tail_.end(), added.begin(), added.end());
  uncommitted_bytes_ += std::ssize(records);
  return records;
}

void FetchedLog::CommitBelow(Offset offset) {
  for (; !tail_.empty() && tail_.front().border.end_offset <= offset; tail_.pop_front()) {
    last_committed_ = tail_.front();
    committed_ = tail_.front().border;
    uncommitted_bytes_ -= tail_.front().size_bytes;
  }
}

absl::Status FetchedLog::TruncateToMatch(LogBorder leaders) {
  const auto is_lacking = [leaders](LogBorder own) {
    return own.end_offset > Offset(0) && !LiesWithin(own, leaders);
  };
  const std::string claim = absl::StrCat("its log diverges at offset ", leaders.end_offset.value(),
                                         " of epoch ", leaders.epoch);
  if (is_lacking(committed_)) {
    return absl::DataLossError(absl::StrCat(claim, ", but the records below offset ",
                                            committed_.end_offset.value(), " were committed"));
  }
  if (!is_lacking(end())) return absl::InvalidArgumentError(claim + ", behind this broker's copy");
  for (; is_lacking(end()); tail_.pop_back()) uncommitted_bytes_ -= tail_.back().size_bytes;
  return absl::OkStatus();
}

void FetchedLog::CheckInvariants() const {
  LogBorder before = committed_;
  int64_t size_bytes = 0;
  CHECK_GE(before.end_offset, Offset(0));
  for (const Batch& batch : tail_) {
    CHECK_EQ(batch.base_offset, before.end_offset);
    CHECK_GT(batch.border.end_offset, before.end_offset);
    CHECK_GE(batch.border.epoch, before.epoch);
    before = batch.border;
    size_bytes += batch.size_bytes;
  }
  CHECK_EQ(size_bytes, uncommitted_bytes_);
}

}  // namespace gyre
