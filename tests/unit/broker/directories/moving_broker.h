// A broker with the directories /a, /b and /c, whose mover runs when the test says. The metadata
// log is in /a. The partition t-0 is in /b, and the fixture remembers its acknowledged batches.
#ifndef GYRE_TESTS_UNIT_BROKER_DIRECTORIES_MOVING_BROKER_H_
#define GYRE_TESTS_UNIT_BROKER_DIRECTORIES_MOVING_BROKER_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/broker/directories/replica_mover.h"
#include "engine/record/batch_walker.h"
#include "engine/record/marker_batch.h"
#include "gtest/gtest.h"
#include "proto/alter_replica_log_dirs.h"
#include "proto/describe_log_dirs.h"
#include "proto/incremental_alter_configs.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {

class MovingBroker : public TestBroker {
 public:
  MovingBroker() {
    options.log_dir = "/a,/b,/c";
    options.directory.max_open_files = 48;
    options.wal = {.is_enabled = true,
                   .max_bytes = 16 * wal::kBlockBytes,
                   .buffer_bytes = 2 * wal::kBlockBytes,
                   .bypass_bytes = 5000};
  }

  void Start() {
    ++options.seed;
    ASSERT_EQ(Open(), absl::OkStatus());
    broker->mover().Start();
  }
  // Gives t-0 three segments, an idempotent producer, two aborted transactions and an open one.
  void StartFilled(const TopicConfigOverrides& configs = {}) {
    Start();
    ASSERT_EQ(CreateTopic("t", 1, configs), ErrorCode::kNone);
    for (int64_t id = 1; id <= 3; ++id) {
      if (id > 1) Roll();
      AddAsCoordinator(
          MakeBatch("x", 2, 20, kTestNow,
                    {.is_transactional = true, .producer_id = id, .producer_epoch = 0}));
      for (int i = 0; i < 3; ++i) ASSERT_EQ(Add(3000), ErrorCode::kNone);
      if (id != 2) AddAsCoordinator(EncodeMarkerBatch({{id, 0}, 0, false}, kTestNow));
    }
    ASSERT_EQ(Layout(), "/b");
  }
  void CutPowerAndStart(PowerLossMode mode = PowerLossMode::kDropUnsynced) {
    disk.PowerLoss(mode);
    Crash();
    disk.ClearFaults();
    Start();
  }

  PartitionLog& log() { return broker->replicas().Find("t", 0)->log(); }
  void Roll() { ASSERT_EQ(log().MaybeRollAt(log().log_end_offset()), absl::OkStatus()); }
  // Sends the idempotent producer's next batch, or repeats the batch that has failed.
  ErrorCode Add(size_t value_bytes = 20) {
    if (unanswered_.empty()) {
      unanswered_ = MakeBatch(absl::StrCat(sequence_, "-"), 1, value_bytes, kTestNow,
                              {.producer_id = 9, .producer_epoch = 0, .base_sequence = sequence_});
    }
    const auto exchange = Send(MakeProduce("t", unanswered_), 9);
    if (!exchange->answered()) return ErrorCode::kRequestTimedOut;
    const auto answer =
        exchange->As<proto::ProduceResponse>(9).responses.at(0).partition_responses.at(0);
    if (answer.error_code != ErrorCode::kNone) return answer.error_code;
    ++sequence_;
    acknowledged[answer.base_offset] = std::exchange(unanswered_, "");
    return ErrorCode::kNone;
  }
  void AddAsCoordinator(std::string batch) {
    Append append(std::move(batch), log().latest_leader_epoch());
    append.request.origin = AppendOrigin::kCoordinator;
    log().Append(&append.request);
    ASSERT_EQ(append.request.error, ErrorCode::kNone) << append.request.message;
  }
  void TruncateTo(int64_t offset) {
    ASSERT_EQ(log().TruncateTo(offset), absl::OkStatus());
    const auto first = acknowledged.lower_bound(offset);
    sequence_ -= static_cast<int32_t>(std::distance(first, acknowledged.end()));
    acknowledged.erase(first, acknowledged.end());
  }

