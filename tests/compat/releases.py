"""Reads the records in releases/, and the list of the names that were given up."""
import re
import tarfile
from pathlib import Path

from library import Use

HERE = Path(__file__).absolute().parent
ROOT = HERE.parents[1]


def numbers(version):
    return tuple(int(part) for part in version.split("."))


def todays_version():
    return re.search(r'kGyreVersion\[\] = "(.*)"', (ROOT / "engine/base/version.h").read_text())[1]


def programs_in(page):
    """The C++ programs of a page of the manual, by their file names."""
    return dict(re.findall(r"^```cpp (\S+\.cc)\n(.*?)^```", page, re.M | re.S))


class Release:
    def __init__(self, version):
        self.version = version
        self.facts = set((HERE / "releases" / f"{version}.txt").read_text().splitlines())
        with tarfile.open(HERE / "releases" / f"{version}.tar.gz") as archive:
            files = {member.name: archive.extractfile(member).read().decode() for member in archive}
        self.packaged = set(files.pop("packaged.txt").split())
        uses = [Use(*line.split("\t")) for line in files.pop("uses.txt").splitlines()]
        lines = [line.split() for line in (HERE / "given_up.txt").read_text().splitlines()]
        given_up = [words[1] for words in lines if words[:1] == [version]]
        paths = tuple(each for each in given_up if "/" in each)
        self.uses = [use for use in uses if not use.header.startswith(paths) and use.name not in given_up]
        self.examples = files


def all_releases():
    """The newest comes first."""
    versions = [path.stem for path in (HERE / "releases").glob("*.txt")]
    if not versions:
        raise AssertionError("tests/compat/releases holds no release")
    return [Release(version) for version in sorted(versions, key=numbers, reverse=True)]
