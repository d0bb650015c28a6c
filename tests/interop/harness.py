"""Starts and stops a gyred for a test, runs test functions, prints PASS or FAIL for each."""
import contextlib
import glob
import multiprocessing
import multiprocessing.connection
import os
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import traceback

IS_SANITIZED = os.environ.get("GYRE_CONFIG") in ("asan", "tsan")


class Skip(Exception):
    """This machine cannot run this test; the message says what is missing."""


def check(condition, message):
    if not condition:
        raise AssertionError(message)


def skip_if_sanitized(reason):
    if IS_SANITIZED:
        raise Skip(reason)


def check_equal(got, wanted, what):
    if got != wanted:
        raise AssertionError("%s: got %.200r, wanted %.200r" % (what, got, wanted))


def pause(process):
    """Returns when all threads have stopped or ended. On busy cores they go on serving well after the signal."""
    process.send_signal(signal.SIGSTOP)
    if process.returncode is None:
        os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)


def take_real_time_priority():
    """Lets this thread, and the threads and servers that it starts, run before other work, if the user may ask that.

    For a light case in its own process that waits for something that gyred does only while its threads get a core
    at once. Linux shares the cores among sessions first, so a nice value would not do.
    """
    with contextlib.suppress(OSError):
        os.sched_setscheduler(0, os.SCHED_RR, os.sched_param(1))


class Gyred:
    """One gyred process on a port of its own choice and a data directory. Use with `with`."""

    def __init__(self, binary, directory, flags=(), start_timeout=30):
        self.binary, self.directory, self.flags = binary, directory, list(flags)
        self.start_timeout = start_timeout
        self.process = self.port = None
        self.said = b""  # on stdout, up to the line that says it listens
        self.stderr_path = os.path.join(directory, "..", os.path.basename(directory) + ".stderr")

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        if self.process and self.process.poll() is None:
            self.process.kill()
            self.process.wait()

    def launch(self):
        """Starts it and waits for nothing."""
        os.makedirs(self.directory, exist_ok=True)
        with open(self.stderr_path, "ab") as stderr:
            self.process = subprocess.Popen(
                [self.binary, "--listeners=PLAINTEXT://127.0.0.1:0", "--log_dirs=" + self.directory] +
                self.flags, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=stderr)

    def start(self):
        self.launch()
        self.port = None
        seen = b""
        deadline = time.monotonic() + self.start_timeout
        while time.monotonic() < deadline:
            ready, _, _ = select.select([self.process.stdout], [], [], 0.2)
            if ready:
                part = os.read(self.process.stdout.fileno(), 65536)
                seen += part
                match = re.search(rb"^gyred: listening on PLAINTEXT://127\.0\.0\.1:(\d+)$", seen, re.M)
                if match:
                    self.port, self.said = int(match.group(1)), seen
                    return
                if not part:
                    break
        self.process.kill()
        raise AssertionError("gyred did not say that it listens; exit %s, stdout %r, stderr: %s" %
                             (self.process.wait(), seen[-300:], self.stderr()[-600:]))

    def stderr(self):
        with open(self.stderr_path, errors="replace") as file:
            return file.read()

    def check_limited_line(self, text, began):
        """The log has `text`, but only once for each ten seconds since the monotonic time `began`."""
        count = self.stderr().count(text)
        check(1 <= count <= 1 + (time.monotonic() - began) / 10, f"{count} lines have `{text}`")

    def alive(self): return self.process.poll() is None

    def stop(self, timeout=30):
        """SIGTERM; returns the exit code."""
        self.process.send_signal(signal.SIGTERM)
        try:
            code = self.process.wait(timeout)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
            raise AssertionError("gyred did not end within %d s of SIGTERM" % timeout)
        if code != 0:  # The directory, and the log in it, is gone when somebody reads of the failure.
            print("gyred ended with %d: %s" % (code, " | ".join(self.stderr().splitlines()[-3:])), flush=True)
        return code

    def kill(self):
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()

    def resident_bytes(self):
        with open("/proc/%d/statm" % self.process.pid) as file:
            return int(file.read().split()[1]) * os.sysconf("SC_PAGE_SIZE")


