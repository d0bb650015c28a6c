"""Follows engine/docs/securing.md in one shell, as a reader does. Only the port differs."""
import contextlib
import os
import re
import signal
import subprocess

from brokers import fixed_port
from calls import wait_until
from harness import check, check_equal
from installed import kafka_tools
from messages import ROOT

from secured.harness import check_in

PAGE = ROOT / "engine/docs/securing.md"


class Terminal:
    def __init__(self, site):
        self.screen = site.home / "screen"
        path = f"{site.binary.parent}:{kafka_tools()}:{os.environ['PATH']}"
        with self.screen.open("w") as screen:
            self.shell = subprocess.Popen(["bash", "-e", "-o", "pipefail"], stdin=subprocess.PIPE, stdout=screen,
                                          stderr=screen, bufsize=0, cwd=site.home, env=os.environ | {"PATH": path},
                                          start_new_session=True)

    def close(self):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.shell.pid, signal.SIGKILL)
        self.shell.wait()

    def type(self, commands, until="(done)"):
        """Returns the output of the commands, which must all succeed."""
        start = len(self.screen.read_text())

        def output():
            text = self.screen.read_text()[start:]
            check(self.shell.poll() is None, f"{commands[:100]} failed: {text[-600:]}")
            return "(done)" in text and until in text and text
        self.shell.stdin.write(f"{commands}\necho '(done)'\n".encode())
        return wait_until(output, f"'{until}' after {commands[:100]}")


def the_page_secures_a_broker(site):
    page = PAGE.read_text().replace(":9093", f":{fixed_port()}")
    blocks = dict(re.findall(r"^```\w+ (\S+)\n(.*?)^```", page, re.M | re.S))
    with contextlib.closing(Terminal(site)) as terminal:
        for name in "directory", "certificate", "settings":
            terminal.type(blocks.pop(name))
        terminal.type(blocks.pop("start"), until="gyred: listening on")
        for name in "doctor", "user", "rights":
            terminal.type(blocks.pop(name))
        check("hello" in terminal.type(blocks.pop("allowed")).splitlines(), "the consumer does not print hello")
        check_in("Topic authorization failed", terminal.type("! " + blocks.pop("refused")))
        check_in(blocks.pop("audit").strip(), terminal.type("kill %gyred; wait $!; cat gyred.log"))
    check_equal(list(blocks), ["service"], "the blocks that are left to tests/install")


ALL = [the_page_secures_a_broker]
