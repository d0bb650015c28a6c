#include "tests/simulation/cluster/faults.h"

#include <iterator>
#include <string>
#include <utility>

#include "glog/logging.h"
#include "gtest/gtest.h"

namespace gyre::sim {
namespace {

constexpr absl::string_view kClusterFaultNames[] = {"one-way cuts",
                                                    "two-way cuts",
                                                    "pauses",
                                                    "slow disks",
                                                    "kills",
                                                    "power losses",
                                                    "power losses everywhere",
                                                    "clean restarts",
                                                    "controller fail-overs",
                                                    "reassignments",
                                                    "preferred elections"};

}  // namespace

std::vector<ClusterFault> AllClusterFaults() {
  std::vector<ClusterFault> all;
  all.reserve(std::size(kClusterFaultNames));
  for (size_t i = 0; i < std::size(kClusterFaultNames); ++i) {
    all.push_back(static_cast<ClusterFault>(i));
  }
  return all;
}

absl::string_view ClusterFaultName(ClusterFault fault) {
  return kClusterFaultNames[static_cast<size_t>(fault)];
}

ClusterFaults::ClusterFaults(KraftCluster& cluster, const std::vector<ClusterFault>& kinds,
                             int count, Outcome& total)
    : cluster_(cluster), random_(cluster.random.Next()), total_(total) {
  int64_t delay_ms = 100;
  for (int i = 0; i < count; ++i) {
    delay_ms += DrawDurationMs();
    After(delay_ms, [this, fault = kinds[random_.Below(kinds.size())]] { Inject(fault); });
  }
  const auto deadline_ns = [this] {
    return events_.empty() ? ThreadBody::kNever : events_.begin()->first * 1'000'000;
  };
  // The actor shares the wire's host, so it looks at the brokers whenever bytes move.
  cluster_.scheduler.Add("faults", [this] { return Step(); }, {.next_deadline_ns = deadline_ns});
}

bool ClusterFaults::Step() {
  for (int32_t id = 1; watches_ && id <= cluster_.broker_count(); ++id) {
    Machine& machine = cluster_.machine(id);
    if (!machine.broker.has_process()) continue;
    if (machine.disk.powered_off()) {
      Crash(id, DrawPowerLoss(random_));
    } else if (machine.broker.state() == BrokerState::kStopped) {
      EXPECT_EQ(machine.broker.Stop(), absl::OkStatus()) << "broker " << id;
      EXPECT_EQ(stopping_.erase(id), 1u) << "broker " << id << " has stopped unasked";
      StartLater(id);
    }
  }
  if (events_.empty() || events_.begin()->first > cluster_.clock.NowMs()) return false;
  events_.extract(events_.begin()).mapped()();
  cluster_.scheduler.WakeAll();
  return true;
}

void ClusterFaults::After(int64_t delay_ms, std::function<void()> event) {
  events_.emplace(cluster_.clock.NowMs() + delay_ms, std::move(event));
}

int64_t ClusterFaults::DrawDurationMs() {
  return random_.Between(0, KraftCluster::kSessionTimeoutMs * (random_.OneIn(2) ? 1 : 9) / 3);
}

int32_t ClusterFaults::DrawBroker() {
  return static_cast<int32_t>(random_.Between(1, cluster_.broker_count()));
}

void ClusterFaults::Inject(ClusterFault fault) {
  const int32_t id = DrawBroker();
  VLOG(1) << cluster_.clock.NowMs() << " ms: one of the " << ClusterFaultName(fault)
          << " begins; the drawn broker is " << id;
  ++total_[std::string(ClusterFaultName(fault))];
  // A broker that a fault holds up then finds the start of the metadata log gone.
  if (random_.OneIn(3)) {
    After(DrawDurationMs(), [this] { cluster_.quorum.log().TakeSnapshot(1 + random_.Below(2)); });
  }
  if (random_.OneIn(3)) After(DrawDurationMs(), [this] { cluster_.network.ResetOne(); });
  // The controller then fails while it reacts to the fault.
  if (random_.OneIn(6)) After(DrawDurationMs(), [this] { FailOver(); });

  SimController* const controller = cluster_.quorum.controller();
  switch (fault) {
    case ClusterFault::kOneWayCut:
    case ClusterFault::kTwoWayCut:
      return Cut(id, fault == ClusterFault::kOneWayCut);
    case ClusterFault::kPause:
      return Pause(id);
    case ClusterFault::kSlowDisk:
      return SlowDisk(id);
    case ClusterFault::kKill:
      return Crash(id, PowerLossMode::kKeepEverything);
    case ClusterFault::kPowerLoss:
      return LosePowerSoon(id);
    case ClusterFault::kPowerLossEverywhere:
      return LosePowerEverywhere();
    case ClusterFault::kCleanRestart:
      return Restart(id);
    case ClusterFault::kControllerFailOver:
      return FailOver();
    case ClusterFault::kReassignment:
      return Reassign();
    case ClusterFault::kPreferredElection:
      if (controller != nullptr) controller->ElectPreferredLeaders();
      return;
  }
}

// --- The network.

// Clients still reach the broker, which may go on believing that it leads.
void ClusterFaults::Cut(int32_t id, bool is_one_way) {
  const Host host = cluster_.machine(id).address.host;
  const bool is_isolated = random_.OneIn(3);
  std::vector<Host> peers;
  if (is_isolated || random_.OneIn(2)) {
    for (int voter = 0; voter < SimQuorum::kVoterCount; ++voter) {
      peers.push_back(SimQuorum::AddressOf(voter).host);
    }
  }
  for (int32_t other = 1; other <= cluster_.broker_count(); ++other) {
    if (other != id && (is_isolated || random_.OneIn(2))) {
      peers.push_back(cluster_.machine(other).address.host);
    }
  }
  const int64_t duration_ms = DrawDurationMs();
  const auto cut = [&](Host from, Host to) {
    VLOG(1) << "cut from " << HostText(from) << " to " << HostText(to) << " for " << duration_ms;
    cluster_.network.Cut(from, to);
    After(duration_ms, [this, from, to] { cluster_.network.Heal(from, to); });
  };
  const bool is_outwards = random_.OneIn(2);
  for (const Host peer : peers) {
    if (!is_one_way || is_outwards) cut(host, peer);
    if (!is_one_way || !is_outwards) cut(peer, host);
  }
}

// --- Machines.

void ClusterFaults::Pause(int32_t id) {
  const Host host = cluster_.machine(id).address.host;
  cluster_.scheduler.Pause(host);
  After(DrawDurationMs(), [this, host] { cluster_.scheduler.Resume(host); });
}

void ClusterFaults::SlowDisk(int32_t id) {
  const Host host = cluster_.machine(id).address.host;
  cluster_.scheduler.SetPaused(host, "log-io", true);
  After(DrawDurationMs(), [this, host] { cluster_.scheduler.SetPaused(host, "log-io", false); });
}

// When all brokers stop, the first to return may be elected from the ELR.
void ClusterFaults::Restart(int32_t id) {
  const bool stops_all = random_.OneIn(3);
  for (int32_t each = 1; each <= cluster_.broker_count(); ++each) {
    SimBroker& broker = cluster_.machine(each).broker;
    if ((stops_all || each == id) && broker.has_process() && stopping_.insert(each).second) {
      broker.BeginStop();
    }
  }
}

// The power fails in the middle of whatever the broker writes next.
void ClusterFaults::LosePowerSoon(int32_t id) {
  Machine& machine = cluster_.machine(id);
  if (!machine.broker.has_process()) return;
  machine.disk.PowerOffAt(1 + random_.Below(30));
  After(DrawDurationMs(), [this, id] { Crash(id, DrawPowerLoss(random_)); });
}

// Slow disks come first, so that the brokers have much to lose.
void ClusterFaults::LosePowerEverywhere() {
  for (int32_t id = 1; id <= cluster_.broker_count(); ++id) {
    if (random_.OneIn(2)) SlowDisk(id);
  }
  After(random_.Between(0, 100), [this] {
    for (int32_t id = 1; id <= cluster_.broker_count(); ++id) {
      Crash(id, random_.OneIn(2) ? PowerLossMode::kDropUnsynced : DrawPowerLoss(random_));
    }
    if (random_.OneIn(2)) cluster_.quorum.FailOver(DrawDurationMs());
  });
}

void ClusterFaults::Crash(int32_t id, PowerLossMode mode) {
  SimBroker& broker = cluster_.machine(id).broker;
  if (!broker.has_process()) return;
  VLOG(1) << cluster_.clock.NowMs() << " ms: broker " << id << " crashes in mode "
          << static_cast<int>(mode);
  broker.Crash(mode);
  stopping_.erase(id);
  StartLater(id);
}

void ClusterFaults::StartLater(int32_t id) {
  After(DrawDurationMs(), [this, id] {
    VLOG(1) << cluster_.clock.NowMs() << " ms: broker " << id << " starts";
    cluster_.machine(id).broker.BeginStart();
    if (random_.OneIn(8)) LosePowerSoon(id);
  });
}

// --- The controller.

// The stall leaves the leader with an uncommitted tail.
void ClusterFaults::FailOver() {
  const int64_t stall_ms = random_.Between(0, 150);
  cluster_.quorum.StallCommits(stall_ms + 1);
  After(stall_ms, [this] { cluster_.quorum.FailOver(random_.Between(0, 200)); });
}

void ClusterFaults::Reassign() {
  SimController* const controller = cluster_.quorum.controller();
  if (controller == nullptr) return;
  for (const MetadataImage::TopicPtr& topic : cluster_.quorum.log().latest()->Topics()) {
    if (random_.OneIn(3)) continue;
    BrokerIds replicas;
    const auto count = static_cast<size_t>(random_.Between(2, KraftCluster::kReplicationFactor));
    while (replicas.size() < count) {
      if (const int32_t id = DrawBroker(); !HasBroker(replicas, id)) replicas.push_back(id);
    }
    const auto index = static_cast<int32_t>(random_.Below(topic->partitions.size()));
    controller->Reassign(*topic, index, replicas);
  }
}

}  // namespace gyre::sim
