"""Upgrades and reloads under a client, on the data that release ee612f0 wrote."""
import concurrent.futures
import contextlib

from tests.install.machine import HOME, await_true, run
from tests.install.steps import FLAG_FILE, PORT, added_flags, check_says, connecting_client, follow, taken_over, unit
from tests.interop.harness import Trickle, check, check_equal


def check_released_records(machine):
    lines = machine.path(f"{HOME}/expected.txt").read_text().splitlines()
    wanted = {line for line in lines if line.startswith("record\t")}
    check(wanted, "the fixture lists no record")
    found = set()
    for topic in {line.split("\t")[1] for line in wanted}:
        found.update(machine.shell(rf"kcat -b 127.0.0.1:{PORT} -t {topic} -C -e -q -m 120 -X fetch.wait.max.ms=10 "
                                   r"-f 'record\t%t\t%p\t%o\t%T\t%K\t%k\t%S\t%s\n'").splitlines())
    check_equal(wanted - found, set(), "the missing records")
    return f"{len(wanted)} records of the release"


@contextlib.contextmanager
def held_reload(machine, ok):
    """Reloads, and yields the successor's pid. The successor is stopped, and the old process has begun to drain."""
    old = unit(machine, "MainPID")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        with Trickle(PORT):
            reload = pool.submit(machine.sudo, "systemctl reload gyred", ok)
            await_true(lambda: "draining" in unit(machine, "StatusText"), "the old process drains")
            (successor,) = set(machine.sudo("pidof gyred").split()) - {old}
            machine.sudo(f"kill -STOP {successor}")
        yield successor
        reload.result()


def stopped_broker_stays_stopped(machine):
    machine.sudo("systemctl stop gyred; dpkg --force-confold --install previous.deb")
    check_equal(unit(machine, "ActiveState"), "inactive", "the unit's state")


def upgrade_keeps_clients_records_and_settings(machine):
    run(["tar", "-xzf", "tests/compat/gyre-1-clean.tar.gz", "-C", machine.path(HOME)])
    machine.sudo(f"""rm -r /var/lib/gyre; mv data /var/lib/gyre
        echo --log_cleaner_enable=false >>{FLAG_FILE}
        systemctl start gyred""")
    flags = machine.path(FLAG_FILE).read_text()
    with taken_over(machine):
        follow(machine, "install")
    check_equal(machine.path(FLAG_FILE).read_text(), flags, "the flag file")
    return check_released_records(machine)


def failed_upgrade_leaves_the_old_broker_serving(machine):
    machine.sudo("dpkg --force-confold --install previous.deb")
    old = unit(machine, "MainPID")
    with taken_over(machine):
        with added_flags(machine, "--flag_of_the_previous_version=1"), connecting_client(machine):
            check_says(follow(machine, "install", ok=False), "flag_of_the_previous_version")
        check_equal(unit(machine, "MainPID"), old, "the main process")
        follow(machine, "finish-upgrade")
    check_equal(machine.sudo("dpkg --audit"), "", "unfinished packages")


def reload_outlasts_the_patience_of_the_old_process(machine):
    with added_flags(machine, "--takeover_timeout_ms=100"):
        machine.sudo("systemctl restart gyred")
    old = unit(machine, "MainPID")
    with taken_over(machine), held_reload(machine, ok=True) as successor:
        machine.sudo(f"tail --pid={old} --follow /dev/null; kill -CONT {successor}")


def old_broker_serves_again_when_its_successor_dies(machine):
    old = unit(machine, "MainPID")
    with connecting_client(machine), held_reload(machine, ok=False) as successor:
        machine.sudo(f"kill -KILL {successor}")
    check_equal(unit(machine, "MainPID"), old, "the main process")


def second_disk_gets_new_partitions(machine):
    follow(machine, "second-disk")
    machine.sudo(f"echo hello | kcat -b 127.0.0.1:{PORT} -t new -P; test -d /srv/disk2/gyre/new-0")


ALL = [
    stopped_broker_stays_stopped,
    upgrade_keeps_clients_records_and_settings,
    failed_upgrade_leaves_the_old_broker_serving,
    reload_outlasts_the_patience_of_the_old_process,
    old_broker_serves_again_when_its_successor_dies,
    second_disk_gets_new_partitions,
]
