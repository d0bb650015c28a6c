#!/usr/bin/python3 -B
"""A Service pipelines by default and without overlap, in the program pipelining.cc."""
import unittest

from program import Program, wait_until

ANSWER_BYTES = 3000
COUNT = 100


def has_started_early(client):
    """Sends a burst in which every seventh request is answered later, and checks the answers' order."""
    client.ask(b"".join(b"%s %d\n" % (b"now" if i % 7 else b"later", i) for i in range(COUNT)),
               b"".join((b"%d" % i).ljust(ANSWER_BYTES) for i in range(COUNT)))
    client.socket.sendall(b"early\n")
    return client.input.readline() == b"yes\n"


class PipeliningTest(unittest.TestCase):
    def check(self, *flags):
        with Program("tests/examples/pipelining", *flags) as program:
            client = program.connect()
            # A crowded core may end every run of a burst after its first request.
            wait_until(lambda: has_started_early(client))

    def test_inline(self):
        self.check("--runs_inline")

    def test_on_handler_threads(self):
        self.check()


if __name__ == "__main__":
    unittest.main()
