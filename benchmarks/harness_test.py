"""What the harness makes of runs that a machine spoils. `tools/dev/bench --smoke` runs it."""
import contextlib
import io
import mmap
import tempfile
import types
import unittest
from pathlib import Path
from unittest import mock

import run
from backed_memory import keep_backed, memory_report_count
from harness import Server, Suite, Unavailable, accounted


def result(operations, cpu_us):
    return {"operations": operations, "server_cpu_us": cpu_us}


class CommandLine(unittest.TestCase):
    def test_a_mistyped_earlier_build_is_refused(self):
        with contextlib.redirect_stderr(io.StringIO()) as message, self.assertRaises(SystemExit):
            run.parse(["--binaries=.", "--before=."])
        self.assertIn(". has neither tools/gyred/gyred", message.getvalue())


class BackedMemory(unittest.TestCase):
    def test_one_page_of_each_block_stays(self):
        with keep_backed(22 << 20):
            kept_kib = 11 * mmap.PAGESIZE >> 10
            self.assertRegex(Path("/proc/self/smaps").read_text(), rf"Size: +22528 kB\n.*\n.*\nRss: +{kept_kib} kB")

    def test_the_reports_of_all_cores_count(self):
        with tempfile.NamedTemporaryFile("w") as interrupts:
            print("     CPU0  CPU1\n"
                  " 31:    0   249  PCI-MSIX-0000:00:01.0  3-edge  virtio0-stats\n"
                  " 32:  226     4  PCI-MSIX-0000:00:01.0  4-edge  virtio0-reporting_vq\n"
                  "ERR:    0", file=interrupts, flush=True)
            self.assertEqual(memory_report_count(Path(interrupts.name)), 230)

    def test_hidden_interrupts_show_no_reports(self):
        self.assertEqual(memory_report_count(Path("/dev/null")), 0)
        self.assertEqual(memory_report_count(Path("/proc/self/missing")), 0)


class ServerStart(unittest.TestCase):
    def test_a_server_that_fails_is_quoted(self):
        with self.assertRaisesRegex(RuntimeError, "did not start: no room$"):
            Server("failing", ["sh", "-c", "echo no room >&2"])


class Accounted(unittest.TestCase):
    def setUp(self):
        said = contextlib.redirect_stderr(io.StringIO())
        said.__enter__()
        self.addCleanup(said.__exit__, None, None, None)

    def test_a_run_that_cost_nothing_is_made_again(self):
        runs = [result(16, 0.0), result(0, 10.0), result(16, 10.0), result(16, 20.0)]
        self.assertEqual(accounted(lambda: runs.pop(0)), result(16, 10.0))
        self.assertEqual(len(runs), 1)

    def test_a_machine_that_accounts_nothing_is_unavailable(self):
        runs = []
        with self.assertRaises(Unavailable):
            accounted(lambda: runs.append(1) or result(16, 0.0), attempts=3)
        self.assertEqual(len(runs), 3)

    def test_every_client_run_is_accounted(self):
        suite = Suite(types.SimpleNamespace(binaries="/"))
        runs = [result(1, 0), result(1, 1)]
        suite.run_client = lambda *_, **__: runs.pop(0)
        self.assertEqual(suite.client("echo_client", None), result(1, 1))


class Interrupt(unittest.TestCase):
    def test_a_failed_clean_up_does_not_hide_ctrl_c(self):
        def benchmark(_):
            """Does the run end?"""
            try:
                raise KeyboardInterrupt
            finally:
                raise ConnectionResetError

        self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        with mock.patch.dict(run.BENCHMARKS, interrupted=benchmark), self.assertRaises(KeyboardInterrupt):
            run.run_benchmark(Suite(None), "interrupted")

    def test_the_report_keeps_the_finished_benchmarks(self):
        def finished(suite):
            """A question."""
            suite.add("a finished row", "s", [1], [2], None, True, "a peer")

        def interrupted(_):
            """A question."""
            raise KeyboardInterrupt

        out = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.enterContext(mock.patch.dict(run.BENCHMARKS, finished=finished, interrupted=interrupted))
        with self.assertRaises(KeyboardInterrupt):
            run.main(["--binaries=.", "--out", out, "finished", "interrupted"])
        self.assertIn("a finished row", Path(out, "report.txt").read_text())


if __name__ == "__main__":
    unittest.main()
