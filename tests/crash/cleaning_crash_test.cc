// Seeded lives of a log with rolls, retention and compaction, checked against the list of all its
// records. A life ends at every operation that changes the disk.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "glog/logging.h"
#include "gtest/gtest.h"
#include "tests/sanitized.h"
#include "tests/unit/storage/cleaning/cleaning_fixture.h"

namespace gyre {
namespace {

using testing::kSampleDivisor;

constexpr PowerLossMode kModes[] = {PowerLossMode::kKeepEverything, PowerLossMode::kDropUnsynced,
                                    PowerLossMode::kKeepPrefix, PowerLossMode::kKeepSubset};

class Life : public CleaningFixture {
 public:
  explicit Life(uint64_t seed) : CleaningFixture(seed), random_(seed) {
    FLAGS_minloglevel = google::GLOG_FATAL;
    LogConfig& config = options.config;
    config.is_compacted = seed % 3 != 0;
    config.cleanup_delete = seed % 3 != 1;
    config.retention_ms = 1500;
    config.delete_retention_ms = 300;
    config.file_delete_delay_ms = 200;
    config.segment_bytes = random_.Between(300, 900);
    config.index_interval_bytes = 100;
    cleaner_config.dedupe_buffer_bytes = random_.Between(KeyMap::kMinBytes, 400);
    WriteTransactions();
    Restart();
  }

  void Step() {
    for (uint64_t left = random_.Below(5); left > 0 && !disk.powered_off(); --left) Produce();
    clock.AdvanceMs(random_.Between(0, 600));
    if (random_.OneIn(3)) log->MaybeRollAt(log->log_end_offset()).IgnoreError();
    if (random_.OneIn(4)) log->ExpireProducers(500);
    if (!random_.OneIn(4)) Compact();
    Retain();
    RemoveDueFiles();
  }

  // With `second_loss_at` the power fails again at that operation of the recovery.
  void Crash(PowerLossMode mode, uint64_t second_loss_at = 0) {
    const int64_t start = log->log_start_offset();
    disk.PowerLoss(mode);
    if (second_loss_at > 0) {
      disk.PowerOffAt(second_loss_at);
      PartitionLog::Open(kPath, kPartition, /*clean=*/false, 0, 0, options);
      disk.PowerLoss(mode);
    }
    Restart();  // A log that ends below its durable offset comes up offline.
    ASSERT_EQ(log->offline_reason(), absl::OkStatus());
    ASSERT_GE(log->log_start_offset(), start);
    ASSERT_EQ(CountFiles(".cleaned") + CountFiles(".swap") + CountFiles(".deleted"), 0);
    committed_.erase(committed_.lower_bound(log->log_end_offset()), committed_.end());
  }

  void Check() {
    std::map<std::string, int64_t> newest_seen;
    for (const SeenRecord& record : Consume()) {
      const auto written = committed_.find(record.offset);
      ASSERT_TRUE(written != committed_.end() && written->second == record) << record.offset;
      ASSERT_LE(log->OffsetForTimestamp(record.timestamp, INT64_MAX).offset, record.offset);
      newest_seen[IdentityOf(record)] = record.offset;
    }
    std::map<std::string, SeenRecord> newest;
    for (const auto& [offset, record] : committed_) newest[IdentityOf(record)] = record;
    for (const auto& [identity, record] : newest) {
      if (newest_seen.contains(identity)) {
        ASSERT_EQ(newest_seen[identity], record.offset) << "an older value is back";
      } else {
        ASSERT_TRUE(MayBeGone(record)) << "offset " << record.offset << " is lost";
      }
    }
  }

  // In the end no record is left that cleaning should remove.
  void CheckConvergence() {
    Roll();
    for (int pass = 0; pass < 3; ++pass, clock.AdvanceMs(1000)) {
      for (int round = 0; Compact(); ++round) ASSERT_LT(round, 200);
      Retain();
    }
    Check();
    std::map<std::string, int> counts;
    for (const SeenRecord& record : Consume()) {
      ASSERT_TRUE(!options.config.cleanup_delete && (record.value.has_value() || IsLast(record)) &&
                  ++counts[record.key] == 1)
          << record.offset;
    }
    ASSERT_EQ(cleaner->Health(), absl::OkStatus());
  }

 private:
  std::string IdentityOf(const SeenRecord& record) const {
    return options.config.is_compacted ? record.key : absl::StrCat(record.offset);
  }

  bool IsLast(const SeenRecord& record) const { return record.offset + 1 == log->log_end_offset(); }

