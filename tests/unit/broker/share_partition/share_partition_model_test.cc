// A SharePartition against a model with one cell for each offset, and a store that merges writes as
// the share coordinator does. Writes fail with or without an effect, and the leader reloads.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/broker/share/partition/share_partition.h"
#include "gtest/gtest.h"
#include "tests/sanitized.h"

namespace gyre {
namespace {

class SharePartitionModel {
 public:
  explicit SharePartitionModel(uint64_t seed) : random_(seed) {
    rules_ = {.lock_duration_ms = 100,
              .delivery_count_limit = static_cast<int32_t>(random_.Between(2, 6)),
              .max_record_locks = static_cast<int32_t>(random_.Between(5, 60)),
              .has_dead_letters = random_.OneIn(2)};
    for (int64_t first = 0, last = 0; first < kEnd; first = last + 1) {
      last = std::min(first + random_.Between(0, 7), kEnd - 1);
      const bool is_live = !random_.OneIn(5);
      if (is_live || random_.OneIn(2)) log_.push_back({first, last, !is_live});
      for (int64_t offset = first; offset <= last; ++offset) At(offset).is_live = is_live;
    }
    Reload();
  }

  void Step() {
    const uint64_t choice = random_.Below(100);
    if (choice < 25) {
      Acquire();
    } else if (choice < 60) {
      Acknowledge(DrawTypes());
    } else if (choice < 88) {
      Write(/*may_fail=*/true);
    } else if (choice < 92) {
      PassTime(random_.Between(0, 60));
    } else if (choice < 94) {
      const int member = DrawMember();
      partition_->ReleaseMember(absl::StrCat(member));
      EndLocks([member](const Cell& cell) { return cell.holder == member; });
    } else if (choice < 98) {
      MoveLetters();
    } else if (choice < 99) {
      Reload();
    } else {
      log_start_ = std::min(log_start_ + random_.Between(0, 20), kEnd);
      partition_->OnLogStart(log_start_);
    }
    Compare();
  }

  // Without further faults, every record is finished and stored as finished.
  void Drain() {
    for (int round = 0; round < 5000 && stored_start_ < kEnd; ++round) {
      Acquire();
      Acknowledge({1});
      PassTime(30);
      Write(/*may_fail=*/false);
      MoveLetters();
      Compare();
    }
    EXPECT_EQ(stored_start_, kEnd);
  }

 private:
  using enum DeliveryState;
  static constexpr int64_t kEnd = 160;

  struct Cell {
    bool is_done() const { return state == kAcknowledged || state == kArchived; }

    bool is_live = false;
    // At the leader.
    DeliveryState state = kAvailable;
    int16_t count = 0;
    int holder = -1;
    int64_t deadline_ms = 0;
    uint64_t write_id = 0;  // of an acknowledgement without an outcome
    // At the share coordinator.
    DeliveryState stored_state = kAvailable;
    int16_t stored_count = 0;
    // Over all leaders.
    bool was_done = false;     // a member or a letter has finished the record
    bool is_promised = false;  // a member was told that the record is not delivered again
  };

  Cell& At(int64_t offset) { return cells_[static_cast<size_t>(offset)]; }
  bool Exists(int64_t offset) { return offset >= log_start_ && At(offset).is_live; }
  bool IsAcquirable(int64_t offset) {
    return Exists(offset) && At(offset).state == kAvailable && At(offset).write_id == 0;
  }
  int DrawMember() { return static_cast<int>(random_.Below(3)); }

  void Reload() {
    if (write_ && random_.OneIn(2)) Merge(write_->change);
    ShareState stored = {.start_offset = stored_start_};
    for (int64_t offset = 0; offset < kEnd; ++offset) {
      Cell& cell = At(offset);
      cell.state = offset < stored_start_ ? kArchived : cell.stored_state;
      cell.count = cell.stored_count;
      cell.write_id = 0;
      if (offset < stored_start_ || (cell.count == 0 && cell.state == kAvailable)) continue;
      stored.ranges.push_back({offset, offset, cell.state, cell.count});
    }
    partition_ = std::make_unique<SharePartition>(stored, rules_);
    partition_->OnLogStart(log_start_);
    write_.reset();
    letters_.clear();
    is_store_ahead_ = false;
  }

