"""Runs the attempts of ../../secured/matrix.py for a program in Python."""
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

BOOTSTRAP, AUTHORITY = sys.argv[1:]
VALUES = [str(number) for number in range(100)]


def run(**actions):
    def outcome(line):
        action, mechanism, secret_path, topic = line.split()
        try:
            return "ok " + " ".join(actions[action](mechanism, Path(secret_path).read_text(), topic))
        except Exception as error:
            return f"failed {error!r}"

    lines = sys.stdin.readlines()
    with ThreadPoolExecutor(len(lines)) as threads:
        print(*threads.map(outcome, lines), sep="\n")
