#!/usr/bin/python3
"""gyred as a broker in a KRaft cluster, with Apache Kafka's controllers and beside its brokers.

  run_cluster.py GYRED [--only TEXT] [--quick | --long] [--seed N] [--faults N] [gyred flags...]

Every file of cluster/ that has a function `register(suite)` adds cases, named FILE/FUNCTION.
A case that needs Java is skipped where Maven is not reached.
"""
import argparse
import contextlib
import dataclasses
import importlib
import os
import random
import sys
import tempfile
from pathlib import Path

from cluster.rig import Cluster
from harness import Runner, Skip
from installed import kafka_tools


@dataclasses.dataclass
class Site:
    """The surroundings of a case."""
    gyred: str
    flags: list
    scratch: str
    options: argparse.Namespace

    def cluster(self, brokers, flags=(), **options):
        """A Cluster in a new directory, to be used with `with`."""
        if self.options.kafka:
            brokers = brokers.replace("gyred", "java")
        return Cluster(tempfile.mkdtemp(dir=self.scratch), self.gyred, brokers, flags=[*self.flags, *flags], **options)


class Suite:
    """`quick` marks the cases that are worth a run under a sanitizer; `long` those that CI leaves out."""

    def __init__(self, runner, options, flags):
        self.runner, self.options, self.flags = runner, options, flags

    def add(self, *cases, quick=False, long=False):
        """Adds cases `case(site)`, each in a process of its own."""
        for case in cases:
            if self._wants(case, quick, long):
                self.runner.start(name_of(case), self._run_alone, case)

    def share(self, make, cases, quick=(), long=()):
        """Adds cases `case(cluster)` that take turns on the cluster of `with make(site) as cluster`.

        A case leaves all nodes running, and needs nothing of the cases before it. After a failure
        the next case gets a new cluster. `quick` and `long` list some of the cases.
        """
        if wanted := [case for case in cases if self._wants(case, case in quick, case in long)]:
            self.runner.start_series(self._take_turns, make, wanted)

    def _wants(self, case, is_quick, is_long):
        if self.options.quick and not is_quick:
            return False
        return self.runner.wants(name_of(case)) and (self.options.long or not is_long)

    def _site(self, scratch):
        return Site(os.path.abspath(self.options.gyred), self.flags, scratch, self.options)

    def _run_alone(self, case, scratch):
        return case(self._site(scratch))

    def _take_turns(self, runner, make, cases, scratch):
        shared = []
        with contextlib.ExitStack() as stack:
            def run(case):
                if not shared:
                    shared.append(stack.enter_context(make(self._site(tempfile.mkdtemp(dir=scratch)))))
                try:
                    return case(shared[0])
                except Skip:
                    raise
                except Exception:
                    shared.clear()
                    stack.__exit__(*sys.exc_info())
                    raise
            for case in cases:
                runner.run(name_of(case), run, case)


def name_of(case):
    return f"{case.__module__.rpartition('.')[2]}/{case.__name__}"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
                                     allow_abbrev=False)
    parser.add_argument("gyred")
    parser.add_argument("--only", metavar="TEXT", help="only the cases with this text in their name")
    length = parser.add_mutually_exclusive_group()
    length.add_argument("--quick", action="store_true", help="only the few cases that are worth a sanitizer")
    length.add_argument("--long", action="store_true", help="also the cases that are too slow for CI")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 31), help="of the fault runs")
    parser.add_argument("--faults", type=int, metavar="N", help="the count of faults in each fault run")
    parser.add_argument("--kafka", action="store_true", help="Java brokers in place of gyred, to test a test")
    options, flags = parser.parse_known_args()
    runner = Runner("cluster", jobs=2)  # A case runs several JVMs.
    runner.only = options.only
    with contextlib.suppress(Skip):
        kafka_tools()  # The processes of the cases inherit the result.
    suite = Suite(runner, options, flags)
    for path in sorted(Path(__file__).with_name("cluster").glob("*.py")):
        if register := getattr(importlib.import_module(f"cluster.{path.stem}"), "register", None):
            register(suite)
    code = runner.finish()
    return 0 if runner.skipped and not runner.failed else code


if __name__ == "__main__":
    sys.exit(main())
