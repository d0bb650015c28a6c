"""tools/dev/run --cluster=3, with the commands that it prints."""
import contextlib
import os
import re
import signal
import subprocess
from pathlib import Path

from calls import wait_until
from harness import check, check_equal, run_command
from installed import kafka_tools
from messages import ROOT


@contextlib.contextmanager
def running_cluster(site):
    """Yields a function that waits for a pattern in the output; ends with Ctrl-C."""
    output = Path(site.scratch, "run.out")
    environment = os.environ | {"GYRE_DATA": f"{site.scratch}/data", "GYRE_PROGRAMS": str(Path(site.gyred).parents[2])}
    # A signal to the test's process group misses the run, so the run must die with the test.
    command = ["setpriv", "--pdeathsig=KILL", ROOT / "tools/dev/run", "--cluster=3", *site.flags]
    with output.open("w") as file:
        run = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=file, stderr=file,
                               process_group=0)

    def printed(pattern):
        def found():
            check(run.poll() is None, f"tools/dev/run ended with {run.returncode}: {output.read_text()[-600:]}")
            return re.search(pattern, output.read_text())
        return wait_until(found, f"tools/dev/run to print '{pattern}'")
    try:
        printed("Ctrl-C")
        pids = Path(f"/proc/{run.pid}/task/{run.pid}/children").read_text().split()
        check_equal(len(pids), 4, "processes")
        yield printed
        os.killpg(run.pid, signal.SIGINT)
        check_equal(run.wait(180), 0, "the exit code")
        check_equal([pid for pid in pids if Path("/proc", pid).exists()], [], "processes after Ctrl-C")
    finally:
        run.kill()
        run.wait()


def follow(printed, label):
    return run_command(["sh", "-c", printed(rf"(?m)^    {label} +([^(\n]*)")[1]])[1]


def the_printed_commands_work_and_ctrl_c_ends_every_node(site):
    kafka_tools()
    with running_cluster(site) as printed:
        follow(printed, "produce")
        check_equal(follow(printed, "consume"), "hello\n", "the records")
        check_equal(len(re.findall(r"isrs: \d,\d,\d", follow(printed, "replicas"))), 3, "partitions with three copies")
        check(re.search(r"LeaderId:\s+100", follow(printed, "quorum")), "the quorum has no leader")
    check_equal(len(list(Path(site.scratch).glob("data/node-?/.kafka_cleanshutdown"))), 3, "clean stops")


def a_second_run_has_the_records_and_restarts_a_killed_broker(site):
    kafka_tools()
    with running_cluster(site) as printed:
        follow(printed, "produce")
    with running_cluster(site) as printed:
        follow(printed, "fail over")
        printed(r"node 3 \(gyred\) starts again with pid")
        check_equal(follow(printed, "consume"), "hello\n", "the records")


def register(suite):
    suite.add(the_printed_commands_work_and_ctrl_c_ends_every_node)
    suite.add(a_second_run_has_the_records_and_restarts_a_killed_broker, long=True)
