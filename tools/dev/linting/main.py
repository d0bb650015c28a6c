"""Gives each linter its files and prints the findings. Started by tools/dev/lint at the root of the tree."""
import argparse
import os
import sys
from collections.abc import Callable
from functools import partial

import linters
from changes import Change, changes_since, read, start_of_recent_work
from tidy import SHALLOW_ANALYSIS, clang_tidy


def passes(name: str, linter: Callable[[list[Change]], list[str]], changes: list[Change]) -> bool:
    print(f"==> {name}: {len(changes)} files", flush=True)
    try:
        findings = linter(changes) if changes else []
    except linters.LinterError as error:
        findings = [str(error)]
    for finding in findings:
        print(finding)
    print(f"FAIL lint/{name}: {findings[0].splitlines()[0]} (1 of {len(findings)})" if findings
          else f"PASS lint/{name}", flush=True)
    return not findings


def new_lines_pass(release: str, files: list[str], tidy_flags: list[str] | None, tidied: str | None = None) -> bool:
    def chosen(changes: list[Change], language: str) -> list[Change]:
        return [change for change in changes if change.language == language and (not files or change.path in files)]

    new = changes_since(release)
    results = [
        passes("clang-format", linters.clang_format, chosen(new, "c++")),
        passes("shellcheck", linters.shellcheck, chosen(new, "shell")),
        passes("ruff", linters.ruff, chosen(new, "python")),
        passes("mypy", linters.mypy, list(filter(linters.needs_types, chosen(new, "python")))),
    ]
    if tidy_flags is not None:
        recent = chosen(changes_since(start_of_recent_work(tidied or release)), "c++")
        results.append(passes("clang-tidy", partial(clang_tidy, flags=tidy_flags + SHALLOW_ANALYSIS),
                              [change for change in recent if change.alters_code()]))
    return all(results)


def main() -> int:
    parser = argparse.ArgumentParser(prog="lint", description=__doc__, usage="see tools/dev/lint --help")
    parser.add_argument("--since", help="lint the lines that are new since this commit; else tidy whole files")
    parser.add_argument("--tidied", help="with --since: a commit whose lines have passed clang-tidy")
    parser.add_argument("--generated", default=".", help="the directory of generated headers")
    parser.add_argument("--no-tidy", action="store_true", help="with --since: leave out clang-tidy")
    parser.add_argument("files", nargs="*", type=os.path.relpath)
    options = parser.parse_intermixed_args()
    for path in options.files:
        if not os.path.isfile(path):
            parser.error(f"{path} is not a file: give paths from the root of the tree")
    flags = ["-I" + options.generated]
    if options.since:
        passed = new_lines_pass(options.since, options.files, None if options.no_tidy else flags, options.tidied)
    else:
        whole_files = [Change(path, read(path)) for path in options.files]
        passed = passes("clang-tidy", partial(clang_tidy, flags=flags), whole_files)
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
