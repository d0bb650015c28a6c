#!/usr/bin/python3 -B
"""tools/examples/redis_server with Redis' own clients, and with bytes that they never send."""
import os
import pty
import random
import socket
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

from program import TIMEOUT_S, Program, wait_until

REDIS = "tools/examples/redis_server"
OK, NIL = b"+OK\r\n", b"$-1\r\n"


def bulk(word):
    return b"$%d\r\n%s\r\n" % (len(word), word)


def command(*words):
    return b"*%d\r\n" % len(words) + b"".join(map(bulk, words))


class RedisTest(unittest.TestCase):
    FLAGS = ["--network_threads=3"]

    def setUp(self):
        self.server = self.enterContext(Program(REDIS, *self.FLAGS))

    def run_tool(self, tool, *arguments, **how):
        result = subprocess.run([tool, "-p", str(self.server.port), *arguments], capture_output=True,
                                timeout=TIMEOUT_S, **how)
        self.assertEqual((result.returncode, result.stderr), (0, b""), result.stdout[-200:])
        return result.stdout

    def cli(self, *arguments, given=b""):
        return self.run_tool("redis-cli", *arguments, input=given).removesuffix(b"\n")


class RealClientsTest(RedisTest):
    def test_each_command_answers_redis_cli(self):
        for words, answer in [("PING", b"PONG"), ("ping hi", b'"hi"'), ("ECHO hi", b'"hi"'), ("GET k", b"(nil)"),
                              ("SET k v", b"OK"), ("get k", b'"v"'), ("SET l w EX 3600", b"OK"),
                              ("GET l", b'"w"'), ("CONFIG GET save", b'1) "save"\n2) ""')]:
            self.assertEqual(self.cli("--no-raw", *words.split()), answer, words)

    def test_a_large_value_is_stored_with_an_expiry(self):
        value = random.Random(1).randbytes(300_000)
        self.assertEqual(self.cli("-X", "VALUE", "SET", "k", "VALUE", "PX", "3600000", given=value), b"OK")
        self.assertEqual(self.cli("GET", "k"), value)

    def test_a_pipe_loads_keys(self):
        commands = b"".join(command(b"SET", b"%d" % number, b"v%d" % number) for number in range(5000))
        self.assertIn(b"errors: 0, replies: 5000", self.cli("--pipe", given=commands))
        self.assertEqual((self.cli("GET", "0"), self.cli("GET", "4999")), (b"v0", b"v4999"))

    def test_redis_cli_works_at_a_terminal(self):
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, b'SET k "a b"\nquit\n')
        self.run_tool("redis-cli", stdin=terminal, env=dict(os.environ, TERM="dumb", REDISCLI_HISTFILE="/dev/null"))
        self.assertEqual(self.cli("GET", "k"), b"a b")

    def test_redis_benchmark_runs_without_a_warning(self):
        output = self.run_tool("redis-benchmark", "-t", "ping,set,get", "-n", "1600", "-c", "5", "-P", "16", "--csv")
        self.assertEqual([line.split(b",")[0] for line in output.splitlines()[1:]],
                         [b'"PING_INLINE"', b'"PING_MBULK"', b'"SET"', b'"GET"'])


