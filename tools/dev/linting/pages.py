"""Checks the Markdown pages of the git tree in the current directory. tools/dev/lint --rules runs this script."""
import os
import re
import subprocess
import sys
from collections import Counter
from pathlib import Path
from urllib.parse import unquote

DECISIONS = Path("engine/docs/decisions")
FENCED = re.compile(r"^ *```([^\n]*)\n(.*?)^ *```$", re.M | re.S)
CODE_SPAN = re.compile(r"`[^`\n]*`")
LINK = re.compile(r"\]\(([^)\s]+)\)")


def prose_of(page: Path) -> str:
    """Blanks the page's code blocks, and keeps the line numbers."""
    return FENCED.sub(lambda block: "\n" * block[0].count("\n"), page.read_text())


def anchors_of(page: Path) -> set[str]:
    """GitHub's rule: a heading in lower case without punctuation, and numbered from its second use on."""
    uses: Counter[str] = Counter()
    anchors = set()
    for heading in re.findall(r"^#+ +(.*)", prose_of(page), re.M):
        anchor = re.sub(r"[^\w\- ]", "", LINK.sub("", heading).strip().lower()).replace(" ", "-")
        anchors.add(f"{anchor}-{uses[anchor]}" if uses[anchor] else anchor)
        uses[anchor] += 1
    return anchors


def links_of(page: Path) -> list[tuple[int, Path, str]]:
    """Returns the line, the file and the anchor of each relative link."""
    links = []
    for number, line in enumerate(prose_of(page).splitlines(), 1):
        for target in LINK.findall(CODE_SPAN.sub("", line)):
            if re.match(r"[a-z]+:", target):
                continue
            name, _, anchor = unquote(target).partition("#")
            links.append((number, Path(os.path.normpath(page.parent / name)) if name else page, anchor))
    return links


def broken_links(pages: list[Path]) -> list[str]:
    anchors = {page: anchors_of(page) for page in pages}
    findings = []
    for page in pages:
        for number, target, anchor in links_of(page):
            if not target.exists():
                findings.append(f"{page}:{number}: the link's target {target} does not exist")
            elif anchor and target in anchors and anchor not in anchors[target]:
                findings.append(f"{page}:{number}: {target} has no heading for #{anchor}")
    return findings


def unlisted_decisions(pages: list[Path]) -> list[str]:
    index = DECISIONS / "README.md"
    listed = {index} | {target for _, target, _ in links_of(index)} if index in pages else set()
    return [f"{index}: add a row for {page.name}" for page in pages if page.parent == DECISIONS and page not in listed]


def differing_programs(pages: list[Path]) -> list[str]:
    """tools/dev/outside compiles one page's copy of a named C++ block, so the other copies must equal that one."""
    first: dict[str, tuple[Path, str]] = {}
    findings = []
    for page in pages:
        for label, code in FENCED.findall(page.read_text()):
            if label.startswith("cpp "):
                other_page, other_code = first.setdefault(label, (page, code))
                if code != other_code:
                    findings.append(f"{page}: the block '{label}' differs from its copy in {other_page}")
    return findings


def main() -> int:
    names = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "*.md"],
                                    text=True)
    pages = sorted(Path(name) for name in set(names.split("\0")) if os.path.isfile(name))
    findings = broken_links(pages) + unlisted_decisions(pages) + differing_programs(pages)
    for finding in findings:
        print("lint:", finding, file=sys.stderr)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
