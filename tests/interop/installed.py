"""Programs from outside Debian, which the scripts of tools/dev fetch at their first use."""
import functools
from pathlib import Path

from harness import Skip, check, run_command
from messages import ROOT

EXIT_UNAVAILABLE = 3


@functools.cache
def _install(script, *arguments):
    return run_command([ROOT / "tools" / "dev" / script, *arguments], timeout=900, ok=False)


def _directory_from(*command):
    code, out, err = _install(*command)
    if code == EXIT_UNAVAILABLE:
        raise Skip(" ".join(err.split()))
    check(code == 0, f"tools/dev/{' '.join(command)} ended with {code}: {err[-500:]}")
    return Path(out.strip())


def client_home(name):
    return _directory_from("client", name)


def kafka_tools():
    return _directory_from("kafka_tools")
