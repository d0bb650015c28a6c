"""The processors and kernels that a guest can have."""
import os
import platform
from dataclasses import dataclass


@dataclass(frozen=True)
class Platform:
    machine: str  # As `uname -m` and QEMU name it.
    release: tuple[int, int]
    page_kib: int
    console: str
    emulated: tuple[str, ...]  # QEMU's options without KVM.
    modules: tuple[str, ...]  # Beyond those that every guest loads.

    @property
    def has_kvm(self):
        return (platform.machine() == self.machine and os.access("/dev/kvm", os.R_OK | os.W_OK) and
                not os.environ.get("GYRE_EMULATE"))

    @property
    def reports_only_true_copies(self):
        """Later kernels also report a zero-copy send that only extends the previous send's packet."""
        return self.release < (6, 10)

    def qemu(self):
        # The busy guest's clock counts instructions, so that a crowded host does not use up the tests' time limits.
        emulator = "-accel", "tcg", "-icount", "shift=1", *self.emulated
        return [f"qemu-system-{self.machine}", *(("-accel", "kvm", "-cpu", "host") if self.has_kvm else emulator)]


PLATFORMS = {
    "amd64": Platform("x86_64", (6, 1), 4, "ttyS0", ("-cpu", "Westmere"), ("aesni-intel",)),
    "arm64": Platform("aarch64", (6, 12), 16, "ttyAMA0", ("-machine", "virt", "-cpu", "neoverse-n1"),
                      ("aes-ce-blk", "crc32c_generic", "ext4")),
}
