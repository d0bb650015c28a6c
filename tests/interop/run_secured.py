"""Runs the cases of TLS, SASL and ACLs: the list ALL of every module in secured/.

Each case gets a Site of its own (secured/harness.py). Unknown arguments are flags for every gyred.
"""
import argparse
import importlib
import sys
import tempfile
from pathlib import Path

from harness import Runner, TemporaryDirectory
from secured.harness import Site


def main():
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("gyred", type=lambda path: Path(path).absolute())
    parser.add_argument("--only", help="runs the cases whose names contain this text")
    arguments, flags = parser.parse_known_args()
    runner = Runner("secured")
    runner.only = arguments.only
    with TemporaryDirectory() as scratch:
        for path in sorted(Path(__file__).with_name("secured").glob("*.py")):
            for case in getattr(importlib.import_module("secured." + path.stem), "ALL", []):
                name = f"{path.stem}/{case.__name__}"
                # The directory's name is short because a Unix socket lies below it.
                runner.run("secured/" + name, case, Site(arguments.gyred, Path(tempfile.mkdtemp(dir=scratch)), flags))
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())
