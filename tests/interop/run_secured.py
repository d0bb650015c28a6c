"""Runs the cases of TLS, SASL and ACLs: the list ALL of every module in secured/.

Each case gets a Site of its own (secured/harness.py). Unknown arguments are flags for every gyred.
"""
import argparse
import importlib
import sys
from pathlib import Path

from harness import Runner
from secured.harness import Site
from secured.sasl_tokens import make_shared_keys


def parse(label, description):
    """Returns the runner, and a function that makes a case's Site in a directory."""
    parser = argparse.ArgumentParser(description=description, allow_abbrev=False)
    parser.add_argument("gyred", type=lambda path: Path(path).absolute())
    parser.add_argument("--only", help="runs the cases whose names contain this text")
    arguments, flags = parser.parse_known_args()
    runner = Runner(label)
    runner.only = arguments.only
    return runner, lambda home: Site(arguments.gyred, Path(home), flags)


def cases_of(folder):
    """{name: case} of all modules in the folder."""
    return {f"{folder}/{path.stem}/{case.__name__}": case
            for path in sorted(Path(__file__).with_name(folder).glob("*.py"))
            for case in getattr(importlib.import_module(f"{folder}.{path.stem}"), "ALL", [])}


def start_cases(runner, new_site, cases):
    for name, case in cases.items():
        runner.start(name, lambda case, home: case(new_site(home)), case)


def main():
    runner, new_site = parse("secured", __doc__)
    make_shared_keys()
    start_cases(runner, new_site, cases_of("secured"))
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())
