#include "tests/unit/storage/cleaning/cleaning_fixture.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/record/compression.h"
#include "engine/record/record.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

constexpr absl::string_view kAbortKey("\0\0\0\0", 4);
constexpr absl::string_view kCommitKey("\0\0\0\1", 4);

std::vector<SeenRecord> RecordsOf(const RecordBatchView& batch) {
  std::vector<SeenRecord> records;
  const std::string payload = Decompress(batch.codec(), batch.payload()).value_or("");
  RecordReader reader(batch, payload);
  for (Record record; reader.Next(&record);) {
    records.push_back({record.offset, record.timestamp, std::string(record.key.value_or("")),
                       std::optional<std::string>(record.value)});
  }
  return records;
}

}  // namespace

std::string KeyedBatch(absl::string_view records, const BatchOptions& options, int64_t timestamp) {
  BatchBuilder builder(options);
  for (const absl::string_view record : absl::StrSplit(records, ' ')) {
    const std::vector<absl::string_view> parts = absl::StrSplit(record, '=');
    builder.Add(timestamp, parts[0], parts.size() > 1 ? std::optional(parts[1]) : std::nullopt);
  }
  return builder.Build();
}

BatchOptions InTransaction(int64_t producer_id, int64_t offset) {
  return {.base_offset = offset,
          .is_transactional = true,
          .producer_id = producer_id,
          .producer_epoch = 0,
          .base_sequence = 0};
}

std::string Marker(int64_t producer_id, int64_t offset, bool commits) {
  BatchOptions options = InTransaction(producer_id, offset);
  options.is_control = true;
  options.base_sequence = kNoSequence;
  return BatchBuilder(options)
      .Add(kTestNow, commits ? kCommitKey : kAbortKey, std::string(6, '\0'))
      .Build();
}

CleaningFixture::CleaningFixture(uint64_t seed, FlushMode mode) : LogFixture(mode, seed) {
  file_io.set_immediate(true);
  options.file_system = &cached_disk;
  options.config.is_compacted = true;
  options.config.min_cleanable_dirty_ratio = 0;
  options.config.delete_retention_ms = 1000;
  Create();
  Restart();
}

void CleaningFixture::WriteSegment(int64_t base_offset, absl::string_view batches,
                                   const std::vector<AbortedTransaction>& aborted) {
  const std::string path = absl::StrCat(kPath, "/", LogSegment::FileName(base_offset, ""));
  ASSERT_TRUE(disk.WriteFileAtomically(path + ".log", batches).ok());
  if (aborted.empty()) return;
  ASSERT_TRUE(
      disk.WriteFileAtomically(path + ".txnindex", EncodeAbortedTransactions(aborted)).ok());
}

void CleaningFixture::Restart() {
  const int64_t cleaned_offset = log->cleaned_offset();
  Open(/*clean=*/false, log->synced_offset());
  log->set_cleaned_offset(cleaned_offset);
  cleaner = std::make_unique<LogCleaner>(
      LogCleanerOptions{cleaner_config, &clock, 7, [this] { return std::vector{log}; }});
}

void CleaningFixture::Roll() {
  EXPECT_EQ(log->MaybeRollAt(log->log_end_offset()), absl::OkStatus());
}

void CleaningFixture::AddSegment(const std::string& batch) {
  Add(batch);
  Roll();
}

void CleaningFixture::AddAsCoordinator(std::string batch) {
  gyre::Append append(std::move(batch), 0);
  append.request.origin = AppendOrigin::kCoordinator;
  log->Append(&append.request);
  EXPECT_EQ(append.request.error, ErrorCode::kNone) << append.request.message;
  log->OnCommitted(log->committable_offset());
}

void CleaningFixture::RemoveDueFiles() {
  while (cleaner->deleted_files().TryRemoveOne()) {
  }
}

std::vector<SeenRecord> CleaningFixture::Consume() {
  std::vector<SeenRecord> seen;
  const int64_t start = log->log_start_offset();
  std::vector<AbortedTransaction> coming =
      log->aborted_transactions().Overlapping(start, INT64_MAX);
  std::set<int64_t> aborting;
  for (int64_t offset = start; offset < log->log_end_offset();) {
    const ReadResult read = Read(offset, /*max_bytes=*/1);
    const std::string bytes = BytesOf(read.slice);
    // Another thread may append, and then compact away all that lay below this read's log end.
    if (bytes.empty() && read.next_offset == read.log_end_offset &&
        read.next_offset < log->log_end_offset()) {
      offset = read.next_offset;
      continue;
    }
    if (bytes.empty()) {
      ADD_FAILURE() << "no batch leads from offset " << offset << " to the log end";
      break;
    }
    const RecordBatchView batch(bytes);
    std::erase_if(coming, [&](const AbortedTransaction& transaction) {
      if (transaction.first_offset > batch.last_offset()) return false;
      aborting.insert(transaction.producer_id);
      return true;
    });
    for (SeenRecord& record : RecordsOf(batch)) {
      if (batch.is_control()) {
        if (record.key == kAbortKey) aborting.erase(batch.producer_id());
      } else if (record.offset >= start && !aborting.contains(batch.producer_id())) {
        seen.push_back(std::move(record));
      }
    }
    offset = batch.next_offset();
  }
  return seen;
}

std::string CleaningFixture::Text() {
  std::string text;
  for (const SeenRecord& record : Consume()) {
    absl::StrAppend(&text, text.empty() ? "" : " ", record.offset, ":", record.key,
                    record.value.has_value() ? "=" : "", record.value.value_or(""));
  }
  return text;
}

int64_t CleaningFixture::CountFiles(absl::string_view suffix) {
  return std::ranges::count_if(disk.List(kPath).value(), [&](const std::string& name) {
    return absl::EndsWith(name, suffix);
  });
}

}  // namespace gyre