  bool MayBeGone(const SeenRecord& record) const {
    const LogConfig& config = options.config;
    const int64_t age_ms = clock.WallTimeMs() - record.timestamp;
    if (config.is_compacted && !record.value.has_value() && !IsLast(record) &&
        age_ms >= config.delete_retention_ms)
      return true;
    return config.cleanup_delete && record.offset < log->log_start_offset() &&
           age_ms > config.retention_ms;
  }

  std::string DrawBatch(BatchOptions batch, bool commits) {
    if (random_.OneIn(4)) batch.codec = static_cast<Codec>(random_.Below(5));
    BatchBuilder builder(batch);
    for (int64_t i = 0, count = random_.Between(1, 4); i < count; ++i) {
      SeenRecord record{batch.base_offset + i, clock.WallTimeMs() - random_.Between(0, 50),
                        absl::StrCat("key", random_.Below(1 + random_.Below(16)))};
      if (!random_.OneIn(4)) record.value = absl::StrCat(record.offset);
      builder.Add(record.timestamp, record.key, record.value);
      if (commits) committed_[record.offset] = record;
    }
    return builder.Build();
  }

  // Each segment ends the transaction of the segment before and begins the next transaction.
  void WriteTransactions() {
    std::string bytes;
    std::vector<AbortedTransaction> aborted;
    int64_t base_offset = 0;
    for (int64_t i = 0, first_offset = 0; i < 3; ++i, first_offset = base_offset + 1) {
      const bool commits = random_.OneIn(2);
      const std::string batch = DrawBatch(InTransaction(1, first_offset), commits);
      WriteSegment(base_offset, bytes + batch, aborted);
      base_offset = RecordBatchView(batch).next_offset();
      bytes = Marker(1, base_offset, commits);
      aborted.assign(commits ? 0 : 1, {1, first_offset, base_offset, base_offset + 1});
    }
    WriteSegment(base_offset, bytes, aborted);
  }

  void Produce() {
    BatchOptions batch{.base_offset = log->log_end_offset()};
    if (random_.OneIn(4)) {
      batch.producer_id = next_producer_id_++;
      batch.producer_epoch = 0;
      batch.base_sequence = 0;
    }
    std::string bytes = DrawBatch(batch, /*commits=*/true);
    std::fill_n(bytes.begin(), sizeof batch.base_offset, 0);  // Clients send offset 0.
    gyre::Append append(bytes);
    log->Append(&append.request);
    EXPECT_TRUE(append.request.error == ErrorCode::kNone || disk.powered_off())
        << append.request.message;
  }

  Random random_;
  int64_t next_producer_id_ = 2;
  std::map<int64_t, SeenRecord> committed_;
};

TEST(CleaningCrashTest, PowerLossAtEveryOperationLosesNothingAndBringsNothingBack) {
  for (uint64_t seed = 0; seed < 3; ++seed) {
    uint64_t point = 1;
    for (bool was_cut = true; was_cut; point += kSampleDivisor) {
      const PowerLossMode mode = kModes[(seed + point) % 4];
      SCOPED_TRACE(
          absl::StrCat("seed ", seed, ", operation ", point, ", mode ", static_cast<int>(mode)));
      Life life(seed);
      life.disk.PowerOffAt(point);
      for (int step = 0; step < 6 && !life.disk.powered_off(); ++step) {
        if (step == 4) life.clock.AdvanceMs(1500);
        life.Step();
      }
      was_cut = life.disk.powered_off();
      if (!was_cut) ASSERT_EQ(life.log->log_start_offset() > 0, life.options.config.cleanup_delete);
      ASSERT_NO_FATAL_FAILURE(life.Crash(mode));
      ASSERT_NO_FATAL_FAILURE(life.Check());
    }
    EXPECT_GT(point, 50);
  }
}

TEST(CleaningPropertyTest, LongLivesWithInterruptedRecoveriesKeepTheNewestRecordsAndConverge) {
  for (uint64_t seed = 0; seed < 30 / kSampleDivisor; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    Life life(seed);
    Random random(~seed);
    for (int step = 0; step < 25; ++step) {
      const bool crashes = random.OneIn(3);
      if (crashes) life.disk.PowerOffAt(1 + random.Below(60));
      life.Step();
      if (crashes) {
        const PowerLossMode mode = kModes[random.Below(4)];
        ASSERT_NO_FATAL_FAILURE(life.Crash(mode, random.Below(16)));
      }
      ASSERT_NO_FATAL_FAILURE(life.Check());
    }
    ASSERT_NO_FATAL_FAILURE(life.CheckConvergence());
  }
}

}  // namespace
}  // namespace gyre
