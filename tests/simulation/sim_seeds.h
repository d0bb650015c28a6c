// Many runs of a simulation, one for each seed.
//
// SIMULATION_SEED=n repeats one run, SIMULATION_SEEDS=n makes it n runs. Otherwise a sanitizer
// takes a sample.
#ifndef GYRE_TESTS_SIMULATION_SIM_SEEDS_H_
#define GYRE_TESTS_SIMULATION_SIM_SEEDS_H_

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "glog/logging.h"
#include "gtest/gtest.h"
#include "tests/sanitized.h"

namespace gyre::sim {

// Calls `run` for `count` seeds from `first` on, until one fails its test. How many there
// were to be; fewer than `count`: what the sum of all runs must reach was not asked for.
inline uint64_t ForEachSeed(uint64_t first, uint64_t count,
                            absl::FunctionRef<void(uint64_t seed)> run) {
  if (const char* only = std::getenv("SIMULATION_SEED"); only != nullptr) {
    CHECK(absl::SimpleAtoi(only, &first));
    count = 1;
  } else if (const char* many = std::getenv("SIMULATION_SEEDS"); many != nullptr) {
    CHECK(absl::SimpleAtoi(many, &count));
  } else {
    count = std::max(count / testing::kSampleDivisor, std::min<uint64_t>(count, 4));
  }
  for (uint64_t seed = first; seed < first + count && !::testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    run(seed);
  }
  return count;
}

// Counts by name, over all runs of a test.
using Outcome = std::map<std::string, int64_t>;

inline std::string OutcomeText(const Outcome& outcome) {
  std::string text;
  for (const auto& [name, value] : outcome) absl::StrAppend(&text, ", ", value, " ", name);
  return text;
}

// As ForEachSeed, and prints the counts. Warnings are not logged, because faults are the point.
template <typename World>
Outcome RunSeeds(void (*run)(uint64_t seed, const World& world, Outcome& total), uint64_t first,
                 uint64_t count, const World& world) {
  FLAGS_minloglevel = google::GLOG_ERROR;
  Outcome total;
  count = ForEachSeed(first, count, [&](uint64_t seed) { run(seed, world, total); });
  std::puts(absl::StrCat(count, " seeds", OutcomeText(total)).c_str());
  return total;
}

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_SIM_SEEDS_H_
