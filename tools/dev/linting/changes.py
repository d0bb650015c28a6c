"""Finds the lines of the working tree that are new since a commit, across moves of files."""
import difflib
import re
import subprocess
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

RECENT_SECONDS = 2 * 24 * 3600

# Group 1 is kept: literals, which may hold a comment's mark, and comments that direct clang-tidy.
_CPP_COMMENT = re.compile(
    r"""(R"(\w*)\(.*?\)\2"|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])'|//[^\n]*NOLINT[^\n]*)|//[^\n]*|/\*.*?\*/""", re.S)
_INCLUDE_OR_GUARD = re.compile(r"^#(include\b.*|pragma once|(ifndef|define) \w+_H_) *$", re.M)
_SCRIPT_COMMENT = re.compile(r'""".*?"""|(?<!\S)#[^\n]*', re.S)


def git(*arguments: str) -> str:
    return subprocess.check_output(["git", *arguments], text=True, errors="replace")


def git_paths(command: str, *arguments: str) -> list[str]:
    return git(command, "-z", *arguments).split("\0")[:-1]


def read(path: str) -> str:
    """The text of a file of the working tree; empty if there is no such file."""
    return Path(path).read_text(errors="replace") if Path(path).is_file() else ""


def language_of(path: str, text: str) -> str | None:
    if path.endswith((".cc", ".h")):
        return "c++"
    if path.endswith(".py") or re.match(r"#!.*python", text):
        return "python"
    if path.endswith(".sh") or re.match(r"#!.*\b(ba)?sh\b", text):
        return "shell"
    return None


def code_of(path: str, text: str) -> list[str]:
    """The lines without comments, includes, include guards and indentation."""
    if language_of(path, text) == "c++":
        text = _INCLUDE_OR_GUARD.sub("", _CPP_COMMENT.sub(r"\1", text))
    else:
        text = _SCRIPT_COMMENT.sub("", text)
    return [line.strip() for line in text.split("\n") if line.strip()]


@dataclass
class Change:
    """A source file and its earlier text, which is empty if the file is new."""
    path: str
    text: str
    before: str = ""

    @property
    def language(self) -> str | None:
        return language_of(self.path, self.text)

    @cached_property
    def ranges(self) -> list[tuple[int, int]]:
        """First and last line, counted from 1, of each run of added or changed lines."""
        before, after = (re.findall(r".*\n|.+", text) for text in (self.before, self.text))
        edits = difflib.SequenceMatcher(None, before, after, autojunk=False).get_opcodes()
        return [(start + 1, end) for kind, _, _, start, end in edits if kind in ("insert", "replace")]

    def covers(self, line: int) -> bool:
        return any(first <= line <= last for first, last in self.ranges)

    def alters_code(self) -> bool:
        return " ".join(code_of(self.path, self.text)) != " ".join(code_of(self.path, self.before))


def changes_since(commit: str) -> list[Change]:
    """The sources that have new lines, committed or not."""
    diff = ("diff", "--name-only", "--no-renames", commit)
    earlier = {path: git("show", f"{commit}:{path}") for path in git_paths(*diff, "--diff-filter=DM")}
    departed = {path: set(code_of(path, text)) - set(code_of(path, read(path)))
                for path, text in earlier.items() if language_of(path, text)}
    changes = []
    for path in sorted({*git_paths(*diff), *git_paths("ls-files", "--others", "--exclude-standard")}):
        change = Change(path, read(path))
        if change.language and change.text:
            origin = path if path in earlier else _origin(change, departed)
            change.before = earlier[origin] if origin else ""
            changes.append(change)
    return [change for change in changes if change.ranges]


def _origin(added: Change, departed: dict[str, set[str]]) -> str | None:
    """The file that lost at least half of the added file's lines of code, if there is one.

    Git's own rename detection misses a moved file whose comments were rewritten, a move that leaves
    a forwarding header behind, and a move that is not staged yet.
    """
    code = set(code_of(added.path, added.text))
    shared, path = max(((len(code & lines), path) for path, lines in departed.items()), default=(0, ""))
    return path if shared and 2 * shared >= len(code) else None


def start_of_recent_work(release: str) -> str:
    """The last commit that is two days older than HEAD, or the release if the release is later."""
    limit = int(git("log", "-1", "--format=%ct")) - RECENT_SECONDS
    return git("rev-list", "-1", "--first-parent", f"--min-age={limit}", f"{release}..HEAD").strip() or release
