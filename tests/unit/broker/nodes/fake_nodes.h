// A NodeThread and its links without a thread or a network. The test plays the peers: it sees the
// request of each link, and answers it or lets it fail.
//
//   FakeNodeThread thread(clock);
//   Part part(thread, ...);
//   thread.Run();
//   FakeNodeLink& link = thread.Link("heartbeat");
//   EXPECT_EQ(link.Request<proto::BrokerHeartbeatRequest>().broker_id, 3);
//   link.Answer(proto::BrokerHeartbeatResponse{.is_fenced = false});
//   thread.AdvanceMs(2000);
//
// The links keep the contract of node_link.h: calls wait in order and for an address, time out, and
// fail when the address changes. Callbacks run only within Run, AdvanceMs, Answer and Fail.
//
// Threads: one.
// Borrows: the clock.
#ifndef GYRE_TESTS_UNIT_BROKER_NODES_FAKE_NODES_H_
#define GYRE_TESTS_UNIT_BROKER_NODES_FAKE_NODES_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/manual_clock.h"
#include "engine/broker/nodes/node_link.h"
#include "glog/logging.h"
#include "proto/wire/api_key.h"
#include "proto/wire/reader.h"

namespace gyre {

class FakeNodeThread;

class FakeNodeLink final : public NodeLink {
 public:
  struct Sent {
    ApiKey api;
    int16_t version;
    std::string body;
    NodeAddress address;
  };

  FakeNodeLink(FakeNodeThread& thread, LinkOptions options)
      : thread_(thread), options_(std::move(options)) {}

  void Call(NodeCall call) override;
  void Close() override;

  const LinkOptions& options() const { return options_; }
  bool is_closed() const { return is_closed_; }
  // All requests so far. The last one awaits its answer if has_request().
  const std::deque<Sent>& sent() const { return sent_; }
  bool has_request() const { return has_request_; }
  // The calls that have not ended, with the one under way.
  size_t call_count() const { return calls_.size(); }
  int rejected_count() const { return rejected_count_; }

  // Decodes the request that awaits its answer. The views are valid as long as the link.
  template <typename Message>
  Message Request() const {
    CHECK(has_request_) << "the link " << options_.purpose << " has no request";
    CHECK(sent_.back().api == Message::kApiKey)
        << "the request is " << ApiKeyName(sent_.back().api);
    Message message;
    wire::Reader reader(sent_.back().body);
    CHECK(message.Decode(reader, sent_.back().version));
    return message;
  }

  // These three end the call under way, and then run the thread.
  template <typename Response>
  void Answer(const Response& response) {
    CHECK(has_request_) << "the link " << options_.purpose << " has no request";
    AnswerBytes(EncodeBody(response, sent_.back().version));
  }
  void AnswerBytes(std::string body);
  void Fail(absl::Status status = absl::UnavailableError("the peer closed the connection"));

 private:
  friend class FakeNodeThread;

  struct Waiting {
    NodeCall call;
    int64_t deadline_ms;
  };

  absl::Status RejectAnswer(ApiKey api) override;
  // Sends or fails one call. False when there is nothing to do.
  bool TryStep();
  void Finish(size_t index, absl::StatusOr<NodeAnswer> answer);

  FakeNodeThread& thread_;
  const LinkOptions options_;
  std::deque<Waiting> calls_;
  std::deque<Sent> sent_;
  bool has_request_ = false;
  bool is_closed_ = false;
  int rejected_count_ = 0;
};

class FakeNodeThread final : public NodeThread {
 public:
  explicit FakeNodeThread(ManualClock& clock) : clock_(clock) {}
  ~FakeNodeThread() override { Stop(); }

  std::shared_ptr<NodeLink> Open(LinkOptions options) override;
  void PostAfter(int64_t delay_ms, Task task) override;

  // Runs the tasks that are due, sends requests and fails late calls, until nothing is left to do.
  void Run();
  // Moves the clock, and runs the thread at every deadline on the way.
  void AdvanceMs(int64_t ms);
  // Destroys all tasks and callbacks, now and from now on, as a stopped thread does.
  void Stop();

  // The peers have no version of `api` above this one. By default they have every version.
  void LimitVersion(ApiKey api, int16_t max_version) { max_versions_[api] = max_version; }

  // The open links of a purpose, oldest first.
  std::vector<FakeNodeLink*> Links(absl::string_view purpose) const;
  // Precondition: exactly one open link has the purpose.
  FakeNodeLink& Link(absl::string_view purpose) const;
  // The open link of a purpose whose address has this port now; null if there is none.
  FakeNodeLink* FindLink(absl::string_view purpose, uint16_t port) const;
  size_t task_count() const { return tasks_.size(); }

 private:
  friend class FakeNodeLink;

  bool TryStep();

  ManualClock& clock_;
  std::multimap<int64_t, Task> tasks_;  // by the time at which they are due
  std::vector<std::shared_ptr<FakeNodeLink>> links_;
  std::map<ApiKey, int16_t> max_versions_;
  bool is_stopped_ = false;
};

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BROKER_NODES_FAKE_NODES_H_
