"""Zero-copy sends through the card, as the notifications, the kernel's own calls and a client see them."""
import contextlib
import random
import socket
import struct
import threading
import time

from calls import wait_until
from harness import check, check_equal

from tests.guest.machine import GUEST, LIMIT_SECONDS, SERVICE_PORT

ANSWER_BYTES, ANSWER_COUNT = 32 * 1024, 200
TAKES_REGISTERED_BUFFER = "io_import_fixed"
# The first copies lent pages for a local receiver, and the second for a card that cannot gather.
COPIES = "skb_copy_ubufs", "skb_copy_and_csum_bits"


def wrong_answers(port, requests, answers):
    """Sends all requests at once, reads slowly, and returns how many answers differ in any byte."""
    with socket.socket() as client:
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16 * 1024)
        client.settimeout(LIMIT_SECONDS)
        client.connect(("127.0.0.1", port))
        threading.Thread(target=client.sendall, args=(b"".join(requests),), daemon=True).start()
        wrong_count = 0
        with client.makefile("rb") as stream:
            for answer in answers:
                time.sleep(0.01)
                got = stream.read(len(answer))
                check_equal(len(got), len(answer), "the bytes of an answer before the connection ended")
                wrong_count += got != answer
        return wrong_count


def wrong_patterns(machine, answer_bytes=ANSWER_BYTES):
    numbers = range(1, ANSWER_COUNT + 1)
    return wrong_answers(machine.port, [b"%d %d\n" % (answer_bytes, number) for number in numbers],
                         [struct.pack(">q", number) * (answer_bytes // 8) for number in numbers])


@contextlib.contextmanager
def without_copies(machine, *functions):
    """Checks that the kernel copies no send. Yields what machine.counting_calls does for `functions`."""
    with machine.counting_calls(*functions, *COPIES) as calls:
        yield calls
        wait_until(lambda: machine.metric("network_zero_copy_pinned_bytes") == 0, "the last notification")
    check_equal([name for name in COPIES if calls[name]], [], "the kernel's functions that have copied")
    if machine.platform.reports_only_true_copies:
        check_equal(machine.metric("network_zero_copy_copied_total"), 0, "notifications that report a copy")


def send_count(machine):
    return machine.metric("network_zero_copy_sends_total")


def registered_buffers_are_not_copied(machine):
    with machine.service("pattern_server"):
        with without_copies(machine, TAKES_REGISTERED_BUFFER) as calls:
            check_equal(wrong_patterns(machine), 0, "wrong answers")
        sends = send_count(machine)
    check(sends >= ANSWER_COUNT, f"{ANSWER_COUNT} answers took only {sends} zero-copy sends")
    check_equal(calls[TAKES_REGISTERED_BUFFER], sends, "the uses of a registered buffer")
    return f"{sends} sends, all from registered buffers, 0 copied"


def sends_that_share_a_packet_keep_zero_copy_on(machine):
    with machine.service("pattern_server"):
        with without_copies(machine):
            check_equal(wrong_patterns(machine, 16 * 1024), 0, "wrong answers")
        sends, reported = send_count(machine), machine.metric("network_zero_copy_copied_total")
    check(sends >= ANSWER_COUNT, f"{ANSWER_COUNT} answers took only {sends} zero-copy sends")
    return f"{sends} sends, 0 copied, {reported} reported as copied"


def notifications_report_the_copies_of_loopback(machine):
    """Without this case, a kernel that never reports a copy would pass the others."""
    with machine.service("pattern_server"):
        with machine.counting_calls(COPIES[0]) as calls:
            machine.shell(f"echo {ANSWER_BYTES} 1 | nc {GUEST} {SERVICE_PORT} >/dev/null")
        wait_until(lambda: machine.metric("network_zero_copy_copied_total"), "a notification that reports a copy")
    check(calls[COPIES[0]], "the probe has not seen the copy")


def no_buffer_is_reused_early_under_retransmissions(machine):
    with machine.service("pattern_server"), machine.lossy_card():
        before = machine.retransmissions()
        with without_copies(machine):
            check_equal(wrong_patterns(machine), 0, "wrong answers")
        sends, retransmissions = send_count(machine), machine.retransmissions() - before
    check(sends >= ANSWER_COUNT and retransmissions, f"{sends} zero-copy sends, {retransmissions} retransmissions")
    return f"{sends} sends, {retransmissions} segments sent again, every byte right"


def a_planted_early_reuse_is_noticed(machine):
    with machine.lossy_card():
        with machine.service("pattern_server", "--reuse_early", "--nozero_copy"):
            check_equal(wrong_patterns(machine), 0, "wrong answers although the kernel copies at the send")
        with machine.service("pattern_server", "--reuse_early"):
            wrong_count = wrong_patterns(machine)
    check(wrong_count, "the client has seen no overwritten byte")
    return f"{wrong_count} of {ANSWER_COUNT} answers are wrong, and none without zero copy"


def echoes_leave_from_the_receive_buffers(machine):
    """These sends gather a header and the request's own bytes."""
    draw = random.Random(1)
    frames = [struct.pack(">i", size) + draw.randbytes(size) for size in draw.sample(range(20_000, 300_000), 40)]
    with machine.service("echo_server"), machine.lossy_card():
        with without_copies(machine):
            check_equal(wrong_answers(machine.port, frames, frames), 0, "wrong echoes")
        sends = send_count(machine)
    check(sends, "no echo has left by zero copy")
    return f"{sends} sends, 0 copied"


ALL = [registered_buffers_are_not_copied, sends_that_share_a_packet_keep_zero_copy_on,
       notifications_report_the_copies_of_loopback, no_buffer_is_reused_early_under_retransmissions,
       a_planted_early_reuse_is_noticed, echoes_leave_from_the_receive_buffers]
