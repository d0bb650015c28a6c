"""The everyday rows beside a Kafka, and the limit under both kinds of cgroup. A smoke run meets neither,
and starts this test instead."""
import contextlib
import io
import tempfile
import types
import unittest
from pathlib import Path
from typing import Any

import disks
from everyday_suite import BARE_LOOP, UNSYNCED_LOOP, add_shape_rows
from figures import Result
from harness import Suite, Unavailable


def turn(**changed: float) -> Result:
    return {"operations": 1000, "bytes": 1_024_000, "seconds": 0.1, "server_cpu_us": 10_000, "ack_p50_us": 4000,
            "ack_p99_us": 9000, "end_to_end_p50_us": 5000, "end_to_end_p99_us": 11_000, "final_lag_us": 1000,
            "writes_per_second": 300, "put_off_per_second": 10, "bytes_per_byte": 2.1, "client_busy": 0.5,
            "memory_reports": 0, **changed}


def rows(partitions: int, *ours: Result) -> dict[str, Any]:
    suite = Suite(types.SimpleNamespace())
    with contextlib.redirect_stdout(io.StringIO()):
        add_shape_rows(suite, partitions, {"default": list(ours), "unsynced": [turn()] * len(ours),
                                           "kafka": [turn(server_cpu_us=25_000)] * len(ours),
                                           BARE_LOOP: [turn(server_cpu_us=5000)] * len(ours),
                                           UNSYNCED_LOOP: [turn(server_cpu_us=4000)] * len(ours)})
    return {row["name"].partition(", ")[2]: row for row in suite.rows}


def missed(partitions: int, *ours: Result) -> list[str]:
    return [name for name, row in rows(partitions, *ours).items() if row["met"] is False]


class Rows(unittest.TestCase):
    def test_few_partitions_have_the_stricter_cpu_target(self) -> None:
        self.assertEqual(missed(32, turn()), ["CPU, vs Apache Kafka"])
        self.assertEqual(missed(2000, turn()), [])

    def test_one_consumer_that_stays_behind_misses_the_target(self) -> None:
        self.assertEqual(missed(200, turn(), turn(final_lag_us=300_000), turn()), ["consumers that stayed behind"])

    def test_the_bare_loop_stands_beside_kafka_and_beside_itself_without_syncs(self) -> None:
        ratios = {name: row["ratio"] for name, row in rows(4, turn()).items() if "loop" in name}
        self.assertEqual(ratios, {"CPU, vs the bare loop": 2, "CPU of the bare loop, vs Apache Kafka": 0.2,
                                  "CPU of the bare loop, vs the loop without syncs": 1.25,
                                  "ack p50, vs the bare loop": 1, "ack p99, vs the bare loop": 1,
                                  "end-to-end p50, vs the bare loop": 1, "end-to-end p99, vs the bare loop": 1,
                                  "the bare loop, ack p50, vs Apache Kafka": 1,
                                  "the bare loop, ack p99, vs Apache Kafka": 1})

    def test_the_latencies_beside_the_bare_loop_have_no_target(self) -> None:
        got = rows(4, turn(ack_p99_us=18_000))
        for name, ratio in ("ack p99, vs the bare loop", 2), ("the bare loop, ack p99, vs Apache Kafka", 1):
            self.assertEqual((got[name]["ratio"], got[name]["met"]), (ratio, None))

    def test_a_latency_names_the_memory_reports_of_its_worst_round(self) -> None:
        got = rows(4, turn(ack_p50_us=4500), turn(ack_p99_us=300_000, memory_reports=9), turn(memory_reports=1))
        self.assertRegex(got["ack p99, vs Apache Kafka"]["note"], "of their core; reports of .* worst round: 9$")
        self.assertRegex(got["ack p50, vs Apache Kafka"]["note"], "of their core$")

    def test_a_device_without_counts_gives_no_disk_rows(self) -> None:
        self.assertIn("disk writes", rows(4, turn()))
        self.assertNotIn("disk writes", rows(4, turn(writes_per_second=0, bytes_per_byte=0)))


class Limit(unittest.TestCase):
    def setUp(self) -> None:
        self.cgroups = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_v1_limits_through_blkio(self) -> None:
        (self.cgroups / "blkio").mkdir()
        (self.cgroups / "blkio/blkio.throttle.write_iops_device").touch()
        self.assertEqual(disks.limit_setting(self.cgroups, "7:0", 3000),
                         (self.cgroups / "blkio", "blkio.throttle.write_iops_device", "7:0 3000"))

    def test_v2_limits_through_io_max(self) -> None:
        (self.cgroups / "cgroup.subtree_control").write_text("cpu io memory\n")
        self.assertEqual(disks.limit_setting(self.cgroups, "7:0", 3000), (self.cgroups, "io.max", "7:0 wiops=3000"))

    def test_v2_without_the_io_controller_is_unavailable(self) -> None:
        (self.cgroups / "cgroup.subtree_control").write_text("cpu memory\n")
        with self.assertRaises(Unavailable):
            disks.limit_setting(self.cgroups, "7:0", 3000)


if __name__ == "__main__":
    unittest.main()
