"""A first install, and the first hour with the service."""
import re
import socket
from pathlib import Path

from tests.install.machine import await_true, run
from tests.install.securing import recommended_packages_suffice_for_tls_scram_and_tokens, tutorial_secures_the_service
from tests.install.steps import PORT, added_flags, check_says, check_switched_off, follow, taken_over, unit, values_of
from tests.interop.harness import check, check_equal


def await_log(machine, words):
    await_true(lambda: words in machine.sudo("journalctl --identifier=gyred"), f"the journal says {words!r}")


def install_starts_and_enables_the_service(machine):
    check_says(follow(machine, "install"), "active (running)")
    check_equal(unit(machine, "UnitFileState"), "enabled", "the unit at the next boot")
    check_equal(machine.sudo("dpkg --verify gyred gyre-tools"), "", "changed files")


def alert_rules_and_dashboard_are_installed(machine, prefix="/usr"):
    for name in ("prometheus-alerts.yml", "grafana-dashboard.json"):
        check_equal(machine.shell(f"cat {prefix}/share/gyre/monitoring/{name}"),
                    Path("engine/docs/examples", name).read_text(), name)


def man_pages_and_completion_have_every_flag(machine):
    def completions(program, *words):
        return machine.shell(f"""set +e; source /usr/share/bash-completion/completions/{program}
            COMP_WORDS=({program} {" ".join(words)}) COMP_CWORD={len(words)}
            _{program}; echo "${{COMPREPLY[@]}}" """).split()

    for program in ("gyred", "gyre_load", "gyre_log"):
        flags = set(re.findall(r"^  (--\w+)", machine.shell(f"{program} --help"), re.M))
        (page,) = machine.root.glob(f"usr/share/man/man?/{program}.?.gz")
        check_equal(run(["sh", "-c", f"zcat {page} | groff -man -Tutf8 -ww -z"]), "", "groff's warnings")
        text = run(["sh", "-c", f"zcat {page} | groff -man -Tutf8 -P-cbu"])
        check_equal(flags - set(re.findall(r"--\w+", text)), set(), f"flags that {page.name} lacks")
        check_equal(flags - set(completions(program, "--")), set(), f"flags that {program} does not complete")
    check_equal(completions("gyred", "--log_flush", "="), ["group", "interval", "none"], "a flag's values")
    check_equal(completions("gyre_load", "--workload", "=", "p"), ["produce"], "a begun value")
    check_equal(completions("gyre_log", "v"), ["verify"], "a command")


def flag_file_shows_the_true_defaults(machine):
    _, defaults = machine.sudo("cat /etc/gyre/gyred.flags").split("show the defaults")
    usage = machine.shell("gyred --help")
    for flag in re.findall(r"^#(--.*)", defaults, re.M):
        check_says(usage, f"\n  {flag}\n")


def units_are_valid_and_confine_the_broker(machine):
    check_equal(machine.sudo("systemd-analyze verify --man=no gyred{,@blue}.service"), "", "complaints")
    pid = unit(machine, "MainPID")
    status = machine.sudo(f"cat /proc/{pid}/status")
    for line in ("CapBnd:\t0000000000000000", "NoNewPrivs:\t1", "Uid:\t" + machine.sudo("id -u gyre").strip()):
        check_says(status, line)
    check_says(machine.sudo(f"touch /proc/{pid}/root/etc/gyre/new", ok=False), "Read-only file system")
    for directory in ("/etc/gyre", "/var/lib/gyre"):
        check_says(machine.shell(f"ls {directory}", ok=False), "Permission denied")
    reports = [machine.sudo(f"systemd-analyze security --threshold=16 {name}") for name in ("gyred", "gyred@blue")]
    return "exposure " + " and ".join(re.findall(r": (\d\.\d)", report)[-1] for report in reports)


def unit_hides_no_feature_of_the_kernel(machine):
    unconfined = machine.shell("""
        coproc gyred --log_dirs=unconfined --listeners=PLAINTEXT://127.0.0.1:0 2>unconfined.log
        read -r <&"$COPROC"; kill $!; wait; grep -o 'io_uring on kernel.*' unconfined.log""")
    await_log(machine, unconfined)


def install_beside_another_broker_switches_the_service_off(machine):
    machine.sudo("dpkg --purge gyred; rm -r /var/lib/gyre")
    with socket.create_server(("127.0.0.1", PORT)):
        output = machine.sudo("dpkg --install gyred_*.deb")
    check_says(output, f"127.0.0.1:{PORT}")
    check_switched_off(machine)
    follow(machine, "start")


def first_record_comes_back(machine):
    check_equal(follow(machine, "first-record").splitlines()[-1], "hello", "the record")
    check_says(follow(machine, "watch"), "gyred: listening on")


def doctor_finds_no_problem(machine):
    check_says(follow(machine, "doctor"), f"process {unit(machine, 'MainPID')}")


def service_reads_server_properties(machine):
    machine.shell(r"printf 'log.dirs=/var/lib/kafka\nlog.retention.bytes=987654321\n' >server.properties")
    with added_flags(machine):
        follow(machine, "properties")
    check_says(machine.shell("curl -fsS 127.0.0.1:9644/flags"), "987654321")
    check_equal(values_of(machine, "greetings"), ["hello"], "the records")
    machine.sudo("rm /etc/gyre/server.properties")


def service_stores_no_records_in_its_private_tmp(machine):
    with added_flags(machine, "--log_dirs=/tmp/kraft-combined-logs"):
        machine.sudo("systemctl restart gyred", ok=False)
        machine.sudo("systemctl stop gyred")
    await_log(machine, "/tmp is not writable")
    follow(machine, "start")


def reload_applies_a_setting(machine):
    with taken_over(machine):
        follow(machine, "change")
    flags = machine.shell("curl -fsS 127.0.0.1:9644/flags")
    check(re.search(r"\blog_retention_ms\b[^\d\n]*-1\b", flags), "the setting is not in /flags")


def successor_logs_to_the_journal_and_restarts_after_a_crash(machine):
    pid = unit(machine, "MainPID")
    machine.sudo(f"kill -USR1 {pid}")
    await_true(lambda: "# TYPE" in machine.sudo("journalctl --unit=gyred"), "the journal has the metrics")
    machine.sudo(f"kill -KILL {pid}")
    await_true(lambda: unit(machine, "NRestarts") != "0" and unit(machine, "SubState") == "running", "gyred is back")
    check_equal(values_of(machine, "greetings"), ["hello"], "the records")


ALL = [
    install_starts_and_enables_the_service,
    alert_rules_and_dashboard_are_installed,
    man_pages_and_completion_have_every_flag,
    flag_file_shows_the_true_defaults,
    units_are_valid_and_confine_the_broker,
    unit_hides_no_feature_of_the_kernel,
    # No curl has brought libcurl yet, and the next case erases the SCRAM user with the data.
    recommended_packages_suffice_for_tls_scram_and_tokens,
    install_beside_another_broker_switches_the_service_off,
    first_record_comes_back,
    doctor_finds_no_problem,
    service_reads_server_properties,
    service_stores_no_records_in_its_private_tmp,
    reload_applies_a_setting,
    successor_logs_to_the_journal_and_restarts_after_a_crash,
    tutorial_secures_the_service,
]
