"""The JVM that runs Java's clients for all brokers of a run (macro/JavaClients.java)."""
import contextlib
import json
import select
import subprocess
import tempfile
import time
from collections.abc import Iterator
from functools import cache
from pathlib import Path

from figures import Result
from group_load import cpu_seconds
from harness import CLIENT_CORE, Suite, Unavailable, pinned

BENCHMARKS_DIRECTORY = Path(__file__).resolve().parent
# A heap that grows, or that is touched for the first time, would show in the latencies.
HEAP = ["-Xms512m", "-Xmx512m", "-XX:+AlwaysPreTouch"]
QUICK_START = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]  # A smoke run ends before the optimiser pays.
PATIENCE_SECONDS = 900
RECORDS_PER_SECOND = 10_000


class JavaClients(contextlib.ExitStack):
    """The JVM starts with the first command, and again after a command that failed."""

    def __init__(self, libraries: Path, options: list[str]) -> None:
        super().__init__()
        self.libraries, self.options = libraries, options
        self.process: subprocess.Popen[str] | None = None
        self.loaded_seconds = 0.0  # How long this JVM has run the everyday load.

    def _start(self) -> subprocess.Popen[str]:
        self.errors = self.enter_context(tempfile.TemporaryFile("w+"))
        command = ["java", *self.options, "-cp", f"{self.libraries}/*",
                   f"{BENCHMARKS_DIRECTORY}/macro/JavaClients.java"]
        process = self.enter_context(subprocess.Popen(pinned(CLIENT_CORE, command), stdin=subprocess.PIPE,
                                                      stdout=subprocess.PIPE, stderr=self.errors, text=True))
        self.callback(process.kill)
        return process

    def _ask(self, *words: object) -> Result:
        self.process = self.process or self._start()
        assert self.process.stdin and self.process.stdout
        print(*words, sep="\t", file=self.process.stdin, flush=True)
        if select.select([self.process.stdout], [], [], PATIENCE_SECONDS)[0]:
            if answer := self.process.stdout.readline():
                return json.loads(answer)
        self.errors.seek(0)
        said = " | ".join(line.strip() for line in self.errors if not line.startswith("\t"))
        self.close()
        self.process, self.loaded_seconds = None, 0
        raise RuntimeError(f"Java's clients did not answer `{words[0]}`: {said[-700:]}")

    @contextlib.contextmanager
    def at_rate(self, records_per_second: int) -> Iterator[None]:
        self._ask("rate", records_per_second)
        try:
            yield
        finally:
            self._ask("rate", RECORDS_PER_SECOND)

    @contextlib.contextmanager
    def in_groups_of(self, kind: str) -> Iterator[None]:
        self._ask("group", kind)
        try:
            yield
        finally:
            self._ask("group", "consumer")

    @contextlib.contextmanager
    def opened(self, port: int, topic: str, lead_in_seconds: float) -> Iterator[None]:
        """A producer and a consumer of that topic. Several topics may have open clients."""
        self._ask("open", f"127.0.0.1:{port}", topic, lead_in_seconds)
        try:
            yield
        finally:
            if self.process:  # A failed command has ended the JVM.
                self._ask("close", topic)

    def run(self, topic: str, seconds: float) -> Result:
        """Loads the topic's open clients."""
        self.loaded_seconds += seconds
        assert self.process
        began, cpu = time.monotonic(), cpu_seconds(self.process.pid)
        result = self._ask("run", topic, seconds)
        return {**result, "client_busy": (cpu_seconds(self.process.pid) - cpu) / (time.monotonic() - began)}

    def time_idle_consumer(self, port: int, topic: str) -> Result:
        return self._ask("idle", f"127.0.0.1:{port}", topic)

    def producer_performance(self, port: int, topic: str, records: int, arguments: list[str]) -> None:
        self._ask("performance", "--bootstrap-server", f"127.0.0.1:{port}", "--topic", topic,
                  "--num-records", records, "--throughput", -1, *arguments)

    def consumer_performance(self, port: int, topic: str, group: str, records: int) -> None:
        self._ask("consume", "--bootstrap-server", f"127.0.0.1:{port}", "--topic", topic, "--group", group,
                  "--num-records", records, "--timeout", 60_000)

    def share_consumer_performance(self, port: int, topic: str, group: str, records: int, consumers: int) -> None:
        self._ask("share", "--bootstrap-server", f"127.0.0.1:{port}", "--topic", topic, "--group", group,
                  "--num-records", records, "--threads", consumers, "--timeout", 60_000)


@cache
def find_kafka() -> subprocess.CompletedProcess[str]:
    """Asks once, because a Maven that reaches no repository takes long to fail."""
    return subprocess.run([BENCHMARKS_DIRECTORY.parent / "tools/dev/kafka_tools"], capture_output=True, text=True)


@cache
def java_clients(suite: Suite) -> JavaClients:
    if (found := find_kafka()).returncode != 0:
        raise Unavailable(f"Java's clients are missing: {found.stderr.strip()}")
    libraries, options = Path(found.stdout.strip()).parent / "libs", QUICK_START if suite.options.smoke else HEAP
    return suite.until_the_end.enter_context(JavaClients(libraries, options))
