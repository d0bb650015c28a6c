"""Makes the guest's root file system: BusyBox, some kernel modules, and programs with their libraries."""
import re
import shutil
import subprocess
from pathlib import Path

from harness import run_command

DEVICES = ["virtio_pci", "virtio_blk", "virtio_console", "virtio_net", "veth", "sch_netem"]
KERNEL_TLS = ["tls", "gcm", "ctr", "ghash-generic", "aesni-intel", "chacha20poly1305", "chacha_generic",
              "poly1305_generic"]


def in_load_order(kernel, names):
    """The files of those modules, each after the modules that it needs."""
    files = {path.stem.replace("-", "_"): path for path in kernel.glob("lib/modules/**/*.ko")}
    ordered = []

    def add(name):
        path = files[name.replace("-", "_")]
        if path not in ordered:
            for needed in re.search(rb"\0depends=([^\0]*)", path.read_bytes())[1].decode().split(","):
                if needed:
                    add(needed)
            ordered.append(path)

    for name in names:
        add(name)
    return ordered


def libraries_of(program):
    return re.findall(r"(/\S+) \(0x", run_command(["ldd", program])[1])


def make_initramfs(home, kernel, busybox, programs, files):
    """Returns the archive. The guest has `programs` on its PATH, and `files` in /files."""
    tools = [Path(shutil.which(name)) for name in ("ip", "tc")]  # BusyBox's know neither veth nor netem.
    content = {"init": Path(__file__).with_name("init"), "bin/busybox": busybox}
    content |= {f"modules/{index:02}-{path.name}": path
                for index, path in enumerate(in_load_order(kernel, DEVICES + KERNEL_TLS))}
    content |= {"files/" + path.name: path for path in files}
    for program in programs + tools:
        content["programs/" + program.name] = program
        content |= {library[1:]: Path(library) for library in libraries_of(program)}

    root, archive = home / "root", home / "initramfs"
    for name, source in content.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, root / name)
    for name in "dev", "proc", "sys", "tmp":
        (root / name).mkdir()
    names = "".join(f"{path.relative_to(root)}\n" for path in sorted(root.rglob("*")))
    with archive.open("wb") as output:
        subprocess.run([busybox, "cpio", "-o", "-H", "newc"], input=names.encode(), stdout=output, cwd=root, check=True)
    shutil.rmtree(root)
    return archive
