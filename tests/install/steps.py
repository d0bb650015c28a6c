"""Steps that the cases share: following the page, asking systemd, and being a client."""
import concurrent.futures
import contextlib
import itertools
import re
import threading
import uuid
from pathlib import Path

from tests.install.machine import await_true
from tests.interop import kafka_wire
from tests.interop.harness import check, check_equal

PORT = 9092
FLAG_FILE = "/etc/gyre/gyred.flags"


def blocks_of(page):
    return dict(re.findall(r"^```sh (\S+)\n(.*?)^```", Path("engine/docs", page).read_text(), re.M | re.S))


BLOCKS = blocks_of("install.md")
followed = set()


def follow(machine, block, ok=True):
    """Runs the page's code block that has this name behind its language."""
    followed.add(block)
    return machine.shell(BLOCKS[block], ok)


def check_says(output, words):
    check(words in output, f"no {words!r} in: {output[-600:]}")


def unit(machine, name, service="gyred"):
    return machine.sudo(f"systemctl show --value --property={name} {service}").strip()


def check_switched_off(machine):
    check_equal(unit(machine, "UnitFileState"), "disabled", "the unit at the next boot")
    check(unit(machine, "ActiveState") in ("inactive", "failed"), "the unit runs or tries to")


def values_of(machine, topic):
    return machine.shell(f"kcat -b 127.0.0.1:{PORT} -t {topic} -C -e -q -m 120").split()


@contextlib.contextmanager
def added_flags(machine, *flags):
    """Afterwards the flag file is as before."""
    before = machine.path(FLAG_FILE).read_text()
    machine.path(FLAG_FILE).write_text(before + "".join(flag + "\n" for flag in flags))
    yield
    machine.path(FLAG_FILE).write_text(before)


@contextlib.contextmanager
def connecting_client(machine):
    """Connects anew for each record. A refused connection or a lost acknowledged record is a failure."""
    topic, acknowledged, stop = uuid.uuid4().hex, [], threading.Event()

    def produce():
        for value in map(str, itertools.takewhile(lambda _: not stop.wait(0.005), itertools.count())):
            # A drain closes a connection whose first request is late, as on a busy machine.
            with kafka_wire.Connection(PORT, timeout=120) as connection, contextlib.suppress(kafka_wire.Closed):
                error, _ = connection.produce(topic, 0, kafka_wire.batch([(None, value.encode())]))
                check_equal(error, 0, "the error code of a produce")
                acknowledged.append(value)

    def await_more():
        count = len(acknowledged) + 3
        await_true(lambda: client.done() or len(acknowledged) >= count, "the client is served")

    with kafka_wire.Connection(PORT, timeout=120) as connection:
        check_equal(connection.create_topic(topic), 0, "the error code of a new topic")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        client = pool.submit(produce)
        try:
            await_more()
            yield
            await_more()
        finally:
            stop.set()
        client.result()
    check_equal(set(acknowledged) - set(values_of(machine, topic)), set(), "the lost records")


@contextlib.contextmanager
def taken_over(machine, program="/usr/bin/gyred", service="gyred"):
    """Checks that the installed program replaces the main process, without a restart of the unit."""
    old, invocation = unit(machine, "MainPID", service), unit(machine, "InvocationID", service)
    with connecting_client(machine):
        yield
    check_equal(unit(machine, "InvocationID", service), invocation, "the unit's invocation")
    check_equal(unit(machine, "SubState", service), "running", "the unit's state")
    machine.sudo(f"test ! -e /proc/{old}; test /proc/{unit(machine, 'MainPID', service)}/exe -ef {program}")
