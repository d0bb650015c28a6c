"""record.py PROGRAMS: runs benchmarks on the programs of --config=record, and writes counts.tsv."""
import os
import re
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
# Each benchmark's share of the profile. The everyday loads weigh most, because they run on cold caches. The others
# keep their own branches from counting as never taken.
SHARES = {"everyday_4": 64, "everyday_32": 64, "producer_performance": 32, "cluster_light_32": 8, "groups": 8,
          "wide_relay": 8, "share_everyday": 8,
          **dict.fromkeys(["everyday_epoll", "single_records", "full_batches", "small_records", "consume_start",
                           "consume_tail", "light_relay", "many_producers", "compaction", "transactions", "share",
                           "tls_records", "echo", "dispatch", "pipelined", "accept", "files", "broadcast", "http_files",
                           "redis_example"], 1)}
KEPT_SHARE_OF_COUNTS = 0.999  # The rest lies in thousands of functions that run at a start or a stop.
SERVER_FUNCTION = "_ZN4gyre9Processor7RunOnceEl"
# Each CPU runs only some loops of CRC-32C, and the loops for other CPUs must not count as cold.
CHECKSUM_LOOPS = re.compile(r"\d(RawAccelerated|RawWithoutVectors|Fold(Blocks|Avx512|WordsAndAvx2)|ExtendByWords)")


@dataclass(frozen=True)
class Function:
    """The lines of a function in LLVM's text format: name, hash, number of counts, counts, and values."""
    lines: list[str]

    @property
    def name(self) -> str:
        return self.lines[0]

    @property
    def total(self) -> int:
        return sum(map(int, self.lines[3:3 + int(self.lines[2])]))


def merge(weights: dict[Path, int]) -> list[Function]:
    """The functions that ran in those profiles, but for CHECKSUM_LOOPS."""
    inputs = [f"--weighted-input={weight},{path}" for path, weight in weights.items()]
    text = subprocess.run(["llvm-profdata-19", "merge", "--sparse", "--text", "--output=-", *inputs],
                          check=True, stdout=subprocess.PIPE, text=True).stdout
    records = ([line for line in record.splitlines() if not line.startswith(("#", ":"))]
               for record in text.split("\n\n"))
    return [Function(lines) for lines in records if lines and not CHECKSUM_LOOPS.search(lines[0])]


def weigh(directories: dict[Path, int]) -> dict[Path, int]:
    """The servers' profiles, with the weights that give each directory its share however long its benchmark ran."""
    totals_per_share: dict[Path, float] = {}
    for directory, share in directories.items():
        programs = {path: merge({path: 1}) for path in directory.glob("*.profraw")}
        servers = [path for path in programs if any(each.name == SERVER_FUNCTION for each in programs[path])]
        if not servers:
            sys.exit(f"record_profile: no server of {directory.name} left counts; see that benchmark's output above")
        totals_per_share |= dict.fromkeys(servers, sum(f.total for path in servers for f in programs[path]) / share)
    return {path: round(max(totals_per_share.values()) / total) for path, total in totals_per_share.items()}


def table_of(functions: list[Function]) -> str:
    """The text of counts.tsv, which has only the busiest of `functions`."""
    left, rows = KEPT_SHARE_OF_COUNTS * sum(each.total for each in functions), []
    for function in sorted(functions, key=lambda each: -each.total):
        if left > 0:
            rows.append("\t".join(function.lines))
        left -= function.total
    return "\n".join(["# Written by tools/dev/record_profile.", ":ir", *sorted(rows), ""])


def run_benchmark(programs: str, name: str, directory: Path) -> None:
    command = [sys.executable, "-B", str(HERE.parents[2] / "benchmarks/run.py"), name, "--quick", "--rounds=1",
               "--brokers=default", f"--binaries={programs}/benchmarks", f"--gyred={programs}/tools/gyred/gyred",
               f"--out={directory}"]
    if subprocess.run(command, env={**os.environ, "LLVM_PROFILE_FILE": f"{directory}/%m.profraw"}).returncode != 0:
        sys.exit(f"record_profile: the benchmark {name} failed, so counts.tsv stays as it is")


def main(programs: str) -> None:
    with tempfile.TemporaryDirectory() as scratch:
        for number, name in enumerate(SHARES, 1):
            print(f"record_profile: benchmark {number} of {len(SHARES)}", flush=True)
            run_benchmark(programs, name, Path(scratch, name))
        functions = merge(weigh({Path(scratch, name): share for name, share in SHARES.items()}))
    (HERE / "counts.tsv").write_text(table_of(functions))
    print(f"record_profile: wrote {HERE / 'counts.tsv'}")


if __name__ == "__main__":
    main(sys.argv[1])
