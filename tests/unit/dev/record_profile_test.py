"""The merging of tools/bazel/profile/record.py, on profiles in LLVM's text format."""
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, "tools/bazel/profile")
import record

SERVER = record.SERVER_FUNCTION


class RecordProfileTest(unittest.TestCase):
    def benchmark(self, *programs):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for number, counts in enumerate(programs):
            text = "".join(f"{name}\n7\n2\n{count}\n0\n\n" for name, count in counts.items())
            (directory / f"{number}.profraw").write_text(":ir\n" + text)
        return directory

    def totals(self, shares):
        """Of the table, as the build reads it."""
        table = self.benchmark() / "table"
        table.write_text(record.table_of(record.merge(record.weigh(shares))).replace("\t", "\n"))
        return {each.name: each.total for each in record.merge({table: 1})}

    def test_a_benchmark_gets_its_share_however_long_it_ran(self):
        light, heavy = self.benchmark({SERVER: 1, "light": 9}), self.benchmark({SERVER: 100, "heavy": 900})
        self.assertEqual(self.totals({light: 4, heavy: 1}), {SERVER: 500, "light": 3600, "heavy": 900})

    def test_clients_and_rare_functions_are_left_out(self):
        benchmark = self.benchmark({SERVER: 5000, "start": 1}, {SERVER: 0, "client": 9000})
        self.assertEqual(self.totals({benchmark: 1}), {SERVER: 5000})

    def test_the_loops_of_the_checksum_are_left_out(self):
        benchmark = self.benchmark({SERVER: 5, "base.cc;_ZN4gyre12_GLOBAL__N_114RawAcceleratedEjPKhm": 9000})
        self.assertEqual(self.totals({benchmark: 1}), {SERVER: 5})

    def test_a_benchmark_that_was_skipped_is_an_error(self):
        with self.assertRaisesRegex(SystemExit, "no server of"):
            self.totals({self.benchmark({SERVER: 1}): 1, self.benchmark(): 1})


if __name__ == "__main__":
    unittest.main()
