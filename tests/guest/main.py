"""The cases of tools/dev/guest, one after another in one guest."""
import argparse
import re
import signal
import sys
from pathlib import Path

from harness import Runner, TemporaryDirectory, check, check_equal
from secured.harness import Site

from tests.guest import broker, zero_copy
from tests.guest.image import make_initramfs
from tests.guest.machine import LIMIT_SECONDS, Machine
from tests.guest.platforms import PLATFORMS

BACKENDS = ["io_uring", "epoll"]
# These modes imitate an older kernel, or force one way to send files. An emulator takes long for them.
OMITTED_TESTS = "*Rung519*:*/FullSendfile:*/FullSplice:*/FullCopy"


def has_the_expected_release_pages_and_card(machine):
    release, platform = machine.shell("uname -r"), machine.platform
    check(release.startswith("{}.{}.".format(*platform.release)), "the kernel is " + release)
    check_equal(machine.shell("grep -m1 KernelPageSize /proc/self/smaps").split()[1], str(platform.page_kib),
                "the KiB of a page")
    # The driver gathers if and only if the card has bit 0, VIRTIO_NET_F_CSUM.
    check_equal(machine.shell("cat /sys/class/net/eth0/device/features")[0], "1", "the card's checksum offload")
    return f"{release}, {'KVM' if platform.has_kvm else 'emulated'}"


def passes(machine, program):
    """Runs a program of GoogleTest."""
    code, output = machine.run(f"TEST_TMPDIR=/tmp timeout -s KILL {LIMIT_SECONDS} {program} "
                               f"--gtest_color=no '--gtest_filter=-{OMITTED_TESTS}'")
    (machine.home / f"{program}.log").write_text(output)
    passed, skipped, failed = (re.findall(rf"\[ +{word} +\] ([^\s,]+).* \(\d+ ms\)", output)
                               for word in ("OK", "SKIPPED", "FAILED"))
    check(code == 0 and passed, f"exit code {code}: {' '.join(failed) or output[-600:]}")
    return f"{len(passed)} tests" + (f"; skipped: {' '.join(skipped)}" if skipped else "")


def has_logged_no_fault(machine):
    check_equal(re.findall(r".*(?:WARNING:|BUG:|Oops|Out of memory).*", machine.shell("dmesg")), [], "the kernel's log")


def run_cases(runner, machine, programs, authority):
    runner.run("kernel/has_the_expected_release_pages_and_card", has_the_expected_release_pages_and_card, machine)
    for case in zero_copy.ALL:
        runner.run("zero_copy/" + case.__name__, case, machine)
    for backend in BACKENDS:
        runner.run(f"{backend}/broker_round_trip", broker.round_trip, machine, backend)
        runner.run(f"{backend}/growing_requests", broker.growing_requests, machine, backend)
        runner.run(f"{backend}/the_kernel_encrypts_fetches", broker.the_kernel_encrypts_fetches, machine, backend,
                   authority)
    for program in programs:
        if program.name.endswith("_test.program"):
            runner.run("tests/" + program.stem, passes, machine, program.name)
    with runner.dependent_cases():
        runner.run("kernel/has_logged_no_fault", has_logged_no_fault, machine)


def main():
    parser = argparse.ArgumentParser(prog="tools/dev/guest", description=__doc__)
    parser.add_argument("--platform", choices=PLATFORMS, required=True)
    parser.add_argument("--system", type=Path, required=True, help="the root with the programs' libraries")
    parser.add_argument("--kernel", type=Path, required=True, help="the files of Debian's package")
    parser.add_argument("--busybox", type=Path, required=True)
    parser.add_argument("--only")
    parser.add_argument("programs", type=Path, nargs="+")
    arguments = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # A timeout ends QEMU, too.
    runner = Runner("guest")
    runner.only = arguments.only
    with TemporaryDirectory() as scratch:
        home, platform = Path(scratch), PLATFORMS[arguments.platform]
        try:
            site = Site(None, home)
            initramfs = make_initramfs(home, platform, arguments.kernel, arguments.system, arguments.busybox,
                                       arguments.programs, [Path(site.server.store)])
            with Machine(home, platform, arguments.kernel, initramfs) as machine:
                run_cases(runner, machine, arguments.programs, site.ca)
        except AssertionError as error:
            runner.broke(error)
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())
