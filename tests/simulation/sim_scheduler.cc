#include "tests/simulation/sim_scheduler.h"

#include <algorithm>
#include <utility>

namespace gyre::sim {
namespace {

// The idle steps for each actor after which a millisecond passes.
constexpr uint64_t kIdleTurns = 8;
// A longer jump needs more idle steps. A ring may put an operation off, and a processor moves a
// request on without saying so; a jump in between would look like a long stall of every thread.
constexpr uint64_t kIdleTurnsBeforeJump = 32;
// A ring puts off one operation in four, so a thread with a ring must look several times.
constexpr int kTurnsOfRingBeforeSleep = 5;

}  // namespace

void SimScheduler::Add(std::string name, std::function<bool()> step, ActorOptions options) {
  Wake(AddActor() = {std::move(name), std::move(step), std::move(options)});
}

void SimScheduler::AddThread(std::string name, ThreadBody& body, ThreadWaiter* waiter,
                             ActorOptions options) {
  const auto step = [this, &body, waiter] {
    const int64_t now_ns = clock_.NowNs();
    if (body.RunOnce(now_ns)) return true;
    if (waiter != nullptr) waiter->Wait(now_ns, now_ns);
    return false;
  };
  options.next_deadline_ns = [&body] { return body.NextDeadlineNs(); };
  Actor& actor = AddActor() = {std::move(name), step, std::move(options), &body};
  if (waiter != nullptr) actor.patience = kTurnsOfRingBeforeSleep;
  Wake(actor);
}

SimScheduler::Actor& SimScheduler::AddActor() {
  for (Actor& actor : actors_) {
    if (actor.step) continue;
    std::erase(awake_, &actor);
    return actor;
  }
  return actors_.emplace_back();
}

void SimScheduler::RemoveThread(const ThreadBody& body) {
  for (Actor& actor : actors_) {
    if (actor.body == &body) actor = {};
  }
}

void SimScheduler::RemoveHost(Host host) {
  for (Actor& actor : actors_) {
    if (actor.options.host == host) actor = {};
  }
  Resume(host);
}

void SimScheduler::SetPaused(Host host, const std::string& name, bool is_paused) {
  for (Actor& actor : actors_) {
    if (actor.options.host == host && actor.name == name) actor.is_paused = is_paused;
  }
}

bool SimScheduler::MayRun(const Actor& actor) const {
  return actor.step && !actor.is_paused &&
         (paused_.empty() || !paused_.contains(actor.options.host));
}

bool SimScheduler::Step(const Actor& actor) {
  if (!MayRun(actor)) return false;
  const bool worked = actor.step();
  if (worked || checks_idle_steps_) {
    if (actor.body != nullptr) actor.body->CheckInvariants();
    if (actor.options.check_invariants) actor.options.check_invariants();
  }
  return worked;
}

int64_t SimScheduler::IdleMs() const {
  int64_t deadline_ns = ThreadBody::kNever;
  for (const Actor& actor : actors_) {
    if (!MayRun(actor)) continue;
    if (!actor.options.next_deadline_ns) return 1;
    deadline_ns = std::min(deadline_ns, actor.options.next_deadline_ns());
  }
  const int64_t now_ns = clock_.NowNs();
  if (deadline_ns == ThreadBody::kNever || deadline_ns <= now_ns) return 1;
  return (deadline_ns - now_ns - 1) / 1'000'000 + 1;
}

void SimScheduler::StepAnyActor(uint64_t& idle_steps) {
  idle_steps = Step(actors_[random_.Below(actors_.size())]) ? 0 : idle_steps + 1;
  clock_.AdvanceNs(static_cast<int64_t>(random_.Below(10'000)));
  const uint64_t count = actors_.size();
  if (idle_steps > kIdleTurnsBeforeJump * count ||
      (idle_steps == kIdleTurns * count + 1 && IdleMs() == 1)) {
    clock_.AdvanceMs(IdleMs());
    idle_steps = 0;
  }
}

// --- Actors that sleep.

void SimScheduler::Wake(Actor& actor) {
  if (!lets_actors_sleep_ || !actor.step) return;
  if (std::exchange(actor.turns_left, actor.patience) == 0) awake_.push_back(&actor);
}

void SimScheduler::Wake(Host host) {
  if (!lets_actors_sleep_) return;
  for (Actor& actor : actors_) {
    if (actor.options.host == host) Wake(actor);
  }
}

void SimScheduler::WakeAll() {
  for (Actor& actor : actors_) Wake(actor);
}

void SimScheduler::RingAlarms() {
  const int64_t now_ns = clock_.NowNs();
  next_alarm_ns_ = ThreadBody::kNever;
  for (Actor& actor : actors_) {
    if (!actor.step || actor.turns_left > 0) continue;
    if (actor.alarm_ns <= now_ns) {
      Wake(actor);
    } else {
      next_alarm_ns_ = std::min(next_alarm_ns_, actor.alarm_ns);
    }
  }
}

void SimScheduler::StepAwakeActor() {
  const int64_t now_ns = clock_.NowNs();
  if (now_ns >= next_alarm_ns_) RingAlarms();
  if (awake_.empty()) {
    const bool has_alarm = next_alarm_ns_ != ThreadBody::kNever;
    return clock_.AdvanceMs(has_alarm ? (next_alarm_ns_ - now_ns - 1) / 1'000'000 + 1 : 1);
  }
  Actor& actor = *awake_[random_.Below(awake_.size())];
  if (Step(actor)) {
    Wake(actor.options.host);
  } else if (--actor.turns_left <= 0) {
    std::erase(awake_, &actor);
    const std::function<int64_t()>& deadline_ns = actor.options.next_deadline_ns;
    actor.alarm_ns = !MayRun(actor) ? ThreadBody::kNever : deadline_ns ? deadline_ns() : 0;
    if (actor.alarm_ns <= now_ns) actor.alarm_ns = now_ns + 1'000'000;
    next_alarm_ns_ = std::min(next_alarm_ns_, actor.alarm_ns);
  }
  clock_.AdvanceNs(static_cast<int64_t>(random_.Below(10'000)));
}

bool SimScheduler::RunUntil(const std::function<bool()>& done, uint64_t max_steps) {
  WakeAll();
  uint64_t idle_steps = 0;
  for (uint64_t step = 0; step < max_steps; ++step, ++steps_) {
    if (done()) return true;
    lets_actors_sleep_ ? StepAwakeActor() : StepAnyActor(idle_steps);
  }
  return done();
}

}  // namespace gyre::sim
