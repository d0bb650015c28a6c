"""Runs clang-tidy over joined sources (units.py) and keeps the findings that touch new lines."""
import os
import re
import tempfile
from concurrent.futures import ThreadPoolExecutor

from changes import Change, read
from linters import LinterError, run
from units import Unit, covering_sources, group

# All of the analyzer's checks run, but follow only calls of small functions and give up sooner on a
# function with many paths. The mode's own limit of 75,000 nodes takes five times as long.
SHALLOW_ANALYSIS = ["-Xclang", "-analyzer-config", "-Xclang", "mode=shallow,max-nodes=5000"]

# Another source of the unit can cause these findings, so they count only if a source has them alone.
_NEEDS_CONFIRMATION = re.compile(
    r"\[(clang-analyzer-|readability-redundant-declaration|bugprone-forward-declaration-namespace)")
# The libraries that benchmarks compare with throw exceptions, and are installed only on request.
_PEER_HEADER = re.compile(r"^#include <((?:asio|boost/|concurrentqueue/).*)>", re.M)
# Only the compiler's version of clang has libFuzzer's headers installed.
_FUZZER_HEADERS = "/usr/lib/llvm-19/lib/clang/19/include"
_FINDING_START = re.compile(r"^(?=(?:\S+:\d+:\d+: )?(?:error|warning): )", re.M)
_POSITION = re.compile(r"^(?:In file included from )?(\S+?):(\d+):", re.M)


def _is_test(source: str) -> bool:
    return source.startswith("tests/")


def _group_by_checks(sources: list[str]) -> list[list[str]]:
    return group([source for source in sources if not _is_test(source)]) + group(list(filter(_is_test, sources)))


def _positions(output: str) -> list[tuple[str, int]]:
    return [(os.path.relpath(path), int(line)) for path, line in _POSITION.findall(output)]


class _Pass:
    """One pass of clang-tidy. Several threads may call `check` at once."""

    def __init__(self, changes: list[Change], flags: list[str]) -> None:
        self._changes = {change.path: change for change in changes}
        self._flags = ["-std=c++20", "-I.", "-idirafter", _FUZZER_HEADERS, "-w", "-ferror-limit=0", *flags]

    def check(self, sources: list[str]) -> tuple[list[str], list[str]]:
        """The findings, and the sources that need another unit because their names clash in this one."""
        postponed = []
        while len(sources) > 1 and (clashing := self._clashing(sources)):
            postponed += clashing
            sources = [source for source in sources if source not in clashing]
        return self._tidy(sources) if len(sources) == 1 else self._tidy_and_confirm(sources), postponed

    def _tidy_and_confirm(self, sources: list[str]) -> list[str]:
        findings, suspects = [], set()
        for finding in self._tidy(sources):
            named = {path for path, _ in _positions(finding) if path in sources}
            if named and _NEEDS_CONFIRMATION.search(finding):
                suspects |= named
            else:
                findings.append(finding)
        return findings + [finding for source in suspects for finding in self._tidy([source])]

    def _clashing(self, sources: list[str]) -> list[str]:
        """Some of the sources, never all, if the unit does not compile. Parsing is the cheap way to know."""
        failed, _, errors = self._run(sources, ["clang-19", "-fsyntax-only"], [])
        if not failed:
            return []
        blamed = {path for error in _FINDING_START.split(errors) for path, _ in _positions(error)[:1]}
        clashing = [source for source in sources if source in blamed]
        return clashing if 0 < len(clashing) < len(sources) else sources[len(sources) // 2:]

    def _tidy(self, sources: list[str]) -> list[str]:
        print(f"  reading {sources[0]}" + (f" and {len(sources) - 1} more" if sources[1:] else ""), flush=True)
        # This version skips other libraries' headers, and needs a third of the time of version 19.
        command = ["clang-tidy-22", "--quiet", "--config-file=.clang-tidy", "--header-filter=.*"]
        if _is_test(sources[0]):  # The analyzer spends a test's whole budget inside GoogleTest's macros.
            command.append("--checks=-clang-analyzer-*")
        failed, output, errors = self._run(sources, command, ["--"])
        findings = [finding.rstrip() for finding in _FINDING_START.split(output)[1:]]
        if failed and not findings:
            raise LinterError(f"clang-tidy failed on {' '.join(sources)}:\n{output}{errors}")
        return [finding for finding in findings if "[clang-diagnostic-error]" in finding or self._is_new(finding)]

    def _is_new(self, finding: str) -> bool:
        """As clang-tidy's --line-filter decides: by the finding's own line and those of its notes."""
        return any(path in self._changes and self._changes[path].covers(line) for path, line in _positions(finding))

    def _run(self, sources: list[str], command: list[str], before_flags: list[str]) -> tuple[bool, str, str]:
        """Whether the command failed on the sources' unit, its stdout and its stderr."""
        exceptions = "-fexceptions" if _PEER_HEADER.search(read(sources[0])) else "-fno-exceptions"
        with tempfile.NamedTemporaryFile(prefix="gyre-tidy-", suffix=".cc") as file:
            unit = Unit(sources, file.name)
            result = run(*command, file.name, *before_flags, *self._flags, exceptions)
        return result.returncode != 0, unit.translate(result.stdout), unit.translate(result.stderr)


def clang_tidy(changes: list[Change], flags: list[str]) -> list[str]:
    """The findings in the changes' new lines. `flags` go to the compiler."""
    sources, peers = [], []
    for source in covering_sources([change.path for change in changes]):
        headers = _PEER_HEADER.findall(read(source))
        if not headers:
            sources.append(source)
        elif all(os.path.exists("/usr/include/" + header) for header in headers):
            peers.append([source])
        else:
            print(f"  skipping {source}: its libraries are not installed (tools/dev/setup --bench)")
    findings: set[str] = set()
    groups = _group_by_checks(sources) + peers
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        while groups:  # Every group finishes at least one source.
            results = list(pool.map(_Pass(changes, flags).check, groups))
            findings.update(finding for found, _ in results for finding in found)
            groups = _group_by_checks([source for _, postponed in results for source in postponed])
    return sorted(findings)
