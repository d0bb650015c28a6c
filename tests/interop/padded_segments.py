"""The zeros behind the batches of a busy segment."""
import mmap
import os
import re
import subprocess
from pathlib import Path

import calls
import kafka_wire as wire
from harness import check, check_equal
from live_flags import metric
from messages import Client
from power_cut import await_room, broker

PAGE_BYTES = 4096
FOLIO_BYTES = 32 << 10
LARGE_FOLIOS_SINCE = {"ext2/ext3": (6, 16), "xfs": (6, 6)}  # by stat's name of the file system


def has_large_folios(path):
    kind = subprocess.run(["stat", "-f", "-c", "%T", path], check=True, capture_output=True, text=True).stdout.strip()
    release = tuple(map(int, re.findall(r"\d+", os.uname().release)[:2]))
    return mmap.PAGESIZE == PAGE_BYTES and kind in LARGE_FOLIOS_SINCE and release >= LARGE_FOLIOS_SINCE[kind]


class BusyLog:
    """A partition that gets batches of 10 kB in quick succession."""

    def __init__(self, server, **configs):
        self.directory, self.count = Path(server.directory, "busy-0"), 0
        self.value = b"v" * 10_000
        self.batch = wire.batch([(None, self.value)])
        with Client(server.port) as client:
            calls.create_topic(client, "busy", configs=configs)

    def add(self, server, count):
        with Client(server.port) as client:
            for _ in range(count):
                check_equal(client.produce("busy", 0, self.batch), (0, self.count), "the answer to a batch")
                self.count += 1

    def segments(self):
        return sorted(self.directory.glob("*.log"))

    def zero_bytes(self):
        return sum(path.stat().st_size for path in self.segments()) - self.count * len(self.batch)

    def add_until_padded(self, server):
        """Ends with more zeros than a direct write leaves, or with none where they would gain nothing."""
        self.add(server, 30)
        if not has_large_folios(self.directory):
            check_equal(self.zero_bytes(), 0, "zeros without large folios")
            return
        while self.zero_bytes() <= PAGE_BYTES:
            check(self.count < 2000, "the segment is not padded")
            self.add(server, 1)
        check_equal(self.segments()[-1].stat().st_size % FOLIO_BYTES, 0, "bytes beyond the last folio")

    def check_kept(self, server):
        with Client(server.port) as client:
            calls.await_topic(client, "busy", 1)
        values = calls.stored_values(server.port, "busy")[0]
        check(values == [self.value.decode()] * self.count, f"{len(values)} records were read of {self.count}")


def only_the_last_segment_of_a_running_broker_is_padded(binary, scratch):
    with broker(binary, [Path(scratch, "padded")]) as server:
        log = BusyLog(server, **{"internal.segment.bytes": "400000"})
        while len(log.segments()) < 3:
            log.add_until_padded(server)
        check(all(path.stat().st_size % len(log.batch) == 0 for path in log.segments()[:-1]), "a roll has left zeros")
        check(metric(server, "gyre_log_padding_bytes_total") >= log.zero_bytes(), "the zeros are not counted")
        log.check_kept(server)
        check_equal(server.stop(), 0, "exit code")
        check_equal(log.zero_bytes(), 0, "zeros after a stop")


def a_start_keeps_neither_padding_nor_half_a_batch_before_it(binary, scratch):
    with broker(binary, [Path(scratch, "padded-kill")]) as server:
        await_room(server)
        log = BusyLog(server)
        for is_interrupted in False, True:
            log.add_until_padded(server)
            server.kill()
            if is_interrupted:
                end = log.count * len(log.batch)
                with log.segments()[-1].open("r+b") as file:
                    file.seek(end)
                    file.write((log.count.to_bytes(8, "big") + log.batch[8:])[:-end % PAGE_BYTES])
            server.start()
            log.check_kept(server)
            check_equal(log.zero_bytes(), 0, "zeros after a start")
            check_equal(list(Path(server.directory).rglob("*.aside")), [], "files set aside")


def buffered_writes_and_a_broker_without_a_write_ahead_log_pad_nothing(binary, scratch):
    for flag in "--log_io=buffered", "--log_wal=false", "--log_flush=none":
        with broker(binary, [Path(scratch, "unpadded" + flag)], flag) as server:
            log = BusyLog(server)
            log.add(server, 30)
            check_equal(log.zero_bytes(), 0, f"zeros with {flag}")


ALL = [only_the_last_segment_of_a_running_broker_is_padded, a_start_keeps_neither_padding_nor_half_a_batch_before_it,
       buffered_writes_and_a_broker_without_a_write_ahead_log_pad_nothing]
