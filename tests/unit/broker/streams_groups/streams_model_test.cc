// Instances of an application come, go, crash and miss answers, while topics and configs change and
// the coordinator loads a compacted log.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "glog/logging.h"
#include "gtest/gtest.h"
#include "tests/simulation/sim_seeds.h"
#include "tests/unit/broker/groups/record_check.h"
#include "tests/unit/broker/streams_groups/streams_rig.h"

namespace gyre {
namespace {

// A stream thread. It starts a new task at once, and takes its time to close one.
struct ModelThread {
  std::string member_id;
  std::string process_id;
  std::optional<std::string> instance_id;
  int32_t epoch = 0;
  std::set<int32_t> active, standby;            // open now
  std::set<int32_t> told_active, told_standby;  // by the last answer
};

class StreamsModelRun : public StreamsRig {
 public:
  explicit StreamsModelRun(uint64_t seed) : random_(seed) {
    Configure("streams.assignment.interval.ms", random_.OneIn(2) ? "0" : "1000");
    Configure("streams.initial.rebalance.delay.ms", random_.OneIn(2) ? "0" : "3000");
  }

  void Run() {
    for (int round = 0; round < 3 && !::testing::Test::HasFailure(); ++round) {
      for (int step = 0; step < 120; ++step) {
        Step();
        CheckOwners();
      }
      Converge();
      Reload();
    }
  }

