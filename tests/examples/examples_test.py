#!/usr/bin/python3 -B
"""The examples on gyre::Service, as a user runs them."""
import contextlib
import json
import random
import select
import socket
import subprocess
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

from program import TIMEOUT_S, Client, Program, ask_http, reset_on_close

CHAT, PUBSUB, API, PROXY = (f"tools/examples/{name}_server" for name in ("chat", "pubsub", "json_api", "proxy"))
ADMIN = "--admin_listen=127.0.0.1:0"
PROMPT = b"* name and room?\n"


class ServiceTest(unittest.TestCase):
    def expect_refusal(self, text, *command):
        result = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S)
        self.assertEqual((result.returncode, result.stdout), (1, ""))
        self.assertIn(text, result.stderr)

    def test_a_wrong_flag_is_named(self):
        for flag in "listen=7000", "admin_listen=x", "network_threads=0", "memory_limit_bytes=1", "takeover_socket=.":
            self.expect_refusal(flag.split("=")[0], API, "--" + flag)
        self.expect_refusal("--upstream", PROXY)

    def test_thread_counts_are_live(self):
        with Program(API, ADMIN) as api:
            for flag, value, status in ("handler_threads", "3", 200), ("handler_threads", "x", 400), ("x", "1", 404):
                self.assertEqual(api.admin("PUT", "/flags/" + flag, value)[0], status)
            metrics = api.admin("GET", "/metrics")[1]
            self.assertIn("gyre_handler_threads 3", metrics)
            self.assertNotIn("kafka", metrics.lower())

    def test_added_threads_cannot_take_the_memory_of_answers(self):
        with Program(API, ADMIN, "--memory_limit_bytes=150000000") as api:
            status, text = api.admin("PUT", "/flags/network_threads", "4")
            self.assertEqual(status, 400)
            self.assertIn("memory_limit_bytes", text)

    def test_a_second_listener_speaks_the_same_protocol(self):
        with Program("tests/examples/two_listeners") as server:
            server.connect(listener=1).ask(b"hello\n", b"hello")

    def test_the_program_can_fail_the_health_page(self):
        with Program("tests/examples/two_listeners", ADMIN) as server:
            self.assertEqual(server.admin("GET", "/health"), (503, "the program is unwell\n"))

    def test_the_pages_answer_only_known_hosts(self):
        for flags, status in ([], b"403"), (["--admin_host_names=pages.example"], b"200"):
            with Program(API, ADMIN, *flags) as api:
                with socket.create_connection(("127.0.0.1", api.admin_port), TIMEOUT_S) as client:
                    client.sendall(b"GET /flags HTTP/1.1\r\nHost: pages.example\r\n\r\n")
                    with client.makefile("rb") as answer:
                        self.assertEqual(answer.readline().split()[1], status)

    def test_only_a_successor_that_serves_takes_over(self):
        with tempfile.TemporaryDirectory(dir="/tmp") as directory:
            path = f"--takeover_socket={directory}/socket"
            with Program(API, path, ADMIN) as first:
                self.expect_refusal("give the same addresses", API, path)
                self.expect_refusal("memory_limit_bytes", API, path, ADMIN, "--memory_limit_bytes=1")
                self.assertEqual(first.admin("GET", "/ready")[0], 200)
                with Program(API, path, ADMIN) as second, Program(API, path, ADMIN):
                    first.await_exit()
                    second.await_exit()
                    self.assertEqual(first.admin("GET", "/ready")[0], 200)
                    self.assertEqual(ask_http(first.port, "GET", "/notes"), (200, "[]\n"))


class ChatTest(unittest.TestCase):
    def test_only_the_room_hears_lines_and_departures(self):
        with Program(CHAT) as chat:
            ada, bob, eve = (chat.connect() for _ in range(3))
            ada.ask(b"ada\n", PROMPT)
            for client, line in (ada, b"ada kitchen\r\n"), (bob, b"bob kitchen\n"), (eve, b"eve hall\n"):
                client.expect(PROMPT)
                client.ask(line, b"* welcome\n")
            ada.ask(b"hello\n", b"<ada> hello\n")
            bob.expect(b"<ada> hello\n")
            bob.close()
            ada.expect(b"* bob left: peer closed\n")
            chat.process.terminate()
            for client in ada, eve:
                client.expect(b"* goodbye\n")
                client.expect_end()
            chat.await_exit()


class PubSubTest(unittest.TestCase):
    def test_subscribers_get_binary_messages_until_they_unsubscribe(self):
        with Program(PUBSUB, ADMIN) as server:
            reader, writer = server.connect(), server.connect()
            reader.ask(b"SUB news\nPUB news 5\nhello", b"OK\nMSG news 5\nhello\nOK 1\n")
            for message in b"", b"a\r\n\0", random.Random(1).randbytes(1 << 20):
                writer.ask(b"PUB news %d\r\n%b\r\n" % (len(message), message), b"OK 1\n")
                reader.expect(b"MSG news %d\n%b\n" % (len(message), message))
            reader.ask(b"UNSUB news\n", b"OK\n")
            writer.ask(b"PUB news 1\na", b"OK 0\n")
            self.assertIn("pubsub_deliveries_total 4", server.admin("GET", "/metrics")[1])

    def test_bad_commands_are_refused(self):
        with Program(PUBSUB) as server:
            for command in b"SUB\n", b"PUB 0\n", b" \n":
                server.connect().ask(command, b"ERR say")
            server.connect().ask(b"".join(b"SUB %d\n" % n for n in range(101)), b"OK\n" * 100 + b"ERR too many")
            for size in b"-1", b"x", b"1048577":
                client = server.connect()
                client.socket.sendall(b"PUB news %b\n" % size)
                client.expect_end()


