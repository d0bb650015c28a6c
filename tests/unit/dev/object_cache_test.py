"""tools/dev/object_cache.sh through bazel_run, with a fake Bazel and a fake list of packages."""
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

FAKES = """
bazel() { printf '%s\\n' "$@"; }
dpkg-query() { printf '%b' "${PACKAGES:-clang-19\\t1\\n}"; }
"""


class ObjectCacheTest(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="a home")))

    def build(self, command="bazel_run build -- //a", **environment):
        # Without set -e, as in a stage of CI.
        script = f"source tools/dev/lib.sh; set +e; {FAKES} {command}"
        return subprocess.run(["bash", "-c", script], capture_output=True, text=True,
                              env={"PATH": os.environ["PATH"], "HOME": str(self.home), **environment})

    def cache(self, **environment):
        """The directory that Bazel gets, or None."""
        result = self.build(**environment)
        self.assertEqual((result.returncode, result.stderr), (0, ""))
        words = result.stdout.splitlines()
        self.assertEqual([words[0], *words[-2:]], ["build", "--", "//a"])
        return next((Path(word.partition("=")[2]) for word in words if word.startswith("--disk_cache=")), None)

    def test_only_another_version_of_a_package_changes_the_directory(self):
        first = self.cache()
        self.assertEqual(first.parent, self.home / ".cache/gyre/objects")
        self.assertEqual(self.cache(PACKAGES=r"clang-19\t1\nnot-installed-dev\t\n"), first)
        self.assertNotEqual(self.cache(PACKAGES=r"clang-19\t2\n"), first)

    def test_the_files_that_were_read_last_stay_within_the_limit(self):
        (self.home / ".cache/gyre/elsewhere").mkdir(parents=True)
        (self.home / ".cache/gyre/objects").symlink_to("elsewhere")
        caches = self.cache(), self.cache(PACKAGES=r"clang-19\t2\n")
        files = [caches[number % 2] / "cas" / str(number) for number in range(5)]
        for number, file in enumerate(files):
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(os.urandom(900 << 10))
            os.utime(file, (10 ** number, 100 - number))
        self.cache()
        self.assertTrue(all(file.exists() for file in files))
        self.cache(GYRE_OBJECT_CACHE_MIB="2")
        self.assertEqual([file for file in files if file.exists()], files[-2:])

    def test_a_limit_of_zero_builds_without_the_cache(self):
        for zero in "0", "00":
            self.assertIsNone(self.cache(GYRE_OBJECT_CACHE_MIB=zero))
        self.assertEqual(list(self.home.iterdir()), [])

    def test_a_home_that_takes_no_directory_builds_without_the_cache(self):
        (self.home / ".cache").touch()
        self.assertIsNone(self.cache())

    def test_ci_takes_no_result_of_a_test_from_a_cache(self):
        self.assertIn("--nocache_test_results", self.build("bazel_test //a", CI="true").stdout)
        self.assertNotIn("--nocache_test_results", self.build("bazel_test //a").stdout)

    def test_a_limit_that_is_no_number_builds_nothing(self):
        result = self.build(GYRE_OBJECT_CACHE_MIB="4G")
        self.assertEqual((result.returncode, result.stdout), (1, ""))
        self.assertIn("GYRE_OBJECT_CACHE_MIB=4G is no number", result.stderr)


if __name__ == "__main__":
    unittest.main()
