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


def main(folder, description):
    parser = argparse.ArgumentParser(description=description, allow_abbrev=False)
    parser.add_argument("gyred", type=lambda path: Path(path).absolute())
    parser.add_argument("--only", help="runs the cases whose names contain this text")
    arguments, flags = parser.parse_known_args()
    runner = Runner(folder)
    runner.only = arguments.only
    with TemporaryDirectory() as scratch:
        for path in sorted(Path(__file__).with_name(folder).glob("*.py")):
            for case in getattr(importlib.import_module(f"{folder}.{path.stem}"), "ALL", []):
                name = f"{folder}/{path.stem}/{case.__name__}"
                # The directory's name is short because a Unix socket lies below it.
                runner.run(name, case, Site(arguments.gyred, Path(tempfile.mkdtemp(dir=scratch)), flags))
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main("secured", __doc__))
