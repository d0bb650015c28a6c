// A worker that knows when its last request was made and answered, and under which leader epochs.
//
// Threads: one.  Borrows: the world.
#ifndef GYRE_TESTS_SIMULATION_GROUPS_TIMED_WORKER_H_
#define GYRE_TESTS_SIMULATION_GROUPS_TIMED_WORKER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "engine/base/random.h"
#include "tests/simulation/sim_cluster.h"
#include "tests/simulation/transactions/workload.h"

namespace gyre::sim {

struct GroupsWorld {
  Cluster& cluster;
  Outcome& total;
  // For each serving broker, the leader epoch that it knows for partition 0 of the topic.
  std::function<std::map<Host, int32_t>(absl::string_view topic)> leader_epochs;
};

struct Exchanged {
  bool HasSameLeaderAs(const Exchanged& other) const {
    return lowest_epoch == other.highest_epoch && highest_epoch == other.lowest_epoch;
  }

  uint64_t asked_step = 0;
  uint64_t answered_step = 0;
  int64_t asked_ms = 0;
  int64_t answered_ms = 0;
  // The bounds of the epoch under which the broker has served the request.
  int32_t lowest_epoch = 0;
  int32_t highest_epoch = 0;
};

class TimedWorker : public RestingWorker {
 public:
  // The leader of `topic` serves the worker.
  TimedWorker(SimClient client, const GroupsWorld& world, absl::string_view topic)
      : RestingWorker(std::move(client), world.cluster.clock),
        world_(world),
        random_(world.cluster.random.Next()),
        topic_(topic) {}

  bool done() const override { return is_stopped_; }
  void Stop() { is_stopped_ = true; }

 protected:
  void NoteRequest() {
    exchange_ = {.asked_step = world_.cluster.scheduler.steps(), .asked_ms = clock().NowMs()};
    asked_epochs_ = world_.leader_epochs(topic_);
  }
  const Exchanged& NoteAnswer() {
    const Host host = client().server().host;
    const std::map<Host, int32_t> epochs = world_.leader_epochs(topic_);
    exchange_.answered_step = world_.cluster.scheduler.steps();
    exchange_.answered_ms = clock().NowMs();
    exchange_.lowest_epoch = asked_epochs_.contains(host) ? asked_epochs_.at(host) : -1;
    exchange_.highest_epoch = epochs.contains(host) ? epochs.at(host) : INT32_MAX;
    return exchange_;
  }

  const GroupsWorld& world_;
  Random random_;

 private:
  const std::string topic_;
  bool is_stopped_ = false;
  Exchanged exchange_;
  std::map<Host, int32_t> asked_epochs_;
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_GROUPS_TIMED_WORKER_H_
