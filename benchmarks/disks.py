"""The disk under a broker: its count of writes, and loop devices with a limit on those or with a delay."""
import contextlib
import ctypes
import os
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

from file_suite import scratch
from harness import Suite, Unavailable

SECTOR_BYTES = 512  # The unit of a device's statistics, whatever its own sectors are.
CGROUPS = Path("/sys/fs/cgroup")
# A lazy initialisation would write during the rounds.
MKFS_OPTIONS: dict[str, list[str]] = {
    "ext4": ["-b", "4096", "-O", "has_journal", "-E", "lazy_itable_init=0,lazy_journal_init=0"], "xfs": []}


def device_number(directory: Path) -> str:
    device = directory.stat().st_dev
    return f"{os.major(device)}:{os.minor(device)}"


def written(directory: Path) -> tuple[int, int]:
    """The writes and the bytes that the directory's device has completed; zeros without a block device."""
    try:
        fields = Path(f"/sys/dev/block/{device_number(directory)}/stat").read_text().split()
    except FileNotFoundError:
        return 0, 0
    return int(fields[4]), int(fields[6]) * SECTOR_BYTES


def sync_file_system(directory: Path) -> None:
    descriptor = os.open(directory, os.O_RDONLY)
    try:
        if ctypes.CDLL(None, use_errno=True).syncfs(descriptor):
            raise OSError(ctypes.get_errno(), f"syncfs of {directory} failed")
    finally:
        os.close(descriptor)


def set_up(*command: str | Path) -> str:
    try:
        return subprocess.run(command, check=True, stdin=subprocess.DEVNULL, capture_output=True, text=True).stdout
    except FileNotFoundError:
        raise Unavailable(f"{command[0]} is not installed") from None
    except subprocess.CalledProcessError as error:
        raise Unavailable(f"{command[0]} failed: {' '.join(error.stderr.split())}") from None


def make_image(directory: Path, size_bytes: int, file_system: str = "ext4") -> Path:
    """A sparse file with a journalled file system."""
    if os.geteuid() != 0:
        raise Unavailable("only root can mount a loop device")
    image = directory / "image"
    with image.open("wb") as file:
        file.truncate(size_bytes)
    set_up(f"mkfs.{file_system}", "-q", *MKFS_OPTIONS[file_system], image)
    return image


@contextlib.contextmanager
def mounted(image: Path) -> Iterator[Path]:
    """Mounts the image beside itself. The unmount also frees the loop device."""
    mount_point = image.with_name("mounted")
    mount_point.mkdir()
    try:
        set_up("mount", "-o", "loop", image, mount_point)
        yield mount_point
    finally:
        if mount_point.is_mount():
            subprocess.run(["umount", "--lazy", mount_point], check=True)


@contextlib.contextmanager
def delayed(program: str, file: Path, delay_us: int) -> Iterator[Path]:
    plain_device = file.stat().st_dev
    # A disk does not wait for a CPU, and must outlast a Ctrl-C until its users have stopped.
    with subprocess.Popen(["chrt", "--fifo", "20", program, file, str(delay_us)], start_new_session=True,
                          stderr=subprocess.PIPE, text=True) as server:
        try:
            deadline = time.monotonic() + 30
            while server.poll() is None and file.stat().st_dev == plain_device and time.monotonic() < deadline:
                time.sleep(0.01)
            if file.stat().st_dev == plain_device:
                server.terminate()
                raise Unavailable(f"a delayed disk needs FUSE and SCHED_FIFO: {server.communicate()[1].strip()}")
            yield file
        finally:
            server.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                server.wait(60)  # After a Ctrl-C, Popen would not wait for the unmount.
            server.kill()


@contextlib.contextmanager
def delayed_disk(suite: Suite, delay_us: int, size_bytes: int) -> Iterator[Path]:
    """An ext4 whose reads and writes each take `delay_us` longer, and overlap."""
    with (scratch(suite) as directory,
          delayed(suite.binary("delayed_file"), make_image(Path(directory), size_bytes), delay_us) as image,
          mounted(image) as disk):
        # Through the page cache, a loop device would make one call at a time and keep what it has read.
        set_up("losetup", "--direct-io=on", set_up("findmnt", "--noheadings", "--output=SOURCE", disk).strip())
        yield disk


def limit_setting(cgroups: Path, device: str, writes_per_second: int) -> tuple[Path, str, str]:
    """The hierarchy that limits I/O, the name of the limit's file in a group, and the file's text."""
    if (cgroups / "blkio/blkio.throttle.write_iops_device").exists():
        return cgroups / "blkio", "blkio.throttle.write_iops_device", f"{device} {writes_per_second}"
    controllers = cgroups / "cgroup.subtree_control"
    if controllers.exists() and "io" in controllers.read_text().split():
        return cgroups, "io.max", f"{device} wiops={writes_per_second}"
    raise Unavailable("neither blkio of cgroup v1 nor io of cgroup v2 is enabled")


@contextlib.contextmanager
def write_limit(directory: Path, writes_per_second: int) -> Iterator[Path]:
    """A cgroup's list of processes, whose writes to the directory's device are limited.
    The processes must end before the context does."""
    hierarchy, name, text = limit_setting(CGROUPS, device_number(directory), writes_per_second)
    group = hierarchy / f"gyre-bench-{os.getpid()}"
    with contextlib.ExitStack() as made:
        try:
            group.mkdir()
            made.callback(group.rmdir)
            (group / name).write_text(text)
        except OSError as error:
            raise Unavailable(f"no cgroup can limit the disk: {error}") from None
        yield group / "cgroup.procs"
