"""A guest in QEMU: its shell, its servers, and the ports on loopback that lead to them.

The card's other end is a tap device. QEMU's user network would need none, but takes no checksum
offload: the card then cannot gather, and the kernel copies every packet after TCP has counted the
send as not copied.
"""
import contextlib
import re
import select
import shlex
import socket
import subprocess
import threading
import urllib.request

from calls import wait_until
from harness import check, check_equal, run_command

HOST, GUEST = "192.0.2.1", "192.0.2.2"
TAP = "guest0"
SERVICE_PORT, ADMIN_PORT = 9000, 9001
LIMIT_SECONDS = 900  # Only ends a command that hangs.


def make_tap():
    links = run_command(["ip", "-oneline", "link"])[1]
    check("LOOPBACK,UP" not in links, "this network namespace is in use: start the cases with tools/dev/guest")
    run_command(["ip", "-batch", "-"], stdin=f"""link set lo up
        tuntap add dev {TAP} mode tap vnet_hdr
        address add {HOST}/30 dev {TAP}
        link set {TAP} up\n""".encode())


class Forwarder:
    """Passes the connections of `port` on loopback to a port of the guest.

    Its buffers are small, so that a slow client soon closes the window that the guest sees.
    """

    BUFFER_BYTES = 32 * 1024

    def __init__(self, guest_port):
        self._guest_port, self._listener = guest_port, socket.create_server(("127.0.0.1", 0))
        self._listener.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, self.BUFFER_BYTES)
        self.port = self._listener.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        while True:
            threading.Thread(target=self._serve, args=self._listener.accept()[:1], daemon=True).start()

    def _serve(self, client):
        with client, socket.socket() as server, contextlib.suppress(OSError):
            server.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, self.BUFFER_BYTES)
            server.connect((GUEST, self._guest_port))
            requests = threading.Thread(target=self._copy, args=(client, server), daemon=True)
            requests.start()
            self._copy(server, client)
            requests.join()

    def _copy(self, source, sink):
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(self.BUFFER_BYTES):
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_WR)


class Machine:
    """Use with `with`. `port` and `admin_port` lead to the guest's SERVICE_PORT and ADMIN_PORT."""

    def __init__(self, home, platform, kernel, initramfs):
        self.home, self.platform, self.console = home, platform, home / "console.log"
        make_tap()
        self.port, self.admin_port = Forwarder(SERVICE_PORT).port, Forwarder(ADMIN_PORT).port
        run_command(["mke2fs", "-q", "-t", "ext4", "-E", "assume_storage_prezeroed=1", home / "disk", "4G"])
        self._qemu = subprocess.Popen([
            *platform.qemu(), "-nodefaults", "-display", "none", "-no-reboot", "-smp", "1", "-m", "2G",
            "-kernel", next(kernel.glob("boot/vmlinuz-*")), "-initrd", initramfs,
            # On a crowded host the guest stands still for seconds, which is no lockup.
            "-append", f"console={platform.console} loglevel=5 panic=-1 mitigations=off nosoftlockup "
                       f"GUEST_ADDRESS={GUEST}/30",
            "-serial", f"file:{self.console}",
            "-drive", f"file={home}/disk,format=raw,if=virtio,cache=unsafe",
            "-netdev", f"tap,id=card,ifname={TAP},script=no,downscript=no",
            "-device", "virtio-net-pci,netdev=card,romfile=",
            "-chardev", "stdio,id=shell,signal=off", "-device", "virtio-serial", "-device", "virtconsole,chardev=shell",
        ], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)

    def __enter__(self):
        try:
            self._read_until(rb"ready\n")
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self._qemu.kill()
        self._qemu.wait()

    def _read_until(self, pattern):
        text = b""
        while not (found := re.search(pattern + rb"\Z", text)):
            is_ready = select.select([self._qemu.stdout], [], [], LIMIT_SECONDS + 60)[0]
            part = self._qemu.stdout.read(65536) if is_ready else b""
            check(part, f"the guest has ended or hangs; its console says: {self.console.read_text()[-600:]}")
            text += part
        return text[:found.start()].decode(errors="replace"), found

    def run(self, command):
        """Runs a shell command; returns its exit code and all its output."""
        line = f"{{ {command}\n}} </dev/null 2>&1; echo \"<exit $?>\"\n"
        self._qemu.stdin.write(line.encode())
        output, found = self._read_until(rb"<exit (\d+)>\n")
        return int(found[1]), output.strip()

    def shell(self, command):
        """Returns the output of a command that must succeed."""
        code, output = self.run(command)
        check(code == 0, f"`{command}` ended with {code}: {output[-600:]}")
        return output

    @contextlib.contextmanager
    def server(self, program, *flags):
        """Runs a server that prints "listening on", and that must end with 0 at SIGTERM."""
        pid = self.shell(f": >server.log; {shlex.join([program, *flags])} >>server.log 2>&1 & echo $!")
        try:
            wait_until(lambda: "listening on" in self.shell(f"cat server.log; kill -0 {pid}"), program, pause=0.5)
            yield
        finally:
            code, _ = self.run(f"kill {pid}; wait {pid}")
        check_equal(code, 0, f"the exit code after {self.shell('tail -n 3 server.log')}")

    def service(self, program, *flags):
        """The same for a program on gyre::Service."""
        return self.server(program, f"--listen={GUEST}:{SERVICE_PORT}", f"--admin_listen={GUEST}:{ADMIN_PORT}", *flags)

    def page(self, path):
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"http://127.0.0.1:{self.admin_port}{path}", timeout=LIMIT_SECONDS) as answer:
            return answer.read().decode()

    def metric(self, name):
        """The sum over all labels."""
        values = re.findall(rf"(?m)^(?:gyre_)?{name}(?:{{.*}})? (\S+)$", self.page("/metrics"))
        check(values, "/metrics lacks " + name)
        return int(sum(map(float, values)))

    def retransmissions(self):
        names, values = (line.split() for line in self.shell("grep ^Tcp: /proc/net/snmp").splitlines())
        return int(values[names.index("RetransSegs")])

    @contextlib.contextmanager
    def lossy_card(self):
        """Delays the packets that the guest sends, and drops some."""
        self.shell("/programs/tc qdisc add dev eth0 root netem delay 5ms loss 3%")
        try:
            yield
        finally:
            self.shell("/programs/tc qdisc del dev eth0 root")

    @contextlib.contextmanager
    def counting_calls(self, *functions):
        """Yields a dictionary, which afterwards holds how often the kernel has called each function."""
        tracing, counts = "/sys/kernel/tracing", {}
        for function in functions:
            self.shell(f"echo p:{function} {function} >>{tracing}/kprobe_events")
        self.shell(f"echo 1 >{tracing}/events/kprobes/enable")
        try:
            yield counts
        finally:
            profile = self.shell(f"cat {tracing}/kprobe_profile")
            counts |= {name: int(hits) for name, hits, _ in map(str.split, profile.splitlines())}
            self.shell(f"echo 0 >{tracing}/events/kprobes/enable; : >{tracing}/kprobe_events")
