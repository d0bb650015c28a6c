#include "tests/simulation/groups/streams_clients.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/broker/metadata/topic_name.h"
#include "gtest/gtest.h"

namespace gyre::sim {
namespace {

constexpr int16_t kStreamsHeartbeatVersion = 1;

using StreamsRequest = proto::StreamsGroupHeartbeatRequest;

std::vector<StreamsRequest::TaskIds> TaskListOf(const std::set<int32_t>& tasks) {
  if (tasks.empty()) return {};
  return {{"0", {tasks.begin(), tasks.end()}}};
}

std::set<int32_t> TasksOfList(
    const std::vector<proto::StreamsGroupHeartbeatResponse::TaskIds>& list) {
  std::set<int32_t> tasks;
  for (const auto& each : list) tasks.insert(each.partitions.begin(), each.partitions.end());
  return tasks;
}

}  // namespace

StreamsMember::StreamsMember(SimClient client, const GroupsWorld& world,
                             const std::vector<StreamsMember*>& all)
    : TimedWorker(std::move(client), world, kOffsetsTopicName),
      all_(all),
      process_id_(absl::StrCat(random_.Next())),
      id_(absl::StrCat(random_.Next())) {}

bool StreamsMember::AreAllTasksRunning(const std::vector<StreamsMember*>& all) {
  for (int32_t task = 0; task < kStreamsTaskCount; ++task) {
    for (const auto role : {&StreamsMember::active_, &StreamsMember::standby_}) {
      const auto runs = [&](const StreamsMember* member) {
        return member->IsInSession() && (member->*role).contains(task);
      };
      if (std::ranges::count_if(all, runs) != 1) return false;
    }
  }
  return true;
}

void StreamsMember::Ask() {
  NoteRequest();
  if (!is_calm_ && epoch_ > 0 && random_.OneIn(8)) {
    DropTasks();
    const bool leaves = random_.OneIn(2);
    ++world_.total[leaves ? "leaving streams members" : "vanished streams members"];
    if (leaves) {
      epoch_ = -1;
    } else {
      id_ = absl::StrCat(random_.Next());
    }
  }
  StreamsRequest request = {.group_id = "app", .member_id = id_, .member_epoch = epoch_};
  request.active_tasks = TaskListOf(active_);
  request.standby_tasks = TaskListOf(standby_);
  request.warmup_tasks.emplace();
  if (epoch_ == 0) {
    request.rebalance_timeout_ms = 10 * kStreamsSessionMs;
    request.process_id = process_id_;
    request.topology.emplace().subtopologies.push_back(
        {.subtopology_id = "0",
         .source_topics = {kStreamsInputTopic},
         .state_changelog_topics = {{.name = kStreamsChangelogTopic}}});
  }
  client().Ask(request, kStreamsHeartbeatVersion);
}

void StreamsMember::OnAnswer() {
  const auto answer =
      AnswerOf<proto::StreamsGroupHeartbeatResponse>(client(), kStreamsHeartbeatVersion);
  RestMs(random_.Between(10, 50));
  if (epoch_ == -1 || answer.error_code == ErrorCode::kUnknownMemberId ||
      answer.error_code == ErrorCode::kFencedMemberEpoch) {
    return DropTasks();
  }
  if (answer.error_code != ErrorCode::kNone) {
    EXPECT_TRUE(IsRetriable(answer.error_code))
        << ErrorCodeName(answer.error_code) << ": " << answer.error_message.value_or("");
    return;
  }
  confirmed_ = NoteAnswer();
  epoch_ = answer.member_epoch;
  OnAssigned(answer);
}

void StreamsMember::OnAssigned(const proto::StreamsGroupHeartbeatResponse& answer) {
  if (!answer.active_tasks || !answer.standby_tasks) return;
  active_ = TasksOfList(*answer.active_tasks);
  standby_ = TasksOfList(*answer.standby_tasks);
  world_.total["assigned active tasks"] += std::ssize(active_);
  if (!IsInSession()) return;
  for (const StreamsMember* other : all_) {
    // A deposed coordinator goes on confirming its members.
    if (other == this || !other->IsInSession() || !other->confirmed_.HasSameLeaderAs(confirmed_)) {
      continue;
    }
    for (const int32_t task : active_) {
      EXPECT_FALSE(other->active_.contains(task)) << "two members run task " << task;
    }
  }
}

void StreamsMember::DropTasks() {
  active_.clear();
  standby_.clear();
  epoch_ = 0;
}

}  // namespace gyre::sim
