"""The quick linters. Each takes changes in its language and returns the findings in their new lines."""
import json
import os
import subprocess

from changes import Change


class LinterError(Exception):
    """A linter could not do its work, so the lack of findings means nothing."""


def run(*command: str, environment: dict[str, str] | None = None) -> subprocess.CompletedProcess[str]:
    """Runs a linter that ends with 1 when it has findings."""
    try:
        result = subprocess.run(command, capture_output=True, text=True, errors="replace", env=environment)
    except OSError as error:
        raise LinterError(f"cannot start {command[0]}: {error.strerror}; run tools/dev/setup --lint") from error
    if result.returncode not in (0, 1):
        raise LinterError(f"{command[0]} ended with {result.returncode}:\n{result.stdout}{result.stderr}")
    return result


def clang_format(changes: list[Change]) -> list[str]:
    # One process reads all new files, but a process takes ranges of lines for only one file.
    runs = [[change.path for change in changes if not change.before]]
    runs += [[*(f"--lines={first}:{last}" for first, last in change.ranges), change.path]
             for change in changes if change.before]
    results = [run("clang-format-19", "--dry-run", "--Werror", "--ferror-limit=3", *arguments)
               for arguments in runs if arguments]
    return [result.stderr.rstrip() for result in results if result.returncode]


def ruff(changes: list[Change]) -> list[str]:
    by_path = {os.path.abspath(change.path): change for change in changes}
    findings = []
    for found in json.loads(run("ruff", "check", "--no-cache", "--output-format=json", *by_path).stdout):
        change, line = by_path[found["filename"]], found["location"]["row"]
        # A syntax error hides the other findings, and may show far from its cause.
        if change.covers(line) or found["code"] == "invalid-syntax":
            findings.append(f"{change.path}:{line}: {found['message']} [{found['code']}]")
    return findings


def shellcheck(changes: list[Change]) -> list[str]:
    by_path = {change.path: change for change in changes}
    parsing_stopped = 1072
    return [f"{found['file']}:{found['line']}: {found['message']} [SC{found['code']}]"
            for found in json.loads(run("shellcheck", "--format=json", *by_path).stdout)
            if by_path[found["file"]].covers(found["line"]) or found["code"] == parsing_stopped]


def needs_types(change: Change) -> bool:
    return not (change.before or change.path.startswith("tests/") or change.path.endswith("_test.py"))


def mypy(changes: list[Change]) -> list[str]:
    """One run a directory: scripts import their neighbours by bare names, which other directories reuse."""
    findings = []
    for directory in sorted({os.path.dirname(change.path) for change in changes}):
        paths = [change.path for change in changes if os.path.dirname(change.path) == directory]
        result = run("mypy", "--no-error-summary", *paths, environment={**os.environ, "MYPYPATH": directory})
        if result.returncode:
            findings.append((result.stdout + result.stderr).rstrip())
    return findings
