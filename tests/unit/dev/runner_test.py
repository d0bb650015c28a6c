"""The Runner of tests/interop/harness.py with cases that run in processes of their own."""
import os
import subprocess
import sys
import tempfile
import unittest

HEAD = """
import os, signal, sys, time
from harness import Runner, Skip, check
runner = Runner("fake")

def is_alone(scratch):
    os.mkdir("busy")
    time.sleep(0.05)
    os.rmdir("busy")

def report(text):
    path = os.environ["ASAN_OPTIONS"].rpartition("log_path=")[2]
    with open(path + ".1", "a") as file:
        file.write(text + "\\n")
"""


class RunnerTest(unittest.TestCase):
    def run_script(self, body, counts, **environment):
        with tempfile.TemporaryDirectory() as scratch:
            result = subprocess.run(
                [sys.executable, "-B", "-c", HEAD + body + "\nsys.exit(runner.finish())"], cwd=scratch, text=True,
                capture_output=True, timeout=200,
                env={"PYTHONPATH": os.path.abspath("tests/interop"), "TMPDIR": scratch, **environment})
        self.assertEqual(result.stderr, "")
        self.assertIn("fake: passed=%d failed=%d skipped=%d " % counts, result.stdout.splitlines()[-1])
        self.assertEqual(result.returncode, 0 if counts[0] and not counts[1] else 1)
        return result.stdout

    def test_four_cases_run_at_a_time(self):
        self.run_script("""
def meets(number, scratch):
    os.mkdir(f"came-{number}")
    while not all(os.path.exists(f"came-{each}") for each in range(4)):
        time.sleep(0.01)
for number in range(4):
    runner.start(f"case{number}", meets, number)
""", (4, 0, 0))

    def test_one_job_runs_the_cases_in_turn(self):
        self.run_script("for name in 'abc': runner.start(name, is_alone)", (3, 0, 0), GYRE_JOBS="1")

    def test_case_has_its_own_environment_and_directory(self):
        self.run_script("""
def leaves_traces(scratch):
    check("TRACE" not in os.environ and not os.listdir(scratch), "an earlier case shows")
    os.environ["TRACE"] = "1"
    os.mkdir(scratch + "/trace")
runner.start("first", leaves_traces)
runner.start("second", leaves_traces)
""", (2, 0, 0), GYRE_JOBS="1")

    def test_priority_reaches_the_servers_of_a_case_and_no_later_case(self):
        may_ask = subprocess.run(["chrt", "--rr", "1", "true"], capture_output=True).returncode == 0
        self.run_script(f"""
import subprocess
from harness import take_real_time_priority
def is_real_time():
    return b"SCHED_RR" in subprocess.check_output("chrt --pid $$", shell=True)
def asks(scratch):
    take_real_time_priority()
    check(is_real_time() == {may_ask}, "the server's priority")
runner.start("asks", asks)
runner.start("later", lambda scratch: check(not is_real_time(), "the priority shows"))
""", (2, 0, 0), GYRE_JOBS="1")

    def test_results_of_all_processes_are_counted_and_only_independent_cases_are_offered(self):
        out = self.run_script("""
def skips(scratch):
    raise Skip("no tool")
def series(runner, scratch):
    runner.run("good", lambda: None)
    runner.run("dependent", check, False, "no")
    raise OSError("no server")
runner.start("skips", skips)
runner.start("bad", lambda scratch: check(False, "no"))
runner.start("dies", lambda scratch: os.kill(os.getpid(), signal.SIGKILL))
with runner.dependent_cases():
    runner.start_series(series)
""", (1, 4, 1))
        self.assertEqual([line for line in out.splitlines() if "GYRE_CASE" in line], ["to run alone: GYRE_CASE=bad"])
        self.assertIn("the process of dies ended with -9", out)

    def test_named_case_runs_alone(self):
        self.run_script("for name in 'a', 'ab': runner.start(name, lambda scratch: None)", (1, 0, 0), GYRE_CASE="a")

    def test_report_of_a_sanitizer_fails_the_case_that_caused_it(self):
        out = self.run_script("""
def series(runner, scratch):
    runner.run("races", report, "WARNING: ThreadSanitizer: data race\\n  #0 Frame")
    runner.run("clean", lambda: None)
    report("ERROR: LeakSanitizer: detected memory leaks")
runner.start_series(series)
runner.start("overflows", lambda scratch: report("a.cc:1:1: runtime error: signed integer overflow"))
""", (1, 3, 0), GYRE_CONFIG="tsan")
        for words in "FAIL races", "#0 Frame", "PASS clean", "FAIL overflows", "outside a case.*memory leaks":
            self.assertRegex(out, words)


if __name__ == "__main__":
    unittest.main()
