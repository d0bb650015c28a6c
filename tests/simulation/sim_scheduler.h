// Calls the bodies of the engine's threads one at a time, in an order drawn
// from a seed, and moves the clock: a run of many threads that happens in one,
// and again exactly so for the same seed.
//
// While no actor finds anything to do, the clock jumps to the next deadline.
//
// Threads: one.
// Borrows: everything it calls, and the clock.
#ifndef GYRE_TESTS_SIMULATION_SIM_SCHEDULER_H_
#define GYRE_TESTS_SIMULATION_SIM_SCHEDULER_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "engine/base/manual_clock.h"
#include "engine/base/random.h"
#include "engine/concurrent/thread_runner.h"
#include "tests/simulation/sim_host.h"

namespace gyre::sim {

struct ActorOptions {
  Host host = kLoopback;
  // When the actor must run although nothing has happened. Empty: the actor may look at the clock
  // at any time, so idle time passes a millisecond at a time.
  std::function<int64_t()> next_deadline_ns;
  // Runs after each step of the actor, and checks the state that the actor changes. May be empty.
  std::function<void()> check_invariants;
};

// The options of an actor that never waits for a time.
inline ActorOptions Untimed(Host host = kLoopback) {
  return {.host = host, .next_deadline_ns = [] { return ThreadBody::kNever; }};
}

class SimScheduler {
 public:
  SimScheduler(uint64_t seed, ManualClock& clock) : random_(seed), clock_(clock) {}

  // `step` does a little and says whether it did anything.
  void Add(std::string name, std::function<bool()> step, ActorOptions options = {});
  // A thread: one turn, and if that found nothing to do, a wait that does not
  // wait, as after a wake-up without a reason. The body names the deadline, and its invariants are
  // checked whenever options.check_invariants would run.
  void AddThread(std::string name, ThreadBody& body, ThreadWaiter* waiter = nullptr,
                 ActorOptions options = {});
  // A step may remove other actors, but not its own.
  void RemoveThread(const ThreadBody& body);
  void RemoveHost(Host host);

  // The actors of a paused host get no step, as after SIGSTOP. Its sockets still take bytes.
  void Pause(Host host) { paused_.insert(host); }
  void Resume(Host host) { paused_.erase(host); }
  // Pauses or resumes only the host's present actors of this name.
  void SetPaused(Host host, const std::string& name, bool is_paused);

  // Checks the invariants only after steps that did something. Most steps of a run that waits for
  // timeouts are idle, and a check costs far more than such a step.
  void CheckOnlyAfterWork() { checks_idle_steps_ = false; }
  // From now on an idle actor gets no step until its deadline, until an actor of its host has
  // worked, or until Wake. With dozens of actors, that saves most steps of a run.
  void LetIdleActorsSleep() { lets_actors_sleep_ = true; }
  void Wake(Host host);
  // RunUntil begins with this call.
  void WakeAll();

  // Until `done` or `max_steps`; the answer is done's.
  bool RunUntil(const std::function<bool()>& done, uint64_t max_steps);
  uint64_t steps() const { return steps_; }

 private:
  struct Actor {
    std::string name;
    std::function<bool()> step;  // empty: the actor has ended
    ActorOptions options;
    const ThreadBody* body = nullptr;
    bool is_paused = false;
    int patience = 1;    // the idle steps after which the actor sleeps
    int turns_left = 0;  // 0: the actor sleeps, and is not in awake_
    int64_t alarm_ns = 0;
  };

  // Takes the place of an actor that has ended, so that such places do not use up the turns.
  Actor& AddActor();
  bool MayRun(const Actor& actor) const;
  bool Step(const Actor& actor);
  // The time to the next deadline, and at least 1. Also 1 if no actor has a deadline.
  int64_t IdleMs() const;
  void StepAnyActor(uint64_t& idle_steps);
  void StepAwakeActor();
  void Wake(Actor& actor);
  void RingAlarms();

  Random random_;
  ManualClock& clock_;
  // Grows while a step runs, which must not move.
  std::deque<Actor> actors_;
  std::set<Host> paused_;
  uint64_t steps_ = 0;
  bool checks_idle_steps_ = true;
  bool lets_actors_sleep_ = false;
  std::vector<Actor*> awake_;
  int64_t next_alarm_ns_ = 0;  // no sleeping actor has an earlier alarm
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_SIM_SCHEDULER_H_
