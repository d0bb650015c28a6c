"""tools/dev/stages.sh with fake stages: second runs, counts and the summary."""
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

# A script of real harness cases. Each argument names a case and chooses its behaviour.
CASES = """
import contextlib, os, sys
from harness import Runner, Skip, check
first = not os.path.exists("ran")
open("ran", "w").close()

def case(name):
    check("broken" not in name and not (first and "flaky" in name), "no")
    if "skips" in name:
        raise Skip("no tool")

runner = Runner("fake")
for name in sys.argv[1:]:
    if name == "dies" and first:
        sys.exit(1)
    if name == "breaks" and first:
        runner.broke(AssertionError("no server"))
    if first or "vanishes" not in name:
        with runner.dependent_cases() if "dependent" in name else contextlib.nullcontext():
            runner.run(name, case, name)
sys.exit(runner.finish())
"""
BAZEL_FAILS = """echo 'FAIL: //t:b (see test.log)
[  FAILED  ] S.B (1 ms)
//t:a  (cached) PASSED in 1.0s
//t:b   FAILED in 2.0s'; exit 3"""
BAZEL_PASSES = "echo '//t:b   PASSED in 2.0s'"


class StagesTest(unittest.TestCase):
    def run_ci(self, stages, passed, failed, first=":", second=":", seconds=200):
        """Checks the verdict and returns the output. The command `sh fake` does `first`, later `second`."""
        with tempfile.TemporaryDirectory() as scratch:
            Path(scratch, "cases.py").write_text(CASES)
            Path(scratch, "fake").write_text(f"if [ -e ran ]; then {second}; else touch ran; {first}; fi")
            script = (f"source tools/dev/lib.sh; source tools/dev/stages.sh; cd {scratch}\n"
                      f"begin_stages {seconds}\n{stages}\nrerun_failed_tests\nsummarize")
            result = subprocess.run(["bash", "-c", script], capture_output=True, text=True,
                                    env={**os.environ, "PYTHONPATH": os.path.abspath("tests/interop")})
        self.assertEqual(result.stderr, "")
        self.assertEqual(result.stdout.splitlines()[-1], f"{passed} passed, {failed} failed", repr(result.stdout))
        self.assertEqual(result.returncode, 1 if failed else 0)
        return result.stdout

    def run_cases(self, names, passed, failed):
        return self.run_ci("stage script s $PYTHON -B cases.py " + names, passed, failed)

    def test_lane_runs_beside_other_stages_and_keeps_its_output_and_verdict(self):
        stages = "l() { stage once b sh fake; }; start_lane l; stage once a touch go; await_lanes"
        waits = "until [ -e go ]; do sleep 0.1; done; echo finding; exit "
        self.run_ci(stages, 2, 0, first=waits + "0")
        self.assertIn("finding", self.run_ci(stages, 1, 1, first=waits + "1"))

    def test_failed_target_of_a_lane_runs_again(self):
        stages = "l() { stage bazel a-b sh fake; }; start_lane l; await_lanes"
        self.assertIn("unsteady:\n  a-b: //t:b", self.run_ci(stages, 2, 0, BAZEL_FAILS, BAZEL_PASSES))

    def test_lane_of_a_lane_is_awaited_and_counted_once(self):
        stages = """a() { stage once a true; }; b() { start_lane c; }; c() { stage once c sh fake; }
                    start_lane a; start_lane b; await_lanes"""
        self.assertIn("finding", self.run_ci(stages, 1, 1, first="sleep 0.2; echo finding; exit 1"))

    def test_lane_that_starts_twice_fails_ci(self):
        stages = "a() { true; }; b() { start_lane a; }; start_lane a; start_lane b; await_lanes"
        self.assertIn("starts twice", self.run_ci(stages, 0, 1))

    def test_lane_that_dies_fails_ci(self):
        self.run_ci("l() { stage once a true; exit; }; start_lane l; await_lanes", 0, 1)

    def test_stage_without_tests_counts_once_unless_skipped(self):
        output = self.run_ci("stage once a true; stage script b echo SKIP b", 1, 0)
        self.assertNotIn("unsteady:", output)

    def test_failed_case_runs_alone_and_is_named(self):
        output = self.run_cases("good flaky flaky_too", 3, 0)
        self.assertIn("\nunsteady:\n  s: FAIL flaky: AssertionError: no", output)
        self.assertEqual((output.count("PASS good"), output.count("PASS flaky_too")), (1, 1))

    def test_case_that_fails_twice_fails_ci(self):
        failures = self.run_cases("broken flaky", 1, 1).split("what failed")[1]
        self.assertIn("broken", failures)
        self.assertNotIn("flaky", failures)

    def test_dependent_case_or_break_outside_cases_reruns_the_script(self):
        for name in ("flaky_dependent", "dies", "breaks"):
            output = self.run_cases("good flaky " + name, 3, 0)
            self.assertEqual(output.count("PASS good"), 2, name)
            self.assertIn("unsteady:", output)

    def test_script_that_dies_without_a_failed_case_runs_again(self):
        self.assertIn("unsteady:\n  s: FAIL (s): ended with exit code 1", self.run_cases("good dies", 2, 0))

    def test_skipped_or_missing_case_is_no_pass(self):
        for name in ("flaky_skips", "flaky_vanishes", "flaky_dependent_skips", "flaky_dependent_vanishes"):
            self.run_cases("good " + name, 1, 1)
        self.run_ci("stage script s sh fake", 0, 1, "exit 1", "echo SKIP all")

    def test_failed_target_runs_last_with_the_options_of_its_stage(self):
        output = self.run_ci("stage bazel s sh fake '--a b'; stage once later true", 3, 0,
                             BAZEL_FAILS, 'printf "<%s>" "$@"; echo; ' + BAZEL_PASSES)
        self.assertRegex(output, r"(?s)later: true.*<--a b><--nocache_test_results>.*<//t:b>.*unsteady:\n  s: //t:b")

    def test_target_that_fails_skips_or_runs_nothing_is_no_pass(self):
        for second in (BAZEL_FAILS, ":", "echo '[  SKIPPED ] S.B (0 ms)';" + BAZEL_PASSES,
                       "echo '[  PASSED  ] 0 tests.';" + BAZEL_PASSES):
            self.run_ci("stage bazel s sh fake", 1, 1, BAZEL_FAILS, second)

    def test_build_errors_and_findings_get_no_second_run(self):
        for stage, first in (("bazel s sh fake", "echo '//t:b  FAILED TO BUILD'; exit 1"),
                             ("bazel s sh fake", "echo 'SUMMARY: ThreadSanitizer: a\n//t:b FAILED'; exit 3"),
                             ("script s sh fake", "echo 'FAIL x: a sanitizer reported: a race'; exit 1"),
                             ("once s sh fake", "echo FAIL fuzz/x; exit 1"), ("script s build //x", ":")):
            self.assertNotIn("once more", self.run_ci("bazel() { false; }; stage " + stage, 0, 1, first))

    def test_stage_is_stopped_when_time_is_over(self):
        output = self.run_ci("stage script s sleep 200", 0, 1, seconds=0)
        self.assertIn("still busy", output)
        self.assertNotIn("once more", output)

    def test_ten_slowest_tests_are_listed_in_order(self):
        lines = "seq -f '//t:a PASSED in %.1fs' 11; echo 'PASS x/y: a note (10.5 s)'"
        output = self.run_ci("stage once s sh fake", 12, 0, lines)
        rows = [row.split() for row in output.split("slowest tests\n")[1].split("\n\n")[0].splitlines()]
        self.assertEqual(len(rows), 10)
        self.assertEqual(rows[:2], [["11.0", "s", "s", "//t:a"], ["10.5", "s", "s", "x/y"]])


if __name__ == "__main__":
    unittest.main()
