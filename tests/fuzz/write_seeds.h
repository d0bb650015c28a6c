// The body of a program NAME_seeds, which tools/dev/fuzz runs before NAME_fuzz.
#ifndef GYRE_TESTS_FUZZ_WRITE_SEEDS_H_
#define GYRE_TESTS_FUZZ_WRITE_SEEDS_H_

#include <cstdio>
#include <fstream>
#include <string>
#include <vector>

namespace gyre {

// Writes a file for each seed into the directory that argv names. Returns the exit code.
inline int WriteSeeds(int argc, char** argv, const std::vector<std::string>& seeds) {
  int number = 0;
  for (const std::string& seed : seeds) {
    const std::string name = "/seed-" + std::to_string(number++);
    if (argc == 2 && (std::ofstream(argv[1] + name) << seed).flush()) continue;
    std::fprintf(stderr, "usage: %s WRITABLE_DIRECTORY\n", argv[0]);
    return 2;
  }
  return 0;
}

}  // namespace gyre

#endif  // GYRE_TESTS_FUZZ_WRITE_SEEDS_H_
