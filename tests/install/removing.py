"""Removing and purging, which never cost a record."""
from tests.install.steps import FLAG_FILE, check_says, check_switched_off, follow
from tests.install.upgrading import check_released_records
from tests.interop.harness import check_equal


def remove_stops_cleanly_and_keeps_the_settings(machine):
    check_says(follow(machine, "remove"), "are kept")
    machine.sudo("pidof gyred", ok=False)
    machine.sudo(f"test -e /var/lib/gyre/.kafka_cleanshutdown; cp {FLAG_FILE} /etc/gyre/saved")
    check_equal(machine.sudo("find /usr /etc/systemd/system/*.wants -name '*gyre*'"), "", "files left behind")


def purge_keeps_the_user_and_added_files(machine):
    check_says(follow(machine, "purge"), "are kept")
    check_equal(machine.shell("ls /etc/gyre", user="gyre").split(), ["saved"], "the files of /etc/gyre")


def install_over_kept_records_waits_for_the_settings(machine):
    check_says(machine.sudo("dpkg --install gyre*.deb"), "holds data")
    check_switched_off(machine)
    machine.shell("gyre_log verify /var/lib/gyre /srv/disk2/gyre", user="gyre")
    machine.sudo(f"cp /etc/gyre/saved {FLAG_FILE}")
    follow(machine, "start")
    return check_released_records(machine)


def erasing_leaves_no_instance_and_no_file(machine):
    machine.sudo("systemctl start gyred@blue; dpkg --purge gyred gyre-tools")
    machine.sudo("pidof gyred", ok=False)
    follow(machine, "erase")
    check_equal(machine.sudo("find /etc /usr /var/lib -name '*gyre*'"), "", "files left behind")
    machine.sudo("grep gyre /etc/passwd /etc/group", ok=False)


ALL = [
    remove_stops_cleanly_and_keeps_the_settings,
    purge_keeps_the_user_and_added_files,
    install_over_kept_records_waits_for_the_settings,
    erasing_leaves_no_instance_and_no_file,
]