class JsonApiTest(unittest.TestCase):
    def setUp(self):
        self.api = self.enterContext(Program(API))

    def ask(self, method, path, body=None):
        status, text = ask_http(self.api.port, method, path, body, "application/json")
        return status, json.loads(text)

    def test_a_note_is_added_read_and_deleted(self):
        note = {"id": 1, "text": 'caf\u00e9 "au lait"'}
        self.assertEqual(self.ask("POST", "/notes", json.dumps({"text": note["text"]})), (201, note))
        self.assertEqual(self.ask("GET", "/notes"), (200, [note]))
        self.assertEqual(self.ask("GET", "/notes/1"), (200, note))
        self.assertEqual(self.ask("DELETE", "/notes/1"), (200, note))
        self.assertEqual(self.ask("GET", "/notes/1")[0], 404)

    def test_bad_requests_get_their_status(self):
        for body in b"", b"{", b"[1]", b'{"text": 1}', b'{"text": "\xff"}', b"[" * 4000 + b"]" * 4000:
            self.assertEqual(self.ask("POST", "/notes", body)[0], 400)
        self.assertEqual(self.ask("PUT", "/notes")[0], 405)
        self.assertEqual(ask_http(self.api.port, "POST", "/notes", "{}")[0], 415)
        self.assertEqual(ask_http(self.api.port, "POST", "/notes", "x" * 9000)[0], 413)
        self.api.connect().ask(b"nonsense\r\n\r\n", b"HTTP/1.1 400")

    def test_a_head_has_no_body_and_keeps_the_connection(self):
        client = self.api.connect()
        client.socket.sendall(b"HEAD /notes HTTP/1.1\r\nHost: a\r\n\r\nGET /notes HTTP/1.0\r\n\r\n")
        parts = [part[:12] for part in client.input.read().split(b"\r\n\r\n")]
        self.assertEqual(parts, [b"HTTP/1.1 200", b"HTTP/1.1 200", b"[]\n"])


class ProxyTest(unittest.TestCase):
    def setUp(self):
        self.listener = self.enterContext(socket.socket())
        self.listener.bind(("127.0.0.1", 0))
        self.listener.settimeout(TIMEOUT_S)
        self.proxy = self.enterContext(Program(PROXY, f"--upstream=127.0.0.1:{self.listener.getsockname()[1]}"))

    def open_tunnel(self):
        self.listener.listen()
        return self.proxy.connect(), self.enterContext(contextlib.closing(Client(self.listener.accept()[0])))

    def test_an_upstream_that_refuses_closes_the_client(self):
        self.proxy.connect().expect_end()

    def test_an_answer_follows_a_half_close(self):
        client, upstream = self.open_tunnel()
        client.socket.sendall(b"question")
        client.socket.shutdown(socket.SHUT_WR)
        self.assertEqual(upstream.input.read(), b"question")
        upstream.socket.sendall(b"answer")
        upstream.close()
        self.assertEqual(client.input.read(), b"answer")

    def test_an_upstream_that_refuses_an_upload_is_heard(self):
        for _ in range(100):
            client, upstream = self.open_tunnel()
            client.socket.sendall(b"upload")
            upstream.socket.recv(1)
            with ThreadPoolExecutor() as pool:
                pool.submit(client.socket.sendall, bytes(4 << 20))
                upstream.socket.recv(1 << 16)
                upstream.socket.sendall(b"busy")
                upstream.close()
                client.expect(b"busy")

    def test_a_slow_reader_holds_the_writer_back_and_loses_nothing(self):
        block = random.Random(1).randbytes(1_000_003)
        data = memoryview(block * 100)
        ends = self.open_tunnel()
        for writer, reader in ends, ends[::-1]:
            sent = 0
            while select.select([], [writer.socket], [], 0.3)[1]:
                sent += writer.socket.send(data[sent:])
                self.assertLess(sent, len(data))
            with ThreadPoolExecutor() as pool:
                pool.submit(writer.socket.sendall, data[sent:])
                for _ in range(100):
                    reader.expect(block)

    def test_a_client_that_vanishes_resets_its_stalled_upstream(self):
        client, upstream = self.open_tunnel()
        while select.select([], [client.socket], [], 0.3)[1]:
            client.socket.send(bytes(1 << 20))
        reset_on_close(client.socket)
        client.close()
        errors = select.poll()
        errors.register(upstream.socket, select.POLLERR)
        self.assertTrue(errors.poll(TIMEOUT_S * 1000))

    def test_a_stop_closes_both_ends(self):
        ends = self.open_tunnel()
        self.proxy.process.terminate()
        for end in ends:
            end.expect_end()
        self.proxy.await_exit()


if __name__ == "__main__":
    unittest.main()
