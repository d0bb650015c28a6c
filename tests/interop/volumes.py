"""A file system of a test's own. The mount lies in a private namespace, and so cannot outlive the test."""
import shutil
import subprocess
from pathlib import Path

from harness import Skip, run_command
from limited import launcher


def make_ext4(image, size, *options):
    """Makes an image for `-o loop`, to which the kernel writes nothing of its own later."""
    if not shutil.which("mkfs.ext4"):
        raise Skip("mkfs.ext4 is missing")
    run_command(["mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_itable_init=0,lazy_journal_init=0", *options,
                 image, size])


class Volume:
    """Use with `with`. `arguments` are those of mount(8), without the mount point."""

    def __init__(self, path, *arguments):
        self.path, self.arguments = Path(path), [str(each) for each in arguments]

    def __enter__(self):
        self.path.mkdir()
        # The namespace lasts until the holder's input ends.
        self.holder = subprocess.Popen(
            ["unshare", "--mount", "sh", "-c", 'mount "$@" && echo mounted && exec cat', "sh", *self.arguments,
             self.path], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        said = self.holder.stdout.readline().strip()
        if said != "mounted":
            self.__exit__()
            raise Skip(f"mounting a file system needs a privileged user: {said}")
        return self

    def __exit__(self, *_):
        self.holder.communicate(timeout=120)

    def outside(self, name):
        """The path by which this process reaches a file of the volume."""
        return Path(f"/proc/{self.holder.pid}/root{self.path}", name)

    def enter(self, binary):
        """Returns a program that runs `binary` where the volume is mounted."""
        return launcher(f"{self.path}.sh", binary, prefix=["nsenter", f"--mount=/proc/{self.holder.pid}/ns/mnt"])


class Overlay(Volume):
    """An overlayfs whose layers are `home`/lower and `home`/upper."""

    def __init__(self, home, *options):
        names = ("lower", "upper", "work")
        for name in names:
            (home / name).mkdir(parents=True)
        layers = [f"{name}dir={home / name}" for name in names]
        super().__init__(home / "merged", "-t", "overlay", "-o", ",".join([*layers, *options]), "none")