  void Acquire() {
    const std::optional<int64_t> next = partition_->next_fetch_offset();
    // Some excerpts are outdated, as after another member's fetch.
    const int64_t from = next && !random_.OneIn(5) ? *next : random_.Between(log_start_, kEnd);
    std::vector<LogBatch> batches;
    int64_t end = kEnd;
    for (const LogBatch& batch : log_) {
      if (batch.last_offset < from || batch.last_offset >= end) continue;
      batches.push_back(batch);
      if (random_.OneIn(6)) end = batch.last_offset + 1;
    }
    const int member = DrawMember();
    const AcquireLimits limits = {static_cast<int32_t>(random_.Between(1, 20)),
                                  static_cast<int32_t>(random_.Between(1, 10)), random_.OneIn(2)};
    const int64_t tracked_end = partition_->end_offset();
    int64_t offset = from;
    int64_t count = 0;
    for (const AcquiredRange& range :
         partition_->Acquire(absl::StrCat(member), limits, {from, end, batches}, now_ms_)) {
      for (; offset < range.first_offset; ++offset) ASSERT_FALSE(IsAcquirable(offset)) << offset;
      for (; offset <= range.last_offset; ++offset, ++count) {
        Cell& cell = At(offset);
        ASSERT_TRUE(offset < end && IsAcquirable(offset) && !cell.is_promised) << offset;
        ASSERT_EQ(range.delivery_count, ++cell.count);
        const int64_t overrun = limits.is_exact ? 0 : 7;
        ASSERT_LT(count, limits.max_records + overrun);
        ASSERT_TRUE(offset < tracked_end ||
                    offset < partition_->start_offset() + rules_.max_record_locks + overrun);
        cell.state = kAcquired;
        cell.holder = member;
        cell.deadline_ms = now_ms_ + rules_.lock_duration_ms;
      }
    }
    if (next == from && from < kEnd) {
      EXPECT_NE(partition_->next_fetch_offset(), next);
    }
  }

  std::vector<int8_t> DrawTypes() {
    std::vector<int8_t> types(random_.OneIn(2) ? 1 : 1 + random_.Below(5));
    for (int8_t& type : types) type = static_cast<int8_t>(random_.Below(5));
    return types;
  }

  void Acknowledge(const std::vector<int8_t>& types) {
    const int64_t start = partition_->start_offset();
    const int64_t first =
        random_.Between(std::max<int64_t>(start - 2, 0), partition_->end_offset());
    const int64_t last =
        first + (types.size() == 1 ? random_.Between(0, 4) : std::ssize(types) - 1);
    if (last >= kEnd) return;
    const int member = random_.OneIn(8) ? DrawMember() : At(last).holder;
    bool holds_all = true;
    for (int64_t offset = std::max(first, start); offset <= last; ++offset) {
      holds_all &= At(offset).state == kAcquired && At(offset).holder == member;
    }
    const AcknowledgeResult result =
        partition_->Acknowledge(absl::StrCat(member), {{first, last, types}}, true, now_ms_);
    ASSERT_EQ(result.error == ErrorCode::kNone, holds_all) << result.message;
    for (int64_t offset = first; holds_all && offset <= last; ++offset) {
      Cell& cell = At(offset);
      const auto type = static_cast<AcknowledgeType>(
          types[types.size() == 1 ? 0 : static_cast<size_t>(offset - first)]);
      if (offset < start) {
        cell.is_promised |= result.write_id == 0;
      } else if (type == AcknowledgeType::kRenew) {
        cell.deadline_ms = now_ms_ + rules_.lock_duration_ms;
      } else {
        ASSERT_NE(result.write_id, 0u);
        cell.write_id = result.write_id;
        Change(type, cell);
      }
    }
  }

  void Change(AcknowledgeType type, Cell& cell) const {
    if (type == AcknowledgeType::kRelease && cell.count < rules_.delivery_count_limit) {
      cell.state = kAvailable;
    } else if (type == AcknowledgeType::kAccept) {
      cell.state = kAcknowledged;
    } else {
      cell.state =
          type != AcknowledgeType::kGap && rules_.has_dead_letters ? kArchiving : kArchived;
    }
    cell.was_done |= cell.is_done();
  }

  template <typename Predicate>
  void EndLocks(Predicate ends) {
    for (Cell& cell : cells_) {
      if (cell.state == kAcquired && ends(cell)) Change(AcknowledgeType::kRelease, cell);
    }
  }

  void PassTime(int64_t ms) {
    now_ms_ += ms;
    partition_->ExpireLocks(now_ms_);
    EndLocks([this](const Cell& cell) { return cell.deadline_ms <= now_ms_; });
  }