 private:
  void Step() {
    const uint64_t choice = random_.Below(40);
    if (threads_.empty() || (choice < 4 && threads_.size() < 6)) return Start();
    const size_t index = random_.Below(threads_.size());
    if (choice < 6) return Stop(index);
    if (choice == 6) return Reload();
    if (choice == 7) {
      standby_count_ = random_.Below(3);
      return Configure("streams.num.standby.replicas", absl::StrCat(standby_count_));
    }
    // The group is not ready between the growth of the input and that of the changelog.
    if (choice == 8) return topics.AddPartitions(SizeOf("in") > SizeOf("log") ? "log" : "in", 1);
    if (choice < 12) return AdvanceMs(random_.Between(0, 6'000));
    if (choice < 22) return CloseTasks(threads_[index]);
    SendHeartbeat(threads_[index], /*loses_answer=*/random_.OneIn(8));
  }

  size_t SizeOf(absl::string_view topic) const { return topics.Find(topic)->partitions.size(); }

  void Start() {
    ModelThread& thread = threads_.emplace_back();
    thread.member_id = absl::StrCat("member-", ++started_count_);
    thread.process_id = absl::StrCat("process-", random_.Below(4));
    if (random_.OneIn(3)) thread.instance_id = thread.member_id;
  }

  void Stop(size_t index) {
    const ModelThread thread = threads_[index];
    threads_.erase(threads_.begin() + static_cast<ptrdiff_t>(index));
    if (random_.OneIn(3)) return;  // a crash
    const bool returns = thread.instance_id.has_value() && random_.OneIn(2);
    Request request = Beat(thread.member_id, returns ? kStaticLeaveEpoch : kLeaveEpoch);
    request.instance_id = thread.instance_id;
    ResultOf(request);
    if (!returns) return;
    threads_.push_back({thread.member_id + "+", thread.process_id, thread.instance_id});
  }

  static void CloseTasks(ModelThread& thread) {
    thread.active = thread.told_active;
    thread.standby = thread.told_standby;
  }

  void SendHeartbeat(ModelThread& thread, bool loses_answer) {
    Request request =
        thread.epoch == kJoinEpoch
            ? Joining(thread.member_id)
            : Owning(thread.member_id, thread.epoch, {thread.active.begin(), thread.active.end()},
                     {thread.standby.begin(), thread.standby.end()});
    request.process_id = thread.process_id;
    request.instance_id = thread.instance_id;
    const StreamsHeartbeatResult result = ResultOf(request);
    if (result.error != ErrorCode::kNone) {
      const std::set<ErrorCode> expected = {ErrorCode::kUnknownMemberId,
                                            ErrorCode::kFencedMemberEpoch,
                                            ErrorCode::kUnreleasedInstanceId};
      EXPECT_TRUE(expected.contains(result.error)) << result.message;
      thread = {thread.member_id, thread.process_id, thread.instance_id};
      return;
    }
    if (loses_answer) return;
    const auto& response = result.response;
    thread.epoch = response.member_epoch;
    if (!response.active_tasks.has_value() || !response.standby_tasks.has_value()) return;
    thread.told_active = TasksIn(*response.active_tasks);
    thread.told_standby = TasksIn(*response.standby_tasks);
    thread.active.insert(thread.told_active.begin(), thread.told_active.end());
    thread.standby.insert(thread.told_standby.begin(), thread.told_standby.end());
  }

  template <typename TaskIds>
  static std::set<int32_t> TasksIn(const std::vector<TaskIds>& lists) {
    if (lists.empty()) return {};
    return {lists.front().partitions.begin(), lists.front().partitions.end()};
  }

  // A thread that has timed out does not count, since the group refuses its commits.
  void CheckOwners() const {
    group->CheckInvariants();
    std::set<int32_t> active;
    std::map<std::pair<std::string, int32_t>, std::string> openers;
    for (const ModelThread& thread : threads_) {
      const MemberClaim claim{thread.member_id, std::nullopt, thread.epoch};
      if (group->AdmitCommit(claim, CommitKind::kPlain) != ErrorCode::kNone) continue;
      for (const int32_t task : thread.active) {
        EXPECT_TRUE(active.insert(task).second) << "task " << task << " is active twice";
        EXPECT_EQ(group->AdmitCommitOf(claim, topics.Find("in")->id, task), ErrorCode::kNone);
      }
      for (const std::set<int32_t>* tasks : {&thread.active, &thread.standby}) {
        for (const int32_t task : *tasks) {
          const auto opener =
              openers.try_emplace({thread.process_id, task}, thread.member_id).first;
          EXPECT_EQ(opener->second, thread.member_id)
              << "a process opens task " << task << " twice";
        }
      }
    }
  }

  // Compaction removes any of the records that a later one replaces.
  void Reload() {
    std::set<std::string> later_keys;
    std::vector<FakeHost::Entry> kept;
    for (auto entry = host.entries.rbegin(); entry != host.entries.rend(); ++entry) {
      if (later_keys.insert(entry->key).second || random_.OneIn(3)) kept.push_back(*entry);
    }
    host.entries.assign(kept.rbegin(), kept.rend());
    const StreamsDescription before = group->DescribeStreams();
    const int64_t bytes = group->size_bytes();
    group = Load();
    EXPECT_TRUE(group->DescribeStreams().group == before.group);
    EXPECT_LE(group->size_bytes(), bytes);
  }

  // A crashed member keeps its tasks for a whole session.
  void Converge() {
    if (SizeOf("in") > SizeOf("log")) topics.AddPartitions("log", 1);
    for (int beat = 0; beat < 24; ++beat) {
      for (ModelThread& thread : threads_) {
        SendHeartbeat(thread, /*loses_answer=*/false);
        CloseTasks(thread);
      }
      AdvanceMs(5'000);
      CheckOwners();
    }
    ASSERT_EQ(group->state(), threads_.empty() ? GroupState::kEmpty : GroupState::kStable);
    if (threads_.empty()) return;
    std::set<std::string> processes;
    size_t active_count = 0;
    size_t copy_count = 0;
    for (const ModelThread& thread : threads_) {
      processes.insert(thread.process_id);
      active_count += thread.active.size();
      copy_count += thread.active.size() + thread.standby.size();
    }
    EXPECT_EQ(active_count, SizeOf("in"));
    EXPECT_EQ(copy_count, SizeOf("in") * std::min(1 + standby_count_, processes.size()));
  }

  Random random_;
  std::vector<ModelThread> threads_;
  int started_count_ = 0;
  size_t standby_count_ = 0;
};

TEST(StreamsModelTest, NoTaskIsActiveTwiceAndTheGroupConvergesAndReplays) {
  const int log_level = std::exchange(FLAGS_minloglevel, google::GLOG_ERROR);
  sim::ForEachSeed(1, 12, [](uint64_t seed) { StreamsModelRun(seed).Run(); });
  FLAGS_minloglevel = log_level;
}

TEST(StreamsModelTest, DamagedRecordsAreSkippedOrHarmless) {
  const int log_level = std::exchange(FLAGS_minloglevel, google::GLOG_ERROR);
  StreamsRig rig;
  StreamsRig::Request request = StreamsRig::Joining("a");
  request.user_endpoint = {"host", 80};
  request.client_tags = {{{"zone", "north"}}};
  rig.ResultOf(request);
  ASSERT_EQ(rig.host.entries.size(), 6U);
  Random random(1);
  std::set<bool> outcomes;
  for (const FakeHost::Entry& entry : rig.host.entries) {
    for (int round = 0; round < 60; ++round) {
      std::string bytes = entry.key + entry.value.value_or("");
      bytes[random.Below(bytes.size())] = static_cast<char>(random.Next());
      const size_t key_size = entry.key.size();
      outcomes.insert(CheckGroupRecord(bytes.substr(0, key_size), bytes.substr(key_size)));
    }
  }
  EXPECT_EQ(outcomes.size(), 2U);
  FLAGS_minloglevel = log_level;
}

}  // namespace
}  // namespace gyre
