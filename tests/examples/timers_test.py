#!/usr/bin/python3 -B
"""Service's timers, in the program timers.cc."""
import unittest
from pathlib import Path

from program import TIMEOUT_S, Program, wait_until

TIMERS = "tests/examples/timers"


def answer(client, command):
    client.socket.sendall(command + b"\n")
    return client.input.readline().strip()


def has_timer_thread(program):
    return any(path.read_text() == "timer\n" for path in Path(f"/proc/{program.process.pid}/task").glob("*/comm"))


class TimersTest(unittest.TestCase):
    def test_a_task_from_before_run_repeats_between_on_start_and_on_stop(self):
        with Program(TIMERS, "--tick") as program:
            client = program.connect()
            wait_until(lambda: int(answer(client, b"ticks")) >= 3)

    def test_the_first_timer_starts_the_thread(self):
        with Program(TIMERS) as program:
            self.assertFalse(has_timer_thread(program))
            program.connect().ask(b"after 1\n", b"due\n")
            self.assertTrue(has_timer_thread(program))

    def test_a_program_keeps_its_own_flag_io_backend(self):
        with Program(TIMERS, "--io_backend=disk") as program:
            program.connect().ask(b"ticks\n", b"0\n")

    def test_only_a_pending_task_is_cancelled(self):
        with Program(TIMERS) as program:
            waiting, other = program.connect(), program.connect()
            waiting.ask(b"after 1\n", b"due\n")
            other.ask(b"cancel\n", b"too late\n")
            waiting.socket.sendall(b"after 3600000\n")
            wait_until(lambda: answer(other, b"cancel") == b"cancelled")
            waiting.expect_end()

    def test_a_task_answers_during_the_drain(self):
        with Program(TIMERS, f"--drain_timeout_ms={TIMEOUT_S * 1000}") as program:
            client = program.connect()
            client.socket.sendall(b"drain\n")
            wait_until(lambda: has_timer_thread(program))
            program.process.terminate()
            client.expect(b"drained\n")
            client.close()
            program.await_exit()

    def test_the_stop_drops_a_task_that_holds_a_request(self):
        with Program(TIMERS, "--drain_timeout_ms=1") as program:
            client = program.connect()
            client.socket.sendall(b"after 3600000\n")
            wait_until(lambda: has_timer_thread(program))
            program.process.terminate()
            client.expect_end()
            program.await_exit()

    def test_on_stop_waits_for_the_running_task(self):
        with Program(TIMERS) as program:
            program.connect().ask(b"linger\n", b"lingering\n")


if __name__ == "__main__":
    unittest.main()
