#include "tests/program/run_target.h"

#include <cstdio>
#include <cstring>
#include <set>

#include "gtest/gtest.h"

namespace gyre {

int RunTestsOfTarget(const std::map<std::string, std::string>& target_of_file, int argc,
                     char** argv) {
  const std::string target = basename(argv[0]);
  testing::InitGoogleTest(&argc, argv);
  if (target.ends_with("_tests")) return RUN_ALL_TESTS();

  // The other targets' tests are excluded by name, so that a --gtest_filter still applies.
  std::string filter = GTEST_FLAG_GET(filter);
  filter += filter.find('-') == std::string::npos ? '-' : ':';
  std::set<std::string> own, others;
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  for (int s = 0; s < all.total_test_suite_count(); ++s) {
    const testing::TestSuite& suite = *all.GetTestSuite(s);
    for (int t = 0; t < suite.total_test_count(); ++t) {
      const testing::TestInfo& test = *suite.GetTestInfo(t);
      const auto owner = target_of_file.find(test.file());
      if (owner == target_of_file.end()) continue;  // A test of a header runs with every target.
      (owner->second == target ? own : others)
          .insert(std::string(suite.name()) + "." + test.name());
    }
  }
  if (own.empty()) {
    std::fprintf(stderr, "%s has no test in this program\n", target.c_str());
    return 1;
  }
  for (const std::string& name : others) {
    if (own.contains(name)) {
      std::fprintf(stderr, "two files of this program have a test %s: rename one\n", name.c_str());
      return 1;
    }
    filter.append(name).append(":");
  }

  // GoogleTest prints the filter, which would fill a screen, after it has chosen the tests.
  struct RestoreFilter : testing::EmptyTestEventListener {
    void OnTestProgramStart(const testing::UnitTest&) override { GTEST_FLAG_SET(filter, given); }
    const std::string given = GTEST_FLAG_GET(filter);
  };
  testing::UnitTest::GetInstance()->listeners().Append(new RestoreFilter);
  GTEST_FLAG_SET(filter, filter);
  return RUN_ALL_TESTS();
}

}  // namespace gyre
