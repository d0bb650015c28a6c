"""A clean Debian root, booted by systemd-nspawn with a network of its own.

Every mount is made in a private mount namespace. This process never sees a mount below a root, so
removing a root cannot reach outside that root.
"""
import contextlib
import ctypes
import os
import shutil
import signal
import subprocess
import time
from pathlib import Path

from tests.interop.harness import check, run_command

PRIVATE_MOUNTS = ["unshare", "--mount", "--propagation=private"]
CLEAN_ENVIRONMENT = ["env", "-i", "PATH=/usr/sbin:/usr/bin", "LANG=C.UTF-8"]
CLONE_NEWNET = 0x40000000
PATIENCE_S = 900
USER = "reader"
HOME = f"/home/{USER}"
PREPARED = "etc/prepared-for-install-test"


def await_true(condition, what):
    deadline = time.monotonic() + 120
    while not condition():
        check(time.monotonic() < deadline, f"waited in vain until {what}")
        time.sleep(0.1)


def run(command, ok=True):
    """Returns both output streams as one text. The command must succeed, or with ok=False fail."""
    result = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                            timeout=PATIENCE_S, text=True, errors="replace")
    check((result.returncode == 0) == ok,
          f"{str(command[-1])[:150]} ended with {result.returncode}: {result.stdout[-600:]}")
    return result.stdout


def run_unbooted(root, script):
    """Runs the script in the root, with the host's network and proxy settings."""
    return run([*PRIVATE_MOUNTS, "env", "--unset=TMPDIR", "chroot", root, "sh", "-ec", script])


def configured_source():
    """Returns the host's suite and the address from which the host's apt gets that suite."""
    suite = run(["sh", "-c", '. /etc/os-release; echo "$VERSION_CODENAME"']).strip()
    _, sources, _ = run_command(["apt-get", "indextargets", "--format", "$(REPO_URI)", "Origin: Debian",
                                 f"Codename: {suite}"])
    check(sources, f"apt knows no source of Debian {suite}: run apt-get update")
    return suite, sources.split()[0]


def prepare(root):
    """Makes the least Debian that boots, with a user who may use sudo. Keeps a root that is prepared."""
    if (root / PREPARED).exists():
        return
    check(not root.exists() or not any(root.iterdir()), f"{root} is neither empty nor a prepared root: remove it")
    suite, source = configured_source()
    proxies = run(["apt-config", "dump", "Acquire::http::Proxy", "Acquire::https::Proxy"])
    apt_options = proxies + ('APT::Get::Assume-Yes "true"; APT::Install-Recommends "false";\n'
                             'APT::Keep-Downloaded-Packages "true"; Dpkg::Use-Pty "false";\n'
                             'Acquire::Languages "none"; Acquire::Retries "3";\n')
    # The root keeps these options, and the lists of packages.
    run([*PRIVATE_MOUNTS, "mmdebstrap", "--mode=root", "--format=directory", "--variant=minbase",
         "--include=systemd,dbus,sudo", "--aptopt=" + apt_options, "--dpkgopt=force-unsafe-io",
         "--skip=cleanup/apt/lists", suite, root, f"deb {source} {suite} main"])
    for path, text in {
        "etc/hostname": "localhost\n",
        "etc/hosts": "127.0.0.1 localhost\n",
        "etc/sudoers.d/test": f"{USER} ALL=(ALL) NOPASSWD: ALL\n",
    }.items():
        (root / path).write_text(text)
    run_unbooted(root, f"useradd --create-home {USER}; systemctl mask timers.target console-getty.service")
    (root / PREPARED).touch()


@contextlib.contextmanager
def child_cgroups():
    """Yields a new cgroup below this process's in each hierarchy that systemd writes to.

    Without these cgroups, the booted systemd's cgroups would stay behind on the host.
    """
    hybrid = not Path("/sys/fs/cgroup/cgroup.procs").exists()
    mounts = {"": "unified", "name=systemd": "systemd"} if hybrid else {"": ""}
    name = f"gyre-{os.getpid()}"  # systemd-nspawn expects the same path in both hierarchies.
    groups = []
    try:
        for line in Path("/proc/self/cgroup").read_text().splitlines():
            _, controllers, path = line.split(":", 2)
            if controllers in mounts and (parent := Path(f"/sys/fs/cgroup/{mounts[controllers]}{path}")).is_dir():
                (parent / name).mkdir()
                groups.append(parent / name)
        yield groups
    finally:
        for group in groups:
            for directory, _, _ in os.walk(group, topdown=False):
                os.rmdir(directory)


class Machine:
    """A prepared root, which the commands change. Commands run within `with machine.booted()`."""

    def __init__(self, root):
        shutil.copy("/etc/resolv.conf", root / "etc")
        self.root = root
        self._init = None

    def path(self, inside):
        return self.root / inside.lstrip("/")

    @contextlib.contextmanager
    def booted(self):
        console = self.root.with_name("console")
        with child_cgroups() as groups, console.open("w") as output:
            # systemd-nspawn keeps its locks in /run.
            script = "".join(f"echo $$ >'{group}/cgroup.procs'; " for group in groups)
            script += 'mount -t tmpfs run /run; exec systemd-nspawn "$@"'
            nspawn = subprocess.Popen(
                ["setpriv", "--pdeathsig=TERM", *PRIVATE_MOUNTS, "sh", "-ec", script, "sh", "--boot",
                 f"--directory={self.root}", "--private-network", "--register=no", "--keep-unit", "--link-journal=no",
                 "--resolv-conf=off", "--console=read-only", "--system-call-filter=cachestat"],
                stdin=subprocess.DEVNULL, stdout=output, stderr=output)
            try:
                await_true(lambda: nspawn.poll() is not None or self._find_init(nspawn.pid), "systemd runs")
                check(nspawn.poll() is None, f"systemd-nspawn cannot boot here: {console.read_text()[-600:]}")
                self.sudo("systemctl start multi-user.target")
                yield
            finally:
                if self._init and nspawn.poll() is None:
                    os.kill(self._init, signal.SIGKILL)  # The kernel then ends the whole PID namespace.
                else:
                    nspawn.terminate()
                nspawn.wait()

    def _find_init(self, parent):
        for child in run_command(["pgrep", "--parent", str(parent), "--exact", "systemd"], ok=False)[1].split():
            self._init = int(child)
        return self._init and Path(f"/proc/{self._init}/root/run/dbus/system_bus_socket").exists()

    def sudo(self, script, ok=True):
        return self.shell(script, ok, user="root")

    def shell(self, script, ok=True, user=USER):
        return run(["nsenter", f"--target={self._init}", "--all", "--root", "--wd", "setpriv", f"--reuid={user}",
                    f"--regid={user}", "--init-groups", "env", f"--chdir={HOME}", *CLEAN_ENVIRONMENT,
                    "bash", "-e", "-o", "pipefail", "-c", script], ok)

    def join_network(self):
        """Moves this thread and its later threads into the machine's network, where fixed ports are free."""
        with open(f"/proc/{self._init}/ns/net") as network:
            check(ctypes.CDLL(None).setns(network.fileno(), CLONE_NEWNET) == 0, "setns failed")
