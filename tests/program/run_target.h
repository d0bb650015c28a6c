// The main function of a joined test program (tools/bazel/joined.bzl).
#ifndef GYRE_TESTS_PROGRAM_RUN_TARGET_H_
#define GYRE_TESTS_PROGRAM_RUN_TARGET_H_

#include <map>
#include <string>

namespace gyre {

// Runs the tests of the target that the program was started as. Under its own name the program
// runs the tests of all targets. Returns the exit code.
int RunTestsOfTarget(const std::map<std::string, std::string>& target_of_file, int argc,
                     char** argv);

}  // namespace gyre

#endif  // GYRE_TESTS_PROGRAM_RUN_TARGET_H_
