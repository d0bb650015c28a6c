"""The disk under a broker: its count of writes, and a loop device with a limit on them."""
import contextlib
import ctypes
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

from harness import Unavailable

SECTOR_BYTES = 512  # The unit of a device's statistics, whatever its own sectors are.
CGROUPS = Path("/sys/fs/cgroup")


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


def set_up(*command: str | Path) -> None:
    try:
        subprocess.run(command, check=True, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    except FileNotFoundError:
        raise Unavailable(f"{command[0]} is not installed") from None
    except subprocess.CalledProcessError as error:
        raise Unavailable(f"{command[0]} failed: {' '.join(error.stderr.split())}") from None


@contextlib.contextmanager
def loop_disk(directory: Path, size_bytes: int) -> Iterator[Path]:
    """Mounts a journalled ext4 from a sparse file in `directory`. The unmount also frees the loop device."""
    if os.geteuid() != 0:
        raise Unavailable("only root can mount a loop device")
    image, mount_point = directory / "image", directory / "mounted"
    mount_point.mkdir()
    with image.open("wb") as file:
        file.truncate(size_bytes)
    # A lazy initialisation would write during the rounds.
    set_up("mkfs.ext4", "-q", "-b", "4096", "-O", "has_journal", "-E", "lazy_itable_init=0,lazy_journal_init=0", image)
    try:
        set_up("mount", "-o", "loop", image, mount_point)
        yield mount_point
    finally:
        if mount_point.is_mount():
            subprocess.run(["umount", "--lazy", mount_point], check=True)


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