class ProtocolTest(RedisTest):
    def test_a_wrong_command_gets_an_error_and_the_connection_stays(self):
        client = self.server.connect()
        for line, error in {b"GET": b"wrong number of arguments for 'get' command",
                            b"Set k": b"wrong number of arguments for 'set' command",
                            b"PING a b": b"wrong number of arguments for 'ping' command",
                            b"SET k v EX": b"syntax error", b"SET k v XY 1": b"syntax error",
                            b"SET k v EX 1 PX 1": b"syntax error",
                            b"SET k v EX 1.5": b"invalid expire time in 'set' command",
                            b"SET k v PX 0": b"invalid expire time in 'set' command",
                            b"SET k v EX 9223372036854775807": b"invalid expire time in 'set' command",
                            b"a\r\nb": rb"unknown command 'a\r\nb'"}.items():
            client.ask(command(*line.split(b" ")), b"-ERR " + error + b"\r\n")
        client.ask(b"\r\n*0\r\n  GET  k\n", NIL)

    def test_nothing_runs_behind_a_protocol_error(self):
        error = b"-ERR Protocol error: %s\r\n"
        for sent, answer in {b"*x\r\n": error % b"invalid multibulk length",
                             b"*99999999999999999999\r\n": error % b"invalid multibulk length",
                             b"*1\r\n+PING\r\n": error % b"invalid bulk length",
                             b"*1\r\n$-1\r\n": error % b"invalid bulk length",
                             b"*1\r\n$9223372036854775807\r\n": error % b"invalid bulk length",
                             b'SET k "v"\r\n': error % b"quotes in an inline request"}.items():
            client = self.server.connect()
            client.ask(b"PING\r\n" + sent + b"SET k v\r\n", b"+PONG\r\n" + answer)
            client.expect_end()
        self.assertEqual(self.cli("GET", "k"), b"")

    def test_the_body_of_an_http_request_does_not_run(self):
        client = self.server.connect()
        client.socket.sendall(b"POST / HTTP/1.1\r\nHost: localhost\r\n\r\nSET k v\r\n")
        client.expect_end()
        self.assertEqual(self.cli("GET", "k"), b"")

    def test_a_command_may_be_cut_anywhere(self):
        client = self.server.connect()
        client.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        sent = command(b"SET", b"", b"a\r\n$1") + b"PING\r\n" + command(b"GET", b"")
        other = self.server.connect()
        for byte in sent:
            client.socket.sendall(bytes([byte]))
            other.ask(b"PING\n", b"+PONG\r\n")  # Gives the server the time to take the byte alone.
        client.expect(OK + b"+PONG\r\n" + bulk(b"a\r\n$1"))

    def test_damaged_commands_leave_the_server_serving(self):
        draw = random.Random(1)
        for _ in range(100):
            sent = bytearray(command(b"SET", b"k", b"value", b"PX", b"10") + b"ECHO k\r\n" + command(b"GET", b"k"))
            for _ in range(3):
                at = draw.randrange(len(sent))
                sent[at:at + draw.randrange(3)] = draw.choices(b"*$-019 \r\n\0\xff", k=draw.randrange(3))
            client = self.server.connect()
            client.socket.sendall(sent)
            client.socket.shutdown(socket.SHUT_WR)
            self.assertRegex(client.input.read(), rb"(?s)\A([-+:$].*\r\n)?\Z")
            client.close()
        self.assertEqual(self.cli("PING"), b"PONG")

    def test_threads_see_whole_values(self):
        def write_and_read(letter):
            client, value = self.server.connect(), bytes([letter]) * 1000
            for _ in range(20):
                client.socket.sendall((command(b"SET", b"k", value, b"EX", b"3600") + command(b"GET", b"k")) * 10)
                for _ in range(10):
                    client.expect(OK + b"$1000\r\n")
                    self.assertEqual(len(set(client.input.readline().strip())), 1)
        with ThreadPoolExecutor(6) as pool:
            list(pool.map(write_and_read, b"abcdef"))


class StoreTest(RedisTest):
    FLAGS = ["--max_stored_bytes=100000"]
    VALUE = bytes(60_000)

    def test_a_full_store_refuses_a_set_until_there_is_room(self):
        client = self.server.connect()
        client.ask(command(b"SET", b"a", self.VALUE) + b"SET b old\n", OK * 2)
        client.ask(command(b"SET", b"b", self.VALUE) + b"GET b\n",
                   b"-OOM the cache is full; see --max_stored_bytes\r\n" + bulk(b"old"))
        client.ask(b"SET a small\n" + command(b"SET", b"b", self.VALUE), OK * 2)

    def test_the_timer_frees_a_key_that_nobody_reads(self):
        client = self.server.connect()
        client.ask(command(b"SET", b"a", self.VALUE, b"PX", b"1"), OK)
        wait_until(lambda: self.cli("-x", "SET", "b", given=self.VALUE) == b"OK")

    def test_a_key_expires_unless_a_set_replaces_the_expiry(self):
        client = self.server.connect()
        client.ask(b"SET a 1 PX 20\nSET a 2\nSET b 1 PX 20\nSET b 2 EX 3600\nSET c 1 PX 40\n", OK * 5)
        wait_until(lambda: self.cli("GET", "c") == b"")
        client.ask(b"GET a\nGET b\n", bulk(b"2") * 2)


if __name__ == "__main__":
    unittest.main()
