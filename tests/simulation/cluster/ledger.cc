#include "tests/simulation/cluster/ledger.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/record/record_batch.h"
#include "gtest/gtest.h"

namespace gyre::sim {

Batches SplitBatches(absl::string_view bytes) {
  Batches batches;
  while (!bytes.empty()) {
    if (const BatchShape shape = CheckBatchShape(bytes); shape != BatchShape::kOk) {
      ADD_FAILURE() << "a damaged batch: " << BatchShapeName(shape);
      break;
    }
    const RecordBatchView view(bytes);
    const absl::string_view batch = bytes.substr(0, static_cast<size_t>(view.size_bytes()));
    EXPECT_EQ(view.crc(), ComputeBatchCrc(batch));
    EXPECT_TRUE(batches.empty() ||
                RecordBatchView(batches.rbegin()->second).next_offset() == view.base_offset())
        << "the offsets jump to " << view.base_offset();
    batches.emplace(view.base_offset(), batch);
    bytes.remove_prefix(batch.size());
  }
  return batches;
}

std::string Ledger::name() const { return absl::StrCat(topic_, "-", partition_); }

void Ledger::OnAcknowledged(int64_t base_offset, absl::string_view batch) {
  Note(base_offset, batch).is_acknowledged = true;
}

void Ledger::OnRead(absl::string_view batch) { Note(RecordBatchView(batch).base_offset(), batch); }

Ledger::Entry& Ledger::Note(int64_t base_offset, absl::string_view batch) {
  const RecordBatchView view(batch);
  end_offset_ = std::max(end_offset_, base_offset + view.record_count());
  Entry& entry = entries_.try_emplace(base_offset, Entry{view.crc()}).first->second;
  EXPECT_EQ(entry.crc, view.crc()) << "a committed batch is lost: offset " << base_offset << " of "
                                   << name() << " has had two batches";
  return entry;
}

void Ledger::Judge(const Batches& log, bool is_whole) const {
  const int64_t start_offset = is_whole || log.empty() ? 0 : log.begin()->first;
  for (auto entry = entries_.lower_bound(start_offset); entry != entries_.end(); ++entry) {
    const auto found = log.find(entry->first);
    ASSERT_TRUE(found != log.end() && RecordBatchView(found->second).crc() == entry->second.crc)
        << "a committed batch is lost: offset " << entry->first << " of " << name() << " was "
        << (entry->second.is_acknowledged ? "acknowledged" : "read");
  }
  JudgeSequences(log);
}

void Ledger::JudgeSequences(const Batches& log) const {
  std::map<int64_t, int32_t> next_sequences;  // by producer id
  for (const auto& [offset, bytes] : log) {
    const RecordBatchView batch(bytes);
    if (!batch.has_producer() || batch.is_transactional()) continue;
    int32_t& next =
        next_sequences.try_emplace(batch.producer_id(), batch.base_sequence()).first->second;
    ASSERT_EQ(batch.base_sequence(), next)
        << "the batch at offset " << offset << " of " << name() << " is doubled or out of order";
    next += batch.record_count();
  }
}

}  // namespace gyre::sim
