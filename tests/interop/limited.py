"""A gyred with a small memory limit, inside a cgroup where the machine allows one.

A sanitizer's own memory exceeds the limit, so a sanitized gyred gets no cgroup, and its size is not judged.
"""
import contextlib
import itertools
import os
import re
import shlex
from pathlib import Path

from harness import IS_SANITIZED, Gyred, check

MIB = 1 << 20
LIMIT_BYTES = 128 * MIB
CGROUP_BYTES = 256 * MIB
NUMBERS = itertools.count()


def make_cgroup():
    """A new memory cgroup below this process's, or None."""
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        mount, setting = {"memory": ("/memory", "memory.limit_in_bytes"), "": ("", "memory.max")}.get(
            controllers, (None, None))
        parent = Path(f"/sys/fs/cgroup{mount}{path}")
        if mount is None or not (parent / "cgroup.procs").exists():
            continue
        group = parent / f"gyre-{os.getpid()}-{next(NUMBERS)}"
        try:
            group.mkdir()
            (group / setting).write_text(str(CGROUP_BYTES))
            return group
        except OSError:
            with contextlib.suppress(OSError):
                group.rmdir()
    return None


class LimitedGyred(Gyred):
    def __init__(self, binary, directory, flags=()):
        super().__init__(binary, directory, [f"--memory_limit_bytes={LIMIT_BYTES}",
                                             "--socket_request_max_bytes=8500000", *flags], start_timeout=120)
        self.cgroup = None if IS_SANITIZED else make_cgroup()
        if self.cgroup:
            script = Path(directory + ".sh")
            script.write_text(f"#!/bin/sh\necho $$ >{shlex.quote(str(self.cgroup))}/cgroup.procs || exit\n"
                              f'exec {shlex.quote(binary)} "$@"\n')
            script.chmod(0o755)
            self.binary = str(script)

    def __enter__(self):
        try:
            return super().__enter__()
        except BaseException:
            self.__exit__()
            raise

    def __exit__(self, *_):
        super().__exit__()
        if self.cgroup:
            self.cgroup.rmdir()

    def status_bytes(self, name):
        check(self.alive(), f"gyred ended with {self.process.returncode}")
        status = Path(f"/proc/{self.process.pid}/status").read_text()
        return int(re.search(name + r":\s+(\d+) kB", status).group(1)) << 10

    def check_peak(self, what):
        peak = self.status_bytes("VmHWM")
        check(IS_SANITIZED or peak <= LIMIT_BYTES,
              f"gyred took {peak // MIB} MiB of {LIMIT_BYTES // MIB} after {what}")
        return f"{peak // MIB} MiB at most" + ("" if self.cgroup else ", without a cgroup")
