"""The free memory of a virtual machine whose host takes such memory back.

With free page reporting, a guest returns its free blocks of 2 MiB to the host. The next write to such a page
waits for the host, and the wait counts as CPU time of whichever server got the page. The host may also hold the
disk's requests while it works on a report.
"""
import mmap
from itertools import takewhile
from pathlib import Path

REPORTED_BLOCK_BYTES = 2 << 20


def keep_backed(size_bytes: int) -> mmap.mmap:
    """Touches that much memory, and frees all but one page of each block until the result is closed.
    The kernel hands out the rest of these blocks before it splits a whole block."""
    memory = mmap.mmap(-1, size_bytes, mmap.MAP_PRIVATE)
    memory.madvise(mmap.MADV_NOHUGEPAGE)
    memory[::mmap.PAGESIZE] = bytes(size_bytes // mmap.PAGESIZE)
    for start in range(0, size_bytes, REPORTED_BLOCK_BYTES):
        memory.madvise(mmap.MADV_DONTNEED, start + mmap.PAGESIZE, REPORTED_BLOCK_BYTES - mmap.PAGESIZE)
    return memory


def memory_report_count(interrupts: Path = Path("/proc/interrupts")) -> int:
    """The reports that the host has answered. A balloon without an interrupt for each queue shows none,
    and so does a container that hides the interrupts."""
    lines = interrupts.read_text().splitlines() if interrupts.exists() else []
    return sum(int(word) for line in lines if line.endswith("-reporting_vq")
               for word in takewhile(str.isdigit, line.split()[1:]))
