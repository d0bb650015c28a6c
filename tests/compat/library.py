"""Compiles the recorded uses of a release's headers."""
import re
import subprocess
from typing import NamedTuple

COMPILE = ["clang++-19", "-std=c++20", "-fsyntax-only", "-ferror-limit=0", "-fno-caret-diagnostics",
           "-fno-spell-checking", "-Wno-everything", "-Werror=reorder-init-list", "-Werror=c++11-narrowing", "-xc++"]
PRELUDE = """\
template <typename T> T Value();
template <typename Got, typename Wanted>
concept Gives = __is_same(Got, Wanted) || __is_same(Wanted, void) || __is_convertible(Got, Wanted);
"""


class Use(NamedTuple):
    """A line of C++ that needs `name` from `header`. The use of the header itself has no code."""
    header: str
    name: str
    code: str


def compile_text(text, roots):
    """Returns the compiler's errors, or an empty string."""
    result = subprocess.run([*COMPILE, *(f"-I{root}" for root in roots), "-"], input=text, text=True,
                            capture_output=True, check=False, cwd=roots[0])
    return "" if result.returncode == 0 else result.stderr or f"the compiler ended with {result.returncode}"


def failing_uses(uses, roots):
    """Returns the error of each use that does not compile. One unit is far cheaper than a unit for each header.

    A use follows its header at once, so a name that has moved to a later header counts as lost.
    """
    missing = {header for header in {use.header for use in uses} if not any((root / header).exists() for root in roots)}
    failed = {use: "the header is gone" for use in uses if use.header in missing and not use.code}
    lines = [PRELUDE]
    for index, use in enumerate(uses):
        if use.header not in missing:
            code = use.code.replace(r"\n", "\n")
            lines += [f'#line 1 "use{index}"', f"namespace use{index} {{\n{code}\n}}" if code
                      else f'#include "{use.header}"']
    errors = compile_text("\n".join(lines), roots)
    findings = re.split(r"^(?=\S+ (?:fatal )?error: )", errors, flags=re.M)[1:]
    for finding in findings or filter(None, [errors]):
        # An error inside a template names its use in one of the notes that follow.
        blamed = re.search(r"^use(\d+):", finding, re.M)
        if not blamed or "fatal error: " in finding:
            raise AssertionError("the headers do not compile together: " + finding[:3000])
        failed.setdefault(uses[int(blamed[1])], finding.splitlines()[0].partition("error: ")[2])
    return failed
