// The check that a seed repeats its run.
#ifndef GYRE_TESTS_SIMULATION_SIM_REPEAT_H_
#define GYRE_TESTS_SIMULATION_SIM_REPEAT_H_

#include <cstdio>
#include <cstdlib>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/simulation/sim_seeds.h"

namespace gyre::sim {

// Runs the calling test up to this call in a new process, to which ASLR gives other addresses and
// another seed of absl::Hash. A difference usually comes from a loop over a hash table.
inline void ExpectTheSameInAnotherProcess(const Outcome& outcome) {
  ASSERT_TRUE(outcome.contains("steps")) << "without a count of steps most differences go unseen";
  const std::string text = OutcomeText(outcome);
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  EXPECT_EXIT((std::fputs(text.c_str(), stderr), std::_Exit(0)), ::testing::ExitedWithCode(0),
              ::testing::EndsWith(text))
      << "find the seed with SIMULATION_SEED";
}

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_SIM_REPEAT_H_
