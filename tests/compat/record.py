#!/usr/bin/python3 -B
"""Records what a release offers in tests/compat/releases; README.md has the steps."""
import argparse
import io
import tarfile
import tempfile
from pathlib import Path

from library_names import uses_of_release
from programs import Programs
from releases import HERE, programs_in


def record_programs(built, data, path):
    with tempfile.TemporaryDirectory() as scratch:
        facts = Programs(built, Path(scratch)).facts() | {f"data {data}"}
    path.write_text("".join(fact + "\n" for fact in sorted(facts)))


def record_library(source, built, path):
    include = built / "tools/package/libgyre-dev/usr/include/gyre"
    files = {"uses.txt": "".join("\t".join(use) + "\n" for use in uses_of_release(source, built)),
             "packaged.txt": "".join(f"{header.relative_to(include)}\n" for header in sorted(include.rglob("*.h")))}
    files |= {example.name: example.read_text() for example in sorted(source.glob("tools/examples/*.cc"))}
    for page in sorted(source.glob("engine/docs/*.md")):
        files |= programs_in(page.read_text())
    with tarfile.open(path, "w:gz") as archive:
        for name, text in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(text.encode())
            archive.addfile(member, io.BytesIO(text.encode()))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("version", help="such as 0.3.0")
    parser.add_argument("data", help="the name that write_data.py got, such as gyre-3")
    parser.add_argument("--source", type=Path, default=HERE.parents[1], help="the release's tree")
    parser.add_argument("--built", type=Path, help="that tree's bazel-bin")
    arguments = parser.parse_args()
    source = arguments.source.resolve()
    built = (arguments.built or source / "bazel-bin").resolve()
    facts, library = (HERE / "releases" / (arguments.version + suffix) for suffix in (".txt", ".tar.gz"))
    if facts.exists():
        parser.error(f"{facts} exists, and the record of a release is never rewritten")
    record_library(source, built, library)
    record_programs(built, arguments.data, facts)


if __name__ == "__main__":
    main()
