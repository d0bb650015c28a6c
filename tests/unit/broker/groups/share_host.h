// A GroupTable for share groups, with a share coordinator that answers when the test says so.
#ifndef GYRE_TESTS_UNIT_BROKER_GROUPS_SHARE_HOST_H_
#define GYRE_TESTS_UNIT_BROKER_GROUPS_SHARE_HOST_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/base/random.h"
#include "engine/broker/groups/group_table.h"
#include "engine/broker/groups/share/share_messages.h"
#include "engine/broker/share/channel/share_state_channel.h"
#include "glog/logging.h"
#include "proto/share_group_heartbeat.h"
#include "proto/wire/error_code.h"
#include "tests/unit/broker/consumer_groups/test_topics.h"
#include "tests/unit/broker/coordinator/fake_host.h"

namespace gyre {

class HeldShareChannel final : public ShareStateChannel {
 public:
  void Call(ShareStateRequest request, ShareStateDone done) override {
    calls.emplace_back(std::move(request), std::move(done));
  }

  // With an error the call changes nothing.
  void Answer(size_t index, ErrorCode error) {
    auto [request, done] = std::move(calls.at(index));
    calls.erase(calls.begin() + static_cast<ptrdiff_t>(index));
    if (error == ErrorCode::kNone) {
      states.erase(request.key);
      if (request.kind == ShareStateRequest::Kind::kInitialize) states[request.key] = request.state;
    }
    done({error});
  }

  std::vector<std::pair<ShareStateRequest, ShareStateDone>> calls;
  std::map<SharePartitionKey, ShareState> states;
};

// Serves the group "g".
class ShareHost {
 public:
  using Names = std::vector<absl::string_view>;

  ShareHost() { Load(); }

  // Null if a record is unreadable.
  std::unique_ptr<GroupTable> Replay(const FakeHost& from, FakeHost& writes_to,
                                     GroupCounts& counted_in) {
    auto made = std::make_unique<GroupTable>(GroupContext{.config = config,
                                                          .host = writes_to,
                                                          .counts = counted_in,
                                                          .metadata = topics.metadata(),
                                                          .random = Random(1),
                                                          .share_state = &channel});
    return from.TryReplayInto(*made) ? std::move(made) : nullptr;
  }
  // Forgets all that is not in the log.
  void Load() {
    channel.calls.clear();
    log.DropSteps();
    table.reset();
    table = Replay(log, log, counts);
    CHECK(table != nullptr);
    table->OnLoaded();
    table->CheckInvariants();
  }

  ShareHeartbeatResult Beat(absl::string_view member, int32_t epoch,
                            std::optional<Names> names = std::nullopt) {
    ShareHeartbeatResult result = table->Heartbeat(
        proto::ShareGroupHeartbeatRequest{"g", member, epoch, std::nullopt, std::move(names)},
        {"client", "/host", [](absl::string_view) { return true; }});
    table->CheckInvariants();
    return result;
  }
  void AnswerAll(ErrorCode error = ErrorCode::kNone) {
    while (!channel.calls.empty()) channel.Answer(0, error);
    log.RunSteps();
    table->CheckInvariants();
  }
  void AdvanceMs(int64_t ms) {
    log.time_ms += ms;
    if (table->next_deadline_ms() <= log.time_ms) table->OnDeadline();
    table->CheckInvariants();
  }

  TestTopics topics;
  GroupConfig config;
  GroupCounts counts;
  HeldShareChannel channel;
  FakeHost log;
  std::unique_ptr<GroupTable> table;
};

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BROKER_GROUPS_SHARE_HOST_H_