class Trickle:
    """A client in the middle of a frame that gets on, a byte at a time: a drain waits for it."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=20)
        self.socket.sendall(b"\x00\x00\x10\x00half")
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        while not self.ended.wait(0.05):
            try:
                self.socket.sendall(b".")
            except OSError:
                return

    def close(self):
        self.ended.set()
        self.thread.join()
        self.socket.close()

    def __enter__(self): return self

    def __exit__(self, *_): self.close()


def describe(error):
    return "%s: %s" % (type(error).__name__, " ".join(str(error).split())[:800])


def say(text):
    """A single write keeps the lines whole while other cases print."""
    sys.stdout.write(text + "\n")
    sys.stdout.flush()


def cpu_seconds():
    """Of this process and of its children that have ended."""
    return sum(os.times()[:4])


class SanitizerReports:
    """Collects the reports of all programs that this process starts from now on.

    Exit codes would not do: tests kill their servers, and expect some starts to fail.
    """

    OPTIONS = {"ASAN_OPTIONS": "detect_leaks=1:strict_string_checks=1", "UBSAN_OPTIONS": "print_stacktrace=1",
               "TSAN_OPTIONS": ""}
    FINDING = re.compile(r"(?m)^.*(Sanitizer:|runtime error:).*$")

    def __init__(self):
        self._directory, self._seen = tempfile.mkdtemp(prefix="gyre-reports-"), {}
        for variable, defaults in self.OPTIONS.items():
            options = [defaults, os.environ.get(variable), f"log_path={self._directory}/report"]
            os.environ[variable] = ":".join(filter(None, options))
        # Without TZ, each log line frees glibc's name of the zone (see tsan_suppressions.txt). To suppress that
        # report, TSan starts a symbolizer, which costs more than the start of gyred.
        os.environ.setdefault("TZ", ":/etc/localtime")

    def take(self):
        """Prints the reports since the last call, and returns the first line of one."""
        text = ""
        for path in glob.glob(self._directory + "/*"):
            with open(path, errors="replace") as file:
                whole = file.read()
            text += whole[self._seen.get(path, 0):]
            self._seen[path] = len(whole)
        if found := self.FINDING.search(text):
            say(text[:20_000])
        return found and found[0]

    def close(self):
        shutil.rmtree(self._directory, ignore_errors=True)


class Runner:
    """Runs named test functions; a failure does not stop the next.

    `run` runs a case here and now. `start` runs a case in a process of its own, GYRE_JOBS at a time, so
    the case may change its environment, signal handlers and limits. Call `start` while no other thread runs.

    GYRE_CASE in the environment keeps only the case of exactly that name. `finish` names the failed
    cases that can run so; after any other failure CI runs the whole script again.
    """

    def __init__(self, label, jobs=4):
        self.label, self.only = label, None
        self._case = os.environ.get("GYRE_CASE")
        wanted_jobs = os.environ.get("GYRE_JOBS") or str(jobs)
        if not wanted_jobs.isdecimal() or not int(wanted_jobs):
            sys.exit(f"GYRE_JOBS={wanted_jobs} is no count of cases: give a number from 1")
        self._jobs = int(wanted_jobs)
        self._dependent = False
        self._begin()

    def _begin(self):
        self.passed = self.failed = self.skipped = 0
        self._failed_independent = []
        self._children = {}  # The pipe that brings a child's counts: (process, title).
        self._reports = SanitizerReports() if IS_SANITIZED else None

    @contextlib.contextmanager
    def dependent_cases(self):
        """Marks cases that build on earlier ones or judge their effects: a pass alone would prove nothing."""
        outer, self._dependent = self._dependent, True
        try:
            yield
        finally:
            self._dependent = outer

    def broke(self, error):
        """Counts a failure outside any case."""
        self.failed += 1
        say("FAIL (%s): broke outside a case: %s" % (self.label, describe(error)))

    def is_choosing(self):
        return bool(self.only or self._case)

    def wants(self, name):
        return (not self.only or self.only in name) and (not self._case or self._case == name)

    def run(self, name, function, *arguments):
        if not self.wants(name):
            return
        start, start_cpu = time.monotonic(), cpu_seconds()
        try:
            try:
                note = function(*arguments)
            finally:
                self._check_reports()
            self.passed += 1
            line = "PASS " + name + (": %s" % note if note else "")
        except Skip as reason:
            self.skipped += 1
            line = "SKIP %s: %s" % (name, reason)
        except Exception as error:  # Whatever it is, it is this test's failure.
            self.failed += 1
            line = "FAIL %s: %s" % (name, describe(error))
            if not self._dependent:
                self._failed_independent.append(name)
            if not isinstance(error, AssertionError):
                line = traceback.format_exc() + line
        say("%s (%.1f s of CPU) (%.1f s)" % (line, cpu_seconds() - start_cpu, time.monotonic() - start))

    def start(self, name, function, *arguments):
        """Starts the case `function(*arguments, scratch)`, which gets an empty directory."""
        if self.wants(name):
            self._fork(name, lambda scratch: self.run(name, function, *arguments, scratch))

    def start_series(self, function, *arguments):
        """Starts `function(runner, *arguments, scratch)`, which calls `run` for cases that share a server."""
        self._fork(function.__name__, lambda scratch: function(self, *arguments, scratch))

    def finish(self):
        """Waits for the started cases and prints the summary; returns the exit code."""
        self._await_children(0)
        self._end()
        for name in self._failed_independent:
            say("to run alone: GYRE_CASE=" + name)
        say("%s: passed=%d failed=%d skipped=%d cpu=%.0fs" %
            (self.label, self.passed, self.failed, self.skipped, cpu_seconds()))
        return 1 if self.failed or not self.passed else 0

    def _check_reports(self):
        if self._reports and (finding := self._reports.take()):
            raise AssertionError("a sanitizer reported: " + finding)

    def _end(self):
        try:
            self._check_reports()
        except AssertionError as error:
            self.broke(error)
        if self._reports:
            self._reports.close()

    def _fork(self, title, work):
        self._await_children(self._jobs - 1)
        reader, writer = multiprocessing.Pipe(duplex=False)
        process = multiprocessing.get_context("fork").Process(target=self._work_as_child, args=(work, writer))
        process.start()
        writer.close()
        self._children[reader] = process, title

    def _work_as_child(self, work, writer):
        sys.stdout.reconfigure(line_buffering=True, write_through=False)
        self._begin()
        with TemporaryDirectory() as scratch:
            try:
                work(scratch)
            except Exception as error:
                if not isinstance(error, AssertionError):
                    say(traceback.format_exc())
                self.broke(error)
        self._end()
        writer.send((self.passed, self.failed, self.skipped, self._failed_independent))

    def _await_children(self, most):
        while len(self._children) > most:
            for reader in multiprocessing.connection.wait(list(self._children)):
                process, title = self._children.pop(reader)
                process.join()
                try:
                    passed, failed, skipped, names = reader.recv()
                except EOFError:
                    self.broke(AssertionError(f"the process of {title} ended with {process.exitcode}"))
                else:
                    self.passed += passed
                    self.failed += failed
                    self.skipped += skipped
                    self._failed_independent += names
                reader.close()


class TemporaryDirectory:
    """As tempfile's, but kept (and named) when GYRE_KEEP is set."""

    def __enter__(self):
        self.path = os.path.realpath(tempfile.mkdtemp(prefix="gyre-"))
        return self.path

    def __exit__(self, *_):
        if os.environ.get("GYRE_KEEP"):
            print("kept: " + self.path)
        else:
            shutil.rmtree(self.path, ignore_errors=True)


def run_command(command, timeout=120, stdin=None, ok=True):
    """Runs it; returns (exit code, stdout, stderr) as text, and fails unless it succeeds (ok)."""
    result = subprocess.run(command, timeout=timeout, input=stdin,
                            stdin=None if stdin is not None else subprocess.DEVNULL,
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    out, err = result.stdout.decode(errors="replace"), result.stderr.decode(errors="replace")
    if ok and result.returncode != 0:
        raise AssertionError("%s ended with %d: %s" % (command[0], result.returncode, err[-400:]))
    return result.returncode, out, err
