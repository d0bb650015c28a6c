"""The cases of tools/dev/install_test: the life of one server, so each case builds on the cases before."""
import argparse
import shutil
import signal
import sys
from pathlib import Path

from tests.install import bundles, installing, instances, removing, steps, upgrading
from tests.install.machine import HOME, Machine, prepare, run, run_unbooted
from tests.interop.harness import Runner, TemporaryDirectory, check_equal


def bring_packages(machine, packages, previous):
    home = machine.path(HOME)
    run(["cp", "-r", f"{packages}/.", home])
    if previous:
        shutil.copy(previous, home / "previous.deb")
    else:
        run_unbooted(machine.root, f"""cd {HOME}
            dpkg-deb --raw-extract gyred_*.deb previous
            sed -i 's/^Version: .*/&~previous/' previous/DEBIAN/control
            dpkg-deb -Znone --build previous""")
    # The booted machine has no way out. Its apt still installs only the declared dependencies.
    run_unbooted(machine.root, f"apt-get install --download-only {HOME}/gyre*.deb kcat curl ca-certificates")


def run_cases(machine, runner):
    with machine.booted(), runner.dependent_cases():
        machine.join_network()
        for case in installing.ALL + upgrading.ALL + instances.ALL + removing.ALL + bundles.ALL:
            runner.run("install/" + case.__name__, case, machine)
            if runner.failed:
                print(machine.sudo("journalctl --lines=20 --unit='gyre*'"))
                print("The remaining cases build on the failed case, and did not run.")
                return
    check_equal(set(steps.BLOCKS) - steps.followed, set(), "the page's blocks that no case follows")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    for option in ("--root", "--packages", "--previous"):
        parser.add_argument(option, type=Path)
    arguments = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # A timeout cleans up, too.
    runner = Runner("install")
    with TemporaryDirectory() as scratch:
        root = Path(scratch, "server")
        try:
            prepare(arguments.root or root)
            if not arguments.packages:
                return 0
            if arguments.root:
                run(["cp", "-a", "--reflink=auto", arguments.root, root])
            machine = Machine(root)
            bring_packages(machine, arguments.packages, arguments.previous)
            run_cases(machine, runner)
        except (AssertionError, OSError) as error:
            runner.broke(error)
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())
