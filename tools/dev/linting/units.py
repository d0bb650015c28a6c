"""Chooses the sources that clang-tidy must read, and joins them into few translation units.

clang-tidy spends most of its time on a source in the source's headers, and a unit pays
for those once. The sources are pasted rather than included, since the analyzer and some checks
look only at the main file.
"""
import bisect
import re
from functools import cache

from changes import git_paths, read

MAX_UNIT_LINES = 9000

_ENTRY_POINT = re.compile(r"\bint (main|LLVMFuzzer\w+)\(")
_ANONYMOUS_TO_THE_END = re.compile(r"^(namespace \{\n.*\n\})(  // namespace\n(\s*\}  // namespace \S+\n)*)\Z",
                                   re.M | re.S)


@cache
def _includes(path: str) -> list[str]:
    return re.findall(r'^#include "(.+?)"', read(path), re.M)


def _reach(path: str, reached: set[str]) -> None:
    if path not in reached:
        reached.add(path)
        for header in _includes(path):
            _reach(header, reached)


def covering_sources(paths: list[str]) -> list[str]:
    """The sources among the paths, and one more for each header that none of them includes."""
    known = git_paths("ls-files", "--cached", "--others", "--exclude-standard", "*.cc")
    reached: set[str] = set()
    sources = []
    for path in sorted(paths, key=lambda path: path.endswith(".h")):
        if path in reached:
            continue
        users = [source for source in known if path in _includes(source)]
        own_source = path.removesuffix(".h") + ".cc"
        sources.append(own_source if own_source in users else min(users, default=path))
        _reach(sources[-1], reached)
    return sources


def group(sources: list[str]) -> list[list[str]]:
    """Groups neighbours, which share most headers. A source that defines macros stays alone."""
    groups: list[list[str]] = []
    alone = []
    room = 0
    for source in sorted(sources):
        text = read(source)
        if source.endswith(".cc") and re.search(r"^#define ", text, re.M):
            alone.append([source])
            continue
        if room <= text.count("\n"):
            groups.append([])
            room = MAX_UNIT_LINES
        groups[-1].append(source)
        room -= text.count("\n")
    return groups + alone


def _keep_names_apart(text: str, number: int) -> str:
    """Prevents the commonest clashes between sources. Every line keeps its number."""
    # A test lies wholly in one anonymous namespace, so no later line needs the names in there.
    if text.count("namespace {\n") == 1:
        text = _ANONYMOUS_TO_THE_END.sub(rf"namespace source{number} {{ \1}}\2", text)
    return _ENTRY_POINT.sub(rf"int \g<1>{number}(", text)


class Unit:
    """Sources pasted into the file at `path`."""

    def __init__(self, sources: list[str], path: str) -> None:
        self._sources, self._path = sources, path
        self._first_lines = [1]
        with open(path, "w") as file:
            for number, source in enumerate(sources):
                text = f'#include "{source}"\n' if source.endswith(".h") else read(source)
                if len(sources) > 1:
                    text = _keep_names_apart(text, number) + "\n"
                file.write(text)
                self._first_lines.append(self._first_lines[-1] + text.count("\n"))
        self._first_lines.pop()

    def translate(self, output: str) -> str:
        """Replaces positions in the unit by positions in its sources."""
        def original(match: re.Match[str]) -> str:
            index = bisect.bisect_right(self._first_lines, int(match[1])) - 1
            return f"{self._sources[index]}:{int(match[1]) - self._first_lines[index] + 1}"
        output = re.sub(r"(?m)^ *\d* \|", "  |", output)  # The margin of quoted code has the unit's numbers.
        return re.sub(re.escape(self._path) + r":(\d+)", original, output)