  // Begins a write, or ends the write under way.
  void Write(bool may_fail) {
    if (!write_) {
      write_ = partition_->TakeWrite();
      return;
    }
    const SharePartitionWrite write = std::move(*write_);
    write_.reset();
    const bool is_stored = !may_fail || !random_.OneIn(6);
    if (is_stored || random_.OneIn(2)) {
      is_store_ahead_ |= !is_stored;
      Merge(write.change);
    }
    partition_->OnWritten(is_stored);
    for (Cell& cell : cells_) {
      if (cell.write_id != write.id) continue;
      cell.write_id = 0;
      if (!is_stored) cell.state = kAcquired;
      cell.is_promised |= is_stored && cell.state != kAvailable;
    }
  }

  void Merge(const ShareState& change) {
    stored_start_ = std::max(stored_start_, change.start_offset);
    for (const StateRange& range : change.ranges) {
      ASSERT_NE(range.state, kAcquired);
      for (int64_t offset = range.first_offset; offset <= range.last_offset; ++offset) {
        auto stored = std::tie(At(offset).stored_count, At(offset).stored_state);
        if (stored < std::tie(range.delivery_count, range.state)) {
          stored = std::tie(range.delivery_count, range.state);
        }
      }
    }
    if (is_store_ahead_) return;
    EXPECT_EQ(change.delivery_complete_count,
              std::count_if(cells_.begin() + stored_start_, cells_.end(), [](const Cell& cell) {
                return cell.stored_state == kAcknowledged || cell.stored_state == kArchived;
              }));
  }

  // Takes the due letters, or finishes those that are out.
  void MoveLetters() {
    if (letters_.empty()) {
      letters_ = partition_->TakeDeadLetters();
      return;
    }
    partition_->OnDeadLettersDone();
    for (const DeadLetterRange& range : std::exchange(letters_, {})) {
      for (int64_t offset = range.first_offset; offset <= range.last_offset; ++offset) {
        Cell& cell = At(offset);
        ASSERT_TRUE(cell.state == kArchiving && cell.write_id == 0) << offset;
        ASSERT_EQ(range.delivery_count, cell.count);
        cell.state = kArchived;
        cell.was_done = true;
      }
    }
  }

  void Compare() {
    partition_->CheckInvariants();
    std::optional<int64_t> deadline_ms;
    const int64_t next = partition_->next_fetch_offset().value_or(partition_->end_offset());
    for (int64_t offset = log_start_; offset < kEnd; ++offset) {
      const Cell& cell = At(offset);
      if (!cell.is_live) continue;
      if (cell.state == kAcquired) {
        deadline_ms = std::min(cell.deadline_ms, deadline_ms.value_or(INT64_MAX));
      }
      const bool is_stored_as_open = offset >= stored_start_ && cell.stored_state == kAvailable;
      ASSERT_TRUE(offset >= next || !IsAcquirable(offset)) << offset << " is skipped";
      ASSERT_TRUE(offset >= partition_->start_offset() || (cell.is_done() && cell.write_id == 0));
      ASSERT_TRUE(offset >= stored_start_ || cell.was_done) << offset << " is lost";
      ASSERT_FALSE(cell.is_promised && is_stored_as_open) << offset << " would come again";
    }
    EXPECT_EQ(partition_->next_deadline_ms(), deadline_ms);
  }

  Random random_;
  SharePartitionRules rules_;
  std::vector<LogBatch> log_;
  int64_t log_start_ = 0;
  std::vector<Cell> cells_ = std::vector<Cell>(kEnd);
  int64_t stored_start_ = 0;
  bool is_store_ahead_ = false;  // A write that failed was stored.
  int64_t now_ms_ = 0;
  std::unique_ptr<SharePartition> partition_;
  std::optional<SharePartitionWrite> write_;
  std::vector<DeadLetterRange> letters_;
};

TEST(SharePartitionModelTest, NoRecordIsLostOrHeldTwiceOrDeliveredAfterItsAcknowledgement) {
  for (uint64_t seed = 0; seed < 80 / testing::kSampleDivisor && !HasFailure(); ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    SharePartitionModel model(seed);
    for (int step = 0; step < 400 && !HasFailure(); ++step) model.Step();
    if (!HasFailure()) model.Drain();
  }
}

}  // namespace
}  // namespace gyre
