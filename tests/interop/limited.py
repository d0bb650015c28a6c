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


def make_cgroup(controller, setting_v1, setting_v2):
    """A new cgroup below this process's, or None. A setting is the name of a file and the file's value."""
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        parent = Path(f"/sys/fs/cgroup/{controllers}{path}")
        if (controllers and controller not in controllers.split(",")) or not (parent / "cgroup.procs").exists():
            continue
        group = parent / f"gyre-{os.getpid()}-{next(NUMBERS)}"
        name, value = setting_v1 if controllers else setting_v2
        try:
            group.mkdir()
            (group / name).write_text(str(value))
            return group
        except OSError:
            with contextlib.suppress(OSError):
                group.rmdir()
    return None


def launcher(script, binary, preparation="true", prefix=()):
    """Writes a script that runs a shell command and then becomes `binary`, through the command `prefix` if there is
    one. Returns the script's path."""
    command = shlex.join([*prefix, os.path.abspath(binary)])
    Path(script).write_text(f'#!/bin/sh\n{preparation} || exit\nexec {command} "$@"\n')
    Path(script).chmod(0o755)
    return script


def joining(cgroup):
    return f"echo $$ >{shlex.quote(str(cgroup))}/cgroup.procs"


class LimitedGyred(Gyred):
    def __init__(self, binary, directory, flags=()):
        super().__init__(binary, directory, [f"--memory_limit_bytes={LIMIT_BYTES}",
                                             "--socket_request_max_bytes=8500000", *flags], start_timeout=120)
        self.cgroup = None if IS_SANITIZED else make_cgroup("memory", ("memory.limit_in_bytes", CGROUP_BYTES),
                                                            ("memory.max", CGROUP_BYTES))
        if self.cgroup:
            self.binary = launcher(directory + ".sh", binary, joining(self.cgroup))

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
