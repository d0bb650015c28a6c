"""Runs the commands of engine/docs/backup.md as they are written. Run by log_tool.py."""
import os
import re
import subprocess
from pathlib import Path

import calls
import kafka_wire as wire
from brokers import as_flags
from changing_hands import SETTINGS, Tenant
from harness import Gyred, check, check_equal
from messages import Client

PAGE = Path(__file__).resolve().parents[2] / "engine/docs/backup.md"


def follow(heading, programs, home):
    commands = re.search(rf"(?s)## {heading}\n.*?```sh\n(.*?)```", PAGE.read_text())[1]
    environment = os.environ | {"PATH": f"{programs.gyre_log.parent}:{os.environ['PATH']}"}
    done = subprocess.run(["sh", "-ec", commands], cwd=home, env=environment, capture_output=True, text=True,
                          timeout=600)
    check(done.returncode == 0, f"'{heading}' ended with {done.returncode}: {done.stderr} {done.stdout}")
    return done.stdout


def broker_in(home, programs, *flags):
    (home / "disk2").mkdir(exist_ok=True)
    directories = f"--log_dirs={home}/disk1/gyre,{home}/disk2/gyre"
    return Gyred(programs.gyred, f"{home}/disk1/gyre", [directories, *as_flags(SETTINGS), *flags])


def a_restored_broker_has_the_state_of_the_backup(programs, home):
    server = broker_in(home, programs, *re.findall(r"--log_\w+_ms=\d+", PAGE.read_text()))
    with server, Client(server.port) as client:
        calls.await_coordinator(client)
        tenants = [Tenant(client, name) for name in ("one", "two")]
        calls.create_topic(client, "expired")
        client.produce("expired", 0, wire.batch([(None, b"old")], timestamp=1000))
        check_equal(server.stop(), 0, "exit code")
    follow("Make a backup", programs, home)
    with server, Client(server.port) as client:
        check_equal(client.delete_topic("one"), 0, "DeleteTopics")
        check_equal(tenants[1].send(client, 3), (0, 3), "the answer to a batch after the backup")
    out = follow("Restore everything", programs, home)
    check_equal(out.count("goes at"), 1, "expired segments in the dump")
    with server, Client(server.port) as client:
        calls.await_coordinator(client)
        for tenant in tenants:
            tenant.check_kept(client, server.port)
            tenant.work(client)
        check_equal(calls.stored_values(server.port, "expired")[0], ["old"], "expired records")


def a_restored_partition_reuses_no_offset(programs, home):
    server = broker_in(home, programs)
    with server, Client(server.port) as client:
        calls.create_topic(client, "orders")
        client.produce("orders", 0, wire.batch([(None, b"saved")]))
        check_equal(server.stop(), 0, "exit code")
    follow("Make a backup", programs, home)
    with server, Client(server.port) as client:
        client.produce("orders", 0, wire.batch([(None, b"lost")] * 3))
        check_equal(server.stop(), 0, "exit code")
    follow("Restore one partition", programs, home)
    with server, Client(server.port) as client:
        check_equal(client.produce("orders", 0, wire.batch([(None, b"new")])), (0, 4), "the answer to a new batch")
        check_equal(calls.stored_values(server.port, "orders")[0], ["saved", "new"], "records")


ALL = [a_restored_broker_has_the_state_of_the_backup, a_restored_partition_reuses_no_offset]
