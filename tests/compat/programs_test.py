#!/usr/bin/python3 -B
"""Today's programs offer everything that the programs of each release offered."""
import sys
import tempfile
import unittest
from pathlib import Path

# Python would look beside the real file, where Bazel's programs are not.
sys.path.insert(0, str(Path(__file__).absolute().parent))
from programs import PROGRAMS, Programs, of_kind  # noqa: E402
from releases import HERE, ROOT, all_releases, numbers, todays_version  # noqa: E402

RELEASES = all_releases()


class ProgramsTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        scratch = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.programs = Programs(ROOT, Path(scratch))
        cls.facts = cls.programs.facts({fact for release in RELEASES for fact in release.facts})

    def test_no_flag_route_metric_api_or_exit_code_is_lost(self):
        self.assertEqual([f"{release.version}: {fact}" for release in RELEASES
                          for fact in sorted(release.facts - self.facts)
                          if not fact.startswith(("default ", "data "))], [])

    def test_the_upgrade_page_names_each_changed_default(self):
        page = (ROOT / "engine/docs/upgrading.md").read_text()
        today = {flag: value for flag, *value in of_kind(self.facts, "default", "gyred")}
        self.assertEqual([f"{release.version}: {flag}" for release in RELEASES
                          for flag, *value in of_kind(release.facts, "default", "gyred")
                          if today.get(flag, value) != value and f"`{flag}`" not in page], [])

    def test_each_release_left_data_directories_for_data_format_test(self):
        for release in RELEASES:
            ((name,),) = of_kind(release.facts, "data")
            for ending in "clean", "killed":
                self.assertTrue((HERE / f"{name}-{ending}.tar.gz").exists(), f"{name}-{ending}")

    def test_the_version_is_above_the_newest_release(self):
        self.assertGreater(numbers(todays_version()), numbers(RELEASES[0].version), "raise engine/base/version.h")

    def test_each_program_prints_the_version(self):
        for program in PROGRAMS:
            self.assertEqual(self.programs.run(program, "--version"), (0, f"{program} {todays_version()}\n"))


if __name__ == "__main__":
    unittest.main()
