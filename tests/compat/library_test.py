#!/usr/bin/python3 -B
"""Programs that compiled against a release compile against today's headers."""
import re
import sys
import unittest
from pathlib import Path

# Python would look beside the real file, where Bazel's generated headers are not.
sys.path.insert(0, str(Path(__file__).absolute().parent))
from library import compile_text, failing_uses  # noqa: E402
from releases import HERE, ROOT, all_releases, programs_in  # noqa: E402

RELEASES = all_releases()
PACKAGED = set((HERE / "packaged_headers.txt").read_text().split())
EXAMPLES = {path.name: path.read_text() for path in ROOT.glob("tools/examples/*.cc")}
PAGES = {path.name: path.read_text() for path in [ROOT / "README.md", *ROOT.glob("engine/docs/**/*.md")]}


class LibraryTest(unittest.TestCase):
    maxDiff = None

    def assert_none(self, faults):
        if faults:
            self.fail("\n" + "\n".join(faults))

    def test_released_headers_and_names_compile(self):
        versions = {}
        for release in RELEASES:
            for use in release.uses:
                versions.setdefault(use, release.version)
        self.assert_none([f"{versions[use]} {use.name} ({use.header}): {error}\n    {use.code[:300]}"
                          for use, error in failing_uses(list(versions), [ROOT]).items()])

    def test_released_examples_compile(self):
        texts = {text: f"{release.version}/{name}" for release in RELEASES for name, text in release.examples.items()}
        # The build compiles today's examples, and tools/dev/outside compiles the programs of the manual.
        todays = [*EXAMPLES.values(), *(text for page in PAGES.values() for text in programs_in(page).values())]
        errors = [compile_text(f'#line 1 "{name}"\n{text}', [ROOT]) for text, name in texts.items()
                  if text not in todays]
        self.assert_none([error for error in errors if error])

    def test_the_package_keeps_its_headers(self):
        self.assert_none([f"libgyre-dev {release.version} had {header}: add its library to tools/bazel/public/BUILD"
                          for release in RELEASES for header in sorted(release.packaged - PACKAGED)])

    def test_the_package_has_each_header_for_users(self):
        self.assertEqual(listed_headers() - PACKAGED, set())

    def test_examples_and_manual_include_only_headers_for_users(self):
        self.assertTrue(EXAMPLES and "your-own-protocol.md" in PAGES)
        self.assert_none([f"{name} includes {header}, which engine/docs/headers.md does not list"
                          for name, text in (EXAMPLES | PAGES).items()
                          for header in re.findall(r'^#include "((?:engine|proto|tools)/.*)"', text, re.M)
                          if header not in listed_headers()])


def listed_headers():
    return set(re.findall(r"`(engine/\S+\.h)`", PAGES["headers.md"]))


if __name__ == "__main__":
    unittest.main()