  ErrorCode MoveTo(absl::string_view path, absl::string_view topic = "t", int32_t index = 0) {
    const proto::AlterReplicaLogDirsRequest request{.dirs = {{path, {{topic, {index}}}}}};
    return Call(request, 2).results.at(0).partitions.at(0).error_code;
  }
  void Throttle(absl::string_view bytes_per_second) {
    proto::IncrementalAlterConfigsRequest request{.resources = {{4, "1"}}};
    request.resources[0].configs.push_back(
        {"replica.alter.log.dirs.io.max.bytes.per.second", 0, bytes_per_second});
    ASSERT_EQ(Call(request, 1).responses.at(0).error_code, ErrorCode::kNone);
  }
  // One turn of the mover's thread, after the time that the mover has asked for. False when idle.
  bool Step() {
    ReplicaMover& mover = broker->mover();
    const bool has_worked = mover.RunOnce(clock.NowNs());
    Pump();
    mover.CheckInvariants();
    if (has_worked) return true;
    if (mover.NextDeadlineNs() == ThreadBody::kNever) return false;
    clock.AdvanceMs((mover.NextDeadlineNs() - clock.NowNs()) / 1'000'000 + 1);
    return true;
  }
  void Steps(int count) {
    while (count > 0 && Step()) --count;
  }
  void Settle() {
    Steps(1000);
    ASSERT_FALSE(Step());
  }
  // Stops right before the swap.
  void StepUntilAnnounced() {
    for (int i = 0; i < 1000 && Recorded() == Home(); ++i) Step();
    ASSERT_NE(Recorded(), Home());
  }

  std::string Home() { return broker->logs().DirectoryOf(log())->path(); }
  // The directory of t-0 according to the metadata.
  std::string Recorded() {
    const Uuid id = broker->metadata().Current()->FindTopic("t")->partitions[0].directories.at(0);
    for (const DataDirectory* directory : broker->logs().directories()) {
      if (directory->directory_id() == id) return directory->path();
    }
    return "none";
  }
  // DescribeLogDirs of t-0, such as "/b" or "/b /c-future:12", with the lag.
  std::string Layout() {
    std::string text;
    const proto::DescribeLogDirsRequest request{.topics = {{{"t", {0}}}}};
    for (const auto& result : Call(request, 4).results) {
      for (const auto& topic : result.topics) {
        const auto& partition = topic.partitions.at(0);
        absl::StrAppend(&text, text.empty() ? "" : " ", result.log_dir);
        if (partition.is_future_key) absl::StrAppend(&text, "-future:", partition.offset_lag);
      }
    }
    return text;
  }
  // The paths of t-0 and of its copies, and of records that a replay has set aside.
  std::vector<std::string> OnDisk() {
    std::vector<std::string> paths;
    for (const char* directory : {"/a", "/b", "/c"}) {
      for (const std::string& name : disk.List(directory).value_or(std::vector<std::string>())) {
        if (absl::StartsWith(name, "t-0") || absl::EndsWith(name, ".aside")) {
          paths.push_back(absl::StrCat(directory, "/", name));
        }
      }
    }
    return paths;
  }

  // The log has the idempotent producer's acknowledged batches, each once, and takes the next.
  void ExpectWhole() {
    ASSERT_EQ(Add(), ErrorCode::kNone) << log().offline_reason();
    std::map<int64_t, std::string> found;
    for (int64_t offset = log().log_start_offset(); offset < log().log_end_offset();) {
      const ReadResult read = log().Read(offset, 4000, INT64_MAX, true);
      ASSERT_EQ(read.error, ErrorCode::kNone);
      const std::string bytes = BytesOf(read.slice);
      for (BatchWalker walker(bytes); walker.Next();) {
        if (walker.header().producer_id() != 9) continue;
        found[walker.header().base_offset()] = std::string(walker.header().payload());
      }
      offset = read.next_offset;
    }
    std::map<int64_t, std::string> expected;
    for (const auto& [offset, batch] : acknowledged) {
      if (offset >= log().log_start_offset()) expected[offset] = batch.substr(batch::kHeaderBytes);
    }
    EXPECT_TRUE(found == expected) << found.size() << " of " << expected.size() << " batches";
    broker->CheckInvariants();
  }
  static std::string BytesOf(const FileSlice& slice) {
    std::string bytes(static_cast<size_t>(slice.size_bytes), '\0');
    EXPECT_EQ(slice.file->ReadExactly(slice.position, bytes.data(), bytes.size()),
              absl::OkStatus());
    return bytes;
  }

  std::map<int64_t, std::string> acknowledged;  // by offset

 private:
  int32_t sequence_ = 0;
  std::string unanswered_;
};

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BROKER_DIRECTORIES_MOVING_BROKER_H_
