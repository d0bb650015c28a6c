"""Takeovers between gyred.service and the instances of gyred@.service."""
from tests.install.machine import await_true
from tests.install.steps import added_flags, check_says, connecting_client, follow, taken_over, unit
from tests.interop.harness import check_equal


def await_only(machine, service):
    """A unit that waits for its restart is activating."""
    command = "systemctl list-units --plain --no-legend --state=active,activating,deactivating 'gyred*' | cut -d. -f1"
    await_true(lambda: machine.sudo(command).split() == [service], f"only {service} runs")


def green_takes_over_from_blue(machine):
    with connecting_client(machine):
        follow(machine, "blue-green")
        await_only(machine, "gyred@green")
    check_says(unit(machine, "ReadWritePaths", "gyred@green"), "/srv/disk2/gyre")


def refused_instance_does_not_try_again(machine):
    with added_flags(machine, "--no_such_flag=1"):
        machine.sudo("systemctl start gyred@blue", ok=False)
        await_only(machine, "gyred@green")


def upgrade_reloads_the_instance(machine):
    with taken_over(machine, service="gyred@green"):
        machine.sudo("dpkg --install gyred_*.deb")
    check_equal(unit(machine, "ActiveState"), "inactive", "the state of gyred.service")


def service_takes_over_from_an_instance(machine):
    with connecting_client(machine):
        follow(machine, "start")
        await_only(machine, "gyred")


ALL = [
    green_takes_over_from_blue,
    refused_instance_does_not_try_again,
    upgrade_reloads_the_instance,
    service_takes_over_from_an_instance,
]
