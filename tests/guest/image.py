"""Makes the guest's root file system: BusyBox, some kernel modules, and programs with their libraries."""
import lzma
import re
import shutil
import subprocess
from pathlib import Path

from harness import run_command

DEVICES = ["virtio_pci", "virtio_blk", "virtio_console", "virtio_net", "veth", "sch_netem"]
KERNEL_TLS = ["tls", "gcm", "ctr", "ghash-generic", "chacha20poly1305", "chacha_generic", "poly1305_generic"]


def in_load_order(kernel, names):
    """The content of those modules by their names, each after the modules that it needs."""
    files = {path.name.partition(".")[0].replace("-", "_"): path for path in kernel.glob("**/modules/**/*.ko*")}
    built_in = next(kernel.glob("**/modules.builtin")).read_text().replace("-", "_")
    ordered = {}

    def add(name):
        name = name.replace("-", "_")
        if name not in ordered and f"/{name}.ko" not in built_in:
            content = (lzma.decompress if files[name].suffix == ".xz" else bytes)(files[name].read_bytes())
            for needed in re.search(rb"\0depends=([^\0]*)", content)[1].decode().split(","):
                if needed:
                    add(needed)
            ordered[name] = content

    for name in names:
        add(name)
    return ordered


def libraries_of(program, system, platform):
    """The paths of the program's libraries, the loader too, within the root `system`."""
    loader = re.search(r"program interpreter: (.*)]", run_command(["llvm-readelf-19", "-l", program])[1])[1]
    emulator = [] if system == Path("/") else [f"qemu-{platform.machine}", "-L", system]
    listing = run_command([*emulator, system / loader[1:], "--list", program])[1]
    return [loader, *re.findall(r"(?m)^\s*lib\S+ => (/\S+) \(0x", listing)]


def make_initramfs(home, platform, kernel, system, busybox, programs, files):
    """Returns the archive. The guest has `programs` on its PATH, and `files` in /files."""
    tools = [system / "sbin/ip", system / "sbin/tc"]  # BusyBox's know neither veth nor netem.
    content = {"init": Path(__file__).with_name("init"), "bin/busybox": busybox}
    content |= {"files/" + path.name: path for path in files}
    for program in programs + tools:
        content["programs/" + program.name] = program
        content |= {library[1:]: system / library[1:] for library in libraries_of(program, system, platform)}

    root, archive = home / "root", home / "initramfs"
    for name, source in content.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, root / name)
    for name in "dev", "modules", "proc", "sys", "tmp":
        (root / name).mkdir()
    for index, (name, module) in enumerate(in_load_order(kernel, [*DEVICES, *KERNEL_TLS, *platform.modules]).items()):
        (root / f"modules/{index:02}-{name}.ko").write_bytes(module)
    names = "".join(f"{path.relative_to(root)}\n" for path in sorted(root.rglob("*")))
    with archive.open("wb") as output:
        subprocess.run(["cpio", "--quiet", "-o", "-H", "newc"], input=names.encode(), stdout=output, cwd=root,
                       check=True)
    shutil.rmtree(root)
    return archive
