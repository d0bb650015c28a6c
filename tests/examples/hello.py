"""hello.py PROGRAM: checks the manual's echo server, which tools/dev/outside has built."""
import sys

from program import Program

with Program(sys.argv[1]) as hello:
    hello.connect().ask(b"one\ntwo\r\n", b"one\ntwo\n")
