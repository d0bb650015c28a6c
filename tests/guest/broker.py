"""gyred in the guest, with kcat outside."""
import random
import re

from clients import consume_lines, digest, kcat
from harness import check, check_equal

from tests.guest.machine import ADMIN_PORT, GUEST, SERVICE_PORT


def gyred(machine, backend, *flags, protocol="PLAINTEXT"):
    return machine.server(
        "gyred", f"--listeners={protocol}://{GUEST}:{SERVICE_PORT}", f"--admin_listener={GUEST}:{ADMIN_PORT}",
        f"--advertised_listeners={protocol}://127.0.0.1:{machine.port}", f"--log_dirs=/tmp/{backend}-{protocol}",
        "--io_backend=" + backend, *flags)


def produce(machine, *settings):
    """Returns the records, about 4 MB."""
    draw = random.Random(1)
    records = [draw.randbytes(draw.randrange(1, 2000)).hex().encode() for _ in range(2000)]
    kcat(machine.port, "-P", "-t", "events", "-m", "60", *settings, stdin=b"\n".join(records))
    return records


def check_records(machine, topic, records, *settings):
    got = consume_lines(machine.port, topic, "-m", "60", "-X", "check.crcs=true", *settings)
    check_equal((len(got), digest(got)), (len(records), digest(records)), "the records' count and digest")


def round_trip(machine, backend):
    """The second start reads from the disk, since the page cache is dropped before."""
    with gyred(machine, backend):
        records = produce(machine)
        with machine.lossy_card():
            check_records(machine, "events", records)
    machine.shell("sync; echo 1 >/proc/sys/vm/drop_caches")
    with gyred(machine, backend):
        check_records(machine, "events", records)
    return f"{len(records)} records, before and after a restart"


def growing_requests(machine, backend):
    """Each request takes the memory of the request before, and needs some pages more."""
    records = [bytes([ord("a") + index]) * (300_000 + 20_000 * index) for index in range(10)]
    with gyred(machine, backend):
        for record in records:
            kcat(machine.port, "-P", "-t", "large", "-m", "60", "-X", "message.timeout.ms=60000", stdin=record)
        check_records(machine, "large", records)


def the_kernel_encrypts_fetches(machine, backend, authority):
    settings = "-X", "security.protocol=SSL", "-X", "ssl.ca.location=" + authority.certificate
    machine.shell("printf 'ssl.keystore.type=PEM\\nssl.keystore.location=/files/store.pem\\n"
                  "ssl.kernel.offload=true\\n' >tls.properties")

    def kernel_sessions():
        return int(re.search(r"TlsTxSw\s+(\d+)", machine.shell("cat /proc/net/tls_stat"))[1])

    with gyred(machine, backend, "--config=tls.properties", protocol="SSL"):
        records = produce(machine, *settings)
        before = kernel_sessions()
        with machine.lossy_card():
            check_records(machine, "events", records, *settings)
        check(machine.metric("tls_kernel_offloads_total") and kernel_sessions() > before, "the kernel took no session")
        sent_bytes = machine.metric("network_file_sendfile_bytes_total")
    check(sent_bytes, "no fetch has used sendfile")
    return f"{sent_bytes} bytes by sendfile"
